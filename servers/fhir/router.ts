import { buildPatientBanner, createRecordContext, textOf, type Resource } from '#client/clinical';
import { AccessScopes } from './auth/access.ts';
import type { AccountHolder } from './account/account.ts';
import { discloseAmong } from './account/disclosure.ts';
import { RecordSet, type FhirRepository } from './account/record-set.ts';
import { isRecordOwner } from './account/resource-view.ts';
import { runBatch } from './handlers/batch.ts';
import {
  isReadEntry,
  parseEntries,
  parseRequestBundle,
  type BundleContext,
} from './handlers/bundle-entries.ts';
import { BulkExports } from './handlers/bulk-export.ts';
import { capabilityStatement } from './handlers/capability-statement.ts';
import { answerGroup } from './handlers/group.ts';
import { matchOperation } from './handlers/match.ts';
import { processMessage, withMessagePatient } from './handlers/message.ts';
import { notAtSourceOperation } from './handlers/not-at-source.ts';
import { isWriteMethod, write } from './handlers/write-handlers.ts';
import type { FhirRequest, FhirResponse } from './request-response.ts';
import { fhirError, type FhirError } from './fhir-error.ts';
import {
  everythingOperation,
  lastNOperation,
  operationParameters,
  summaryOperation,
  validateOperation,
} from './handlers/operations.ts';
import { history, instanceHistory, read, search } from './handlers/read-handlers.ts';
import type { Monitored } from './metrics-server.ts';
import { isSupportedType } from './search/parameters.ts';
import {
  SubscriptionManager,
  type SubscriptionAuthorizer,
  type SubscriptionManagerInit,
} from './subscriptions/subscription-manager.ts';
import { runTransaction } from './handlers/transaction.ts';
import { RESOURCE_ID } from './write/resource-draft.ts';
import { WriteQueue, type WriteTurn } from './write/write-queue.ts';

const EXPORT = /^(?:Patient\/|Group\/[^/]+\/)?\$export$/;
const NOT_AT_SOURCE = /^Patient\/[^/]+\/\$not-at-source$/;

export interface FhirRouterInit extends FhirRepository {
  /** The widest access for any caller, as SMART scopes. Defaults to everything that the account can do. */
  readonly scopes?: string;
  readonly version: string;
  /** Settings for notifying subscribers. */
  readonly notify?: Pick<SubscriptionManagerInit, 'origins' | 'store' | 'pollMs' | 'onOff' | 'onGap'>;
  /** Called with errors that occur in the background. */
  onFailure(this: void, error: unknown): void;
}

/** Routes the supported interactions of http://hl7.org/fhir/R4/http.html to their handlers. */
export class FhirRouter {
  readonly #version: string;
  readonly #most: AccessScopes;
  readonly #startedMs = Date.now();
  readonly #repository: FhirRepository;
  readonly #writes = new WriteQueue();
  readonly #exports: BulkExports;
  readonly #subscriptions: SubscriptionManager;

  constructor({ scopes, version, notify, onFailure, ...repository }: FhirRouterInit) {
    this.#version = version;
    this.#repository = repository;
    this.#most = scopes === undefined ? AccessScopes.whole : new AccessScopes(scopes);
    this.#exports = new BulkExports(repository);
    this.#subscriptions = new SubscriptionManager({ ...notify, onFailure, repository });
  }

  /** Reports the subscriptions that fail or have a gap. */
  get monitor(): Monitored {
    return this.#subscriptions;
  }

  /** Loads the stored subscriptions and starts delivering to those that `authority` still allows. */
  startNotifying(authority: SubscriptionAuthorizer): void {
    this.#subscriptions.start(authority);
    this.#exports.isAllowed = (access) => authority.remaining(access) !== undefined;
  }

  async close(): Promise<void> {
    this.#exports.stop();
    await this.#subscriptions.stop();
    await this.#writes.drained();
    await this.#repository.account.close();
  }

