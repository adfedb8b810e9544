/**
 * The browser's database, which runs on the page's thread. In WebKit, a worker that ends during a transaction blocks its
 * database, even after a reload (WebKit bug 324094). The worker seals each row before the page gets it.
 */
import { indexedDbRequests } from '#client/sdk';
import { SEALED_STORES, type StoreName } from './database.ts';
import type { StoreAnswer, StoreQuestion } from './store-channel.ts';

const NAME = 'phr-mesh';
/** The database version. Version 2 added keyrings, version 3 read marks, and version 4 reports. */
const VERSION = 4;

export const pageRequest = indexedDbRequests<StoreName>(NAME, VERSION, (database) => {
  for (const name of SEALED_STORES)
    if (!database.objectStoreNames.contains(name))
      database.createObjectStore(name, { keyPath: 'slot' }).createIndex('owner', 'owner');
  if (!database.objectStoreNames.contains('heights'))
    database.createObjectStore('heights', { keyPath: 'chain' });
  if (!database.objectStoreNames.contains('reports'))
    database.createObjectStore('reports', { keyPath: 'name' });
});

const isForbidden = (error: unknown): boolean =>
  (error instanceof DOMException && error.name === 'SecurityError') || !('indexedDB' in globalThis);

/** Never rejects, and answers even if the database does not. */
export const answerStoreQuestion = ({ id, request }: StoreQuestion): Promise<StoreAnswer> =>
  pageRequest(...request).then(
    (result) => ({ kind: 'stored', id, result }),
    (error: unknown) => ({ kind: 'stored', id, failure: isForbidden(error) ? 'forbidden' : 'failed' }),
  );
