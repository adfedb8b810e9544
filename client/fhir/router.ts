import { bannerOf, recordContextOf, textOf } from '#client/clinical';
import type { Resource } from '#client/clinical';
import { Access } from './auth/access.ts';
import type { Account, Holder } from './account/account.ts';
import { BulkExports } from './handlers/bulk-export.ts';
import { capabilityOf } from './handlers/capability-statement.ts';
import { Changing } from './handlers/write-handlers.ts';
import type { FhirAnswer, FhirRequest } from './request-response.ts';
import { FhirError } from './fhir-error.ts';
import { operationQuery, validate } from './handlers/operations.ts';
import { Reading } from './handlers/read-handlers.ts';
import { everything, lastN } from './handlers/record-operations.ts';
import { isType } from './search/parameters.ts';
import { Subscriptions } from './subscriptions/subscription-manager.ts';
import type { Authority, SubscriptionsInit } from './subscriptions/subscription-manager.ts';
import { Transactions } from './handlers/transaction.ts';

const ID = /^[A-Za-z0-9.-]{1,64}$/;

/** Of all that the account may read; there are no groups. */
const EXPORT = /^(?:Patient\/)?\$export$/;

export interface RouterInit {
  readonly account: Account;
  /** The most that anybody may do here, as SMART scopes; all that the account can unless it is given. */
  readonly scopes?: string;
  readonly version: string;
  /** How subscribers are told. */
  readonly notify?: Pick<SubscriptionsInit, 'origins' | 'store' | 'pollMs' | 'onOff'>;
  /** Told of what goes wrong behind an answer. */
  onFailure(this: void, error: unknown): void;
}

/** The calls of http://hl7.org/fhir/R4/http.html that this server knows, each sent to its work. */
export class Router {
  readonly #version: string;
  readonly #most: Access;
  readonly #startedMs = Date.now();
  readonly #account: Account;
  readonly #reading: Reading;
  readonly #changing: Changing;
  readonly #transactions: Transactions;
  readonly #exports: BulkExports;
  readonly #subscriptions: Subscriptions;

  constructor({ account, scopes, version, notify, onFailure }: RouterInit) {
    this.#version = version;
    this.#account = account;
    this.#most = scopes === undefined ? Access.whole : new Access(scopes);
    this.#reading = new Reading(this.#account);
    this.#changing = new Changing(this.#account, this.#reading);
    this.#exports = new BulkExports(account, this.#reading);
    this.#subscriptions = new Subscriptions({ ...notify, onFailure, account, reading: this.#reading });
    this.#transactions = new Transactions(this.#changing, (request) => this.#route(request));
  }

  /** Loads the stored subscriptions and starts delivering to those that `authority` still allows. */
  startNotifying(authority: Authority): void {
    this.#subscriptions.start(authority);
  }

  async close(): Promise<void> {
    this.#exports.stop();
    await this.#subscriptions.stop();
    await this.#account.close();
  }

  /** By name, for the person who chooses one. */
  async patients(request: FhirRequest): Promise<{ id: string; name: string }[]> {
    const asker = { signal: request.signal, access: Access.whole };
    const views = await this.#account.views(await this.#account.patients(asker), 'person', asker);
    return [...views].map(([id, { all }]) => {
      const context = recordContextOf(
        all.map(({ resource }) => resource),
        { nowMs: Date.now() },
      );
      const names = [bannerOf(context).name, textOf(context.patient?.['birthDate'])];
      return { id, name: names.filter(Boolean).join(', ') || id };
    });
  }

  holder(request: FhirRequest): Promise<Holder | undefined> {
    return this.#account.holder(request);
  }

  /** What needs no token: it says nothing of anybody. */
  static isPublic({ method, path }: Pick<FhirRequest, 'method' | 'path'>): boolean {
    return path === 'metadata' && (method === 'GET' || method === 'HEAD');
  }

  /** @throws FhirError, ClientError */
  async answer(request: FhirRequest): Promise<FhirAnswer> {
    return await this.#route({ ...request, access: request.access.within(this.#most) });
  }

