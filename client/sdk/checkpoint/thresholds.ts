/** Decides from the ledger's counts when a chart needs a checkpoint, or a newer one. */
import { readCheckpoint, readRecordCounts, stateKeys, type Get } from '#consensus/ledger';

/** A shorter chart needs no checkpoint, because reading all of it costs little more. */
const CHART_RECORDS_MIN = 100;
/** Number of records after which a checkpoint is renewed. Every reader fetches their anchors until then. */
export const NEW_RECORDS_MAX = 16;

export const checkpointKeys = (patient: Uint8Array): Uint8Array[] => [
  stateKeys.checkpoint(patient),
  stateKeys.recordCounts(patient),
];

/** Whether a chart is long, and has no checkpoint or one that is far behind. `get` must prove `checkpointKeys`. */
export function isCheckpointBehind(get: Get, patient: Uint8Array): boolean {
  const [entry, byPeople] = [readCheckpoint(get, patient), readRecordCounts(get, patient)?.byPeople ?? 0];
  return entry === undefined ? isLongChart(get, patient) : byPeople - entry.byPeople >= NEW_RECORDS_MAX;
}

export function isLongChart(get: Get, patient: Uint8Array): boolean {
  const counts = readRecordCounts(get, patient);
  return counts !== undefined && counts.byPeople + counts.byDevices >= CHART_RECORDS_MIN;
}