  /**
   * The patients by name, for the patient picker. Undefined for an institution, whose patients are searched
   * instead.
   */
  async patients(request: FhirRequest): Promise<{ id: string; name: string }[] | undefined> {
    if (this.#repository.account.directory !== undefined) return undefined;
    const records = new RecordSet(this.#repository, { ...request, access: AccessScopes.whole });
    const { sent } = await discloseAmong(
      records,
      await records.listed(await records.patients(), 'person'),
      (charts) => ({
        sent: [...charts.values()].flatMap(({ all }) => all.filter(isRecordOwner)),
      }),
    );
    return sent.map(({ patient: id, resource }) => {
      const context = createRecordContext([resource], { nowMs: Date.now() });
      const names = [buildPatientBanner(context).name, textOf(context.patient?.['birthDate'])];
      return { id, name: names.filter(Boolean).join(', ') || id };
    });
  }

  /** Whether the caller may see the record of a patient with this id. */
  async hasRecord(request: FhirRequest, id: string): Promise<boolean> {
    return (await new RecordSet(this.#repository, request).patientId(id)) !== undefined;
  }

  holder(request: FhirRequest): Promise<AccountHolder | undefined> {
    return this.#repository.account.holder(request);
  }

  /** Whether a request needs no token, because it reveals no personal data. */
  static isPublic({ method, path }: Pick<FhirRequest, 'method' | 'path'>): boolean {
    return path === 'metadata' && (method === 'GET' || method === 'HEAD');
  }

  /** @throws FhirError, ClientError */
  async answer(request: FhirRequest): Promise<FhirResponse> {
    return await this.#route({ ...request, access: request.access.within(this.#most) });
  }

  async #route(request: FhirRequest): Promise<FhirResponse> {
    const method = request.method === 'HEAD' ? 'GET' : request.method;
    const [type = '', ...rest] = request.path.split('/');
    if (FhirRouter.isPublic(request)) return { status: 200, resource: this.#capability(request) };
    if (method === 'POST' && rest.at(-1) === '_search') {
      const isCompartment = type === 'Patient' && rest.length === 2;
      const path = request.path.replace(/\/_search$/, isCompartment ? '/*' : '');
      return await this.#route({ ...formOf(request), method: 'GET', path });
    }
    const records = new RecordSet(this.#repository, request);
    if (request.path === '' && method === 'POST') return await this.#bundle(request);
    if (request.path === '$process-message' || request.path === 'Patient/$match') {
      if (method !== 'POST') throw fhirError(405, 'not-supported', `${request.path} requires POST`);
      return await (type === 'Patient' ? matchOperation(records, request) : this.#bundle(request));
    }
    if (EXPORT.test(request.path) && (method === 'GET' || method === 'POST'))
      return await this.#exports.start(request);
    if (type === 'bulk' && (method === 'GET' || method === 'DELETE'))
      return await this.#exports.answer(request);
    if (type === 'Group') return await answerGroup(records, request);
    if (type === 'Subscription') return await this.#subscriptions.answer(request);
    if (request.path === '' && method === 'GET' && request.query.size > 0)
      return await search(records, request);
    if (request.path === '_search' && method === 'POST') return await search(records, formOf(request));
    if (request.path === '_history' && method === 'GET') return await history(records, request);
    if (!isSupportedType(type)) throw unknownPath(request);
    if (method === 'GET') return await get(records, request, type, rest);
    const last = rest.at(-1) ?? '';
    if (method === 'POST' && last === '$validate') return validateOperation(request, type);
    if (method === 'POST' && NOT_AT_SOURCE.test(request.path))
      return await this.#inTurn(
        request,
        (context) => notAtSourceOperation(context.records, context.request, rest[0] ?? ''),
        { isAlone: true },
      );
    if (method === 'POST' && last.startsWith('$'))
      return await get(
        records,
        { ...request, query: operationParameters(request), method: 'GET' },
        type,
        rest,
      );
    if (isWriteMethod(method))
      return await this.#inTurn(request, (context) => write(context.records, context.request, type));
    throw fhirError(405, 'not-supported', `${method} is not supported at /${request.path.slice(0, 128)}`);
  }

  async #bundle(request: FhirRequest): Promise<FhirResponse> {
    const { type, sent } = parseRequestBundle(request);
    if (type === 'message')
      return {
        status: 200,
        resource: await this.#inTurn(request, (context) => processMessage(context, sent)),
      };
    if (request.path !== '')
      throw fhirError(400, 'invalid', '$process-message requires a Bundle of type message', 'Bundle.type');
    const reading = this.#context(request);
    const entries = parseEntries(reading, withMessagePatient(sent));
    const run = async (context: BundleContext): Promise<object[]> => {
      await context.records.expect(entries.map(({ value }) => value));
      return await (type === 'batch' ? runBatch : runTransaction)(context, entries);
    };
    const isAlone = type === 'batch' || entries.some(isReadEntry);
    const entry = await (entries.every(isReadEntry) ? run(reading) : this.#inTurn(request, run, { isAlone }));
    return {
      status: 200,
      resource: { resourceType: 'Bundle', type: `${type}-response`, ...(entry.length > 0 && { entry }) },
    };
  }

  #context(asked: FhirRequest, turn?: WriteTurn): BundleContext {
    const request = { ...asked, access: asked.access.withoutCategories() };
    return {
      records: new RecordSet(this.#repository, request, turn),
      request,
      route: (call) => this.#route({ ...call, access: asked.access }),
    };
  }

  /** Without an index, a lookup reads every record, so no two writes are independent. */
  #inTurn<T>(
    request: FhirRequest,
    task: (context: BundleContext) => Promise<T>,
    { isAlone = false } = {},
  ): Promise<T> {
    const run = async (turn?: WriteTurn): Promise<T> => {
      request.signal.throwIfAborted();
      return await task(this.#context(request, turn));
    };
    return isAlone || !this.#repository.account.directory
      ? this.#writes.runAlone(run)
      : this.#writes.run(run);
  }

  #capability({ base, access }: FhirRequest): Resource {
    return capabilityStatement(base, {
      most: this.#most,
      startedMs: this.#startedMs,
      version: this.#version,
      isSignedIn: access.scopes !== '',
    });
  }
}

async function get(
  records: RecordSet,
  request: FhirRequest,
  type: string,
  rest: readonly string[],
): Promise<FhirResponse> {
  const [id, what, version] = rest;
  if (id === undefined) return await search(records, request, type);
  if (id === '_history' && what === undefined) return await history(records, request, type);
  if (request.path === 'Patient/$everything') return await everythingOperation(records, request);
  if (request.path === 'Observation/$lastn') return await lastNOperation(records, request);
  if (id.startsWith('$')) throw unknownPath(request);
  if (!RESOURCE_ID.test(id)) throw fhirError(404, 'not-found', 'the resource id is not valid');
  if (what === undefined) return await read(records, request, [type, id]);
  if (what === '_history' && version === undefined)
    return await instanceHistory(records, request, [type, id]);
  if (what === '_history' && rest.length === 3) return await read(records, request, [type, id], version);
  if (type === 'Patient' && rest.length === 2) {
    if (what === '$everything') return await everythingOperation(records, request, id);
    if (what === '$summary') return await summaryOperation(records, request, id);
    if (isSupportedType(what)) return await search(records, request, what, id);
    if (what === '*') return await search(records, request, undefined, id);
  }
  throw unknownPath(request);
}

const unknownPath = ({ path }: FhirRequest): FhirError =>
  fhirError(404, 'not-supported', `unsupported resource type or operation: /${path.slice(0, 128)}`);

/** Handles a search that is sent as a POST body, which keeps its parameters out of URL logs. */
function formOf(request: FhirRequest): FhirRequest {
  const form = new URLSearchParams(new TextDecoder().decode(request.body));
  return { ...request, query: new URLSearchParams([...request.query, ...form]) };
}
