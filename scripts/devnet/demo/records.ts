/** The contents of the patients' records. Ove's are dated from the clock, so that the demo works on any day. */
import { join } from 'node:path';
import { MINUTE_MS } from '#base';
import { simulateWearable, type VitalSignsObservation } from '#client/clinical';
import { FHIR_FIXTURES } from '../entry-points.ts';

/** His family name occurs nowhere else in a node, so the search for leaks can look for it. */
export const OVE = {
  given: 'Ove',
  family: 'Wintersberger',
  birthDate: '1961-04-17',
  sex: 'male',
} as const;

export const TOM_FAMILY_NAME = 'Hermiston71';
/** A Synthea R4 bundle with 237 entries. */
export const TOM_BUNDLE = join(
  FHIR_FIXTURES,
  'Johnnie679_Hermiston71_2cd30bd6-3a87-4191-af90-6daa70f58f55.json',
);

export const VITAL_SIGNS = 'vital-signs';
/** The LOINC code of a heart rate. */
export const HEART_RATE = '8867-4';
export const MEDICINE = 'Metoprolol';
export const DIAGNOSIS = 'Depression';

const READING_INTERVAL_MS = 20 * MINUTE_MS;
const HL7 = 'http://terminology.hl7.org/CodeSystem';

const active = (type: string) => ({ coding: [{ system: `${HL7}/${type}-clinical`, code: 'active' }] });
const subjectOf = (patient: string) => ({ reference: `Patient/${patient}` });

/** A monitor's readings up to `endMs`, none of them urgent. Every fourth is a heart rate. */
export function restingReadings(patient: string, count: number, endMs: number): VitalSignsObservation[] {
  const startMs = endMs - count * READING_INTERVAL_MS;
  const subject = subjectOf(patient).reference;
  return [
    ...simulateWearable({ seed: 7, subject, startMs, endMs, intervalMs: READING_INTERVAL_MS, effortMax: 0 }),
  ];
}

export function heartRate(patient: string, value: number, timeMs: number) {
  return {
    resourceType: 'Observation',
    status: 'final',
    category: [{ coding: [{ system: `${HL7}/observation-category`, code: VITAL_SIGNS }] }],
    code: { coding: [{ system: 'http://loinc.org', code: HEART_RATE, display: 'Heart rate' }] },
    subject: subjectOf(patient),
    effectiveDateTime: new Date(timeMs).toISOString(),
    valueQuantity: { value, unit: 'beats/minute', system: 'http://unitsofmeasure.org', code: '/min' },
  };
}

/** Alice's entries from a consultation. */
export function consultation(patient: string, timeMs: number) {
  const [subject, date] = [subjectOf(patient), new Date(timeMs).toISOString()];
  return {
    allergy: {
      resourceType: 'AllergyIntolerance',
      clinicalStatus: active('allergyintolerance'),
      code: { text: 'Penicillin' },
      patient: subject,
      recordedDate: date,
    },
    medicine: {
      resourceType: 'MedicationRequest',
      status: 'active',
      intent: 'order',
      medicationCodeableConcept: { text: MEDICINE },
      dosageInstruction: [{ text: '25 mg twice daily' }],
      subject,
      authoredOn: date,
    },
    diagnosis: {
      resourceType: 'Condition',
      clinicalStatus: active('condition'),
      code: { text: DIAGNOSIS },
      subject,
      recordedDate: date,
    },
  };
}
