import { toHex, type CID } from '#crypto';
import type { Clock } from '../runtime/clock.ts';
import { placement } from '#storage';
import type { UnderReplicatedRecord } from './replica-census.ts';
import type { PeerInventory } from './peer-inventory.ts';
import type { RetainedRecord } from './record-numbering.ts';

/** What one node sends to make copies, in bytes a second. */
export const REPAIR_BYTES_PER_SECOND = 8 * 1024 * 1024;
/** What goes to a holder at a time: the headers of one receipt, and so much of bodies that it is read back in time. */
const HEADERS_MAX = 64;
const BYTES_MAX = 16 * 1024 * 1024;

/** Records of one patient that one member is to take. */
export interface RepairJob {
  readonly to: PeerInventory;
  readonly patient: Uint8Array;
  readonly records: { readonly number: number; readonly header: CID }[];
  bytes: number;
}

/**
 * Who takes a copy of what: the first of those who hold none, in the order of placement, as when a record is stored.
 * @param candidates members in reach that are willing
 * @param bytesOf length of a record's body; undefined when its header is not here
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
    const kept = record(number);
    const bytes = kept && (await bytesOf(kept.header));
    if (kept === undefined || bytes === undefined) continue;
    const free = candidates.filter((member) => number < member.through && !member.claims(number));
    const ids = free.map(({ id }) => id);
    for (const id of placement(kept.header.multihash.digest, ids, lacks)) {
      const to = free.find((member) => member.id === id);
      if (to === undefined) continue;
      const key = `${toHex(id)}/${toHex(kept.patient)}`;
      let job = open.get(key);
      if (job === undefined || job.records.length === HEADERS_MAX || job.bytes + bytes > BYTES_MAX) {
        job = { to, patient: kept.patient, records: [], bytes: 0 };
        open.set(key, job);
        jobs.push(job);
      }
      job.records.push({ number, header: kept.header });
      job.bytes += bytes;
    }
  }
  return jobs;
}

/** How much was sent, and how long to wait so that it is not too fast. */
export class BandwidthLimiter {
  readonly #clock: Clock;
  readonly #fromMs: number;
  spent = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#fromMs = clock.now();
  }

  spend(bytes: number): number {
    this.spent += bytes;
    return Math.max(0, (this.spent * 1000) / REPAIR_BYTES_PER_SECOND - (this.#clock.now() - this.#fromMs));
  }
}
