import { toHex } from '#crypto';
import { stateKeys } from '#consensus/ledger';
import { changeListKeys, listsChanges } from '../../network/ledger/changes.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { markStateKeys } from '../../records/marks/marks.ts';
import { lookStateKeys } from '../../records/search/lane-counter.ts';
import type { ReadingClient } from '../reading-client.ts';

/**
 * Proves a value that stays the same only while a complete listing of a chart does, with its marks. The chart's head counts
 * every anchor and erasure, and every change to a merged duplicate. Read it before listing. Like a search, it prompts the
 * patient's devices, but it does not check the reader's access.
 * @returns no `mark` under rules without chart heads
 */
export async function readListingMark(
  client: ReadingClient,
  patient: Uint8Array,
  options: CallOptions,
): Promise<{ readonly mark: string | undefined; readonly height: number }> {
  const keys = [stateKeys.chartHead(patient), stateKeys.person(patient), ...markStateKeys(patient)];
  const proven = await client.read(
    [...keys, ...changeListKeys(), ...lookStateKeys(patient, options)],
    options,
  );
  const values = keys.map((key) => toHex(proven.get(key) ?? new Uint8Array()));
  // An opening can find an erasure that the node left out of the log.
  const mark = [client.vault.term, client.records.knownErasures().size, ...values].join();
  return { mark: listsChanges(proven) ? mark : undefined, height: proven.height };
}
