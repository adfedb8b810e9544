/** Writes a fact as FHIR R4 resources, in the way of the specification's examples. */
import {
  escapeXml,
  isoTime,
  LOCAL_SYSTEM,
  localCode,
  NUMBER_SYSTEM,
  printedRange,
  siteOffsetMinutes,
  type Wording,
} from '../wording.ts';
import type { Person } from '../people.ts';

// oxlint-disable-next-line typescript/no-explicit-any -- a spelling may reach into any element
export type Json = any;

export interface FhirDraft {
  /** The resource that states the fact. A later version replaces it, and a deletion names it. */
  main: Json;
  /** The resources that come with it. Each has an `id`, to which the others refer as `Type/id`. */
  others: Json[];
  /** Set if each resource is sent in a call of its own. */
  order?: 'main-first' | 'main-last';
  /** Set if it is one of those calls. */
  isPiece?: true;
  /** How a file holds them. */
  file: 'collection' | 'searchset' | 'transaction' | 'ndjson' | 'xml' | 'zip';
}

export const HL7 = 'http://terminology.hl7.org/CodeSystem/';
export const LOINC = 'http://loinc.org';
export const SNOMED = 'http://snomed.info/sct';
/** Each route replaces this with its own way to name the patient. */
export const SUBJECT = { reference: 'Patient/SUBJECT' };

export const coded = (system: string, code: string, display?: string): Json => ({
  coding: [{ system, code, display }],
});
/** A decimal that keeps its digits in `jsonText`. */
export const decimal = (digits: string): string => `#decimal ${digits}`;
export const jsonText = (value: unknown): string =>
  JSON.stringify(value).replaceAll(/"#decimal ([^"]*)"/g, '$1');
export const base64 = (text: string): string => Buffer.from(text).toString('base64');

/** A UUID, as a message needs for a resource that it may later correct. */
export const idOf = ({ serial }: Wording, part = 0): string =>
  `5f0c1d2e-7a3b-4c4d-8e5f-${String(serial * 100 + part).padStart(12, '0')}`;

export const instant = (timeMs: number, { clock }: Wording): string =>
  isoTime(timeMs, typeof clock === 'number' ? clock : siteOffsetMinutes(timeMs));
export const dateTime = (wording: Wording): string =>
  wording.clock === 'day' ? isoTime(wording.timeMs, 'day') : instant(wording.timeMs, wording);

export function quantity(digits: string, { unit }: Wording): Json {
  return {
    value: decimal(digits),
    unit: unit?.text,
    ...(unit?.ucum && { system: 'http://unitsofmeasure.org', code: unit.ucum }),
  };
}

function concept(wording: Wording, system: string): Json {
  const { coding, code, name } = wording;
  if (coding === 'none') return { text: name };
  return {
    ...(coding === 'standard' ? coded(system, code, name) : coded(LOCAL_SYSTEM, localCode(wording), name)),
    text: name,
  };
}

function resultStatus({ event, isPreliminary }: Wording): string {
  if (event === 'withdraw') return 'entered-in-error';
  return event === 'correct' ? 'corrected' : isPreliminary ? 'preliminary' : 'final';
}

function valueOf(wording: Wording): Json {
  const { value, valueText, scale, comparator } = wording;
  if (valueText !== undefined || !scale) return { valueString: valueText ?? value };
  if (!value.includes('/')) return { valueQuantity: { ...quantity(value, wording), comparator } };
  const parts = [
    coded(LOINC, '8480-6', 'Systolic blood pressure'),
    coded(LOINC, '8462-4', 'Diastolic blood pressure'),
  ];
  return {
    component: value
      .split('/')
      .map((digits, i) => ({ code: parts[i], valueQuantity: quantity(digits, wording) })),
  };
}

export const interpretation = ({ flag }: Wording): Json =>
  flag && [/^[A-Z]+$/.test(flag) ? coded(`${HL7}v3-ObservationInterpretation`, flag) : { text: flag }];

function observation(wording: Wording): Json {
  const { topic, range, rangeText, comment, issuedMs, subject } = wording;
  const bounds = range && {
    low: range.low && quantity(range.low, wording),
    high: range.high && quantity(range.high, wording),
  };
  return {
    resourceType: 'Observation',
    status: resultStatus(wording),
    category: [coded(`${HL7}observation-category`, topic.kind === 'vital' ? 'vital-signs' : 'laboratory')],
    code: concept(wording, LOINC),
    subject: SUBJECT,
    focus: subject === 'fetus' ? [{ display: 'Fetus' }] : undefined,
    effectiveDateTime: dateTime(wording),
    issued: issuedMs && instant(issuedMs, wording),
    ...valueOf(wording),
    interpretation: interpretation(wording),
    note: comment && [{ text: comment }],
    referenceRange: rangeText === undefined ? bounds && [bounds] : [{ text: printedRange(wording) }],
  };
}

