import { readRequest, stateKeys, type GrantRequest } from '#consensus/ledger';
import { readEntriesById } from '../ledger/counted-list.ts';
import { readNewest, type NewestItems, type NewestOptions } from '../ledger/newest-items.ts';
import type { Connection } from '../connection.ts';

const LISTS = { received: 'requests-to', sent: 'requests-from', about: 'requests-of' } as const;
/** `about`: to see something of this patient, whoever was asked. */
export type RequestDirection = keyof typeof LISTS;

/** See `Sharing.newestRequests`. */
export async function newestRequests(
  connection: Connection,
  way: RequestDirection,
  options: NewestOptions,
): Promise<NewestItems<GrantRequest>> {
  const list = LISTS[way];
  const { entries: ids, older } = await readNewest(
    connection,
    [{ list, owner: connection.keys.id }],
    options,
  );
  const entries = await readEntriesById(connection, ids, stateKeys.request, readRequest, options);
  return { entries, older };
}
