/**
 * Refiled versions. A stored record cannot gain a slot, so the repair step writes a version with the same bytes in
 * further compartments. Such a version changes nothing for those who can read the original: searches skip it in the
 * chain of corrections, so the entry keeps its id, author, alerts and acknowledgements.
 *
 * Its nonce is its predecessor's id, so every reader recognises it from the ledger alone.
 */
import { equalBytes, recordIdOf, toHex } from '#crypto';
import { readRecord, stateKeys, type RecordEntry } from '#consensus/ledger';
import type { StateReader } from '../../network/ledger/follow-state.ts';
import type { Hit } from '../search/search.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

export const isRefiled = ({
  id,
  patient,
  writer,
  previous,
}: Pick<RecordEntry, 'id' | 'patient' | 'writer' | 'previous'>): boolean =>
  previous !== null && equalBytes(id, recordIdOf(patient, writer, previous));

/** Whether a deposit's renewal copied this emergency note. It has a refiled version's nonce, but replaces its original. */
export const isMoved = (hit: Hit): boolean =>
  Boolean(hit.previous) &&
  hit.compartment.category === 'emergency' &&
  hit.compartment.period === 'all' &&
  isRefiled({ ...hit, id: hit.recordId });

/** The record that a hit stands for: its own, unless it is a refiled version. */
export const originalOf = (hit: Hit): NonNullable<Hit['refiled']> => hit.refiled ?? hit;

/** The hex id of the record that a hit stands for. */
export const entryIdOf = (hit: Hit): string => toHex(originalOf(hit).recordId);

/** Reads the refiled versions of each of these records, oldest first. */
export async function readRefiled(
  state: StateReader,
  ids: readonly Uint8Array[],
  options: CallOptions,
): Promise<RecordEntry[][]> {
  const chains = ids.map((id) => ({ next: id, versions: [] as RecordEntry[] }));
  for (let [open, isFirst] = [chains, true]; open.length > 0; isFirst = false) {
    const { get } = await state.read(
      open.map(({ next }) => stateKeys.record(next)),
      options,
    );
    const unfinished: typeof chains = [];
    for (const chain of open) {
      const entry = readRecord(get, chain.next);
      if (entry === undefined || !(isFirst || isRefiled(entry))) continue;
      if (!isFirst) chain.versions.push(entry);
      if (entry.amendedBy !== null) unfinished.push({ ...chain, next: entry.amendedBy });
    }
    open = unfinished;
  }
  return chains.map(({ versions }) => versions);
}
