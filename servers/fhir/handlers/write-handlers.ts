/** Create, update, patch and delete, alone or as entries of a Bundle. */
import { fromHex } from '#crypto';
import { textOf } from '#client/clinical';
import { disclose } from '../account/disclosure.ts';
import { LEDGER_ID, underId, type RecordSet } from '../account/record-set.ts';
import { isPlaceholder, NO_PATIENT, patientAliases, type ResourceView } from '../account/resource-view.ts';
import { FhirError, fhirError } from '../fhir-error.ts';
import { normalizeLists } from '../format/structure.ts';
import {
  etagOf,
  resourceResponse,
  shouldReturnResource,
  versionIdOf,
  type FhirRequest,
  type FhirResponse,
} from '../request-response.ts';
import { parseCondition, type FhirSearchQuery } from '../search/query-parser.ts';
import { hasVersionOf } from '../write/clinician-edits.ts';
import { conditionMatches, singleMatch, withoutEqualShared } from '../write/conditions.ts';
import { applyJsonPatch } from '../write/json-patch.ts';
import { markDeleted, withoutEchoes } from '../write/meta-tags.ts';
import {
  parseJsonBody,
  requireValidResource,
  RESOURCE_ID,
  type ResourceDraft,
} from '../write/resource-draft.ts';
import { ResourceWriter } from '../write/resource-writer.ts';
import { parseResourceBody } from './binary.ts';
import { requireCurrent } from './read-handlers.ts';

/** One write from a request or a Bundle entry. */
export interface WriteRequest extends Pick<ResourceDraft, 'method' | 'id' | 'place' | 'fullUrls'> {
  readonly type: string;
  /** The resource, or the operations of a patch. */
  readonly value: unknown;
  readonly condition: FhirSearchQuery | undefined;
  readonly ifMatch: string | undefined;
  readonly ifNoneMatch: string | undefined;
}

export const isWriteMethod = (method: string): method is WriteRequest['method'] =>
  ['POST', 'PUT', 'PATCH', 'DELETE'].includes(method);

/**
 * @throws FhirError if the request has a condition that its method does not support, because ignoring it
 * would be unsafe
 */
export function parseWriteRequest(
  { method, path, query, header }: Pick<FhirRequest, 'method' | 'path' | 'query' | 'header'>,
  init: Pick<WriteRequest, 'value' | 'place' | 'fullUrls'>,
): WriteRequest {
  const { place } = init;
  const [type = '', id, ...rest] = path.split('/');
  if (!isWriteMethod(method) || rest.length > 0 || (method === 'POST' && id !== undefined))
    throw fhirError(
      405,
      'not-supported',
      `${place}: ${method.slice(0, 16)} is not supported at /${path.slice(0, 128)}`,
      place,
    );
  const isSearch = method !== 'POST' && id === undefined;
  const ifNoneExist = header('if-none-exist');
  const hasCriteria = [...query.keys()].some((name) => !name.startsWith('_'));
  if ((hasCriteria && !isSearch) || (ifNoneExist !== undefined && method !== 'POST'))
    throw fhirError(
      400,
      'invalid',
      `${place}: put the condition in If-None-Exist for POST; for other methods, put it in the query string and omit the id`,
      place,
    );
  const text = isSearch ? query.toString() : ifNoneExist;
  const condition = text === undefined ? undefined : parseCondition(type, text, place);
  return {
    ...init,
    method,
    type,
    id,
    condition,
    ifMatch: header('if-match'),
    ifNoneMatch: header('if-none-match'),
  };
}

export async function write(records: RecordSet, request: FhirRequest, type: string): Promise<FhirResponse> {
  const { method, body, base } = request;
  const value =
    method === 'DELETE'
      ? undefined
      : method === 'PATCH'
        ? parseJsonBody(body)
        : parseResourceBody(request, type);
  await records.expect([value]);
  const draft = await draftOf(records, parseWriteRequest(request, { value, place: type, fullUrls: [] }));
  if (draft === undefined) return { status: 204 };
  const writer = new ResourceWriter(records, request);
  const prepared = await writer.prepare([draft]);
  const result = await writer
    .commit([prepared])
    .then(() => writer.resultOf(prepared, draft))
    .catch((error: unknown) => {
      throw writer.failureOf(prepared, error);
    });
  if (result.status === 204)
    return result.outcome ? { status: 200, resource: result.outcome } : { status: 204 };
  const answer = resourceResponse(result.view.resource, result.status, {
    location: locationHeader(base, result.view),
  });
  return shouldReturnResource(request, type)
    ? answer
    : { status: answer.status, headers: answer.headers ?? {} };
}

/**
 * Validates a write and finds the resource that it changes. Undefined if it deletes a resource that is
 * already gone.
 * @param deleted keys that the same transaction deletes
 */
