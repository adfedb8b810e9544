import { buildPatientBanner, createRecordContext, textOf, type Resource } from '#client/clinical';
import { AccessScopes } from './auth/access.ts';
import type { AccountHolder, FhirAccount } from './account/account.ts';
import { BulkExports } from './handlers/bulk-export.ts';
import { capabilityStatement } from './handlers/capability-statement.ts';
import { WriteHandlers } from './handlers/write-handlers.ts';
import type { FhirRequest, FhirResponse } from './request-response.ts';
import { fhirError, type FhirError } from './fhir-error.ts';
import {
  everythingOperation,
  lastNOperation,
  operationParameters,
  validateOperation,
} from './handlers/operations.ts';
import { ReadHandlers } from './handlers/read-handlers.ts';
import { isSupportedType } from './search/parameters.ts';
import {
  SubscriptionManager,
  type SubscriptionAuthorizer,
  type SubscriptionManagerInit,
} from './subscriptions/subscription-manager.ts';
import { TransactionHandler } from './handlers/transaction.ts';

const ID = /^[A-Za-z0-9.-]{1,64}$/;

/** Of all that the account may read; there are no groups. */
const EXPORT = /^(?:Patient\/)?\$export$/;

export interface FhirRouterInit {
  readonly account: FhirAccount;
  /** The most that anybody may do here, as SMART scopes; all that the account can unless it is given. */
  readonly scopes?: string;
  readonly version: string;
  /** How subscribers are told. */
  readonly notify?: Pick<SubscriptionManagerInit, 'origins' | 'store' | 'pollMs' | 'onOff'>;
  /** Told of what goes wrong behind an answer. */
  onFailure(this: void, error: unknown): void;
}

/** The calls of http://hl7.org/fhir/R4/http.html that this server knows, each sent to its work. */
export class FhirRouter {
  readonly #version: string;
  readonly #most: AccessScopes;
  readonly #startedMs = Date.now();
  readonly #account: FhirAccount;
  readonly #readHandlers: ReadHandlers;
  readonly #writeHandlers: WriteHandlers;
  readonly #transactions: TransactionHandler;
  readonly #exports: BulkExports;
  readonly #subscriptions: SubscriptionManager;

  constructor({ account, scopes, version, notify, onFailure }: FhirRouterInit) {
    this.#version = version;
    this.#account = account;
    this.#most = scopes === undefined ? AccessScopes.whole : new AccessScopes(scopes);
    this.#readHandlers = new ReadHandlers(this.#account);
    this.#writeHandlers = new WriteHandlers(this.#account, this.#readHandlers);
    this.#exports = new BulkExports(account, this.#readHandlers);
    this.#subscriptions = new SubscriptionManager({
      ...notify,
      onFailure,
      account,
      readHandlers: this.#readHandlers,
    });
    this.#transactions = new TransactionHandler(this.#writeHandlers, (request) => this.#route(request));
  }

  /** Loads the stored subscriptions and starts delivering to those that `authority` still allows. */
  startNotifying(authority: SubscriptionAuthorizer): void {
    this.#subscriptions.start(authority);
  }

  async close(): Promise<void> {
    this.#exports.stop();
    await this.#subscriptions.stop();
    await this.#account.close();
  }

  /** By name, for the person who chooses one. */
  async patients(request: FhirRequest): Promise<{ id: string; name: string }[]> {
    const asker = { signal: request.signal, access: AccessScopes.whole };
    const charts = await this.#account.views(await this.#account.patients(asker), 'person', asker);
    return [...charts].map(([id, { all }]) => {
      const context = createRecordContext(
        all.map(({ resource }) => resource),
        { nowMs: Date.now() },
      );
      const names = [buildPatientBanner(context).name, textOf(context.patient?.['birthDate'])];
      return { id, name: names.filter(Boolean).join(', ') || id };
    });
  }

  holder(request: FhirRequest): Promise<AccountHolder | undefined> {
    return this.#account.holder(request);
  }

  /** What needs no token: it says nothing of anybody. */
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
    if (request.path === '' && method === 'POST') return await this.#transactions.run(request);
    if (EXPORT.test(request.path) && (method === 'GET' || method === 'POST'))
      return this.#exports.start(request);
    if (type === 'bulk' && (method === 'GET' || method === 'DELETE')) return this.#exports.answer(request);
    if (type === 'Subscription') return await this.#subscriptions.answer(request);
    if (request.path === '' && method === 'GET' && request.query.size > 0)
      return await this.#readHandlers.search(request, undefined);
    if (request.path === '_search' && method === 'POST')
      return await this.#readHandlers.search(formOf(request), undefined);
    if (request.path === '_history' && method === 'GET') return await this.#readHandlers.histories(request);
    if (!isSupportedType(type)) throw unknownPath(request);
    if (method === 'POST' && rest.at(-1) === '_search')
      return await this.#get({ ...formOf(request), method: 'GET' }, type, rest.slice(0, -1));
    if (method === 'GET') return await this.#get(request, type, rest);
    const [id] = rest;
    const last = rest.at(-1) ?? '';
    if (method === 'POST' && last === '$validate') return validateOperation(request, type);
    if (method === 'POST' && last.startsWith('$'))
      return await this.#get({ ...request, query: operationParameters(request), method: 'GET' }, type, rest);
    if (method === 'POST' && id === undefined) return await this.#writeHandlers.create(request, type);
    if ((method === 'PUT' || method === 'PATCH') && rest.length <= 1)
      return await this.#writeHandlers.update(request, type, id);
    if (method === 'DELETE' && id !== undefined && rest.length === 1)
      return await this.#writeHandlers.remove(request, type, id);
    throw fhirError(405, 'not-supported', `no ${method} at /${request.path.slice(0, 128)}`);
  }

  #capability({ base, access }: FhirRequest): Resource {
    return capabilityStatement(base, {
      most: this.#most,
      startedMs: this.#startedMs,
      version: this.#version,
      isSignedIn: access.scopes !== '',
    });
  }

  async #get(request: FhirRequest, type: string, rest: readonly string[]): Promise<FhirResponse> {
    const [id, what, version] = rest;
    if (id === undefined) return await this.#readHandlers.search(request, type);
    if (id === '_history' && what === undefined) return await this.#readHandlers.histories(request, type);
    if (request.path === 'Patient/$everything')
      return await everythingOperation(this.#readHandlers, request, await this.#account.patients(request));
    if (request.path === 'Observation/$lastn') return await lastNOperation(this.#readHandlers, request);
    if (!ID.test(id)) throw fhirError(404, 'not-found', 'this is no id');
    if (what === undefined) return await this.#readHandlers.read(request, type, id);
    if (what === '_history' && rest.length <= 3)
      return await this.#readHandlers.history(request, [type, id], version);
    if (type === 'Patient' && rest.length === 2) {
      if (what === '$everything') return await everythingOperation(this.#readHandlers, request, [id]);
      if (what === '$summary') return await this.#readHandlers.summary(request, id);
      if (isSupportedType(what)) return await this.#readHandlers.search(request, what, id);
      if (what === '*') return await this.#readHandlers.search(request, undefined, id);
    }
    throw unknownPath(request);
  }
}

const unknownPath = ({ path }: FhirRequest): FhirError =>
  fhirError(404, 'not-supported', `there is nothing at /${path.slice(0, 128)}`);

/** A search that stands in the body, so that no log of addresses has it. */
function formOf(request: FhirRequest): FhirRequest {
  const form = new URLSearchParams(new TextDecoder().decode(request.body));
  return { ...request, query: new URLSearchParams([...request.query, ...form]) };
}
