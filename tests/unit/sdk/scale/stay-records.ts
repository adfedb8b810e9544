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
/** It has no range, like many real results, so a first screen also looks for one to borrow. */
const sodium = observation('laboratory', '2951-2', 'Sodium', 'mmol/L', 137);

function document(title: string, textOf: (n: number) => string): Entry {
  return (n, time) => ({
    resourceType: 'DocumentReference',
    status: 'current',
    date: time,
    content: [{ attachment: { contentType: 'text/plain', title, data: btoa(textOf(n)) } }],
  });
}

const note = document('Round', (n) => `Slept well and walked ${n} steps.`);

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

const entryAt = (n: number): Entry => MIX[(n * 7) % MIX.length]!;

function recordOf(entry: Entry, patient: Uint8Array, n: number, timeMs: number): UploadRecord {
  const resource = entry(n, new Date(timeMs).toISOString());
  return resourceRecord({ ...resource, id: `r${n}`, subject: { reference: `Patient/${toHex(patient)}` } });
}

/**
 * A patient's record number `n`. Any twenty consecutive records contain the full mix of types, in scattered
 * order.
 */
export const stayRecord = (patient: Uint8Array, n: number, timeMs: number): UploadRecord =>
  recordOf(entryAt(n), patient, n, timeMs);

const SENTENCES = [
  'Thank you for referring this retired teacher, whom I saw in the clinic together with her daughter.',
  'She describes several weeks of tiredness, a dry cough at night and some breathlessness on the stairs.',
  'There has been no chest pain, fever, palpitation or fainting, and her appetite remains good.',
  'She lives alone in a flat on the second floor and manages her shopping and cooking without help.',
  'She stopped smoking twenty years ago and drinks a glass of wine at weekends.',
  'On examination she looked comfortable at rest, with warm hands and a regular pulse.',
  'The heart sounds were normal, and a few fine crackles could be heard at the base of the left lung.',
  'Her abdomen was soft and not tender, and neither the liver nor the spleen was enlarged.',
  'Both ankles were slightly swollen, but the calves were soft and the pulses of the feet were present.',
  'The wound on her right shin is clean and smaller than last month, with healthy tissue at its edges.',
  'A radiograph of the chest showed no consolidation, effusion or change from the previous film.',
  'Her blood count, liver tests and markers of inflammation were within their reference ranges.',
  'The physiotherapist found her steady with a stick and taught her exercises for balance and strength.',
  'We discussed the benefits and risks of further investigation, and she would prefer to wait for now.',
  'I have made no change to her regular medicines, and the pharmacist has checked her inhaler technique.',
  'The district nurse will visit twice a week to renew the dressing and to weigh her.',
  'Please repeat her blood tests in a fortnight, and let us know if her symptoms return or worsen.',
];

/** Words that stand only in the last sentence of one of the two oldest letters and in no tag, by record number. */
export const RARE_WORDS: ReadonlyMap<number, string> = new Map([
  [2, 'chef'],
  [5, 'maid'],
]);

/** A letter of about 300 to 900 words. */
const letter = document('Letter', (n) => {
  const sentences = Array.from({ length: 19 + (n % 37) }, (_, i) => SENTENCES[(n + i) % SENTENCES.length]);
  return [...sentences, `She once worked as a ${RARE_WORDS.get(n) ?? 'librarian'}.`].join(' ');
});

/** Results of the first stay that are never repeated, by record number. */
const OLD_RESULTS: ReadonlyMap<number, Entry> = new Map([
  [0, observation('laboratory', '62238-1', 'eGFR', 'mL/min/{1.73_m2}', 64)],
  [1, observation('vital-signs', '29463-7', 'Body weight', 'kg', 70)],
  [3, observation('laboratory', '3016-3', 'Thyrotropin', 'm[IU]/L', 1)],
]);

/** Like `stayRecord`, but each note is a letter, and the chart begins with `OLD_RESULTS`. */
export function historyRecord(patient: Uint8Array, n: number, timeMs: number): UploadRecord {
  const entry = OLD_RESULTS.get(n) ?? (entryAt(n) === note ? letter : entryAt(n));
  return recordOf(entry, patient, n, timeMs);
}
