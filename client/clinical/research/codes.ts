/** The codes and names that may be exported. A local code or a typed name could identify somebody. */
import { commonCodeName, commonNames } from '../datatypes/code-names.ts';
import { conceptCodes, conceptName } from '../datatypes/codeable-concept.ts';
import { HL7_SYSTEM } from '../codes/hl7-names.ts';
import { analyteByCode } from '../laboratory/analytes.ts';
import { codingsOf, type JsonObject } from '../resource.ts';
import { EQUIVALENT_TERMS } from '../codes/clinical-terms.ts';
import { measuredSignOf } from '../codes/units.ts';
import { LOINC } from '../codes/vital-sign-codes.ts';

export const HL7_CODES = 'http://terminology.hl7.org/CodeSystem/';

export interface PublishedCode {
  readonly system: string;
  readonly code: string;
}

/** A concept without any of its source's text. */
export interface Concept {
  readonly codes: readonly PublishedCode[];
  /** A name from our own tables. */
  readonly name: string | undefined;
}

const SID = 'http://hl7.org/fhir/sid/';
const HL7_OID = 'urn:oid:2.16.840.1.113883.';
const ICD_10 = /^[A-Z]\d[\dA-Z](?:\.?[\dA-Z]{1,4})?[*†!+]?$/;

/** Each system with the form of its codes, and its other names: the end of its OID, or HL7 table 0396. */
const SYSTEMS: readonly (readonly [url: string, form: RegExp, aliases?: string])[] = [
  [LOINC, /^(?:L[AP])?\d{1,6}-\d$/, '6.1'],
  ['http://snomed.info/sct', /^[1-9]\d{5,17}$/, '6.96 SNM SNOMED SNOMEDCT'],
  ['http://www.nlm.nih.gov/research/umls/rxnorm', /^\d{1,7}$/, '6.88 RXNORM RXN'],
  [
    'http://www.whocc.no/atc',
    /^[A-Z]\d\d(?:[A-Z]{1,2}(?:\d\d)?)?$/,
    '6.73 WC ATC fhir.de/CodeSystem/bfarm/atc',
  ],
  [`${SID}cvx`, /^\d{1,3}$/, '12.292 CVX'],
  [`${SID}ndc`, /^(?:\d{4,5}-\d{3,4}(?:-\d\d?)?|\d{11})$/, '6.69 NDC'],
  [`${SID}icd-10`, ICD_10, '6.3 ICD10 urn:oid:1.3.6.1.4.1.12559.11.10.1.3.1.44.2'],
  [`${SID}icd-10-cm`, ICD_10, '6.90 I10C'],
  [`${SID}icd-10-am`, ICD_10],
  [`${SID}icd-10-nl`, ICD_10],
  ['http://fhir.de/CodeSystem/bfarm/icd-10-gm', ICD_10, 'fhir.de/CodeSystem/dimdi/icd-10-gm'],
  [`${SID}icd-9-cm`, /^[EV]?\d{2,3}(?:\.?\d\d?)?$/, '6.103 6.104 I9 I9C'],
  ['http://id.who.int/icd/release/11/mms', /^[\dA-Z][A-Z]\d[\dA-Z](?:\.?[\dA-Z]{1,2})?$/],
  ['http://www.cms.gov/Medicare/Coding/ICD10', /^(?=.*\d)[\dA-HJ-NP-Z]{7}$/, '6.4 I10P'],
  [`${SID}icpc-2`, /^[A-Z]\d\d$/, '6.139'],
  ['http://www.ama-assn.org/go/cpt', /^\d{4}[\dFTU]$/, '6.12 C4 CPT'],
  ['http://fdasis.nlm.nih.gov', /^(?=.*\d)(?=.*[A-Z])[\dA-Z]{10}$/, '4.9 UNII'],
  ['https://dmd.nhs.uk', /^[1-9]\d{5,17}$/],
  ['http://fhir.de/CodeSystem/ifa/pzn', /^\d{7,8}$/],
  ['http://fhir.de/CodeSystem/bfarm/ops', /^\d-\d\d[\da-z](?:\.[\da-z]{1,2})?$/],
  ['http://nzmt.org.nz', /^\d{17}$/],
  [`${HL7_CODES}ca-hc-din`, /^\d{8}$/],
  ['http://standardterms.edqm.eu', /^\d{8}$/],
  ['http://dicom.nema.org/resources/ontology/DCM', /^(?:\d{6}|[A-Z]{2})$/],
  ['urn:iso:std:iso:11073:10101', /^\d{5,7}$/, '6.24 MDC'],
  [`${HL7_CODES}v2-0136`, /^[YN]$/],
  [`${HL7_CODES}v2-0532`, /^[YN]$/],
  [`${HL7_CODES}v3-ObservationInterpretation`, /^(?:[NAHLESIR]|POS|NEG|DET|I?ND|[RNW]R)$/],
  [
    `${HL7_CODES}v3-RouteOfAdministration`,
    /^(?:PO|SL|I[VM]|I[VDT]INJ|SQ|(?:IP|NAS)INHL|PR|TOPICAL|TRNSDERM)$/,
    '5.112',
  ],
];

