/**
 * The rows of the browser's keyring cache. A row expires 30 days after its date. A sign-in renews the date of
 * keys that their holder still needs (`renew-keys.ts`); other rows, such as logs, are not renewed.
 */
import { DAY_MS, HOUR_MS } from '#base';
import type { StoreStep } from '#client/sdk';
import { storeRequest, type SealedRow } from '../browser-store/database.ts';
import { deleteExpiredDrafts } from '../browser-store/drafts.ts';
import { apartSlot, deletionSteps, ownedRows } from '../browser-store/sealed-rows.ts';

const KEPT_MS = 30 * DAY_MS;

export const isExpired = ({ savedAtMs }: SealedRow): boolean => Date.now() - savedAtMs > KEPT_MS;

/** Stores and deletes rows in one transaction. */
export async function changeRows(stored: readonly SealedRow[], deleted: readonly string[]): Promise<void> {
  if (stored.length + deleted.length === 0) return;
  await storeRequest('keyrings', [
    ...stored.map((row): StoreStep => ({ kind: 'put', row })),
    ...deleted.flatMap(deletionSteps),
  ]);
}

/** Deletes the expired rows now and every hour, because a ward's tab may never be reloaded. */
export function keepDeletingExpiredRows(): void {
  // A browser without storage has nothing to delete.
  const run = (): void => void deleteExpiredRows().catch(() => undefined);
  run();
  setInterval(run, HOUR_MS);
}

/** Deletes everybody's expired rows and drafts, and boxes whose row is gone. It needs no keys, so it reaches people who have left. */
export async function deleteExpiredRows(): Promise<void> {
  const slots = await storeRequest<string[]>('keyrings', [{ kind: 'keys' }]);
  const owned = await ownedRows('keyrings');
  const current = new Set(owned.flatMap((row) => (isExpired(row) ? [] : [row.slot, apartSlot(row.slot)])));
  await changeRows(
    [],
    slots.filter((slot) => !current.has(slot)),
  );
  await deleteExpiredDrafts();
}
