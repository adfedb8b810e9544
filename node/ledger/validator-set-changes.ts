import { decodeBlock, encodeHeader } from '#consensus';
import { readEpoch, readSchedule, validatorsOfEpoch, type Get, type SetChange } from '#consensus/ledger';
import type { LedgerStore } from '#storage';

/**
 * Lists every validator change up to the one that takes effect right after the head. Each has the last
 * certified block of the old set, and the new set. A scheduled change that no header names yet is left out.
 */
export function readValidatorSetChanges(
  store: Pick<LedgerStore, 'blockAt'>,
  get: Get,
  height: number,
): SetChange[] {
  const { last } = readSchedule(get);
  const changes: SetChange[] = [];
  for (let number = 1; number <= last.number; number++) {
    const epoch = number === last.number ? last : readEpoch(get, number);
    if (epoch === undefined || epoch.fromHeight - 1 > height) continue;
    const held = store.blockAt(epoch.fromHeight - 1);
    if (held === undefined) continue;
    changes.push({
      header: encodeHeader(decodeBlock(held.block).header),
      certificate: held.certificate,
      validators: validatorsOfEpoch(epoch),
    });
  }
  return changes;
}
