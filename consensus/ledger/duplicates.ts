/** Records that were merged into a patient's record. */
import { DUPLICATES_MAX } from './bounds.ts';
import { readCare, STATE, type Get } from './schema/index.ts';

/** The duplicates that `person.erase` erases together with this patient, including duplicates of duplicates. */
export function duplicatesErasedWith(get: Get, patient: Uint8Array): Uint8Array[] {
  const found = [patient];
  for (const survivor of found)
    found.push(
      ...(STATE.duplicates.read(get, survivor)?.ids ?? []).slice(0, DUPLICATES_MAX + 1 - found.length),
    );
  return found.slice(1);
}

/** Follows the chain of merges from this record, and returns each surviving record in order. */
export function survivorsOf(get: Get, patient: Uint8Array): Uint8Array[] {
  const survivors: Uint8Array[] = [];
  let next = readCare(get, patient).closure?.survivor;
  while (next && survivors.length < DUPLICATES_MAX) {
    survivors.push(next);
    next = readCare(get, next).closure?.survivor;
  }
  return survivors;
}
