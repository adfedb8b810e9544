/**
 * Stores a chart's checkpoint, and the record counts that show how outdated the checkpoint and the emergency
 * summary are.
 */
import {
  readChartHead,
  readKitSerial,
  readNextSequence,
  readPerson,
  readRecordCounts,
  readWriters,
  RULES,
  STATE,
} from '../../schema/index.ts';
import { standingOf } from '../rights.ts';
import { require, requirePatient, type Rule, type Run } from '../rule.ts';

/** Readers skip whatever a checkpoint omits, so only somebody who can read the whole chart may set it. */
const setCheckpoint: Rule<'checkpoint.set'> = (run, { body: { patient, kitSerial, erasures, block } }) => {
  const { state, sender, context } = run;
  requirePatient(run, patient);
  const { scope, acts } = standingOf(run, patient);
  require(scope === 'full' && acts.has('read'), 'not-permitted');
  const current = readKitSerial(state.get, patient);
  require(kitSerial === current, 'kit-serial-wrong', { current, given: kitSerial });
  // A checkpoint from before an erasure would still list or count the erased records.
  require(erasures === readChartHead(state.get, patient).erasures, 'record-erased');
  STATE.checkpoint.write(state, patient, {
    author: sender.id,
    kitSerial,
    block,
    byPeople: readRecordCounts(state.get, patient)?.byPeople ?? 0,
    height: context.height,
    timeMs: context.timeMs,
  });
  return { patient: null, audit: null };
};

/** Call before the sender's lane grows by `added` records. */
export function countRecords({ state, sender, rules }: Run, patient: Uint8Array, added: number): void {
  if (rules < RULES.checkpoints) return;
  const known = readRecordCounts(state.get, patient);
  const counts = { byPeople: 0, byDevices: 0, ...known };
  const count = (writer: Uint8Array, records: number): void => {
    counts[readPerson(state.get, writer)?.role === 'device' ? 'byDevices' : 'byPeople'] += records;
  };
  if (known === undefined)
    for (const writer of readWriters(state.get, patient))
      count(writer, readNextSequence(state.get, patient, writer));
  count(sender.id, added);
  STATE.recordCounts.write(state, patient, counts);
}

export const CHECKPOINT_RULES = {
  'checkpoint.set': setCheckpoint,
};
