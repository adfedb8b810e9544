import { fromHex, toHex } from '#crypto';
import { readPerson } from '#consensus/ledger';
import { ROUTES } from '#node/api';
import { ClosedRecords } from '#node/indexes/closed-records.ts';
import { ledgerReadOf, ReadScopes, ServiceError, type Clock } from '#node/services';
import type { FakeNetwork } from './fake-network.ts';
import { jsonResponse, refusalResponse, type AnyRequestBody } from './fake-responses.ts';

const NEVER_ABORTED = new AbortController().signal;

/** The nodes' own rule for who may read the ledger. All nodes share it, and its pauses take no time. */
export class FakeAccess {
  readonly #network: FakeNetwork;
  readonly #scopes: ReadScopes;
  readonly #closed: ClosedRecords;

  constructor(network: FakeNetwork) {
    this.#network = network;
    const clock: Clock = {
      now: () => network.timeMs,
      setTimeout: (callback) => {
        queueMicrotask(callback);
        return () => {};
      },
    };
    const ledger = {
      get: (key: Uint8Array) => network.state.get(key),
      head: () => network.view(),
      blockAt: (height: number) => network.chain[height - 1],
      clock,
    };
    this.#scopes = new ReadScopes(ledger);
    this.#closed = new ClosedRecords(ledger);
  }

  /** The answer to a request that the account may not make; undefined if it may. */
  async refusal(
    account: Uint8Array,
    { method, path, json }: { method: string; path: string; json: AnyRequestBody },
    signal: AbortSignal | null | undefined,
  ): Promise<Response | undefined> {
    const [, first, height] = path.split('/');
    const route = ROUTES.find(
      (one) => one.method === method && [path, `/${first}/:height`].includes(one.path),
    );
    const read = route && ledgerReadOf(route, json, { height });
    if (read === undefined) return undefined;
    const { status } = readPerson((key) => this.#network.state.get(key), account) ?? {};
    if (status === 'suspended' && route?.access === 'session')
      return refusalResponse(403, 'forbidden', { state: status });
    try {
      await this.#scopes.require(account, read, signal ?? NEVER_ABORTED);
      return undefined;
    } catch (error) {
      if (!(error instanceof ServiceError)) throw error;
      this.#network.outsideScope.push(`${method} ${route?.path}`);
      return refusalResponse(403, error.code, error.facts);
    }
  }

  async duplicates({ patient = '' }: AnyRequestBody): Promise<Response> {
    const found = await this.#closed.duplicatesOf(fromHex(patient), NEVER_ABORTED);
    return jsonResponse({ duplicates: found?.map(toHex) });
  }
}
