/**
 * Processes a batch, whose entries are independent and each get their own response:
 * http://hl7.org/fhir/R4/http.html#brules
 */
import { at, textOf } from '#client/clinical';
import { isSharedType } from '../account/subjects.ts';
import { fhirError, toFhirError } from '../fhir-error.ts';
import { listReferences, splitVersion } from '../format/exact-json.ts';
import { isByIdentifier, unstoredPredicate } from '../write/conditions.ts';
import type { ResourceDraft } from '../write/resource-draft.ts';
import { ResourceWriter, type PreparedWrite } from '../write/resource-writer.ts';
import { storedKey } from '../write/write-plan.ts';
import { writeTogether } from '../write/write-queue.ts';
import {
  answeredEntry,
  entryType,
  isReadEntry,
  parseWriteEntry,
  refusedEntry,
  writtenEntry,
  type BundleContext,
  type BundleEntry,
} from './bundle-entries.ts';
import { transact } from './transaction.ts';
import { draftOf, type WriteRequest } from './write-handlers.ts';

interface PendingEntry {
  readonly entry: BundleEntry;
  readonly draft: ResourceDraft;
  readonly prepared: PreparedWrite;
}

/** @returns the entries of the response */
export const runBatch = (context: BundleContext, entries: readonly BundleEntry[]): Promise<object[]> =>
  new Batch(context, entries).run();

/** Checks each entry on its own, and commits unrelated entries together so that they share a block. */
class Batch {
  readonly #context: BundleContext;
  readonly #entries: readonly BundleEntry[];
  readonly #writer: ResourceWriter;
  readonly #answers = new Map<BundleEntry, object>();
  /**
   * References that cannot be resolved here: the sender uses them for an entry, but they are unknown or mean
   * something else on this server.
   */
  readonly #unusable = new Set<string>();
  #pending: PendingEntry[] = [];

  constructor(context: BundleContext, entries: readonly BundleEntry[]) {
    this.#context = context;
    this.#entries = entries;
    this.#writer = new ResourceWriter(context.records, context.request);
    for (const name of entries.flatMap(localNames)) this.#unusable.add(name);
  }

