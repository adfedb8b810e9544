import { knownUnit } from '../../vitals/units.ts';
import { GLUCOSE } from '../../vitals/vital-sign-codes.ts';
import { columnRoleFor, isAggregateHeading, type ColumnRole } from './column-names.ts';

/** What the heading of a column says. */
export interface ColumnHeading {
  /** As it stands in the file. */
  readonly text: string;
  /** The same without unit, accents, case and marks. */
  readonly words: string;
  readonly role?: ColumnRole;
  /** UCUM, or as it was written when it is none of ours. */
  readonly unit?: string;
  /** The unit as it stands in brackets. */
  readonly unitText?: string;
  /** An average or an extreme of several readings. */
  readonly isSummary?: true;
}

const BRACKETS = /[([{<]([^)\]}>]*)[)\]}>]?/g;
/** What else stands in brackets: a pattern for dates, or where and how it was measured. */
const NO_UNIT = /^(?:[ymdhs:./\-\sta]+|utc|gmt|local|optional|manual|oral|ear|forehead)$/i;

/** Small letters parted by one space: `HeartRate`, `heart_rate` and `Heart rate` are the same. */
export const normalizeHeading = (text: string): string =>
  text
    .replaceAll(/(\p{Ll})(\p{Lu})/gu, '$1 $2')
    .toLowerCase()
    .normalize('NFD')
    .replaceAll(/[\u0300-\u036F]/g, '')
    .replaceAll(/[łøđ]/g, (letter) => ({ ł: 'l', ø: 'o', đ: 'd' })[letter] ?? letter)
    .normalize('NFKC')
    .replaceAll(/[^\p{L}\p{N}]+/gu, ' ')
    .trim();

/** `Glucose mg/dL` and `weight_kg`: a unit behind the name, without brackets. */
function splitUnit(name: string): readonly [string, string] | undefined {
  const parts = name.split(/[\s_,:]+/).filter((part) => part !== '');
  for (const count of [1, 2, 3]) {
    const unit = knownUnit(parts.slice(-count).join(' '));
    const before = normalizeHeading(parts.slice(0, -count).join(' '));
    if (unit !== undefined && before !== '' && parts.length > count) return [before, unit];
  }
  return undefined;
}

export function parseHeading(text: string): ColumnHeading {
  // Samsung puts the name of the table before that of the column.
  const written = text
    .normalize('NFKC')
    .trim()
    .replace(/^com\.[a-z_.]+\.(?=\w+$)/, '');
  const inBrackets = [...written.matchAll(BRACKETS)].map(([, inner = '']) => inner.trim());
  const name = written.replaceAll(BRACKETS, ' ').trim();
  const words = normalizeHeading(name);
  const summary =
    isAggregateHeading(words) ||
    inBrackets.some(
      (inner) =>
        !inner.includes('/') && knownUnit(inner) === undefined && isAggregateHeading(normalizeHeading(inner)),
    );
  const noted = inBrackets.find((inner) => knownUnit(inner) !== undefined);
  const foreign = inBrackets.find(
    (inner) => inner !== '' && !NO_UNIT.test(inner) && !isAggregateHeading(normalizeHeading(inner)),
  );
  const bracketText = noted ?? foreign;
  const bracketUnit = noted === undefined ? foreign : knownUnit(noted);
  const split = columnRoleFor(words) === undefined ? splitUnit(name) : undefined;
  const own = knownUnit(name);
  const [plain, unit] = split ?? [words, bracketUnit ?? own];
  const named = columnRoleFor(plain);
  // "Reading [mg/dL]", or "mg/dL" alone: the one measure that has this unit. "Ketones (mmol/L)" is another.
  const isUnitAlone = named === 'value' || own !== undefined;
  const role = isUnitAlone && unit !== undefined ? (roleOfUnit(unit) ?? named) : named;
  return {
    text: text.trim(),
    words: plain,
    ...(summary ? { isSummary: true } : role === undefined ? {} : { role }),
    ...(unit === undefined ? {} : { unit }),
    ...(split !== undefined || bracketText === undefined ? {} : { unitText: bracketText }),
  };
}

/** A column that is called by its unit alone, where only one measure has it. */
const roleOfUnit = (unit: string): ColumnRole | undefined =>
  unit === 'mg/dL' || unit === 'mmol/L' ? GLUCOSE : undefined;
