/** The made-up records of a hospital stay. */
import { toHex } from '#crypto';
import { resourceRecord, type UploadRecord } from '#client/sdk';

type Entry = (n: number, time: string) => { resourceType: string };

function observation(category: string, code: string, display: string, unit: string, least: number): Entry {
  return (n, time) => ({
    resourceType: 'Observation',
    status: 'final',
    effectiveDateTime: time,
    category: [
      { coding: [{ system: 'http://terminology.hl7.org/CodeSystem/observation-category', code: category }] },
    ],
    code: { coding: [{ system: 'http://loinc.org', code, display }] },
    valueQuantity: { value: least + (n % 6), unit, system: 'http://unitsofmeasure.org', code: unit },
  });
}

const pulse = observation('vital-signs', '8867-4', 'Heart rate', '/min', 64);
const sodium = observation('laboratory', '2951-2', 'Sodium', 'mmol/L', 137);

const note: Entry = (n, time) => ({
  resourceType: 'DocumentReference',
  status: 'current',
  date: time,
  content: [
    {
      attachment: {
        contentType: 'text/plain',
        title: 'Round',
        data: btoa(`Slept well and walked ${n} steps.`),
      },
    },
  ],
});

const prescription: Entry = (n, time) => ({
  resourceType: 'MedicationRequest',
  status: 'completed',
  intent: 'order',
  authoredOn: time,
  medicationCodeableConcept: { text: `Paracetamol ${250 * (1 + (n % 3))} mg` },
});

const procedure: Entry = (_, time) => ({
  resourceType: 'Procedure',
  status: 'completed',
  performedDateTime: time,
  code: { text: 'Wound dressing' },
});

const diagnosis: Entry = (_, time) => ({
  resourceType: 'Condition',
  recordedDate: time,
  abatementDateTime: time,
  code: { text: 'Bronchitis' },
  clinicalStatus: {
    coding: [{ system: 'http://terminology.hl7.org/CodeSystem/condition-clinical', code: 'resolved' }],
  },
});

const visit: Entry = (_, time) => ({
  resourceType: 'Encounter',
  status: 'finished',
  class: { code: 'IMP' },
  period: { start: time },
});

const times = (count: number, entry: Entry): Entry[] => Array.from({ length: count }, () => entry);
const MIX = [
  ...times(8, pulse),
  ...times(6, sodium),
  ...times(2, note),
  prescription,
  procedure,
  diagnosis,
  visit,
];

/**
 * A patient's record number `n`. Any twenty consecutive records contain the full mix of types, in scattered
 * order.
 */
export function stayRecord(patient: Uint8Array, n: number, timeMs: number): UploadRecord {
  const entry = MIX[(n * 7) % MIX.length]!(n, new Date(timeMs).toISOString());
  return resourceRecord({ ...entry, id: `r${n}`, subject: { reference: `Patient/${toHex(patient)}` } });
}
