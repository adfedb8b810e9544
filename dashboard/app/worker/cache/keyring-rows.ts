/**
 * The rows of the browser's keyring cache. A row expires 30 days after its date. A sign-in renews the date of
 * keys that their holder still needs (`renew-keys.ts`); other rows, such as logs, are not renewed.
 */
import { DAY_MS } from '#base';
import { storeRequest, type SealedRow } from '../browser-store/database.ts';

const KEPT_MS = 30 * DAY_MS;
const APART = '/apart';

/** The slot of a large row's box. Its row has no owner, so that listing the owner's rows does not load it. */
export const apartSlot = (slot: string): string => slot + APART;

export const isExpired = ({ savedAtMs }: SealedRow): boolean => Date.now() - savedAtMs > KEPT_MS;

/** Stores and deletes rows in one transaction. */
export async function changeRows(stored: readonly SealedRow[], deleted: readonly string[]): Promise<void> {
  if (stored.length + deleted.length === 0) return;
  await storeRequest('keyrings', 'readwrite', (rows) => {
    for (const row of stored) rows.put(row);
    for (const slot of deleted) for (const one of [slot, apartSlot(slot)]) rows.delete(one);
    return rows.get('');
  });
}

/** Deletes everybody's expired rows, and boxes whose row is gone. It needs no keys, so it reaches people who have left. */
export async function deleteExpiredRows(): Promise<void> {
  const slots = (await storeRequest('keyrings', 'readonly', (rows) => rows.getAllKeys())).map(String);
  const owned = await storeRequest<SealedRow[]>('keyrings', 'readonly', (rows) =>
    // Owners are hex.
    rows.index('owner').getAll(IDBKeyRange.bound('0', 'g')),
  );
  const current = new Set(owned.flatMap((row) => (isExpired(row) ? [] : row.slot)));
  await changeRows(
    [],
    slots.filter((slot) => !current.has(slot.replace(APART, ''))),
  );
}
