import { at, isObject, lookupOwn, textOf, unitOf, type JsonObject } from '../resource.ts';
import { conceptName, nonEmptyText, stripSemanticTag } from './codeable-concept.ts';
import { decimalOf, decimalText } from './decimal.ts';
import { commentText } from './narrative.ts';
import { isEmptyPhrase, joinPhrases, keyedPhrase, uniquePhrases, type Phrase } from '../wording/phrase.ts';

/** Conventional spellings of UCUM units. */
const UNITS: Readonly<Record<string, string>> = {
  Cel: '°C',
  '[degF]': '°F',
  'mm[Hg]': 'mmHg',
  'kg/m2': 'kg/m²',
  '[lb_av]': 'lb',
  '[in_i]': 'in',
  '[ft_i]': 'ft',
  '[oz_av]': 'oz',
  '[iU]': 'IU',
  '[IU]': 'IU',
  '[drp]': 'drops',
  '[pH]': 'pH',
  '1': '',
  '#': '',
};
const PERIODS: ReadonlySet<string> = new Set(['s', 'min', 'h', 'd', 'wk', 'mo', 'a']);

/** The unit as displayed after a number. UCUM annotations in braces are descriptive text, not units. */
export function unitText(unit: unknown): string {
  const written = stripSemanticTag(nonEmptyText(unit) ?? '');
  const short = lookupOwn(UNITS, written);
  if (short !== undefined) return short;
  if (/^\{[^}]+\}$/.test(written))
    return written === '{score}' ? '' : written.slice(1, -1).replaceAll('_', ' ');
  return written
    .replaceAll(/(?<=[^/.])\{/g, ' {')
    .replaceAll(/\{([^}]*)\}/g, (_, words: string) => words.replaceAll('_', ' '))
    .replaceAll(/\[i?IU\]/gi, 'IU')
    .replace(/^10\*(\d+)/, (_, power: string) => `×10${raised(power)}`);
}

/** Matches units that some systems spell out beside the code, such as `millimeter of mercury`. */
const IN_FULL = /\b(per|of|degrees?|percent)\b|(met|lit)(er|re)|gram|mole\b/i;
const UNIT_WORD =
  /^(per|of|percent|mercury|water|celsius|fahrenheit|square|cubic|international)$|(met(er|re)|lit(er|re)|gram(me?)?|mole?|degree|unit|equivalent|second|minute|hour|day)s?$/;

const divisorsIn = (unit: string): number => unit.match(/\/|\bper\b/g)?.length ?? 0;

/** Whether a unit only spells out its code. `mg per kg` and `mg of iron` say more than `mg`. */
function spellsOut(unit: string, code: string): boolean {
  const [long, short] = [unit.toLowerCase(), code.toLowerCase()];
  return (
    IN_FULL.test(long) &&
    divisorsIn(long) <= divisorsIn(short) &&
    long.split(/[\s/]+/).every((word) => UNIT_WORD.test(word) || short.includes(word))
  );
}

