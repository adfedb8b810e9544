/**
 * Sealed reminders of the writes that were submitted but not confirmed. Unlike an outbox entry, a reminder
 * only describes its write, so nothing can replay it.
 */
import { draftSlot, toHex } from '#crypto';
import { lastSeenIdentities, SealedTable, type PhrClient } from '#client/sdk';
import type { WorkerContext } from '../rpc/context.ts';
import { browserOfflineStore } from './offline-store.ts';

export interface UnsavedWrite {
  /** Random hex; different for each attempt. */
  id: string;
  title: string;
  /** The address of the page with the form. */
  path: string;
  atMs: number;
  /** The patient's name; empty if it is unknown, or the write is not about another person's record. */
  name: string;
  /** The id of the form's draft; empty if it has none. */
  draft: string;
  /** See `FormInput.submission`. */
  submission: string;
  /** The same for all attempts at one change. It is a keyed hash, because an input may hold a secret. */
  change: string;
  /** Why the write failed; empty if no answer arrived. */
  failure: string;
}

/** "unsaved" in hex. */
const TAG = '756e7361766564';
export const UNSAVED_WRITES = { kind: 'unsaved write', tag: TAG };

/** The last user's table. Deleting needs no keys, so a write that succeeds after a lock leaves no reminder. */
let lastTable: SealedTable<UnsavedWrite> | undefined;

/** The table outlives the session, so it must not hold the client, whose charts are decrypted. */
function tableOf({ chainId, keys }: PhrClient): SealedTable<UnsavedWrite> {
  const init = { store: browserOfflineStore, ...UNSAVED_WRITES };
  return (lastTable = new SealedTable({ chainId, keys }, init));
}

const list = async (table: SealedTable<UnsavedWrite>): Promise<UnsavedWrite[]> =>
  [...(await table.list()).values()].filter((write) => write !== undefined);

export const countUnsavedWrites = async (): Promise<number> => (await browserOfflineStore.list(TAG)).size;

/** Leaves the reminders as they are if they cannot be read. */
export async function forgetWrites(
  client: PhrClient,
  matches: (write: UnsavedWrite) => boolean,
): Promise<void> {
  const table = tableOf(client);
  for (const write of await list(table).catch(() => [])) if (matches(write)) await table.delete(write.id);
}

export const unsavedWriteCalls = {
  /** Stores the reminder of a new attempt in place of earlier ones. Here, `change` is not yet hashed. */
  'outbox.beginWrite': async (
    { signedIn }: WorkerContext,
    { patient, ...given }: UnsavedWrite & { patient: string },
  ): Promise<UnsavedWrite> => {
    const { client } = signedIn();
    const table = tableOf(client);
    const change = toHex(draftSlot(table.keys(), `unsaved/${given.change}`));
    const write = { ...given, change, name: lastSeenIdentities(client).get(patient)?.name ?? '' };
    if (await table.put(write.id, write))
      await forgetWrites(client, (other) => other.change === change && other.id !== write.id);
    return write;
  },

  /** Returns false if this browser has no storage. */
  'outbox.keepWrite': ({ signedIn }: WorkerContext, write: UnsavedWrite): Promise<boolean> =>
    tableOf(signedIn().client).put(write.id, write),

  'outbox.forgetWrite': async (_context: WorkerContext, { id }: { id: string }): Promise<void> =>
    await lastTable?.delete(id),

  'outbox.listWrites': ({ signedIn }: WorkerContext): Promise<UnsavedWrite[]> =>
    list(tableOf(signedIn().client)),
};
