/** Joins the tables of vital signs, analytes and urgent limits into one description of a test. */
import { ANALYTE_VARIANTS, type Analyte } from './analyte-table.ts';
import { analyteByCode, convertLabValue, nameKey } from './analytes.ts';
import { convertUnit, measuredSignOf, ucumOf } from '../codes/units.ts';
import { urgentMeasureOf } from './urgent-limits.ts';
import { BLOOD_PRESSURE_PANEL, MEASURED, type VitalSign } from '../codes/vital-sign-codes.ts';
import { inverted, withoutMdcUnit } from '../codes/standard-codes.ts';

export interface Test {
  /** The LOINC code that limits and alerts use for this test, regardless of method or unit. */
  readonly code: string;
  /** The unit of its limits. Undefined for a test that is in none of our tables. */
  readonly unit: string | undefined;
  /** Glucose is both a vital sign and an analyte. */
  readonly sign: VitalSign | undefined;
  readonly analyte: Analyte | undefined;
}

const VARIANT_OF = inverted(ANALYTE_VARIANTS);

/** Whether a code has the limits of a common test, but values that cannot be compared with that test's. */
export const isVariantCode = (loinc: string): boolean => VARIANT_OF.has(loinc);

export function testOfCode(loinc: string): Test {
  const plain = VARIANT_OF.get(loinc);
  if (plain !== undefined) return { ...testOfCode(plain), sign: undefined };
  const [sign, measure] = [measuredSignOf(loinc), urgentMeasureOf(loinc)];
  const analyte = analyteByCode(loinc) ?? (sign && analyteByCode(sign.code));
  const [unit, code] = Object.entries(analyte?.units ?? {})[0] ?? [undefined, loinc];
  return {
    code: measure?.code ?? sign?.code ?? code,
    unit: measure?.ucum ?? sign?.ucum ?? unit,
    sign,
    analyte,
  };
}

/** The unit of a test that has only one scale: a rate per minute, or an ion whose mmol/L equals its mEq/L. */
export function onlyUnitOf({ unit, analyte }: Test): string | undefined {
  const isSimpleIon = analyte?.valence === 1 && analyte.molarMass === undefined;
  return unit === '/min' || isSimpleIon ? unit : undefined;
}

export const isBloodPressurePanel = (loinc: string): boolean =>
  [BLOOD_PRESSURE_PANEL.code, '55284-4', '35094-2'].includes(loinc);

const SIGN_NAMES: ReadonlyMap<string, string> = new Map(
  [...MEASURED, { ...BLOOD_PRESSURE_PANEL, names: ['Blood pressure', 'BP'] }].flatMap(
    ({ code, names = [] }) => names.map((name) => [nameKey(name), code] as const),
  ),
);

/** The LOINC code of the vital sign with this exact name. */
export const signCodeByName = (name: string): string | undefined => SIGN_NAMES.get(nameKey(name));

/**
 * Converts a test's value between two units. Returns undefined if a unit is unknown, because a guess could be
 * off by a factor of ten.
 */
export function convertValue(
  value: number,
  from: string,
  to: string,
  { sign, analyte }: Pick<Test, 'sign' | 'analyte'>,
): number | undefined {
  if (from === to) return value;
  const unit = withoutMdcUnit(from);
  if (sign === undefined) return convertLabValue(value, unit, to, analyte);
  // UCUM's annotations, as in `{breaths}/min`, do not change a unit.
  return (
    convertUnit(value, ucumOf(unit), to) ??
    convertUnit(value, ucumOf(unit.replaceAll(/\{[^}]*\}/g, '')), to) ??
    (analyte && convertLabValue(value, unit, to, analyte))
  );
}
