import { fromHex, toHex } from '#crypto';
import type { FhirAccount } from '../account/account.ts';
import { parseResourceBody } from './binary.ts';
import { parseJsonBody, requireValidResource, type ResourceDraft } from '../write/resource-draft.ts';
import {
  etagOf,
  resourceResponse,
  shouldReturnResource,
  versionIdOf,
  type FhirRequest,
  type FhirResponse,
} from '../request-response.ts';
import { FhirError, fhirError } from '../fhir-error.ts';
import { applyJsonPatch } from '../write/json-patch.ts';
import { markDeleted } from '../write/meta-tags.ts';
import type { ReadHandlers } from './read-handlers.ts';
import type { ResourceView } from '../account/resource-view.ts';
import { normalizeLists } from '../format/structure.ts';
import { ResourceWriter, type ResourceWriteResult } from '../write/resource-writer.ts';

/** One write, as a request or an entry of a Bundle asks for it. */
interface DraftInit extends Pick<ResourceDraft, 'place' | 'fullUrl'> {
  readonly type: string;
  /** The preconditions `If-Match` and `If-None-Exist`. */
  readonly ifMatch?: string | undefined;
  readonly ifNoneExist?: string | undefined;
}

/** What a resource is to be changed into, or how. */
export type ResourceChange = { readonly value: unknown } | { readonly operations: unknown };

/** Calls that write. */
export class WriteHandlers {
  readonly #account: FhirAccount;
  readonly #readHandlers: ReadHandlers;
  readonly #writer: ResourceWriter;

  constructor(account: FhirAccount, readHandlers: ReadHandlers) {
    this.#account = account;
    this.#readHandlers = readHandlers;
    this.#writer = new ResourceWriter(account);
  }

  async create(request: FhirRequest, type: string): Promise<FhirResponse> {
    const draft = await this.newDraft(request, {
      type,
      value: parseResourceBody(request, type),
      place: type,
      ifNoneExist: request.header('if-none-exist'),
    });
    return await this.#answer(request, draft);
  }

  /** PUT and PATCH. */
  async update(request: FhirRequest, type: string, id?: string): Promise<FhirResponse> {
    const change =
      request.method === 'PATCH'
        ? { operations: parseJsonBody(request.body) }
        : { value: parseResourceBody(request, type) };
    const draft = await this.changedDraft(request, {
      type,
      id,
      query: request.query.toString(),
      change,
      place: type,
      ifMatch: request.header('if-match'),
    });
    return await this.#answer(request, draft);
  }

