/** Finds unread text that may change a reading's time, scale, meaning or owner. A match only ever raises a question. */
import { ucumOf } from '../../codes/units.ts';
import { TEMPERATURE } from '../../codes/vital-sign-codes.ts';
import { fitsSign, isPlanned, normalizeHeading, parseHeading, parseMeridiem } from './column-heading.ts';
import { hasRole, isEntryTime, namesOtherEvent, withRole } from './column-names.ts';
import type { ImportColumn } from './header-row.ts';
import type { TableLayout } from './layout.ts';
import { parseTimeCell, parseZoneName } from './parse-time.ts';
import { isPlaceWord } from './qualifiers.ts';
import { isCollection } from './title-lines.ts';

const ZONE =
  /\b(?:UTC|GMT|[BCEIJKMP][SD]T|[CE]ES?T|(?:A[fmstu]|Eu|Pac)[a-z]+\/[A-Z]\w+)\b|^“?[+-]\d\d:?\d\d”?$/;
export const COMPARATOR = /^(?:result |value )?(?:operator|comparator|qualifier|modifier|prefix)$/;
const ZONE_LABEL = /\b(?:tz|time ?zone|zeitzone|offset|utc|gmt)\b/;
const LATE = /\b(?:afternoon|nachm\w*|bedtime|dinner|supper)\b/;
const SCALE = /\b(?:multiplier|exponent|divisor|scale factor|thousands)\b|^(?:meta\w* |value )?scale$/;
const SITE = /\b(?:site|location|place|position|sensor|ort|messort|where|method)\b/;
const NOT_OWN = /^(?:estimated?|interpolated|imputed|max|min|guest|baby|child|dog|cat)$/;
/** Beside a test's name, "average" is a rating. */
const OTHER_KIND = /^(?:avg|mean|control solution)$/;

/** The zone in a cell. `-240` counts minutes in either direction, and is not `-2:40`. */
export const parseZoneCell = (cell: string) =>
  /^[+-]\d{3}$/.test(cell) ? undefined : parseZoneName(cell.replaceAll(/[“”]/g, ''));

type Heading = Pick<ImportColumn, 'words' | 'role' | 'answer'>;

/** Whether a cell says that a temperature is the skin's or a room's. */
export const namesPlace = ({ words, role, answer }: Heading, text: string): boolean =>
  (SITE.test(words) || role === 'kind' || answer === 'skip') &&
  normalizeHeading(text).split(' ').some(isPlaceWord);

/** The answer that would read a cell, a title or a JSON member, if it may matter. */
export function doubtIn(heading: Heading, text: string, columns: readonly ImportColumn[]) {
  const { words, role, answer } = heading;
  if (role === 'zone') return parseZoneCell(text) === undefined || /“/.test(text) ? 'time zone' : undefined;
  if (role === 'meridiem') return parseMeridiem(text) || /^(?:a\b|mor|vor)/i.test(text) ? undefined : 'am pm';
  if (/\d[-./]\d\d?[-./]\d|\d{10}/.test(text)) return undefined;
  // A tick says what its heading says.
  const said = /^(?:true|yes|y|x|1)$/i.test(text) ? words.replace(/^is /, '') : normalizeHeading(text);
  // The reader itself knows the goals, controls and averages under "Type", and a result's comparator.
  const isKind = said === 'average' ? !hasRole(columns, 'test') : isPlanned(said) || OTHER_KIND.test(said);
  const isBound =
    /^[<>≤≥]=?$/.test(text) && !(COMPARATOR.test(words) && hasRole(columns, 'value', 'laboratory'));
  // An answer that only repeats its heading confirms a temperature.
  const open = columns.filter(
    (one) => answer ?? (!one.answer || parseHeading(one.text).role !== TEMPERATURE),
  );
  const isPlace = namesPlace(heading, said) && hasRole(open, TEMPERATURE, 'value');
  const isOther = NOT_OWN.test(said) || (role !== 'kind' && isKind) || /^(?:pet|species)\b/.test(words);
  if (isOther || isBound || isPlace) return 'skip';
  if (ZONE_LABEL.test(words) || ZONE.test(text)) return 'time zone';
  if (text !== '1' && SCALE.test(words) && !(words.endsWith('scale') && /\p{L}/u.test(text))) return 'unit';
  return LATE.test(said) || (parseMeridiem(said) ?? 'am') !== 'am' ? 'am pm' : undefined;
}

/** Whether a JSON member such as `unit: lb` or `collected: 2026-03-13` says more than the rows of its list, or otherwise. */
export function contradictsRows(words: string, text: string, { columns, values }: TableLayout): boolean {
  if (parseTimeCell(text)?.date && !namesOtherEvent(`(${words}`) && !isEntryTime(words))
    return isCollection(words) || withRole(columns, 'time').every((one) => isEntryTime(one.words));
  if (!/\b(?:units?|uom|einheit)\b/.test(words) || hasRole(columns, 'unit')) return false;
  // A longer path belongs to a catalogue of measures.
  const isGeneral = words.split(' ').length <= 2;
  return values.some(({ role, words: own, assumedUnit, unit = assumedUnit }) =>
    typeof role === 'object'
      ? (isGeneral || words.includes(own)) && fitsSign(text, role) && (unit ?? ucumOf(text)) !== ucumOf(text)
      : isGeneral && role !== 'pressure' && unit === undefined,
  );
}
