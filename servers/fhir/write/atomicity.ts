/**
 * Checks that a transaction is atomic. The ledger commits a patient's records in anchors of limited size, and
 * cannot undo one anchor if the next fails.
 */
import { isShared } from '#client/clinical';
import { NO_PATIENT } from '../account/resource-view.ts';
import { fhirError } from '../fhir-error.ts';
import type { PlannedWrite } from './write-plan.ts';

/** The limits of one anchor in `records.upload`. */
export const ATOMIC_RESOURCES_MAX = 64;
const ATOMIC_BYTES_MAX = 8 * 1024 * 1024;

/**
 * Checks that a transaction can be committed atomically. Copies of staff, places and drugs in other records
 * are not counted, because otherwise a change to a doctor's name would cause every result that mentions the
 * doctor to be rejected.
 * @throws FhirError 422 unless all the writes about patients fit into one anchor or one erasure
 */
export function requireAtomic(
  planned: readonly PlannedWrite[],
  isErasure: (write: PlannedWrite) => boolean,
): void {
  const needed = planned.filter(({ isNeeded, patient }) => isNeeded && patient !== NO_PATIENT);
  const patients = new Set(needed.flatMap(({ resource, patient }) => (isShared(resource) ? [] : patient)));
  const writes = needed.filter(({ patient }) => patients.has(patient));
  if (writes.length <= 1) return;
  if (patients.size > 1) refuse(`changes the records of ${patients.size} patients`);
  if (writes.length > ATOMIC_RESOURCES_MAX)
    refuse(`writes ${writes.length} resources, more than ${ATOMIC_RESOURCES_MAX}`);
  if (writes.some(isErasure)) refuse('combines an erasure with other changes');
  const bytes = writes.reduce((sum, { resource }) => sum + Buffer.byteLength(JSON.stringify(resource)), 0);
  if (bytes > ATOMIC_BYTES_MAX) refuse('writes more than 8 MiB');
}

function refuse(reason: string): never {
  const advice =
    'Split it, send it as a batch, or accept a partial write after a failure with "Prefer: handling=lenient"';
  throw fhirError(
    422,
    'too-costly',
    `this transaction cannot be atomic, because it ${reason}. Nothing was written. ${advice}`,
    'Bundle.entry',
  );
}
