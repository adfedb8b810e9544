import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { describe, expect, it } from 'vitest';
import { displayResource, type DisplayStatus } from '#client/clinical';

interface Definition {
  readonly _properties?: readonly { readonly _name: string; readonly _valueSet?: string }[];
}
interface ValueSet {
  readonly systems?: readonly { readonly codes: readonly { readonly code: string }[] }[];
}
const definitionsOf = <T>(name: string): Readonly<Record<string, T>> =>
  JSON.parse(
    readFileSync(createRequire(import.meta.url).resolve(`fhir/profiles/${name}.json`), 'utf8'),
  ) as Readonly<Record<string, T>>;
const types = definitionsOf<Definition>('types');
const valueSets = definitionsOf<ValueSet>('valuesets');

/** Returns every code that FHIR R4 allows in the given field. */
function codesOf(type: string, member: string): string[] {
  const property = types[type]?._properties?.find(({ _name }) => _name === member);
  const systems = valueSets[property?._valueSet?.split('|')[0] ?? '']?.systems ?? [];
  return [...new Set(systems.flatMap(({ codes }) => codes.map(({ code }) => code)))];
}

type Table = Partial<Record<DisplayStatus, string>>;
const REQUEST: Table = {
  current: 'active unknown',
  ended: 'on-hold completed',
  proposed: 'draft',
  'not-done': 'revoked',
};
const EVENT: Table = {
  current: 'in-progress completed unknown',
  ended: 'on-hold stopped',
  planned: 'preparation',
  'not-done': 'not-done',
};
const FINDING: Table = {
  current: 'preliminary final amended corrected unknown',
  planned: 'registered',
  'not-done': 'cancelled',
};
const BILL: Table = { current: 'active', proposed: 'draft', 'not-done': 'cancelled' };
const USE: Table = { current: 'active', ended: 'inactive' };

/** The expected standing for each status code. `entered-in-error` is always void. */
const STANDINGS: Readonly<Record<string, Table>> = {
  'AllergyIntolerance.clinicalStatus': { current: 'active', ended: 'inactive resolved' },
  'AllergyIntolerance.verificationStatus': { current: 'unconfirmed confirmed', excluded: 'refuted' },
  'Appointment.status': {
    current: 'arrived checked-in',
    ended: 'fulfilled',
    planned: 'booked waitlist',
    proposed: 'proposed pending',
    'not-done': 'cancelled noshow',
  },
  'AppointmentResponse.participantStatus': {
    current: 'accepted tentative needs-action',
    'not-done': 'declined',
  },
  'CarePlan.status': REQUEST,
  'CareTeam.status': { current: 'active', ended: 'suspended inactive', proposed: 'proposed' },
  'Claim.status': BILL,
  'ClaimResponse.status': BILL,
  'ClinicalImpression.status': EVENT,
  'Communication.status': EVENT,
  'CommunicationRequest.status': REQUEST,
  'Composition.status': { current: 'preliminary final amended' },
  'Condition.clinicalStatus': { current: 'active recurrence relapse remission', ended: 'inactive resolved' },
  'Condition.verificationStatus': {
    current: 'unconfirmed provisional differential confirmed',
    excluded: 'refuted',
  },
  'Consent.status': {
    current: 'active',
    ended: 'inactive',
    proposed: 'draft proposed',
    'not-done': 'rejected',
  },
  'Coverage.status': BILL,
  'DetectedIssue.status': FINDING,
  'Device.status': { ...USE, current: 'active unknown' },
  'DeviceRequest.status': REQUEST,
  'DeviceUseStatement.status': { current: 'active', ended: 'completed stopped on-hold', planned: 'intended' },
  'DiagnosticReport.status': {
    ...FINDING,
    current: 'partial preliminary final amended corrected appended unknown',
  },
  'DocumentReference.status': { current: 'current', ended: 'superseded' },
  'DocumentReference.docStatus': { current: 'preliminary final amended' },
  'Encounter.status': {
    current: 'arrived triaged in-progress onleave finished unknown',
    planned: 'planned',
    'not-done': 'cancelled',
  },
  'EpisodeOfCare.status': {
    current: 'active',
    ended: 'onhold finished',
    planned: 'planned waitlist',
    'not-done': 'cancelled',
  },
  'ExplanationOfBenefit.status': BILL,
  'FamilyMemberHistory.status': { current: 'partial completed health-unknown' },
  'Flag.status': USE,
  'Goal.lifecycleStatus': {
    current: 'accepted active',
    ended: 'on-hold completed',
    planned: 'planned',
    proposed: 'proposed',
    'not-done': 'cancelled rejected',
  },
  'ImagingStudy.status': { current: 'available unknown', planned: 'registered', 'not-done': 'cancelled' },
  'Immunization.status': EVENT,
  'List.status': { current: 'current', ended: 'retired' },
  'Media.status': EVENT,
  'Medication.status': USE,
  'MedicationAdministration.status': {
    current: 'in-progress completed unknown',
    ended: 'on-hold stopped',
    'not-done': 'not-done',
  },
  'MedicationDispense.status': {
    current: 'in-progress completed unknown',
    ended: 'on-hold stopped',
    planned: 'preparation',
    'not-done': 'cancelled declined',
  },
  'MedicationRequest.status': {
    current: 'active unknown',
    ended: 'on-hold completed stopped',
    proposed: 'draft',
    'not-done': 'cancelled',
  },
  'MedicationStatement.status': {
    current: 'active unknown',
    ended: 'completed stopped on-hold',
    planned: 'intended',
    'not-done': 'not-taken',
  },
  'NutritionOrder.status': REQUEST,
  'Observation.status': FINDING,
  'Procedure.status': EVENT,
  'QuestionnaireResponse.status': { current: 'in-progress completed amended', ended: 'stopped' },
  'RequestGroup.status': REQUEST,
  'RiskAssessment.status': FINDING,
  'ServiceRequest.status': REQUEST,
  'Specimen.status': { current: 'available', ended: 'unavailable unsatisfactory' },
  'SupplyDelivery.status': { current: 'in-progress completed', 'not-done': 'abandoned' },
  'SupplyRequest.status': {
    current: 'active unknown',
    ended: 'suspended completed',
    proposed: 'draft',
    'not-done': 'cancelled',
  },
  'Task.status': {
    current: 'accepted ready in-progress',
    ended: 'on-hold completed',
    planned: 'requested received',
    proposed: 'draft',
    'not-done': 'rejected cancelled failed',
  },
  'VisionPrescription.status': BILL,
};

describe('status codes', () => {
  it.each(Object.entries(STANDINGS))(
    'interprets every status code that HL7 defines for %s',
    (path, table) => {
      const [type = '', member = ''] = path.split('.');
      const codes = codesOf(type, member);
      const read = Object.fromEntries(
        codes.map((code) => {
          const isConcept = member === 'clinicalStatus' || member === 'verificationStatus';
          const value = isConcept ? { coding: [{ code }] } : code;
          return [code, displayResource({ resourceType: type, [member]: value }).standing];
        }),
      );
      const meant = Object.entries(table).flatMap(([standing, list]) =>
        list.split(' ').map((code) => [code, standing] as const),
      );
      const isCorrectable = codes.includes('entered-in-error');
      expect(codes.length).toBeGreaterThan(1);
      expect(read).toEqual(
        Object.fromEntries(isCorrectable ? [...meant, ['entered-in-error', 'void']] : meant),
      );
    },
  );
});