export async function draftOf(
  records: RecordSet,
  asked: WriteRequest,
  deleted?: ReadonlySet<string>,
): Promise<ResourceDraft | undefined> {
  const { method, type, condition, place, fullUrls } = asked;
  const { access } = records.caller;
  // A patch also needs read access, because its `test` operations reveal the stored content.
  access.require(type, ...({ POST: ['c'], PUT: ['u'], PATCH: ['u', 'r'], DELETE: ['d'] } as const)[method]);
  if (condition !== undefined && type !== 'Patient') access.require(type, 's');
  const matches = condition === undefined ? [] : await conditionMatches(records, condition, deleted);
  if (method === 'DELETE') return await deletionDraft(records, asked, singleMatch(matches, place));
  if (method !== 'POST') return await updateDraft(records, asked, singleMatch(matches, place));
  const resource = withoutEchoes(requireValidResource(normalizeLists(asked.value), type, place));
  return {
    method,
    resource,
    place,
    fullUrls,
    condition,
    existing: singleMatch(withoutEqualShared(matches), place),
  };
}

async function updateDraft(
  records: RecordSet,
  asked: WriteRequest,
  match: ResourceView | undefined,
): Promise<ResourceDraft> {
  const { method, type, condition, place, fullUrls } = asked;
  const replaces = asked.id === undefined ? match : await records.find(type, asked.id);
  let { value } = asked;
  if (method === 'PATCH') {
    const view = requireCurrent(
      replaces,
      asked.id === undefined ? `a matching ${type}` : `${type}/${asked.id}`,
    );
    await disclose(records, { sent: [view] });
    value = applyJsonPatch(underId(view, asked.id).resource, value);
  }
  const resource = withoutEchoes(requireValidResource(normalizeLists(value), type, place), replaces);
  const id = textOf(resource['id']);
  const isOtherMatch =
    match !== undefined && ![undefined, match.resource['id'], ...patientAliases(match)].includes(id);
  if (isOtherMatch || (asked.id ?? id) !== id)
    throw fhirError(
      400,
      'invalid',
      `${place}.id must match the id of the resource being updated`,
      `${place}.id`,
    );
  requireVersion(asked, replaces);
  if (replaces === undefined) {
    records.caller.access.require(type, 'c');
    if (id !== undefined) await requireFreeId(records, type, id, place);
  }
  const namesVersion = hasEtag(asked) || (replaces !== undefined && hasVersionOf(asked.value, replaces));
  return { method, resource, place, fullUrls, condition, replaces, id, namesVersion };
}

/** Checks that an id is unused on the whole server, including in records that the caller cannot see. */
async function requireFreeId(records: RecordSet, type: string, id: string, place: string): Promise<void> {
  if (!RESOURCE_ID.test(id))
    throw fhirError(
      400,
      'value',
      `${place}.id must consist of up to 64 letters, digits, hyphens and dots`,
      `${place}.id`,
    );
  if (type === 'Patient') return;
  const isRecord =
    LEDGER_ID.test(id) &&
    (await records.repository.account.entryOf(fromHex(id), records.caller)) !== undefined;
  const isHolder =
    type === 'Practitioner' && (await records.repository.account.holder(records.caller))?.id === id;
  if (isRecord || isHolder || (await records.copies(`${type}/${id}`)).length > 0)
    throw fhirError(409, 'duplicate', `${place}: this id is already in use`, `${place}.id`);
}

/**
 * Builds the draft for a DELETE. If the patient deletes a resource, it is erased permanently. If anybody else
 * does, it is marked as entered in error.
 */
async function deletionDraft(
  records: RecordSet,
  asked: WriteRequest,
  match: ResourceView | undefined,
): Promise<ResourceDraft | undefined> {
  const { method, type, id, place } = asked;
  let replaces = match;
  try {
    if (id !== undefined) replaces = requireCurrent(await records.find(type, id), `${type}/${id}`);
  } catch (error) {
    if (!(error instanceof FhirError) || error.status !== 410) throw error;
  }
  if (replaces === undefined) return undefined;
  requireVersion(asked, replaces);
  const { patient, key } = replaces;
  const isRemovable =
    patient === NO_PATIENT
      ? (await records.copies(key)).length === 1
      : records.isOwnAccount(patient) && !isPlaceholder(replaces);
  const resource = isRemovable ? replaces.resource : markDeleted(replaces.resource);
  if (resource !== undefined)
    return { method, resource, place, fullUrls: [], replaces, namesVersion: hasEtag(asked) };
  throw fhirError(
    403,
    'forbidden',
    `only the patient can delete this ${type}, because it cannot be marked as entered in error`,
    place,
  );
}

const hasEtag = ({ ifMatch = '*' }: WriteRequest): boolean => ifMatch !== '*';

/** @throws FhirError 412 unless `If-Match` and `If-None-Match` hold */
function requireVersion({ ifMatch, ifNoneMatch, place }: WriteRequest, view: ResourceView | undefined): void {
  const matches = (tag: string): boolean =>
    view !== undefined &&
    (tag === '*' ? !view.isDeleted : tag.replaceAll(/^W\/|"/g, '') === versionIdOf(view.resource));
  if ((ifMatch !== undefined && !matches(ifMatch)) || (ifNoneMatch !== undefined && matches(ifNoneMatch)))
    throw fhirError(
      412,
      'conflict',
      `${place} ${view === undefined ? 'does not exist' : `is at version ${etagOf(view.resource)}`}`,
      place,
    );
}

export const locationHeader = (base: string, { key, resource }: ResourceView): string =>
  `${base}/${key}/_history/${versionIdOf(resource)}`;
