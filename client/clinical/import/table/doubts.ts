/** Finds unread text that may change a reading's time, scale, meaning or owner. A match only ever raises a question. */
import { TEMPERATURE } from '../../codes/vital-sign-codes.ts';
import { isPlanned, normalizeHeading, parseMeridiem } from './column-heading.ts';
import { hasRole } from './column-names.ts';
import type { ImportColumn } from './header-row.ts';
import { parseZoneName } from './parse-time.ts';
import { isPlaceWord } from './qualifiers.ts';

const ZONE =
  /\b(?:UTC|GMT|[BCEIJKMP][SD]T|[CE]ES?T|(?:A[fmstu]|Eu|Pac)[a-z]+\/[A-Z]\w+)\b|^“?[+-]\d\d:?\d\d”?$/;
export const COMPARATOR = /^(?:result |value )?(?:operator|comparator|qualifier|modifier|prefix)$/;
const ZONE_LABEL = /\b(?:tz|time ?zone|zeitzone|offset|utc|gmt)\b/;
const LATE = /\b(?:afternoon|nachm\w*|bedtime|dinner|supper)\b/;
const SCALE = /\b(?:multiplier|exponent|scale factor|thousands)\b/;
const SITE = /\b(?:site|location|place|position|sensor|ort|messort|where|method)\b/;
const NOT_OWN = /^(?:estimated?|interpolated|imputed|max|min|guest|baby|child|dog|cat)$/;
const OTHER_KIND = /^(?:average|avg|mean|control solution)$/;

/** The zone in a cell. `-240` counts minutes in either direction, and is not `-2:40`. */
export const parseZoneCell = (cell: string) =>
  /^[+-]\d{3}$/.test(cell) ? undefined : parseZoneName(cell.replaceAll(/[“”]/g, ''));

/** The answer that would read a cell, a title or a JSON member, if it may matter. */
export function doubtIn(
  { words, role, answer }: Pick<ImportColumn, 'words' | 'role' | 'answer'>,
  text: string,
  columns: readonly ImportColumn[],
) {
  if (role === 'zone') return parseZoneCell(text) === undefined || /“/.test(text) ? 'time zone' : undefined;
  if (role === 'meridiem') return parseMeridiem(text) || /^(?:a\b|mor|vor)/i.test(text) ? undefined : 'am pm';
  if (/\d[-./]\d\d?[-./]\d|\d{10}/.test(text)) return undefined;
  if (ZONE_LABEL.test(words) || ZONE.test(text)) return 'time zone';
  if (SCALE.test(words) && text !== '1') return 'unit';
  // A tick says what its heading says.
  const said = /^(?:true|yes|y|x|1)$/i.test(text) ? words.replace(/^is /, '') : normalizeHeading(text);
  if (LATE.test(said) || (parseMeridiem(said) ?? 'am') !== 'am') return 'am pm';
  // The reader itself knows the goals, controls and averages under "Type", and a result's comparator.
  const isOther = NOT_OWN.test(said) || (role !== 'kind' && (isPlanned(said) || OTHER_KIND.test(said)));
  const isBound =
    /^[<>≤≥]=?$/.test(text) && !(COMPARATOR.test(words) && hasRole(columns, 'value', 'laboratory'));
  const isSite = SITE.test(words) || role === 'kind' || answer === 'skip';
  const unnamed = columns.filter((one) => one.answer === undefined);
  const isPlace = isSite && said.split(' ').some(isPlaceWord) && hasRole(unnamed, TEMPERATURE, 'value');
  return isOther || isBound || isPlace || /^(?:pet|species)\b/.test(words) ? 'skip' : undefined;
}
