/**
 * Finds an analyte by code or name, and converts its results between units. Unknown input returns undefined
 * instead of a guess.
 */
import { codingsOf } from '../resource.ts';
import { LOINC } from '../codes/vital-sign-codes.ts';
import { ANALYTES, HBA1C, type Analyte } from './analyte-table.ts';
import { parseLabUnit, type LabUnit } from './lab-units.ts';

const BY_CODE = new Map(ANALYTES.flatMap((analyte) => analyte.codes.map((code) => [code, analyte])));

export const analyteByCode = (loinc: string): Analyte | undefined => BY_CODE.get(loinc);

/** The analyte that a CodeableConcept names by a LOINC code. */
export const analyteIn = (concept: unknown): Analyte | undefined =>
  codingsOf(concept).flatMap(({ system, code }) => (system === LOINC ? (analyteByCode(code) ?? []) : []))[0];

/** Words that say that a specimen is blood, with the codes of HL7 table 0487. */
const BLOOD_WORDS = new Set(
  'serum plasma blood whole venous capillary arterial blut vollblut ser plas bld blda bldc bldv'.split(' '),
);
/** Words that do not change which test a name refers to, unlike "urine" or "free". */
const NEUTRAL_WORDS = new Set([...BLOOD_WORDS, 'level', 'concentration', 'measurement', 'in', 'or']);

/** Splits a name into words. Plus signs are kept, because "Ca++" may mean ionised calcium. */
const wordsOfName = (name: string): string[] =>
  name
    .normalize('NFKD')
    .replaceAll(/\p{M}/gu, '')
    .toLowerCase()
    .split(/[^\p{L}\p{N}%/+]+/u);

export const namesBlood = (specimen: string): boolean =>
  wordsOfName(specimen.replaceAll('/', ' ')).some((word) => BLOOD_WORDS.has(word));

/** Ignores case, accents, punctuation and word order: "Cholesterol, Total" is "Total cholesterol". */
export const nameKey = (name: string): string =>
  wordsOfName(name)
    .filter((word) => word !== '' && !NEUTRAL_WORDS.has(word))
    .toSorted()
    .join(' ');

const BY_NAME = new Map(
  ANALYTES.filter(({ needsCode }) => !needsCode).flatMap((analyte) =>
    [analyte.name, ...analyte.aliases].map((name) => [nameKey(name), analyte]),
  ),
);

/**
 * The analyte that a whole name or abbreviation means: "K", "Potassium, serum", "Potassium (K)", but not "Urine potassium".
 * @param specimen the specimen, if the result names one
 */
export function analyteByName(name: string, specimen = ''): Analyte | undefined {
  const [, outside = '', inside = ''] = /^([^()]+)\(([^()]+)\)\s*$/.exec(name) ?? [];
  const glossed = BY_NAME.get(nameKey(outside));
  const analyte =
    BY_NAME.get(nameKey(name)) ?? (glossed === BY_NAME.get(nameKey(inside)) ? glossed : undefined);
  return unlessCellFree(analyte, `${name} ${specimen}`);
}

const unlessCellFree = (analyte: Analyte | undefined, text: string): Analyte | undefined =>
  analyte?.isCellular && /\b(plas(ma)?|ser(um)?)\b/i.test(text) ? undefined : analyte;

const PRINTED = [...new Set(BY_NAME.values())].map((analyte) => {
  const [added = '', ...more] = analyte.printed?.split('; ') ?? [];
  const names = [analyte.name, ...analyte.aliases, ...more].map((name) => nameKey(name).split(' '));
  return { analyte, names, added: added.split(' ') };
});

function analyteOfWords(name: string): Analyte | undefined {
  const words = nameKey(name).split(' ');
  return PRINTED.find(({ names, added }) => {
    const named = names.filter((one) => one.every((word) => words.includes(word))).flat();
    return named.length > 0 && words.every((word) => named.includes(word) || added.includes(word));
  })?.analyte;
}

