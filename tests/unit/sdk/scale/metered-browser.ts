/** Runs the worker's handlers with the browser's cryptography and stores, and counts what they cost. */
import { DAY_MS } from '#base';
import { toHex } from '#crypto';
import { createClient, flushCachedViews, type PhrClient } from '#client/sdk';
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
import { endScreens, runCall } from '../../../../dashboard/app/worker/rpc/screen-views.ts';
import { benchWorkerContext } from '../../../bench/dashboard/worker-context.ts';
import type { FakeNetwork } from '../support/fake-network.ts';
import { useBrowserStorage, type BrowserStorage } from './browser-storage.ts';
import { fetchForPages } from './page-routes.ts';
import { CLINICIANS, type Clinician } from './realistic-world.ts';
import { SequenceMeter, type JobCost, type Mark } from './sequence-meter.ts';

export type WorkerCall = <N extends CallName>(
  name: N,
  input?: InputOf<N>,
  onPart?: (part: OutputOf<N>) => void,
) => Promise<OutputOf<N>>;

/** A person by her name in `FakeNetwork.person`, and the node that she uses. */
export interface User {
  readonly name: string;
  readonly role: string;
  readonly node: number;
}

/** One person's browser, which reports the cost of each job. */
export interface Browser<Cost> {
  signIn(): Promise<Cost>;
  /** Signs in first if necessary, which does not count. */
  measure(job: (call: WorkerCall) => Promise<unknown>): Promise<Cost>;
  /** Drops everything that is only in memory. */
  lock(): void;
}

export const userOf = (user: Clinician | User): User =>
  typeof user === 'string' ? { name: user, ...CLINICIANS[user] } : user;

const handlers = new Map([...COMMON_HANDLERS, ...(await loadStaffHandlers())]);

/**
 * Keeps a watcher's work independent of the machine. It checks as soon as its node hints at a change, which is the worst
 * case, and its periodic tasks never become due.
 */
const watcherDelayOf = (ms: number): number => (ms >= 2_000 ? DAY_MS : ms > 50 ? 0 : ms);

/** One person's browser, with initially empty storage. */
export class MeteredBrowser implements Browser<JobCost> {
  readonly #network: FakeNetwork;
  readonly #user: User;
  readonly #storage: BrowserStorage = new Map();
  readonly #meter: SequenceMeter;
  readonly #isWatching: boolean;
  #client: PhrClient | undefined;

  /** @param isWatching starts the client before each job. That start counts towards the job's requests and bytes. */
  constructor(network: FakeNetwork, user: Clinician | User, { isWatching = false } = {}) {
    this.#isWatching = isWatching;
    this.#network = network;
    this.#user = userOf(user);
    this.#meter = new SequenceMeter(
      fetchForPages(network, this.#user.node),
      isWatching ? watcherDelayOf : undefined,
    );
  }

  /** Opens a session with keys that are already unlocked. */
  async signIn(): Promise<JobCost> {
    using _ = useBrowserStorage(this.#storage);
    return await this.#meter.measure(async () => (this.#client = await this.#signIn()));
  }

  /** Drops everything that is only in memory. The next job signs in again. */
  lock(): void {
    this.#client = undefined;
  }

  /** Runs a job and returns its cost, which does not include signing in. */
  async measure(
    job: (call: WorkerCall, client: PhrClient, mark: Mark) => Promise<unknown>,
  ): Promise<JobCost> {
    using _ = useBrowserStorage(this.#storage);
    const client = (this.#client ??= await this.#signIn());
    const call: WorkerCall = async (name, input, onPart) => {
      const part = (output: unknown): void => onPart?.(output as never);
      const context = { ...benchWorkerContext(client, this.#user.role), part };
      return (await runCall(name, handlers.get(name)!, context, input)) as never;
    };
    endScreens(client);
    // Real nodes index each block as it is committed.
    while (this.#network.recordLog.read(client.keys.id, [], 1) === undefined);
    await using _watcher = this.#isWatching ? { [Symbol.asyncDispose]: () => client.stop() } : undefined;
    const start = (): Promise<void> => client.start(({ kind }) => kind !== 'audit' && endScreens(client));
    const started = this.#isWatching ? await this.#meter.measure(start) : { bytes: 0, requests: 0 };
    const cost = await this.#meter.measure(
      (mark) => job(call, client, mark),
      // A long view is compressed in another thread before it is saved.
      () => flushCachedViews(client),
    );
    this.#network.requests.length = 0;
    return { ...cost, bytes: cost.bytes + started.bytes, requests: cost.requests + started.requests };
  }

  async #signIn(): Promise<PhrClient> {
    const network = this.#network;
    const keys = network.person(this.#user.name);
    // Everybody has it from the start, except on a first visit over a slow line; see state/fast-crypto.ts.
    await loadFastGroup();
    const client = createClient({
      baseUrl: 'http://node.test',
      genesis: network.genesisBytes,
      nodeId: toHex(network.nodes[this.#user.node]!.id),
      backend: this.#meter.counting(workerBackend),
      keys,
      fetch: this.#meter.fetch,
      keptKeyrings: () => Promise.resolve(browserKeyringCache(keys)),
      offlineStore: browserOfflineStore,
    });
    await client.signIn();
    return client;
  }
}
