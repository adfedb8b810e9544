/**
 * Processes a batch, whose entries are independent and each get their own response:
 * http://hl7.org/fhir/R4/http.html#brules
 */
import { at, isObject, isShared, isSharedType, parseReference, textOf } from '#client/clinical';
import { fhirError, isOutage, toFhirError } from '../fhir-error.ts';
import { listReferences, splitVersion } from '../format/exact-json.ts';
import { isByIdentifier, unstoredPredicate } from '../write/conditions.ts';
import { PatientDrafts } from '../write/patient-drafts.ts';
import type { ResourceDraft } from '../write/resource-draft.ts';
import { ResourceWriter, type PreparedWrite } from '../write/resource-writer.ts';
import { storedKey } from '../write/write-plan.ts';
import { writeTogether } from '../write/write-queue.ts';
import { orderGroups, rankOf } from './batch-order.ts';
import {
  answeredEntry,
  entryType,
  isReadEntry,
  parseWriteEntry,
  refusedEntry,
  tryParseWriteEntry,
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
  /** The accounts whose number or id a Patient entry gives to somebody else. The batch writes nothing about them. */
  readonly #mistaken = new Map<BundleEntry, readonly string[]>();
  #pending: PendingEntry[] = [];

  constructor(context: BundleContext, entries: readonly BundleEntry[]) {
    this.#context = context;
    this.#entries = entries;
    this.#writer = new ResourceWriter(context.records, context.request, {
      check: (draft, patient) => this.#requireUnmistaken(draft, patient),
    });
    for (const name of entries.flatMap(localNames)) this.#unusable.add(name);
  }

  async run(): Promise<object[]> {
    const { ordered, overtaken } = orderGroups(this.#entries, this.#linkedGroups());
    for (const entry of overtaken) {
      const reason = 'would overwrite a later entry, which had to run first because of its links';
      this.#refuse(entry, fhirError(409, 'conflict', `${entry.place} ${reason}`, entry.place));
    }
    try {
      // Deletions and linked entries may run before the Patient that they are about is refused.
      await this.#noteMistaken(this.#entries);
      for (const group of ordered) {
        for (const entry of group) this.#mistaken.delete(entry);
        if (group.length > 1 && (await this.#takeTogether(group))) continue;
        for (const entry of group.toSorted((a, b) => rankOf(a) - rankOf(b))) {
          this.#context.request.signal.throwIfAborted();
          await this.#take(entry).catch(async (error: unknown) => {
            this.#refuse(entry, error);
            await this.#noteMistaken([entry]);
          });
        }
      }
      await this.#flush();
    } catch (error) {
      throw this.#writer.failure(error);
    }
    return this.#entries.flatMap((entry) => this.#answers.get(entry) ?? []);
  }

  async #noteMistaken(entries: readonly BundleEntry[]): Promise<void> {
    const people = new PatientDrafts(this.#context.records);
    for (const entry of entries) {
      const { value } = entry;
      if (!isObject(value) || value['resourceType'] !== 'Patient') continue;
      try {
        const resource = { ...value, resourceType: 'Patient' };
        this.#mistaken.set(entry, await people.mistakenFor(resource, tryParseWriteEntry(entry) ?? {}));
      } catch (error) {
        // The same lookup fails for every entry that names her in this way.
        if (isOutage(error)) throw error;
      }
    }
  }

  #requireUnmistaken({ resource, method, place }: ResourceDraft, patient: string): void {
    // A whole Patient is compared with the stored one anyway.
    if (isShared(resource) || (resource.resourceType === 'Patient' && /^(?:POST|PUT)$/.test(method))) return;
    const [entry] = [...this.#mistaken].find(([, accounts]) => accounts.includes(patient)) ?? [];
    if (entry === undefined) return;
    const reason = `${entry.place} describes somebody else under this patient's number or id`;
    throw fhirError(422, 'conflict', `${place} may be about a different patient, because ${reason}`, place);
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
    if (isOutage(error)) throw error;
    this.#answers.set(entry, refusedEntry(error));
    // On this server, the id of a refused Patient or conditional update may belong to something else, so later
    // entries must not refer to it.
    if (entry.call.method === 'PUT' && (entryType(entry) === 'Patient' || !hasOwnId(entry)))
      this.#unusable.add(sentKey(entry)).add(entry.call.path);
  }
}

const hasOwnId = ({ call }: BundleEntry): boolean => call.path.includes('/');

/** The Bundle-local names of an entry, which no longer resolve once it is stored. They agree with `draftNames`. */
function localNames(entry: BundleEntry): string[] {
  const { call, fullUrls, value } = entry;
  const isNumberedHere = /^(?:POST|PUT)$/.test(call.method) && !hasOwnId(entry);
  if (isNumberedHere && at(value, 'id') === undefined)
    return fullUrls.flatMap((url) => [url, parseReference(url).key]);
  return call.method === 'POST'
    ? [...fullUrls, sentKey(entry)]
    : fullUrls.filter((url) => url.startsWith('urn:'));
}

const sentKey = (entry: BundleEntry): string => `${entryType(entry)}/${textOf(at(entry.value, 'id')) ?? ''}`;