const systemKey = (system: string): string =>
  (system.startsWith(HL7_SYSTEM) ? system.slice(system.lastIndexOf(':') + 1) : system)
    .replace(HL7_OID, '')
    .replace(/(?<=snomed\.info\/sct)\/.*/, '')
    .replaceAll(/^https?:\/\/|\/$/g, '')
    .toLowerCase();

const BY_KEY = new Map(
  SYSTEMS.flatMap(([url, form, aliases]) =>
    [url, ...(aliases?.split(' ') ?? [])].map((name) => [systemKey(name), { url, form }] as const),
  ),
);

/** A term stands only for itself: the table's synonyms are good enough for a search, but not for a count. */
const NAMES = new Map(
  [...EQUIVALENT_TERMS.flatMap((group) => group.split('; ')), ...commonNames()].map((name) => [
    name.toLowerCase(),
    name,
  ]),
);

export const publishedCodes = (concept: unknown): PublishedCode[] =>
  codingsOf(concept).flatMap(({ system, code }) => {
    const known = BY_KEY.get(systemKey(system));
    return known?.form.test(code.trim()) ? { system: known.url, code: code.trim() } : [];
  });

export const codeName = ({ system, code }: PublishedCode): string | undefined =>
  system === LOINC
    ? (analyteByCode(code)?.name ?? measuredSignOf(code)?.display)
    : commonCodeName(system, code);

/** Reads a CodeableConcept or a typed name. A name counts only if the whole of it is in our tables. */
export function readConcept(concept: unknown): Concept {
  const codes = publishedCodes(concept);
  const written = conceptName(concept, 'en');
  const typed = typeof written === 'string' ? NAMES.get(written.toLowerCase()) : undefined;
  return { codes, name: codes.map(codeName).find((name) => name !== undefined) ?? typed };
}

export const isKnown = ({ codes, name }: Concept): boolean => codes.length > 0 || name !== undefined;

export const codeList = (codes: readonly PublishedCode[]): string =>
  codes.map(({ system, code }) => `${system}|${code}`).join(' ');

export function conceptCells({
  codes: [first, ...others],
  name,
}: Concept): Record<'coding' | 'system' | 'code' | 'name' | 'other_codes', string | undefined> {
  const coding = first ? 'coded' : name === undefined ? 'uncoded' : 'named';
  return { coding, system: first?.system, code: first?.code, name, other_codes: codeList(others) };
}

export const hl7Concept = (system: string, code: string | undefined): JsonObject | undefined =>
  code === undefined ? undefined : { coding: [{ system: HL7_CODES + system, code }] };

export const MASKED = { coding: [{ system: `${HL7_CODES}data-absent-reason`, code: 'masked' }] };

export function fhirConcept({ codes, name }: Concept): JsonObject {
  if (codes.length > 0) return { coding: codes };
  if (name === undefined) return MASKED;
  return { coding: [{ system: 'urn:phr-mesh:name', code: name.toLowerCase().replaceAll(' ', '-') }] };
}

/** The codes of an element that are among `words`, which spaces separate, in our spelling. */
export function knownWords(element: unknown, words: string): string[] {
  const codes = new Set(conceptCodes(element).map((code) => code.toLowerCase().replaceAll(/[\s_]+/g, '-')));
  return words.split(' ').filter((word) => codes.has(word.toLowerCase()));
}

export const knownWord = (element: unknown, words: string): string | undefined =>
  knownWords(element, words)[0];
