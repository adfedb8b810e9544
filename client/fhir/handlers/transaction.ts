import { isObject, textOf } from '#client/clinical';
import { locationHeader, writeStatusCode, type WriteHandlers } from './write-handlers.ts';
import { parseJsonBody, parseObjectBody, type ResourceDraft } from '../write/resource-draft.ts';
import { etagOf, shouldReturnResource, type FhirRequest, type FhirResponse } from '../request-response.ts';
import { FhirError, fhirError, operationOutcome } from '../fhir-error.ts';
import type { ResourceWriteResult } from '../write/resource-writer.ts';

export const TRANSACTION_ENTRIES_MAX = 1_000;

interface Entry {
  readonly method: string;
  readonly url: string;
  readonly place: string;
  readonly value: unknown;
  readonly fullUrl: string | undefined;
  readonly ifMatch: string | undefined;
  readonly ifNoneExist: string | undefined;
}

type Answer = (request: FhirRequest) => Promise<FhirResponse>;
type Outcome = ResourceDraft | FhirResponse;
const isDraft = (outcome: Outcome): outcome is ResourceDraft => 'place' in outcome;

/** A Bundle of calls: http://hl7.org/fhir/R4/http.html#transaction */
export class TransactionHandler {
  readonly #writeHandlers: WriteHandlers;
  /** One call of a Bundle that writes nothing new. */
  readonly #answer: Answer;

  constructor(writeHandlers: WriteHandlers, answer: Answer) {
    this.#writeHandlers = writeHandlers;
    this.#answer = answer;
  }

  /**
   * In a transaction one fault refuses all; in a batch each entry has its own answer. What is written goes to the network
   * together, in both.
   */
  async run(request: FhirRequest): Promise<FhirResponse> {
    const bundle = parseObjectBody(request.body);
    const { resourceType, type, entry = [] } = bundle;
    if (resourceType !== 'Bundle' || (type !== 'transaction' && type !== 'batch') || !Array.isArray(entry))
      throw fhirError(
        400,
        'invalid',
        'POST here takes a Bundle of the type transaction or batch',
        'Bundle.type',
      );
    if (entry.length > TRANSACTION_ENTRIES_MAX)
      throw fhirError(413, 'too-costly', `at most ${TRANSACTION_ENTRIES_MAX} entries`);
    const entries = entry.map((one, i) => entryOf(one, i, request.base));
    const isWhole = type === 'transaction';
    const outcomes: Outcome[] = [];
    for (const one of entries)
      outcomes.push(
        await this.#prepare(request, one, isWhole).catch((error: unknown) => refused(error, isWhole)),
      );
    const drafts = outcomes.filter(isDraft);
    if (isWhole) requireOnce(drafts, entries);
    const written = await this.#write(drafts, request, isWhole);
    // Who deletes something and creates the same anew wants to have it.
    const kept = new Set(
      [...written.values()].flatMap((one) => (one && 'isKnown' in one && one.isKnown ? one.view.key : [])),
    );
    const response = [];
    for (const [i, one] of entries.entries()) {
      const outcome = outcomes[i];
      if (outcome === undefined) continue;
      if (isDraft(outcome)) response.push(writtenEntry(request, outcome, written.get(outcome)));
      // What reads or erases does so when everything is written.
      else if (outcome.status !== 0) response.push(answeredEntry(outcome));
      else if (one.method === 'DELETE' && kept.has(one.url)) response.push(answeredEntry({ status: 204 }));
      else {
        // What was written stays, so this says it for its entry alone.
        const answer = this.#answer(callOf(request, one));
        response.push(answeredEntry(await answer.catch((error: unknown) => refused(error, false))));
      }
    }
    const answered = { resourceType: 'Bundle', type: `${type}-response` };
    return { status: 200, resource: response.length === 0 ? answered : { ...answered, entry: response } };
  }

