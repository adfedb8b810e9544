/** A patient and a doctor who has, or once had, the `message` right for that patient. */
import { equalBytes, toHex } from '#crypto';
import { peopleWith, readPerson, readWriters, type Assignment } from '#consensus/ledger';
import { followState } from '#client/sdk';
import { callerOf, type WorkerContext } from '../rpc/context.ts';

export interface ConversationPair extends Pick<Assignment, 'patient' | 'doctor'> {
  /** The other party's hex id. */
  readonly other: string;
  readonly isOpen: boolean;
}

/** The doctors whom a patient can message, and those with whom the patient may have earlier messages. */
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
