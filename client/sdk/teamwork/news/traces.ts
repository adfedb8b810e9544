/** Tells from the ledger alone whether a chart can have news, so that a wearable's readings unlock no keys. */
import { equalBytes } from '#crypto';
import {
  readAudit,
  readAuditCount,
  readChartHead,
  readPerson,
  readRecord,
  readRecordCounts,
  writersSince,
  type Get,
} from '#consensus/ledger';

/** The audit log is read backwards, as far as one of these numbers of lines. */
const AUDIT_DEPTHS = [2, 16, 96, 192, 384, 768, 1536];
/** Beyond this depth, lines are read only while they are fewer than the records that a search would read instead. */
const CHEAP_DEPTH_MAX = 96;

export interface Traces {
  /** Whether another person may have written. */
  readonly hasWrites: boolean;
  /** Whether another doctor did. Her changes come before those of the hospital's systems. */
  readonly isByDoctor: boolean;
  /** The time of the oldest record that somebody else may have acknowledged; undefined if there is none. */
  readonly acknowledgedFromMs: number | undefined;
}

/** Use it with `followState`. */
export function readTraces(get: Get, reader: Uint8Array, patient: Uint8Array, sinceMs: number): Traces {
  // Read in the first step, before it is known that the ledger keeps such a head.
  readChartHead(get, patient);
  const roles = writersSince(get, patient, sinceMs)
    ?.filter((writer) => !equalBytes(writer, reader))
    .map((writer) => readPerson(get, writer)?.role);
  return {
    hasWrites: roles?.some((role) => role !== 'device') ?? true,
    isByDoctor: roles?.includes('doctor') ?? false,
    acknowledgedFromMs: oldestAcknowledged(get, reader, patient, sinceMs),
  };
}

function oldestAcknowledged(
  get: Get,
  reader: Uint8Array,
  patient: Uint8Array,
  sinceMs: number,
): number | undefined {
  const count = readAuditCount(get, patient);
  for (const depth of AUDIT_DEPTHS) {
    if (depth > CHEAP_DEPTH_MAX && depth > (readRecordCounts(get, patient)?.byPeople ?? 0)) break;
    const lines = Array.from({ length: Math.min(depth, count) }, (_, i) =>
      readAudit(get, patient, count - 1 - i),
    );
    const recent = lines.flatMap((line) => (line && line.timeMs >= sinceMs ? line : []));
    if (recent.length === depth) continue;
    const times = recent
      .filter(({ kind, actor }) => kind === 'alert.acknowledge' && !equalBytes(actor, reader))
      .flatMap(({ records }) => records.map((record) => readRecord(get, record)?.timeMs ?? 0));
    return times.length === 0 ? undefined : Math.min(...times);
  }
  return 0;
}