  async #prepare(request: FhirRequest, entry: Entry, isWhole: boolean): Promise<Outcome> {
    const { method, url, place, value, fullUrl, ifMatch, ifNoneExist } = entry;
    const [path = '', query = ''] = url.split('?');
    const [type = '', id, ...rest] = path.split('/');
    const common = { type, place, fullUrl, ifMatch, ifNoneExist };
    if (method === 'POST' && id === undefined)
      return await this.#writeHandlers.newDraft(request, { ...common, value });
    if ((method === 'PUT' || method === 'PATCH') && rest.length === 0) {
      const change = method === 'PUT' ? { value } : { operations: patchIn(value, place) };
      return await this.#writeHandlers.changedDraft(request, { ...common, change, id, query });
    }
    // It comes last, so whether it may be is known before anything is written.
    if (method === 'DELETE' && id !== undefined && isWhole)
      await this.#writeHandlers.removable(callOf(request, entry), type, id);
    if (method === 'GET' || method === 'HEAD' || method === 'DELETE') return { status: 0 };
    throw fhirError(
      400,
      'not-supported',
      `${place} asks for ${method.slice(0, 16)}, which a ${isWhole ? 'transaction' : 'batch'} does not do here`,
      `${place}.request.method`,
    );
  }

  async #write(
    drafts: readonly ResourceDraft[],
    request: FhirRequest,
    isWhole: boolean,
  ): Promise<Map<ResourceDraft, ResourceWriteResult | FhirResponse | undefined>> {
    const results = new Map<ResourceDraft, ResourceWriteResult | FhirResponse | undefined>();
    const writeTogether = async (some: readonly ResourceDraft[]): Promise<void> => {
      const written = await this.#writeHandlers.write(some, request);
      for (const [i, draft] of some.entries()) results.set(draft, written[i]);
    };
    try {
      await writeTogether(drafts);
    } catch (error) {
      if (isWhole || !(error instanceof FhirError)) throw error;
      // One of them is at fault: each by itself says which.
      for (const draft of drafts)
        await writeTogether([draft]).catch((cause: unknown) => results.set(draft, refused(cause, false)));
    }
    return results;
  }
}

function entryOf(value: unknown, i: number, base: string): Entry {
  const entry = isObject(value) ? value : {};
  const asked = isObject(entry['request']) ? entry['request'] : {};
  const [method, url] = [textOf(asked['method']), textOf(asked['url'])];
  const place = `Bundle.entry[${i}]`;
  if (method === undefined || url === undefined)
    throw fhirError(400, 'required', `${place}.request needs method and url`, `${place}.request`);
  return {
    method,
    url: (url.startsWith(`${base}/`) ? url.slice(base.length) : url).replace(/^\//, ''),
    place: `${place}.resource`,
    value: entry['resource'],
    fullUrl: textOf(entry['fullUrl']),
    ifMatch: textOf(asked['ifMatch']),
    ifNoneExist: textOf(asked['ifNoneExist']),
  };
}

/** What a transaction changes or deletes, it names once: http://hl7.org/fhir/R4/http.html#trules */
function requireOnce(drafts: readonly ResourceDraft[], entries: readonly Entry[]): void {
  const keys = [
    ...drafts.flatMap(
      ({ replaces, chosenId, resource }) =>
        replaces?.key ?? (chosenId && `${resource.resourceType}/${chosenId}`) ?? [],
    ),
    ...entries.flatMap(({ method, url }) => (method === 'DELETE' ? url : [])),
  ];
  const twice = keys.find((key, i) => keys.indexOf(key) < i);
  if (twice === undefined) return;
  throw fhirError(400, 'duplicate', `${twice.slice(0, 128)} is changed twice in one transaction`);
}

/** A patch comes in a Bundle as a Binary: http://hl7.org/fhir/R4/http.html#patch */
function patchIn(value: unknown, place: string): unknown {
  const data = isObject(value) && value['resourceType'] === 'Binary' ? textOf(value['data']) : undefined;
  if (data !== undefined) return parseJsonBody(Buffer.from(data, 'base64'));
  throw fhirError(400, 'required', `${place} must be a Binary with a JSON Patch in it`, place);
}

/** A fault of one entry; of a transaction it is everybody's. */
function refused(error: unknown, isWhole: boolean): FhirResponse {
  if (isWhole || !(error instanceof FhirError)) throw error;
  return { status: error.status, resource: operationOutcome(error.issues) };
}

function callOf(request: FhirRequest, { method, url, ifMatch }: Entry): FhirRequest {
  const [path = '', query = ''] = url.split('?');
  return {
    ...request,
    method,
    path,
    query: new URLSearchParams(query),
    body: new Uint8Array(),
    header: (name) => (name === 'if-match' ? ifMatch : undefined),
  };
}

function writtenEntry(
  request: FhirRequest,
  draft: ResourceDraft,
  written: ResourceWriteResult | FhirResponse | undefined,
): object {
  if (written === undefined) throw new Error('nothing came of a draft');
  if ('status' in written) return answeredEntry(written);
  const { view } = written;
  const status = writeStatusCode(draft, written);
  return {
    fullUrl: `${request.base}/${view.key}`,
    ...(shouldReturnResource(request, view.resource.resourceType) ? { resource: view.resource } : {}),
    response: {
      status: status === 201 ? '201 Created' : '200 OK',
      location: locationHeader(request.base, view),
      etag: etagOf(view.resource),
      lastModified: new Date(view.updatedMs).toISOString(),
    },
  };
}

function answeredEntry({ status, resource }: FhirResponse): object {
  const isFault = status >= 400;
  const response = {
    status: String(status),
    ...(isFault && resource !== undefined ? { outcome: resource } : {}),
  };
  return isFault || resource === undefined ? { response } : { resource, response };
}
