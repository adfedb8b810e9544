import { readRequest, stateKeys } from '#consensus/ledger';
import type { GrantRequest } from '#consensus/ledger';
import { readEach } from '../ledger/counted-list.ts';
import { readNewest } from '../ledger/newest-items.ts';
import type { Newest, NewestOptions } from '../ledger/newest-items.ts';
import type { Connection } from '../connection.ts';

const LISTS = { received: 'requests-to', sent: 'requests-from', about: 'requests-of' } as const;
/** `about`: to see something of this patient, whoever was asked. */
export type RequestWay = keyof typeof LISTS;

/** See `Sharing.newestRequests`. */
export async function newestRequests(
  connection: Connection,
  way: RequestWay,
  options: NewestOptions,
): Promise<Newest<GrantRequest>> {
  const list = LISTS[way];
  const { entries: ids, older } = await readNewest(
    connection,
    [{ list, owner: connection.keys.id }],
    options,
  );
  const entries = await readEach(connection, ids, stateKeys.request, readRequest, options);
  return { entries, older };
}
