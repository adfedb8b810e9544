/** Recognises units. A unit is a text field too, and sources put remarks into it. */
import { decimalOf } from '../datatypes/decimal.ts';
import { splitComparator } from '../datatypes/parse-value.ts';
import { parseLabUnit } from '../laboratory/lab-units.ts';
import type { Test } from '../laboratory/known-tests.ts';
import { withoutMdcUnit } from '../codes/standard-codes.ts';
import { at, textOf, type JsonObject } from '../resource.ts';
import { convertUnit, knownUnit } from '../codes/units.ts';
import { UCUM } from '../codes/vital-sign-codes.ts';

export interface Amount {
  readonly value: number;
  /** A UCUM code, or empty. */
  readonly unit: string;
  readonly comparator?: string | undefined;
}

const words = (text: string): string[] => text.split(' ');

const METRIC = words('g L m s mol eq osm kat U [IU] [iU] Pa bar V W J N cal Hz Gy Sv Bq Ci Ohm m[Hg] m[H2O]');
const ATOMS = new Set([
  ...['', ...words('f p n u m c d h k')].flatMap((prefix) => METRIC.map((unit) => prefix + unit)),
  ...words(
    '% min h d wk mo a Cel deg dB dyn MBq M[IU] [degF] [pH] [HPF] [LPF] [ppm] [diop] [drp] [CFU] [MET] [Cal]',
  ),
  ...words("[arb'U] [in_i] [ft_i] [mi_i] [lb_av] [oz_av] [stone_av] [foz_us] [tsp_us] [tbs_us]"),
]);
const FACTOR = /^(?:10{0,3}|[268]|12|24|10[*^]-?\d\d?)$/;
/** Things that are counted. They become UCUM annotations. */
const COUNTED = words(
  'tablet capsule puff drop patch spray sachet suppository dose pack drink score point count ratio index titer',
);
const ANNOTATIONS = new Map(
  [
    ...COUNTED,
    ...words(
      'steps beats breaths cells copies log INR creat Hb FEU DDU RBCs WBCs T-score Z-score tbl 1.73_m2',
    ),
  ].map((word) => [word.toLowerCase(), `{${word}}`]),
);
const SPELLINGS = new Map([
  ...COUNTED.map((word) => [word, `{${word}}`] as const),
  ...Object.entries({
    a: 'y yr year',
    mo: 'month',
    wk: 'week',
    d: 'day',
    h: 'hr hour',
    min: 'min minute',
    s: 'sec second',
    ms: 'msec',
    mg: 'mg milligram',
    ug: 'mcg μg microgram',
    mL: 'ml',
    meq: 'meq',
    mosm: 'mosm mosmol',
    U: 'unit',
    '[IU]': 'iu ui',
    '[pH]': 'ph',
    '[HPF]': 'hpf',
    '[LPF]': 'lpf',
    'cm[H2O]': 'cmh2o',
    '{copies}': 'copies',
    '{tablet}': 'tab',
    '{capsule}': 'cap',
  }).flatMap(([code, all]) => words(all).map((word) => [word, code] as const)),
]);
/** The codes to which a laboratory's own spelling of the same unit is mapped. */
const LAB_UNITS = words(
  'g/L g/dL mg/dL mg/L ug/dL ng/mL ng/dL pg/mL mmol/L umol/L nmol/L pmol/L meq/L U/L mU/L kU/L ' +
    '10*9/L 10*12/L /uL /mL fL mm/h mmol/mol mm[Hg] mL/min/{1.73_m2} 1',
);
/** Spellings that only a vital sign makes clear: "lpm" can be litres or beats, and "St" pieces or stones. */
const AMBIGUOUS = /^(?:.|[lrs]pm|st|oz|of|oc|mm)\.?$/i;
const SCALING = /[\d/]|log|thou|mill|\b(?:k|m|mio|tsd|per)(?![a-z])/i;
const UNIT_LENGTH_MAX = 40;
const TERMS_MAX = 5;

/** The UCUM code of a unit, or undefined if any part of it is unknown. */
function recogniseUnit(written: string, test?: Test): string | undefined {
  const text = withoutMdcUnit(written.trim()).replace(/\/\(?24[. ]?(?:h|hrs?|hours)\)?$/i, '/d');
  if (text === '') return '';
  if (text.length > UNIT_LENGTH_MAX || /^\d[\d./]+$/.test(text)) return undefined;
  const common = knownUnit(text);
  if (common && test?.sign && convertUnit(1, common, test.sign.ucum) !== undefined) return common;
  // The other tables ignore annotations, except for the body surface.
  if (SCALING.test(/\{(?!1[.,]73)(.*?)\}/.exec(text)?.[1] ?? '')) return ucumCode(text);
  return ucumCode(text) ?? labUnit(text, test) ?? (AMBIGUOUS.test(text) ? undefined : common);
}

