/** The pages' interface to the outbox: saving a form through it, and listing queued entries. */
import { equalBytes, fromHex, recordIdOf, toHex } from '#crypto';
import {
  countOutboxEntries,
  withQueueLock,
  lastSeenIdentities,
  type NewEntry,
  type OutboxEntry,
  type PendingEntry,
} from '#client/sdk';
import {
  displayResource,
  headPhrase,
  objectsOf,
  parseResource,
  textOf,
  timePhrase,
  notedValuePhrase,
  type Phrase,
  type Resource,
} from '#client/clinical';
import { browserOfflineStore } from '../browser-store/offline-store.ts';
import { countUnsavedWrites, unsavedWriteCalls } from '../browser-store/unsaved-writes.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { listChartAccess, type ChartAccess } from './chart-access.ts';
import { tryLoadPatientIdentity } from './patient-identity.ts';
import { shareTarget } from '../sharing/share-reader.ts';

/** An entry of the outbox. An unreadable one has only its id. */
export interface OutboxItem {
  id: string;
  content?: Pick<PendingEntry, 'createdAtMs' | 'isUrgent' | 'isUnchecked' | 'refusal'> & {
    patient: string;
    /** The entry's title, value and time. */
    summary: Phrase[];
    /** The full text of a note or a comment. */
    texts: string[];
  };
}

/** A form whose records are queued in the outbox. */
export interface PendingWrite {
  /** The id that its first record will have. */
  id: string;
  pending: OutboxItem;
}

/** @returns the records if the network has confirmed them */
export async function saveThroughOutbox(
  { client, patient, options }: ChartAccess,
  entry: NewEntry,
  key: string | undefined,
  grant?: string,
) {
  const share = grant === undefined ? undefined : shareTarget(grant);
  // Queue the entry without waiting for the lock, whose holder may be waiting for the network.
  const saving = client.outbox.create({ patient, key, share, ...entry }, options);
  const [result] = await Promise.all([saving, withQueueLock(client, 'outbox', options.signal, () => saving)]);
  if (result.kind === 'stored') return result.records;
  const nonce = result.records[0]?.nonce;
  return (
    nonce &&
    ({
      id: toHex(recordIdOf(patient, client.keys.id, nonce)),
      pending: itemOf(result),
    } satisfies PendingWrite)
  );
}

/** The reader's own unconfirmed resources for a chart. */
export async function pendingResources({ client, patient, options }: ChartAccess): Promise<Resource[]> {
  return (await client.outbox.list(options)).flatMap((entry) =>
    entry.kind === 'pending' && equalBytes(entry.patient, patient) ? resourcesOf(entry) : [],
  );
}

const resourcesOf = ({ records }: PendingEntry): Resource[] =>
  records.map(({ resource }) => parseResource(resource));

function itemOf(entry: OutboxEntry): OutboxItem {
  if (entry.kind === 'unreadable') return { id: entry.id };
  const { id, patient, createdAtMs, isUrgent, isUnchecked, refusal } = entry;
  const resources = resourcesOf(entry);
  const summary = resources
    .filter(({ resourceType }) => resourceType !== 'Binary')
    .map((resource) => displayResource(resource))
    .flatMap((display) => [headPhrase(display), notedValuePhrase(display), timePhrase(display.time)]);
  return {
    id,
    content: {
      patient: toHex(patient),
      createdAtMs,
      isUrgent,
      ...(isUnchecked && { isUnchecked }),
      refusal,
      summary,
      texts: resources.flatMap(textsOf),
    },
  };
}

function textsOf(resource: Resource): string[] {
  if (resource.resourceType !== 'Binary')
    return objectsOf(resource['note']).flatMap(({ text }) => textOf(text) ?? []);
  const bytes = Uint8Array.from(atob(textOf(resource['data']) ?? ''), (char) => char.charCodeAt(0));
  return [new TextDecoder().decode(bytes)];
}

export const outboxCalls = {
  ...unsavedWriteCalls,

  /** Takes the lock, so that an entry that is currently being saved is not listed. */
  'outbox.list': async ({ signedIn, signal }: WorkerContext): Promise<OutboxItem[]> =>
    (
      await withQueueLock(signedIn().client, 'outbox', signal, () =>
        signedIn().client.outbox.list({ signal }),
      )
    ).map(itemOf),

  'outbox.retry': async ({ signedIn }: WorkerContext, { id }: { id: string }): Promise<true> => {
    await signedIn().client.outbox.retry(id);
    return true;
  },

  'outbox.discard': async ({ signedIn, signal }: WorkerContext, { id }: { id: string }): Promise<true> => {
    await withQueueLock(signedIn().client, 'outbox', signal, () => signedIn().client.outbox.discard(id));
    return true;
  },

  /** Whether the ledger proves a record that has left the outbox. */
  'outbox.isStored': async (
    { signedIn, signal }: WorkerContext,
    { record }: { record: string },
  ): Promise<boolean> =>
    (await signedIn().client.records.anchored([fromHex(record)], { signal }))[0] !== undefined,

  'outbox.getPatient': async (context: WorkerContext, { patient }: { patient: string }) =>
    lastSeenIdentities(context.signedIn().client).get(patient) ??
    (await tryLoadPatientIdentity(listChartAccess(context, patient))),

  /** Counts the entries and unsaved writes of everybody who uses this browser; needs no sign-in. */
  'outbox.count': async (_context: WorkerContext): Promise<number> =>
    (await countOutboxEntries(browserOfflineStore)) + (await countUnsavedWrites()),
};