/** The short display form of a quantity's unit. */
export function quantityUnitText(quantity: unknown): string {
  if (!isObject(quantity)) return '';
  const { code } = quantity;
  const isUcum = /unitsofmeasure/.test(textOf(quantity['system']) ?? '');
  // A numeric unit code, as in "5 415818006", would read as a second number.
  const name =
    nonEmptyText(quantity['unit']) === undefined && /^\d+$/.test(textOf(code) ?? '') && !isUcum
      ? conceptName(quantity, 'en')
      : '';
  const unit = typeof name === 'string' && name !== '' ? `(${name})` : nonEmptyText(quantity['unit']);
  // A code such as `/wk` omits what is counted, so the unit text ("glasses per week") is needed.
  const isPartial =
    PERIODS.has(textOf(code) ?? '') ||
    (/^(1?\/|1$|\{)/.test(textOf(code) ?? '') && !/^per /i.test(textOf(unit) ?? ''));
  const isCoded = isUcum && nonEmptyText(code) !== undefined && !isPartial;
  return unitText(isCoded && spellsOut(textOf(unit) ?? '', textOf(code) ?? '') ? code : (unit ?? code));
}

const raised = (digits: string): string =>
  digits.replaceAll(/\d/g, (digit) => '⁰¹²³⁴⁵⁶⁷⁸⁹'[Number(digit)] ?? '');
const COMPARATORS: Readonly<Record<string, string>> = {
  '<': '< ',
  '<=': '≤ ',
  '>': '> ',
  '>=': '≥ ',
  '≤': '≤ ',
  '≥': '≥ ',
};

/** The UCUM code of a quantity's unit of time, or '' for any other unit. */
function timeUnitOf(quantity: unknown): string {
  const [code, unit] = [unitOf(quantity) ?? '', quantityUnitText(quantity)];
  const isLocal = unit !== code && textOf(at(quantity, 'system'))?.includes('unitsofmeasure') === false;
  // A unit of several words, such as "pack-years", says more than its code.
  return PERIODS.has(code) && !isLocal && !/[ /-]/.test(unit) ? code : '';
}

/** Comparator, number and unit: `< 5 ng/L`, `3 days`. */
export function quantityText(quantity: unknown): Phrase {
  if (!isObject(quantity)) return typeof quantity === 'number' ? decimalText(quantity) : '';
  const number = decimalOf(quantity['value']);
  const sign = lookupOwn(COMPARATORS, textOf(quantity['comparator']) ?? '') ?? '';
  if (number === undefined) {
    // Values such as "5,2" and "1+" are not valid decimals, but are still the result.
    const written = nonEmptyText(quantity['value']);
    return written === undefined
      ? ''
      : `${/^[<>≤≥]/.test(written) ? '' : sign}${written} ${quantityUnitText(quantity)}`.trim();
  }
  const code = timeUnitOf(quantity);
  const unit = quantityUnitText(quantity);
  if (code !== '' && Number.isInteger(number))
    return [sign, keyedPhrase(`length.${code}` as 'length.d', { count: number })];
  const between = unit === '' || unit.startsWith('/') ? '' : ' ';
  return `${sign}${decimalText(quantity['value'])}${between}${unit}`;
}

const hasComparator = (bound: unknown): boolean =>
  Object.hasOwn(COMPARATORS, textOf(at(bound, 'comparator')) ?? '');

function rangeText({ low, high }: JsonObject): Phrase {
  const [from, to] = [quantityText(low), quantityText(high)];
  if (isEmptyPhrase(from)) return isEmptyPhrase(to) || hasComparator(high) ? to : ['≤ ', to];
  if (isEmptyPhrase(to)) return hasComparator(low) ? from : ['≥ ', from];
  const isSameUnit = isObject(low) && quantityUnitText(low) === quantityUnitText(high);
  return [isSameUnit && !hasComparator(low) ? decimalText(low['value']) : from, '–', to];
}

/**
 * Formats a titre as `1:1280` and amounts as `5 mg/10 mL`. A denominator of one is shown as its unit alone.
 */
export function ratioText(ratio: JsonObject): Phrase {
  const { numerator, denominator } = ratio;
  if (!isObject(numerator)) return '';
  const [above, below] = [quantityText(numerator), quantityText(denominator)];
  const unit = quantityUnitText(denominator);
  if (isEmptyPhrase(below)) return unit === '' || isEmptyPhrase(above) ? above : [above, '/? ', unit];
  const isTitre = [numerator, denominator].every((part) => quantityUnitText(part) === '');
  // A titre is written without digit grouping: 1:20480.
  if (isTitre) return [above, ':', textOf(below)?.replaceAll(/,(?=\d{3})/g, '') ?? below];
  const one = isObject(denominator) && decimalOf(denominator['value']) === 1;
  const period = timeUnitOf(denominator);
  if (one && /^(min|h|d|wk|mo|a)$/.test(period)) return [above, ' ', keyedPhrase(`per.${period}` as 'per.d')];
  return [above, '/', one && unit !== '' ? unit.replace(/^(?:per |\/)/i, '') : below];
}

/** Formats a period, and says so if one end is open. */
export function fhirPeriodText(period: unknown, opening: 'since' | 'from-date' = 'since'): Phrase {
  if (!isObject(period)) return '';
  const [start, end] = [nonEmptyText(period['start']), nonEmptyText(period['end'])];
  if (start === undefined) return end === undefined ? '' : keyedPhrase('until', { end: { date: end } });
  if (end === undefined) return keyedPhrase(opening, { start: { date: start } });
  return start === end
    ? { date: start }
    : keyedPhrase('from-to', { start: { date: start }, end: { date: end, after: start } });
}

type Reader = (value: unknown, language: string) => Phrase;
const ofObject =
  (read: (value: JsonObject, language: string) => Phrase): Reader =>
  (value, language) =>
    isObject(value) ? read(value, language) : '';

const plainPhrase = (value: unknown): string => nonEmptyText(value) ?? '';
const datePhrase = (value: unknown): Phrase => plainPhrase(value) && { date: plainPhrase(value) };

/** The formatter for each data type of a `[x]` element. */
const READERS: Readonly<Record<string, Reader>> = {
  Quantity: quantityText,
  SimpleQuantity: quantityText,
  Age: quantityText,
  Duration: quantityText,
  Count: quantityText,
  Distance: quantityText,
  Money: ofObject(({ value, currency }) => `${decimalText(value)} ${textOf(currency) ?? ''}`.trim()),
  CodeableConcept: conceptName,
  Coding: conceptName,
  Boolean: (value) => (typeof value === 'boolean' ? keyedPhrase(value ? 'yes' : 'no') : plainPhrase(value)),
  Integer: decimalText,
  Decimal: decimalText,
  PositiveInt: decimalText,
  UnsignedInt: decimalText,
  Range: ofObject(rangeText),
  Ratio: ofObject(ratioText),
  Period: (period) => fhirPeriodText(period),
  DateTime: datePhrase,
  Date: datePhrase,
  Instant: datePhrase,
  Time: (value) => nonEmptyText(value)?.replace(/^(\d\d:\d\d):00$/, '$1') ?? '',
  Reference: ofObject(({ display }) => nonEmptyText(display) ?? ''),
  Attachment: ofObject((file) => nonEmptyText(file['title']) ?? nonEmptyText(file['contentType']) ?? ''),
  Identifier: ofObject(({ value }) => nonEmptyText(value) ?? ''),
  Annotation: ofObject(({ text }) => nonEmptyText(text) ?? ''),
  SampledData: ofObject(({ data }) => {
    const count = (textOf(data) ?? '').split(' ').filter((sample) => sample !== '' && sample !== 'E').length;
    return count === 0 ? '' : keyedPhrase('readings', { count });
  }),
  Code: conceptName,
  String: plainPhrase,
  Markdown: plainPhrase,
  Uri: plainPhrase,
  Url: plainPhrase,
  Canonical: plainPhrase,
};

/** Renders a choice element, e.g. `value` for any `value[x]`. Returns '' if it is absent. */
export function choiceText(part: JsonObject, element: string, language: string): Phrase {
  for (const [member, value] of Object.entries(part)) {
    if (!member.startsWith(element)) continue;
    const type = member.slice(element.length);
    const read = lookupOwn(READERS, type);
    const text = read?.(value, language) ?? '';
    if (!isEmptyPhrase(text)) return text;
  }
  return '';
}

/** A note's text. Belgian and genomic reports code its subject in an extension, without which "No" means nothing. */
function notePhrase(note: unknown): Phrase {
  const text = commentText(isObject(note) ? note['text'] : note);
  const subject = conceptName(at(note, 'extension', 'valueCodeableConcept'), 'en');
  return text && subject ? [subject, ': ', text] : text;
}

/** The free-text notes attached to a finding. */
export const notesPhrase = (notes: unknown): Phrase =>
  joinPhrases(uniquePhrases([notes].flat().map(notePhrase)), '; ');
