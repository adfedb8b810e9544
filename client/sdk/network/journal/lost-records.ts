import { decodeRecordHeader, toHex, type CID } from '#crypto';
import { readRecord, STATE, stateKeys } from '#consensus/ledger';
import { ClientError } from '#node/api';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { mapConcurrently } from '../transport/concurrency.ts';

/** `undone`: the record is proven absent from the ledger. `unavailable`: it is on the ledger, but the node finds no copy. */
export type LossReason = 'undone' | 'unavailable';

/**
 * Returns the reason why each record is lost, or undefined if it exists, was erased or is newer than every
 * restart.
 */
export async function findLostRecords(
  connection: Connection,
  recordIds: readonly Uint8Array[],
  options: CallOptions,
): Promise<(LossReason | undefined)[]> {
  const { state } = connection;
  const [{ get }, restarts] = await Promise.all([
    state.read(recordIds.map(stateKeys.record), options),
    state.restarts(options),
  ]);
  return await mapConcurrently(recordIds, async (id) => {
    const record = readRecord(get, id);
    if (record === undefined) return 'undone';
    if (record.erasedHeight !== null || record.height > (restarts.at(-1)?.height ?? 0)) return undefined;
    if (await isAvailable(connection, record.header, options)) return undefined;
    const patient = await state.entry(STATE.person, record.patient, options);
    return patient?.status === 'revoked' ? undefined : 'unavailable';
  });
}

/**
 * Finds the hex ids among these whose record is on the ledger but lost all its copies in a disaster.
 * Deduplication must not skip them. It makes no request on a network that was never restarted.
 */
export async function findUnavailable(
  connection: Connection,
  recordIds: readonly Uint8Array[],
  options: CallOptions,
): Promise<Set<string>> {
  const reasons = connection.state.term === 0 ? [] : await findLostRecords(connection, recordIds, options);
  return new Set(recordIds.filter((_, i) => reasons[i] === 'unavailable').map(toHex));
}

/** Holders store a record as a whole, so it is enough to check its header and the root of its body. */
async function isAvailable({ blocks }: Connection, header: CID, options: CallOptions): Promise<boolean> {
  const { patienceMs: _, ...once } = options;
  try {
    await blocks.get(decodeRecordHeader(await blocks.get(header, once)).bodyCid, once);
    return true;
  } catch (error) {
    if (error instanceof ClientError && error.api?.code === 'block-unavailable') return false;
    throw error;
  }
}
