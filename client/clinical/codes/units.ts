import { MEASURED, vitalSignOf, type VitalSign } from './vital-sign-codes.ts';
import { lookupOwn } from '../resource.ts';

/** `value * factor + offset` gives the value in the unit to which it is converted. */
interface Conversion {
  readonly factor: number;
  readonly offset?: number;
}

/** A mole of glucose weighs 180.156 g: one mmol/L is 18.0156 mg/dL. */
const GLUCOSE_MG_PER_MMOL = 18.0156;

/** A glucose in mmol/L as mg/dL. */
export const glucoseMgPerDl = (mmolPerL: number): number => mmolPerL * GLUCOSE_MG_PER_MMOL;

/**
 * Keyed by target UCUM code, then by source. Inch, pound and degree are exact by definition; pascal and
 * glucose are rounded.
 */
const CONVERSIONS: Readonly<Record<string, Readonly<Record<string, Conversion>>>> = {
  Cel: {
    '[degF]': { factor: 5 / 9, offset: -160 / 9 },
    K: { factor: 1, offset: -273.15 },
  },
  'mm[Hg]': { kPa: { factor: 7.500_616_827 } },
  'mmol/L': { 'mg/dL': { factor: 1 / GLUCOSE_MG_PER_MMOL } },
  '/min': { Hz: { factor: 60 }, '/s': { factor: 60 }, '{beats}/min': { factor: 1 } },
  kg: {
    g: { factor: 0.001 },
    '[oz_av]': { factor: 0.028_349_523_125 },
    '[lb_av]': { factor: 0.453_592_37 },
    '[stone_av]': { factor: 6.350_293_18 },
  },
  cm: { m: { factor: 100 }, mm: { factor: 0.1 }, '[in_i]': { factor: 2.54 }, '[ft_i]': { factor: 30.48 } },
  '%': { '1': { factor: 100 } },
  '{steps}': { '1': { factor: 1 }, '{count}': { factor: 1 } },
};

/** Common spellings of each UCUM code, in lower case and without spaces or full stops. */
const SPELLINGS: Readonly<Record<string, string>> = {
  '/min':
    'bpm permin perminute beatspermin breathspermin beats/min beats/minute beatsperminute breaths/min breaths/minute breathsperminute count/min count/minute 1/min /min min-1 {beats}/min rpm brpm spm lpm resp/min schläge/min schläge/minute schlägeprominute atemzüge/min bat/min battementsparminute lat/min latidos/min battiti/min slagen/min 回/分 次/分',
  Hz: 'hz',
  '/s': 'count/s',
  'mm[Hg]': 'mmhg mm[hg] torr',
  kPa: 'kpa',
  Cel: 'c cel °c oc degc deg.c celsius °celsius degreesc degreescelsius centigrade gradcelsius',
  '[degF]': 'f °f of degf [degf] fahrenheit °fahrenheit degreesf degreesfahrenheit',
  K: 'k kelvin',
  kg: 'kg kgs kilo kilos kilogram kilograms kilogramm kilogramme kilogrammes kilogramos chilogrammi',
  g: 'g gram grams gramm grammes gramos',
  '[oz_av]': 'oz ozs ounce ounces [oz_av]',
  '[lb_av]': 'lb lbs [lb_av] pound pounds libras livres',
  '[stone_av]': 'st stone stones [stone_av]',
  cm: 'cm cms centimeter centimeters centimetre centimetres zentimeter centímetros',
  mm: 'mm millimeter millimeters millimetre millimetres',
  m: 'm meter meters metre metres mètres metros metri',
  '[in_i]': 'in inch inches [in_i] " zoll pulgadas pouces pollici',
  '[ft_i]': "ft feet foot [ft_i] '",
  '%': '% percent percentage pct prozent pourcent',
  'mg/dL': 'mg/dl mgdl mg% mg/100ml',
  'mmol/L': 'mmol/l mmoll mmol',
  '{steps}': '{steps} count counts {count} step steps schritte pas pasos passi passos stappen 歩',
  'kg/m2': 'kg/m2 kg/m^2 kg/m**2',
};
const CODE_OF = new Map(
  Object.entries(SPELLINGS).flatMap(([code, words]) => words.split(' ').map((word) => [word, code])),
);
/** HealthKit includes the molar mass of glucose in the unit, with a varying number of digits. */
const MOLES_OF_GLUCOSE = /^mmol<180\.1[56]\d*>\/l$/;

/** Size of the cache of spellings; a file repeats its few units a million times. */
const SPELLINGS_KEPT = 256;
const read = new Map<string, string | undefined>();

/** The UCUM code for a written unit; undefined if we do not know it. */
export function knownUnit(written: string): string | undefined {
  if (read.has(written)) return read.get(written);
  const code = unitIn(written);
  if (read.size === SPELLINGS_KEPT) read.clear();
  read.set(written, code);
  return code;
}

function unitIn(written: string): string | undefined {
  // NFKC normalises the single character for °C and the superscript 2.
  const word = written
    .normalize('NFKC')
    .toLowerCase()
    .replaceAll(/\s|\.$/g, '');
  return CODE_OF.get(word) ?? (MOLES_OF_GLUCOSE.test(word) ? 'mmol/L' : undefined);
}

/** The UCUM code for a written unit. An unknown unit is returned as written. */
export const ucumOf = (written: string): string => knownUnit(written) ?? written.trim();

/**
 * A value in another unit of the same quantity; undefined when this pair is not in the table.
 * @param from UCUM code
 * @param to UCUM code
 */
export function convertUnit(value: number, from: string, to: string): number | undefined {
  if (from === to) return value;
  const conversion = lookupOwn(lookupOwn(CONVERSIONS, to) ?? {}, from);
  if (!conversion) return undefined;
  // Round to twelve digits to remove floating-point noise.
  return Number((value * conversion.factor + (conversion.offset ?? 0)).toPrecision(12));
}

const SAME_QUANTITY: ReadonlyMap<string, VitalSign> = new Map(
  MEASURED.flatMap((sign) => sign.codes?.loinc?.split(' ').map((code) => [code, sign] as const) ?? []),
);

/** The vital sign for a LOINC code, including other methods of measuring the same quantity. */
export const measuredSignOf = (code: string): VitalSign | undefined =>
  SAME_QUANTITY.get(code) ?? vitalSignOf(code);
