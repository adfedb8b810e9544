import { toHex, type CID } from '#crypto';
import { monotonicTime, type Clock } from '../runtime/clock.ts';
import { placement } from '#storage';
import type { UnderReplicatedRecord } from './replica-census.ts';
import type { PeerInventory } from './peer-inventory.ts';
import type { RetainedRecord } from './record-numbering.ts';

/** Maximum rate at which a node sends copies, in bytes a second. */
export const REPAIR_BYTES_PER_SECOND = 8 * 1024 * 1024;
/**
 * Limits of one job: the headers that fit one receipt, and as many body bytes as the holder can read back in
 * time.
 */
const HEADERS_MAX = 64;
const BYTES_MAX = 16 * 1024 * 1024;

/** Records of one patient to copy to one member. */
export interface RepairJob {
  readonly to: PeerInventory;
  readonly patient: Uint8Array;
  readonly records: { readonly number: number; readonly header: CID }[];
  bytes: number;
}

/**
 * Assigns each missing copy to the first member in placement order that lacks the record, as for a new
 * record.
 * @param candidates reachable members that accept copies
 * @param bytesOf size of a record's body; undefined if its header is not stored here
 */
export async function planRepairJobs(
  work: readonly UnderReplicatedRecord[],
  candidates: readonly PeerInventory[],
  record: (number: number) => RetainedRecord | undefined,
  bytesOf: (header: CID) => Promise<number | undefined>,
): Promise<RepairJob[]> {
  const jobs: RepairJob[] = [];
  const open = new Map<string, RepairJob>();
  for (const { number, lacks } of work) {
    const stored = record(number);
    const bytes = stored && (await bytesOf(stored.header));
    if (stored === undefined || bytes === undefined) continue;
    const free = candidates.filter((member) => number < member.through && !member.claims(number));
    const ids = free.map(({ id }) => id);
    for (const id of placement(stored.header.multihash.digest, ids, lacks)) {
      const to = free.find((member) => member.id === id);
      if (to === undefined) continue;
      const key = `${toHex(id)}/${toHex(stored.patient)}`;
      let job = open.get(key);
      if (job === undefined || job.records.length === HEADERS_MAX || job.bytes + bytes > BYTES_MAX) {
        job = { to, patient: stored.patient, records: [], bytes: 0 };
        open.set(key, job);
        jobs.push(job);
      }
      job.records.push({ number, header: stored.header });
      job.bytes += bytes;
    }
  }
  return jobs;
}

/**
 * Counts the bytes sent. `spend` returns the pause, in milliseconds, that keeps them within the rate limit.
 */
export class BandwidthLimiter {
  readonly #clock: Clock;
  readonly #fromMs: number;
  spent = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#fromMs = monotonicTime(clock);
  }

  spend(bytes: number): number {
    this.spent += bytes;
    return Math.max(
      0,
      (this.spent * 1000) / REPAIR_BYTES_PER_SECOND - (monotonicTime(this.#clock) - this.#fromMs),
    );
  }
}
