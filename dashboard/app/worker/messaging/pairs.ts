/** Who can write to whom: a patient and the doctors who have the right `message`, now or earlier. */
import { equalBytes, toHex } from '#crypto';
import {
  peopleWith,
  readGuardianships,
  readNextSequence,
  readPerson,
  readWriters,
  type Assignment,
} from '#consensus/ledger';
import { followState } from '#client/sdk';
import { loadReadMarks } from '../browser-store/read-marks.ts';
import { mapPerClient } from '../cache/per-client.ts';
import { doctorAssignments } from '../record/chart-access.ts';
import { callerOf, type WorkerContext } from '../rpc/context.ts';
import { teamPatients } from '../team/team-patients.ts';

/** A practice has thousands of patients, so the count in the menu looks for a patient's first message only this often. */
const PRACTICE_SCAN_INTERVAL_MS = 5 * 60_000;

export interface ConversationPair extends Pick<Assignment, 'patient' | 'doctor'> {
  /** Hex: the one of the two who is not signed in. */
  readonly other: string;
  readonly isOpen: boolean;
}

/** The doctors to whom a patient can write, and those with whom she may have earlier messages. */
export async function pairsOfPatient(
  context: WorkerContext,
  patient: Uint8Array,
): Promise<ConversationPair[]> {
  const { client, options } = callerOf(context);
  const [assignments, { present, writers }] = await Promise.all([
    client.care.assignments(patient, options),
    followState(
      client,
      (get, block) => {
        const isDoctor = (id: Uint8Array): boolean => readPerson(get, id)?.role === 'doctor';
        return {
          present: peopleWith(get, patient, 'message', block).filter(isDoctor),
          writers: readWriters(get, patient).filter(isDoctor),
        };
      },
      options,
    ),
  ]);
  const assigned = (wanted: Assignment['status']): Uint8Array[] =>
    assignments.flatMap(({ doctor, status }) => (status === wanted ? [doctor] : []));
  const open = [...assigned('active'), ...present];
  const doctors = new Map([...open, ...assigned('ended'), ...writers].map((id) => [toHex(id), id]));
  return [...doctors].map(([other, doctor]) => ({
    patient,
    doctor,
    other,
    isOpen: open.some((id) => equalBytes(id, doctor)),
  }));
}

/**
 * The patients who may have written to the signed-in doctor. She has no keys of former patients.
 * @param mayBeLate a first message from a practice's patient may be found a few minutes later
 */
export async function pairsOfDoctor(context: WorkerContext, mayBeLate: boolean): Promise<ConversationPair[]> {
  const doctor = context.signedIn().client.keys.id;
  const [assignments, ofPractice] = await Promise.all([
    doctorAssignments(context),
    practicePatients(context, mayBeLate),
  ]);
  const assigned = assignments.flatMap(({ patient, status, hasKeys }) =>
    status === 'active' && hasKeys ? [patient] : [],
  );
  const patients = new Map([...assigned, ...ofPractice].map((id) => [toHex(id), id]));
  return [...patients].map(([other, patient]) => ({ patient, doctor, other, isOpen: true }));
}

const scans = mapPerClient<{ atMs: number; patients: Uint8Array[] }, 'last'>();

/** Looking for messages unlocks a patient's keys, so only those whose side has written anything are looked at. */
async function practicePatients(context: WorkerContext, mayBeLate: boolean): Promise<Uint8Array[]> {
  const { client, options } = callerOf(context);
  const marks = await loadReadMarks(client);
  const last = scans(client).get('last');
  if (mayBeLate && last !== undefined && Date.now() - last.atMs < PRACTICE_SCAN_INTERVAL_MS)
    return last.patients.filter((id) => typeof marks.get(toHex(id))?.newestMs === 'number');
  const atMs = Date.now();
  const home = (await teamPatients(context)).filter(({ untilMs }) => untilMs === null);
  const patients = await followState(
    client,
    (get) =>
      home.flatMap(({ patient }) => {
        const side = [patient, ...readGuardianships(get, patient).map(({ guardian }) => guardian)];
        const hasWritten = side.some((writer) => readNextSequence(get, patient, writer) > 0);
        return hasWritten || marks.has(toHex(patient)) ? [patient] : [];
      }),
    options,
  );
  scans(client).set('last', { atMs, patients });
  return patients;
}
