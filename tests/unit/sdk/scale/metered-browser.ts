/** Runs the worker's handlers with the browser's cryptography and stores, and counts what they cost. */
import { setImmediate, setTimeout } from 'node:timers/promises';
import { toHex } from '#crypto';
import { API_PREFIX, createClient, type PhrClient } from '#client/sdk';
import { loadFastGroup, workerBackend } from '../../../../dashboard/app/worker/account/worker-backend.ts';
import { browserOfflineStore } from '../../../../dashboard/app/worker/browser-store/offline-store.ts';
import { browserKeyringCache } from '../../../../dashboard/app/worker/cache/keyring-cache.ts';
import {
  COMMON_HANDLERS,
  loadStaffHandlers,
  type CallName,
  type InputOf,
  type OutputOf,
} from '../../../../dashboard/app/worker/calls.ts';
import { benchWorkerContext } from '../../../bench/dashboard/worker-context.ts';
import type { FakeNetwork } from '../support/fake-network.ts';
import { fetchUrl } from '../support/fake-responses.ts';
import { useBrowserStorage, type BrowserStorage } from './browser-storage.ts';
import { CLINICIANS, type Clinician } from './realistic-world.ts';

/** A page's background work counts towards its cost, until the work pauses for this long. */
const QUIET_MS = 60;

export interface JobCost {
  /** The uncompressed size of all request and response bodies. */
  bytes: number;
  requests: number;
  transactions: number;
  /** CPU time of the client, excluding the in-memory nodes. */
  clientMs: number;
}

export type WorkerCall = <N extends CallName>(name: N, input?: InputOf<N>) => Promise<OutputOf<N>>;

const handlers = new Map([...COMMON_HANDLERS, ...(await loadStaffHandlers())]);
/** Stands in for the nodes' cache of account views, because the in-memory network has no routes for it. */
const cachedViews = new WeakMap<FakeNetwork, Map<string, string>>();

const noCost = (): JobCost => ({ bytes: 0, requests: 0, transactions: 0, clientMs: 0 });

function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

/** One clinician's browser, with initially empty storage. */
export class MeteredBrowser {
  readonly #network: FakeNetwork;
  readonly #name: Clinician;
  readonly #storage: BrowserStorage = new Map();
  #client: PhrClient | undefined;
  #cost = noCost();
  #inFlight = 0;

  constructor(network: FakeNetwork, name: Clinician) {
    this.#network = network;
    this.#name = name;
  }

  /** Drops everything that is only in memory. The next job signs in again. */
  lock(): void {
    this.#client = undefined;
  }

  /** Runs a job and returns its cost, which does not include signing in. */
  async measure(job: (call: WorkerCall, client: PhrClient) => Promise<unknown>): Promise<JobCost> {
    using _ = useBrowserStorage(this.#storage);
    const client = (this.#client ??= await this.#signIn());
    const context = benchWorkerContext(client, CLINICIANS[this.#name].role);
    // Real nodes index each block as it is committed.
    while (this.#network.recordLog.read(client.keys.id, [], 1) === undefined);
    const [cost, startMs] = [(this.#cost = noCost()), cpuMs()];
    await job(async (name, input) => (await handlers.get(name)!(context, input as never)) as never, client);
    for (let seen = -1; seen !== cost.requests || this.#inFlight > 0; await setTimeout(QUIET_MS))
      seen = cost.requests;
    this.#network.requests.length = 0;
    return { ...cost, clientMs: cost.clientMs + cpuMs() - startMs };
  }

  async #signIn(): Promise<PhrClient> {
    const network = this.#network;
    const keys = network.person(this.#name);
    await loadFastGroup();
    const client = createClient({
      baseUrl: 'http://node.test',
      genesis: network.genesisBytes,
      nodeId: toHex(network.nodes[CLINICIANS[this.#name].node]!.id),
      backend: workerBackend,
      keys,
      fetch: (input, init = {}) => this.#fetch(fetchUrl(input), init),
      keptKeyrings: () => Promise.resolve(browserKeyringCache(keys)),
      offlineStore: browserOfflineStore,
    });
    await client.signIn();
    return client;
  }

  async #fetch(url: string, init: RequestInit): Promise<Response> {
    const cost = this.#cost;
    const path = new URL(url).pathname.slice(API_PREFIX.length);
    const body = (init.body ?? '') as string | Uint8Array;
    cost.requests += 1;
    if (path === '/transactions') cost.transactions += 1;
    if (path === '/reports') cost.transactions += JSON.parse(body as string).transactions.length;
    this.#inFlight += 1;
    try {
      // The node gets its own turn of the event loop, so that its time can be separated from the client's.
      await setImmediate();
      const startMs = cpuMs();
      const [response] = await Promise.all([
        this.#serve(url, path, init),
        new Promise((resolve) => process.nextTick(() => resolve((cost.clientMs -= cpuMs() - startMs)))),
      ]);
      const bytes = await response.arrayBuffer();
      cost.bytes += body.length + bytes.byteLength;
      return new Response(response.status === 204 ? null : bytes, response);
    } finally {
      this.#inFlight -= 1;
    }
  }

  async #serve(url: string, path: string, init: RequestInit): Promise<Response> {
    const network = this.#network;
    if (!path.startsWith('/views')) return await network.fetchOf(CLINICIANS[this.#name].node)(url, init);
    const views = cachedViews.get(network) ?? new Map<string, string>();
    cachedViews.set(network, views);
    if (path !== '/views') return Response.json({ box: views.get(path.slice('/views/'.length)) ?? null });
    const { view, box } = JSON.parse(init.body as string) as { view: string; box: string };
    views.set(view, box);
    return new Response(null, { status: 204 });
  }
}