function ucumCode(text: string): string | undefined {
  const [, head = '', divisor] = /^(.*?)(?:\/\((.+)\))?$/s.exec(text) ?? [];
  const flat =
    divisor === undefined || divisor.includes('/') ? text : `${head}/${divisor.replaceAll('.', '/')}`;
  const pieces = flat.split(/([./])(?![^{]*\})/);
  if (pieces.length > 2 * TERMS_MAX) return undefined;
  const terms = pieces.map((piece, i) =>
    i % 2 === 1 || (i === 0 && flat[0] === '/') ? piece : ucumTerm(piece),
  );
  return terms.includes(undefined) ? undefined : terms.join('');
}

function ucumTerm(term: string): string | undefined {
  const [, unit = '', remark] = /^(.*?)(?:\{(.*)\})?$/s.exec(term.normalize('NFKC')) ?? [];
  const annotation = ANNOTATIONS.get(remark?.toLowerCase() ?? '') ?? '';
  // An unknown annotation can be dropped, unless it scales the value as `{1.73m2}` and `{log10}` do.
  if (annotation === '' && SCALING.test(remark ?? '')) return undefined;
  if (unit === '') {
    if (remark === undefined) return undefined;
    const named = ucumTerm(remark) ?? '';
    return DAYS.has(named) ? named : annotation || '1';
  }
  const litres = unit.replace(/^μ/, 'u').replace(/^([fpnumcd]?)l$/, '$1L');
  if (FACTOR.test(unit) || ATOMS.has(litres.replace(/-?[1-5]$/, ''))) return litres + annotation;
  const word = unit.toLowerCase();
  const code = SPELLINGS.get(word) ?? SPELLINGS.get(word.replace(/s$/, ''));
  // UCUM allows one annotation in a term.
  return code === undefined || (code.endsWith('}') && annotation !== '') ? undefined : code + annotation;
}

function labUnit(text: string, test: Test | undefined): string | undefined {
  if (/log/i.test(text)) return undefined;
  const usual = Object.keys(test?.analyte?.units ?? {});
  const parsed = parseLabUnit(text, usual[0] && parseLabUnit(usual[0])?.kind);
  return [...usual, ...LAB_UNITS].find((code) => {
    const known = parseLabUnit(code);
    return parsed && known?.kind === parsed.kind && Math.abs(known.scale / parsed.scale - 1) < 1e-9;
  });
}

/** The unit of a Quantity, whose code may be local although its text is readable. */
export function quantityUnit(quantity: unknown, test?: Test): string | undefined {
  const [system = UCUM, code, unit] = ['system', 'code', 'unit'].map((member) =>
    textOf(at(quantity, member)),
  );
  // Local lists enumerate their units with letters and numbers, which only look like UCUM's.
  const isListKey = !/unitsofmeasure|ucum|113883\.6\.8$/i.test(system) && /^(?:[a-z]|\d)$/.test(code ?? '');
  const written = (isListKey && unit ? [unit] : [code, unit]).flatMap((one) => one || []);
  return written.length === 0 ? '' : written.flatMap((one) => recogniseUnit(one, test) ?? [])[0];
}

/** Reads a Quantity. Undefined without a number, or if its unit or comparator is unknown. */
export function readAmount(quantity: unknown, test?: Test): Amount | undefined {
  const [value, unit] = [decimalOf(at(quantity, 'value')), quantityUnit(quantity, test)];
  const [comparator, rest] = splitComparator(textOf(at(quantity, 'comparator')) ?? '');
  const isRead = value !== undefined && unit !== undefined && /^=?$/.test(rest);
  return isRead ? { value, unit, comparator } : undefined;
}

export function fhirQuantity(amount: Amount | undefined): JsonObject | undefined {
  if (amount === undefined) return undefined;
  const { value, comparator, unit } = amount;
  return { value, comparator, ...(unit !== '' && { unit, system: UCUM, code: unit }) };
}

const DAYS = new Map(Object.entries({ a: 365.25, mo: 365.25 / 12, wk: 7, d: 1, h: 1 / 24 }));

/** A duration in years, or undefined for any other amount. */
export function inYears({ value, unit }: Amount): number | undefined {
  const days = DAYS.get(unit);
  return days && (value * days) / 365.25;
}