  async #route(request: FhirRequest): Promise<FhirAnswer> {
    const method = request.method === 'HEAD' ? 'GET' : request.method;
    const [type = '', ...rest] = request.path.split('/');
    if (Router.isPublic(request)) return { status: 200, resource: this.#capability(request) };
    if (request.path === '' && method === 'POST') return await this.#transactions.run(request);
    if (EXPORT.test(request.path) && (method === 'GET' || method === 'POST'))
      return this.#exports.start(request);
    if (type === 'bulk' && (method === 'GET' || method === 'DELETE')) return this.#exports.answer(request);
    if (type === 'Subscription') return await this.#subscriptions.answer(request);
    if (request.path === '' && method === 'GET' && request.query.size > 0)
      return await this.#reading.search(request, undefined);
    if (request.path === '_search' && method === 'POST')
      return await this.#reading.search(formOf(request), undefined);
    if (request.path === '_history' && method === 'GET') return await this.#reading.histories(request);
    if (!isType(type))
      throw new FhirError(404, {
        code: 'not-supported',
        diagnostics: `there is nothing at /${request.path.slice(0, 128)}`,
      });
    if (method === 'POST' && rest.at(-1) === '_search')
      return await this.#get({ ...formOf(request), method: 'GET' }, type, rest.slice(0, -1));
    if (method === 'GET') return await this.#get(request, type, rest);
    const [id] = rest;
    const last = rest.at(-1) ?? '';
    if (method === 'POST' && last === '$validate') return validate(request, type);
    if (method === 'POST' && last.startsWith('$'))
      return await this.#get({ ...request, query: operationQuery(request), method: 'GET' }, type, rest);
    if (method === 'POST' && id === undefined) return await this.#changing.create(request, type);
    if ((method === 'PUT' || method === 'PATCH') && rest.length <= 1)
      return await this.#changing.update(request, type, id);
    if (method === 'DELETE' && id !== undefined && rest.length === 1)
      return await this.#changing.remove(request, type, id);
    throw new FhirError(405, {
      code: 'not-supported',
      diagnostics: `no ${method} at /${request.path.slice(0, 128)}`,
    });
  }

  #capability({ base, access }: FhirRequest): Resource {
    const most = this.#most;
    return capabilityOf(base, {
      most,
      startedMs: this.#startedMs,
      version: this.#version,
      isSignedIn: access.scopes !== '',
    });
  }

  async #get(request: FhirRequest, type: string, rest: readonly string[]): Promise<FhirAnswer> {
    const [id, what, version] = rest;
    if (id === undefined) return await this.#reading.search(request, type);
    if (id === '_history' && what === undefined) return await this.#reading.histories(request, type);
    if (request.path === 'Patient/$everything')
      return await everything(this.#reading, request, await this.#account.patients(request));
    if (request.path === 'Observation/$lastn') return await lastN(this.#reading, request);
    if (!ID.test(id)) throw new FhirError(404, { code: 'not-found', diagnostics: 'this is no id' });
    if (what === undefined) return await this.#reading.read(request, type, id);
    if (what === '_history' && rest.length <= 3)
      return await this.#reading.history(request, [type, id], version);
    if (type === 'Patient' && rest.length === 2) {
      if (what === '$everything') return await everything(this.#reading, request, [id]);
      if (what === '$summary') return await this.#reading.summary(request, id);
      if (isType(what)) return await this.#reading.search(request, what, id);
      if (what === '*') return await this.#reading.search(request, undefined, id);
    }
    throw new FhirError(404, {
      code: 'not-supported',
      diagnostics: `there is nothing at /${request.path.slice(0, 128)}`,
    });
  }
}

/** A search that stands in the body, so that no log of addresses has it. */
function formOf(request: FhirRequest): FhirRequest {
  const form = new URLSearchParams(new TextDecoder().decode(request.body));
  return { ...request, query: new URLSearchParams([...request.query, ...form]) };
}