  async #answer(request: FhirRequest, draft: ResourceDraft): Promise<FhirResponse> {
    const [written] = await this.#writer.write([draft], request);
    if (written === undefined) throw new Error('nothing came of a draft');
    const { resource } = written.view;
    const location = locationHeader(request.base, written.view);
    const answer = resourceResponse(resource, writeStatusCode(draft, written), { location });
    if (shouldReturnResource(request, resource.resourceType)) return answer;
    return { status: answer.status, headers: answer.headers ?? {} };
  }

  write(drafts: readonly ResourceDraft[], request: FhirRequest): Promise<ResourceWriteResult[]> {
    return this.#writer.write(drafts, request);
  }

  /** @throws FhirError 412 when more than one fits the condition */
  async newDraft(request: FhirRequest, init: DraftInit & { value: unknown }): Promise<ResourceDraft> {
    const { type, value, place, fullUrl, ifNoneExist } = init;
    request.access.require(type, 'c');
    const resource = requireValidResource(normalizeLists(value), type, place);
    const existing =
      ifNoneExist === undefined ? undefined : await this.#one(request, type, ifNoneExist, place);
    if (existing !== undefined && shouldReturnResource(request, type))
      await this.#readHandlers.auditReads([existing], request);
    return { resource, place, fullUrl, existing };
  }

  /** By id, or by a search that finds one or, for a new resource, none. */
  async changedDraft(
    request: FhirRequest,
    init: DraftInit & { id: string | undefined; query: string; change: ResourceChange },
  ): Promise<ResourceDraft> {
    const { type, id, query, change, place, fullUrl, ifMatch } = init;
    const isPatch = 'operations' in change;
    // Operations can ask what is there.
    request.access.require(type, 'u', ...(isPatch ? (['r'] as const) : []));
    const given = isPatch ? undefined : requireValidResource(normalizeLists(change.value), type, place);
    const replaces =
      id === undefined
        ? await this.#one(request, type, query, place)
        : await this.#readHandlers[isPatch ? 'find' : 'findIncludingDeleted'](type, id, request);
    if (isPatch && replaces !== undefined) await this.#readHandlers.auditReads([replaces], request);
    const resource = given ?? requireValidResource(patchedBy(change, replaces, place), type, place);
    if (replaces === undefined) request.access.require(type, 'c');
    if (id !== undefined && resource['id'] !== id)
      throw fhirError(400, 'invalid', `${place}.id must be ${id}`, `${place}.id`);
    requireVersion(ifMatch, replaces, place);
    // A patient has the number of her account, whatever others call her.
    const chosenId = replaces === undefined && type !== 'Patient' ? id : undefined;
    return { resource, place, fullUrl, replaces, chosenId };
  }

  async #one(
    request: FhirRequest,
    type: string,
    query: string,
    place: string,
  ): Promise<ResourceView | undefined> {
    const parameters = new URLSearchParams(query.replace(/^[^?]*\?/, ''));
    if (parameters.size === 0) throw fhirError(412, 'invalid', `${place}: the condition is empty`);
    const { found } = await this.#readHandlers.searchAll(request, type, parameters);
    if (found.length > 1)
      throw fhirError(412, 'multiple-matches', `${place}: more than one ${type} fits the condition`);
    return found[0];
  }

  /** Erased for good by the patient; others mark it as entered in error, and it is seen here no more. */
  async remove(request: FhirRequest, type: string, id: string): Promise<FhirResponse> {
    const { patient, records, draft } = await this.removable(request, type, id);
    if (draft !== undefined) await this.#writer.write([draft], request);
    if (records.length > 0)
      await this.#account.clientFor(patient).erasure.erase(fromHex(patient), records, request);
    return { status: 204 };
  }

  /** What a deletion does: nothing when it was deleted before. @throws FhirError for who may not */
  async removable(
    request: FhirRequest,
    type: string,
    id: string,
  ): Promise<{ patient: string; records: Uint8Array[]; draft?: ResourceDraft }> {
    request.access.require(type, 'd');
    const view = await this.#readHandlers.find(type, id, request).catch((error: unknown) => {
      if (error instanceof FhirError && error.status === 410) return undefined;
      throw error;
    });
    if (view === undefined) return { patient: '', records: [] };
    requireVersion(request.header('if-match'), view, view.key);
    const records = view.kept.versions.flatMap(({ hit }) => hit?.recordId ?? []);
    const { patient } = view;
    if (patient === toHex(this.#account.clientFor(patient).keys.id) && records.length > 0)
      return { patient, records };
    const resource = markDeleted(view.resource);
    if (resource !== undefined)
      return { patient, records: [], draft: { resource, replaces: view, place: type } };
    throw fhirError(
      403,
      'forbidden',
      `only the patient deletes a ${type}: it can not be marked as entered in error`,
    );
  }
}

/** @throws FhirError 404 when there is nothing to patch */
function patchedBy(change: ResourceChange, replaces: ResourceView | undefined, place: string): unknown {
  if (!('operations' in change)) return change.value;
  if (replaces === undefined) throw fhirError(404, 'not-found', `${place}: there is nothing to change`);
  return applyJsonPatch(replaces.resource, change.operations);
}

/** @throws FhirError when the caller knows another version than what is there */
function requireVersion(ifMatch: string | undefined, view: ResourceView | undefined, place: string): void {
  if (ifMatch === undefined) return;
  const version = view && etagOf(view.resource);
  if (version !== undefined && ifMatch.replace(/^W\//, '').replaceAll('"', '') === version.slice(3, -1))
    return;
  throw fhirError(
    412,
    'conflict',
    `${place} is at version ${version ?? 'none'}, not ${ifMatch.slice(0, 32)}`,
  );
}

export const writeStatusCode = ({ replaces }: ResourceDraft, { isKnown }: ResourceWriteResult): 200 | 201 =>
  replaces !== undefined || isKnown ? 200 : 201;

export const locationHeader = (base: string, { key, resource }: ResourceView): string =>
  `${base}/${key}/_history/${versionIdOf(resource)}`;