/**
 * Like `analyteByName`, but also for a name that consists of several names of one analyte, and of words that laboratories
 * add to them: "Creatine Kinase (CK), Total", "AST/SGOT", "Sodium, S". Any other word makes it another test.
 * @param unit the result's unit, if it has one. It must fit such a name, since "CO2" in mmHg is a pressure.
 * Without a unit, "CO2" may be either.
 * @internal
 */
export function analyteByPrintedName(name: string, specimen = '', unit?: string): Analyte | undefined {
  const exact = analyteByName(name, specimen);
  if (exact !== undefined) return exact;
  const spelled = name.replace(/, ?[SP]$|^S\./, ' serum ').replace(/, ?B$/, '');
  // Two different tests around a slash are a ratio.
  const [analyte, ...others] = new Set(spelled.split(/[/:]/).map(analyteOfWords));
  const [usual = ''] = Object.keys(analyte?.units ?? {});
  const fits =
    unit === undefined
      ? analyte?.name !== 'Total CO2'
      : convertLabValue(1, unit, usual, analyte) !== undefined;
  return fits && others.length === 0 ? unlessCellFree(analyte, `${spelled} ${specimen}`) : undefined;
}

/** The LOINC code for a result in this unit; undefined if the analyte is not measured in such a unit. */
export function analyteCode(analyte: Analyte, unit: string): string | undefined {
  const kind = parseLabUnit(unit)?.kind;
  const wanted = kind === 'equivalents' && analyte.valence !== undefined ? 'moles' : kind;
  if (wanted === undefined) return undefined;
  return Object.entries(analyte.units).find(([usual]) => parseLabUnit(usual)?.kind === wanted)?.[1];
}

/**
 * Converts a result between two units, as UCUM codes or as laboratories write them. Without an analyte, only the scale can
 * change (g/dL to g/L). Returns undefined if either unit is unknown or there is no exact conversion.
 */
export function convertLabValue(
  value: number,
  from: string,
  to: string,
  analyte?: Analyte,
): number | undefined {
  const kind = parseLabUnit(Object.keys(analyte?.units ?? {})[0] ?? '')?.kind;
  const [source, target] = [from, to].map((unit) => parseLabUnit(respelled(unit), kind));
  if (source === undefined || target === undefined) return undefined;
  const converted = convert(value, source, target, analyte);
  return converted === undefined ? undefined : Number(converted.toPrecision(12));
}

/** Spellings that `parseLabUnit` must not learn, because the bytes of imported rows depend on it. */
const respelled = (unit: string): string =>
  unit.replace(/^mc(?=mol|iu)/i, 'u').replace(/(?:units?|UI|IE)(?=\/)/i, 'U');

/** The master equation between IFCC (mmol/mol) and NGSP (%) results; see ngsp.org/ifccngsp.asp. */
const NGSP = { slope: 0.09148, intercept: 2.152 };

function convert(value: number, from: LabUnit, to: LabUnit, analyte?: Analyte): number | undefined {
  if (from.kind === to.kind) return (value * from.scale) / to.scale;
  if (analyte === HBA1C && from.kind === 'mmol/mol' && to.kind === 'fraction')
    return (value * NGSP.slope + NGSP.intercept) / 100 / to.scale;
  if (analyte === HBA1C && from.kind === 'fraction' && to.kind === 'mmol/mol')
    return (value * from.scale * 100 - NGSP.intercept) / NGSP.slope;
  const [source, target] = [molesPerLitre(from, analyte), molesPerLitre(to, analyte)];
  return source === undefined || target === undefined ? undefined : (value * source) / target;
}

function molesPerLitre({ kind, scale }: LabUnit, analyte?: Analyte): number | undefined {
  const perMole =
    kind === 'mass' ? analyte?.molarMass : kind === 'equivalents' ? analyte?.valence : undefined;
  if (kind === 'moles') return scale;
  return perMole === undefined ? undefined : scale / perMole;
}