  async run(): Promise<object[]> {
    // A group runs after the single entries of its rank, so that it can see whether a Patient was refused.
    const firstRank = (group: readonly BundleEntry[]): number =>
      Math.min(...group.map(rankOf)) + (group.length > 1 ? 0.5 : 0);
    try {
      for (const group of this.#linkedGroups().toSorted((a, b) => firstRank(a) - firstRank(b))) {
        if (group.length > 1 && (await this.#takeTogether(group))) continue;
        for (const entry of group.toSorted((a, b) => rankOf(a) - rankOf(b))) {
          this.#context.request.signal.throwIfAborted();
          await this.#take(entry).catch((error: unknown) => this.#refuse(entry, error));
        }
      }
      await this.#flush();
    } catch (error) {
      throw this.#writer.failure(error);
    }
    return this.#entries.flatMap((entry) => this.#answers.get(entry) ?? []);
  }

  #referencesOf({ value }: Pick<BundleEntry, 'value'>): string[] {
    return [...listReferences(value)].map((one) => splitVersion(this.#context.records.relative(one))[0]);
  }

  /** Groups the entries that refer to each other by Bundle-local names. */
  #linkedGroups(): BundleEntry[][] {
    const groups = new Map(this.#entries.map((entry) => [entry, [entry]]));
    const named = this.#entries.flatMap((entry) => localNames(entry).map((name) => ({ name, entry })));
    const byName = Map.groupBy(named, ({ name }) => name);
    for (const entry of this.#entries)
      for (const target of this.#referencesOf(entry).flatMap((name) => byName.get(name) ?? [])) {
        const [own = [], other = []] = [groups.get(entry), groups.get(target.entry)];
        if (own === other || isReadEntry(target.entry)) continue;
        other.push(...own);
        for (const member of own) groups.set(member, other);
      }
    return [...Map.groupBy(this.#entries, (entry) => groups.get(entry)).values()];
  }

  /**
   * Runs linked entries as one transaction. R4 forbids links within a batch, but senders use them. Returns
   * false if the transaction is rejected.
   */
  async #takeTogether(group: readonly BundleEntry[]): Promise<boolean> {
    this.#context.request.signal.throwIfAborted();
    const own = new Set(group.filter((entry) => !isReadEntry(entry)).flatMap(localNames));
    const references = group.flatMap((entry) => this.#referencesOf(entry));
    if (references.some((name) => this.#unusable.has(name) && !own.has(name))) return false;
    await this.#flush();
    const { storedCount } = this.#writer;
    try {
      const answers = await transact(this.#context, group, this.#writer);
      for (const [i, entry] of group.entries()) this.#answers.set(entry, answers[i] ?? {});
      return true;
    } catch (error) {
      if (toFhirError(error).status >= 500 || this.#writer.storedCount > storedCount) throw error;
      return false;
    }
  }

  async #take(entry: BundleEntry): Promise<void> {
    const { records, route } = this.#context;
    if (isReadEntry(entry) || (entry.call.method === 'DELETE' && entryType(entry) === 'Subscription')) {
      await this.#flush();
      return void this.#answers.set(entry, answeredEntry(await route(entry.call)));
    }
    const asked = parseWriteEntry(entry);
    const references = this.#referencesOf(asked);
    const unusable = references.find((one) => this.#unusable.has(one));
    if (unusable !== undefined) {
      const reason =
        'but the entries that depend on each other were refused together; send them as a transaction to see why';
      throw fhirError(
        422,
        'processing',
        `${entry.place} refers to ${unusable.slice(0, 128)}, ${reason}`,
        entry.place,
      );
    }
    // Entries of these types can affect any other entry, so each is committed separately.
    const isAlone = asked.type === 'Patient' || asked.type === 'Binary' || isSharedType(asked.type);
    if (isAlone || this.#dependsOnPending(asked, references)) await this.#flush();
    const draft = await draftOf(records, asked);
    if (draft === undefined) return void this.#answers.set(entry, answeredEntry({ status: 204 }));
    const prepared = await this.#writer.prepare([draft]);
    this.#pending.push({ entry, draft, prepared });
    if (isAlone || draft.method === 'DELETE') await this.#flush();
  }

  #dependsOnPending(
    { type, id, condition, value, method }: WriteRequest,
    references: readonly string[],
  ): boolean {
    const keys = new Set([`${type}/${id ?? textOf(at(value, 'id'))}`, ...references]);
    const searched = new Set(references.flatMap((one) => /^(\w+)\?/.exec(one)?.[1] ?? []));
    if (method === 'PATCH' || (condition !== undefined && !isByIdentifier(condition))) return true;
    const matches = condition === undefined ? () => false : unstoredPredicate(condition);
    return this.#pending
      .flatMap(({ prepared }) => prepared.writes)
      .some(
        ({ resource, current }) =>
          keys.has(current?.key ?? storedKey(resource)) ||
          (id !== undefined && listReferences(resource).has(`${type}/${id}`)) ||
          searched.has(resource.resourceType) ||
          matches(resource) ||
          (current !== undefined && matches(current.resource)),
      );
  }

  async #flush(): Promise<void> {
    const pending = this.#pending;
    this.#pending = [];
    const groups = [...Map.groupBy(pending, ({ prepared }) => prepared.writes[0]?.patient).values()];
    if (this.#context.records.isInstitution) await writeTogether(groups, (group) => this.#commit(group));
    else for (const group of groups) await this.#commit(group);
  }

  async #commit(group: readonly PendingEntry[]): Promise<void> {
    try {
      await this.#writer.commit(group.map(({ prepared }) => prepared));
      for (const { entry, draft, prepared } of group)
        this.#answers.set(
          entry,
          writtenEntry(this.#context.request, await this.#writer.resultOf(prepared, draft)),
        );
    } catch (error) {
      for (const one of group) {
        // One entry in the group failed, so run each alone to find out which.
        if (group.length > 1 && (toFhirError(error).status < 500 || this.#writer.isStored(one.prepared)))
          await this.#commit([one]);
        else this.#refuse(one.entry, this.#writer.failureOf(one.prepared, error));
      }
    }
  }

  #refuse(entry: BundleEntry, error: unknown): void {
    // While the network is down, every further entry would wait for its own timeout.
    if (toFhirError(error).status === 503) throw error;
    this.#answers.set(entry, refusedEntry(error));
    // On this server, the id of the refused Patient may belong to another patient, so later entries must not
    // refer to it.
    if (entryType(entry) === 'Patient' && entry.call.method === 'PUT') this.#unusable.add(sentKey(entry));
  }
}

/** The Bundle-local names of an entry, which no longer resolve once it is stored. */
const localNames = (entry: BundleEntry): string[] =>
  entry.call.method === 'POST'
    ? [...entry.fullUrls, sentKey(entry)]
    : entry.fullUrls.filter((url) => url.startsWith('urn:'));

const sentKey = (entry: BundleEntry): string => `${entryType(entry)}/${textOf(at(entry.value, 'id')) ?? ''}`;

/**
 * Orders the entries, because HL7 v2 converters send batches of updates that refer to each other by id.
 * Patients and visits go first, then the resources about them. Shared resources go last, when the records
 * that need them are known.
 */
function rankOf(entry: BundleEntry): number {
  const type = entryType(entry);
  if (isReadEntry(entry)) return 7;
  if (entry.call.method === 'DELETE') return 0;
  if (type === 'Patient') return 1;
  if (type === 'Encounter') return 2;
  if (type === 'Provenance' || type === 'MessageHeader') return 4;
  if (type === 'PractitionerRole') return 5;
  return isSharedType(type) || type === 'Binary' ? 6 : 3;
}
