/** A transaction is checked as a whole before anything is written: http://hl7.org/fhir/R4/http.html#trules */
import { FhirError, fhirError } from '../fhir-error.ts';
import { canonicalJson } from '../format/exact-json.ts';
import { prefersLenient, prefersStrict } from '../request-response.ts';
import { unstoredPredicate } from '../write/conditions.ts';
import { contentOf, draftNames, type ResourceDraft } from '../write/resource-draft.ts';
import { ResourceWriter } from '../write/resource-writer.ts';
import {
  answeredEntry,
  isReadEntry,
  parseWriteEntry,
  refusedEntry,
  writtenEntry,
  type BundleContext,
  type BundleEntry,
} from './bundle-entries.ts';
import { draftOf } from './write-handlers.ts';

/**
 * Whether a transaction must be atomic. Earlier releases accepted transactions of any size on servers without
 * an index, so those servers require atomicity only if the caller asks for it.
 */
const mustBeAtomic = ({ records, request }: BundleContext): boolean =>
  records.isInstitution ? !prefersLenient(request) : prefersStrict(request);

/** @returns the entries of the response */
export async function runTransaction(
  context: BundleContext,
  entries: readonly BundleEntry[],
  { isAtomic = mustBeAtomic(context) } = {},
): Promise<object[]> {
  const writer = new ResourceWriter(context.records, context.request, { isAtomic });
  try {
    return await transact(context, entries, writer);
  } catch (error) {
    throw writer.failure(error);
  }
}

/** Like `runTransaction`, for a caller that reports a failure through its own writer. */
export async function transact(
  context: BundleContext,
  entries: readonly BundleEntry[],
  writer: ResourceWriter,
): Promise<object[]> {
  const { records, request, route } = context;
  const isDelete = ({ call }: BundleEntry): boolean => call.method === 'DELETE';
  const writes = entries.filter((entry) => !isReadEntry(entry));
  const asked = new Map<BundleEntry, ResourceDraft>();
  const deleted = new Set<string>();
  for (const entry of writes.toSorted((a, b) => Number(isDelete(b)) - Number(isDelete(a)))) {
    const draft = await draftOf(
      records,
      parseWriteEntry(entry),
      entry.call.method === 'POST' ? deleted : undefined,
    );
    if (draft !== undefined) asked.set(entry, draft);
    if (isDelete(entry) && draft?.replaces !== undefined) deleted.add(draft.replaces.key);
  }
  const draftFor = mergeRepeatedCreates(asked);
  const drafts = [...new Set(draftFor.values())];
  requireSeparateConditions(drafts);
  if (drafts.length > 0)
    for (const entry of entries.filter(isReadEntry)) await tryRead(context, entry, drafts, deleted);

  const prepared = await writer.prepare(drafts);
  await writer.commit([prepared]).catch((error: unknown) => {
    writer.release(prepared);
    throw error;
  });

  const response: object[] = [];
  const answered = new Set<ResourceDraft>();
  for (const entry of entries) {
    const draft = draftFor.get(entry);
    if (draft !== undefined) {
      const result = await writer.resultOf(prepared, draft);
      response.push(
        writtenEntry(
          request,
          result.status === 201 && answered.has(draft) ? { ...result, status: 200 } : result,
        ),
      );
      answered.add(draft);
    } else if (isReadEntry(entry)) {
      // After the commit, a failed read must not suggest that nothing was written.
      response.push(
        await route(entry.call).then(answeredEntry, drafts.length > 0 ? refusedEntry : undefined),
      );
    } else response.push(answeredEntry({ status: 204 }));
  }
  return response;
}

/**
 * Merges identical conditional creates into one. Converters repeat the create for each mention of a doctor or
 * a drug.
 */
function mergeRepeatedCreates(
  drafts: ReadonlyMap<BundleEntry, ResourceDraft>,
): Map<BundleEntry, ResourceDraft> {
  const groups = Map.groupBy(drafts, ([{ call }, draft]) =>
    draft.method === 'POST' && draft.condition !== undefined
      ? `${call.header('if-none-exist')} ${contentOf(draft.resource)}`
      : draft,
  );
  const merged = new Map<BundleEntry, ResourceDraft>();
  for (const group of groups.values()) {
    const draft = group
      .map(([, one]) => one)
      .reduce((all, one) => ({ ...all, fullUrls: [...all.fullUrls, ...draftNames(one)] }));
    for (const [entry] of group) merged.set(entry, draft);
  }
  return merged;
}

/**
 * Refuses a conditional create whose condition matches another entry, since it would create the duplicate
 * that it is meant to prevent.
 */
function requireSeparateConditions(drafts: readonly ResourceDraft[]): void {
  const created = drafts.filter(({ existing, replaces }) => (existing ?? replaces) === undefined);
  const conditions = new Set<string>();
  for (const draft of created) {
    if (draft.condition === undefined) continue;
    const matches = unstoredPredicate(draft.condition);
    const text = canonicalJson(draft.condition);
    if (conditions.has(text) || created.some((other) => other !== draft && matches(other.resource)))
      throw fhirError(
        400,
        'duplicate',
        `${draft.place}: its condition also matches another entry of this transaction`,
        draft.place,
      );
    conditions.add(text);
  }
}

/**
 * Tries a read entry in advance. Reads run last, but one that would fail must abort the transaction before
 * anything is written.
 */
async function tryRead(
  { route }: BundleContext,
  { call, place }: BundleEntry,
  drafts: readonly ResourceDraft[],
  deleted: ReadonlySet<string>,
): Promise<void> {
  if (deleted.has(call.path))
    throw fhirError(410, 'deleted', `${place} is deleted by this transaction`, place);
  try {
    await route(call);
  } catch (error) {
    const isAbsent = error instanceof FhirError && (error.status === 404 || error.status === 410);
    const isWritten = drafts.some(
      ({ id, resource }) => id !== undefined && `${call.path}/`.startsWith(`${resource.resourceType}/${id}/`),
    );
    if (!isAbsent || !isWritten) throw error;
  }
}