const listStatuses = ({ event }: Wording, type: string): Json =>
  event === 'withdraw'
    ? {
        verificationStatus: coded(
          `${HL7}${type}${type === 'condition' ? '-ver-status' : '-verification'}`,
          'entered-in-error',
        ),
      }
    : { clinicalStatus: coded(`${HL7}${type}-clinical`, event === 'stop' ? 'resolved' : 'active') };

const RESOURCES: Record<Wording['topic']['kind'], (wording: Wording) => Json> = {
  result: observation,
  vital: observation,
  report: (wording) => ({
    resourceType: 'DiagnosticReport',
    status: resultStatus(wording),
    category: [coded(`${HL7}v2-0074`, wording.topic.section!)],
    code: concept(wording, LOINC),
    subject: SUBJECT,
    effectiveDateTime: dateTime(wording),
    issued: wording.issuedMs && instant(wording.issuedMs, wording),
    conclusion: wording.value,
  }),
  note: (wording) => ({
    resourceType: 'DocumentReference',
    status: wording.event === 'withdraw' ? 'entered-in-error' : 'current',
    type: concept(wording, LOINC),
    subject: SUBJECT,
    date: instant(wording.timeMs, wording),
    description: wording.name,
    content: [{ attachment: { contentType: 'text/plain', data: base64(wording.value) } }],
  }),
  message: (wording) => ({
    resourceType: 'Communication',
    status: 'completed',
    subject: SUBJECT,
    sent: instant(wording.timeMs, wording),
    recipient: [SUBJECT],
    sender: { display: 'Dr Okafor' },
    payload: [{ contentString: wording.value }],
  }),
  allergy: (wording) => ({
    resourceType: 'AllergyIntolerance',
    ...listStatuses(wording, 'allergyintolerance'),
    code: concept(wording, SNOMED),
    patient: SUBJECT,
    recordedDate: dateTime(wording),
    reaction: [{ manifestation: [{ text: wording.value }], severity: wording.severity }],
  }),
  medicine: (wording) => ({
    resourceType: 'MedicationRequest',
    status:
      wording.event === 'withdraw' ? 'entered-in-error' : wording.event === 'stop' ? 'stopped' : 'active',
    intent: 'order',
    medicationCodeableConcept: concept(wording, 'http://www.nlm.nih.gov/research/umls/rxnorm'),
    subject: SUBJECT,
    authoredOn: dateTime(wording),
    dosageInstruction: [{ text: wording.value }],
  }),
  condition: (wording) =>
    wording.subject === 'mother'
      ? {
          resourceType: 'FamilyMemberHistory',
          status: 'completed',
          patient: SUBJECT,
          relationship: coded(`${HL7}v3-RoleCode`, 'MTH', 'mother'),
          condition: [{ code: concept(wording, SNOMED) }],
        }
      : {
          resourceType: 'Condition',
          ...listStatuses(wording, 'condition'),
          code: concept(wording, SNOMED),
          subject: SUBJECT,
          onsetDateTime: dateTime(wording),
        },
};

export function writeFhir(wording: Wording): FhirDraft {
  const { resourceType, ...elements } = RESOURCES[wording.topic.kind](wording);
  return { main: { resourceType, id: idOf(wording), ...elements }, others: [], file: 'collection' };
}

export function fhirPieces(draft: FhirDraft): FhirDraft[] {
  const { main, others, order, file } = draft;
  if (!order) return [draft];
  const resources = order === 'main-first' ? [main, ...others] : [...others, main];
  return resources.map((one) => ({ main: one, others: [], file, isPiece: true }));
}

export const patientResource = ({ given, family, birthDate, sex, number }: Person): Json => ({
  resourceType: 'Patient',
  identifier: [{ system: NUMBER_SYSTEM, value: number }],
  name: [{ family, given: given.split(' ') }],
  gender: sex,
  birthDate: birthDate || undefined,
});

/** FHIR's XML form of a resource whose narrative, if any, is left out. */
export function xmlText({ resourceType, text: _narrative, ...elements }: Json): string {
  const element = (name: string, value: Json): string => {
    if (value === undefined) return '';
    if (Array.isArray(value)) return value.map((one) => element(name, one)).join('');
    if (typeof value !== 'object')
      return `<${name} value="${escapeXml(String(value).replace('#decimal ', ''))}"/>`;
    return `<${name}>${value.resourceType ? xmlText(value) : children(value)}</${name}>`;
  };
  const children = (parent: Json): string =>
    Object.entries(parent)
      .map(([name, value]) => element(name, value))
      .join('');
  return `<${resourceType} xmlns="http://hl7.org/fhir">${children(elements)}</${resourceType}>`;
}
