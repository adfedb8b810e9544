/**
 * Reads the LOINC codes of a concept, and translates common SNOMED CT and IEEE 11073-10101 (MDC) codes into
 * them. The mappings were assigned by a model. Each maps to the same quantity, though not always the same
 * method or unit.
 */
import { HL7_SYSTEM } from './hl7-names.ts';
import { codingsOf } from '../resource.ts';
import { MEASURED } from './vital-sign-codes.ts';

/** A table of `target: 'source source'` as a map from each source to its target. */
export const inverted = (table: Readonly<Record<string, string>>): ReadonlyMap<string, string> =>
  new Map(Object.entries(table).flatMap(([to, all]) => all.split(' ').map((from) => [from, to] as const)));

const signCodes = (system: 'snomed' | 'mdc'): Record<string, string> =>
  Object.fromEntries(MEASURED.flatMap(({ code, codes }) => (codes?.[system] ? [[code, codes[system]]] : [])));

/**
 * Maps SNOMED CT codes to LOINC; the long codes are from the UK edition. Codes without a specimen are
 * omitted, so that the result's name and specimen identify the test.
 */
export const SNOMED_TO_LOINC = inverted({
  ...signCodes('snomed'),
  '85354-9': '75367002 163020007 46973005',
  '2951-2': '1000661000000107 1017381000000106',
  '2823-3': '1000651000000109 1017401000000106 1107761000000109',
  '2000-8': '1000691000000101',
  '29265-6': '935051000000108',
  '14682-9': '1000731000000107',
  '22664-7': '1000951000000103 1000961000000100',
  '69405-9': '1011481000000105',
  '14749-6': '1010671000000102 997671000000106 434912009 434911002',
  '59261-8': '1003671000000109',
  '1742-6': '1018251000000107',
  '6768-6': '1000621000000104',
  '1988-5': '1001371000000100',
  '718-7': '1022431000000105',
  '26464-8': '1022541000000102 1110441000000100',
  '26515-7': '1022651000000100',
  '26499-4': '1022551000000104',
  '30428-7': '1022491000000106',
  '6301-6': '165581004',
});

const MDC_TO_LOINC = inverted({ ...signCodes('mdc'), '85354-9': '150020 150300', '6301-6': '160260' });

const MDC_TO_UCUM = inverted({
  '/min': '264864 MDC_DIM_BEAT_PER_MIN 264928 MDC_DIM_RESP_PER_MIN',
  'mm[Hg]': '266016 MDC_DIM_MMHG',
  kPa: '265987 MDC_DIM_KILO_PASCAL',
  '%': '262688 MDC_DIM_PERCENT',
  Cel: '268192 MDC_DIM_DEGC',
  '[degF]': '266560 MDC_DIM_FAHR',
  'mg/dL': '264274 MDC_DIM_MILLI_G_PER_DL',
  'mmol/L': '266866 MDC_DIM_MILLI_MOLE_PER_L',
  kg: '263875 MDC_DIM_KILO_G',
  cm: '263441 MDC_DIM_CENTI_M',
});

/** Maps each terminology's URL, OID and HL7 table 0396 names to that terminology. */
const TERMINOLOGIES = inverted({
  loinc: 'loinc.org urn:oid:2.16.840.1.113883.6.1',
  snomed: 'snomed.info/sct urn:oid:2.16.840.1.113883.6.96 SNM SNOMED SNOMEDCT',
  mdc: 'urn:iso:std:iso:11073:10101 urn:oid:2.16.840.1.113883.6.24 MDC',
});

export const terminologyOf = (system: string): string | undefined =>
  TERMINOLOGIES.get(
    system.startsWith(HL7_SYSTEM)
      ? system.slice(system.lastIndexOf(':') + 1)
      : system.replaceAll(/^https?:\/\/|\/$/g, ''),
  );

export const isStandardSystem = (system: string): boolean => terminologyOf(system) !== undefined;

/** Returns the LOINC codes of a CodeableConcept, including those translated from other code systems. */
export const loincCodesOf = (concept: unknown): string[] =>
  codingsOf(concept).flatMap(({ system, code: written }) => {
    const [terminology, code] = [terminologyOf(system), written.trim()];
    if (terminology === 'loinc') return code;
    if (terminology === 'snomed') return SNOMED_TO_LOINC.get(code) ?? [];
    return terminology === 'mdc' ? (MDC_TO_LOINC.get(code) ?? []) : [];
  });

/** Some senders, such as Epic, add this code to every vital sign, so it identifies none. */
export const VITAL_SIGNS_PANEL = '8716-3';

/** The LOINC codes of a concept that say what was measured. */
export const testCodesOf = (concept: unknown): string[] =>
  loincCodesOf(concept).filter((code) => code !== VITAL_SIGNS_PANEL);

/** The UCUM code of an MDC unit. Any other unit stays as it is. */
export const withoutMdcUnit = (unit: string): string => MDC_TO_UCUM.get(unit) ?? unit;

const SNOMED_BY_KEYWORD = Map.groupBy(SNOMED_TO_LOINC, ([, loinc]) => `loinc:${loinc}`);

/** A keyword with its SNOMED CT equivalents, which a record's writer may not have known how to translate. */
export const withEquivalentCodes = (keyword: string): string[] => [
  keyword,
  ...(SNOMED_BY_KEYWORD.get(keyword) ?? []).map(([code]) => `snomed:${code}`),
];
