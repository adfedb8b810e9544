/** Runs the jobs of long-chart-jobs.ts in the built worker of any release, and measures its processor time. */
import { fork, type ChildProcess } from 'node:child_process';
import { decode, fromHex, toBase64Url, toHex } from '#crypto';
import { deriveHardeningKeys } from '#crypto/hardening';
import { PassphraseHardener, type HardeningAnswer } from '#node/services';
import { fakeNodeRoot, type FakeNetwork } from '../../unit/sdk/support/fake-network.ts';
import { fetchUrl } from '../../unit/sdk/support/fake-responses.ts';
import type { Browser, User, WorkerCall } from '../../unit/sdk/scale/metered-browser.ts';
import { fetchForPages } from '../../unit/sdk/scale/page-routes.ts';
import { NOT_CALLED, type BuiltPages } from './built-pages.ts';
import type { FromHost, ToHost } from './worker-host.ts';

const PASSPHRASE = 'an invented passphrase of six words';

/** Processor time of the worker. */
export interface WorkerTime {
  /** The job, with all the background work that it starts. */
  readonly ms: number;
  /** The started client's maintenance in the ten seconds after that. */
  readonly laterMs: number;
}

/** One person's browser on a new device. The worker runs in a process of its own, and begins with uncompiled code. */
export class BuiltBrowser implements Browser<WorkerTime>, Disposable {
  readonly #network: FakeNetwork;
  readonly #user: User;
  readonly #pages: BuiltPages;
  readonly #isSlowLine: boolean;
  readonly #fetch: typeof fetch;
  readonly #host: ChildProcess;
  readonly #calls = new Map<number, PromiseWithResolvers<unknown> & { onPart?: (part: never) => void }>();
  readonly #requests = new Map<number, AbortController>();
  #quiet = Promise.withResolvers<number>();
  #lastCall = 0;
  #hasPassphrase = false;
  #isSignedIn = false;
  #isFollowing = false;

  /** @param isSlowLine makes the WebAssembly load after the first page, as state/fast-crypto.ts decides for such a line */
  constructor(network: FakeNetwork, user: User, pages: BuiltPages, isSlowLine: boolean) {
    this.#network = network;
    this.#user = user;
    this.#pages = pages;
    this.#isSlowLine = isSlowLine;
    this.#fetch = withHardening(network, user.node);
    this.#host = fork(new URL('worker-host.ts', import.meta.url), [pages.workerFile, `${network.timeMs}`], {
      execArgv: [],
      serialization: 'advanced',
    });
    this.#host.on('message', (message: FromHost) => this.#receive(message));
    this.#host.on('exit', (code) => {
      if (code) throw new Error('the worker has crashed');
    });
  }

  /** Unlocks the account with its passphrase. */
  async signIn(): Promise<WorkerTime> {
    const [network, { name, node }] = [this.#network, this.#user];
    await this.#quiet.promise;
    if (!this.#hasPassphrase) {
      const client = network.clientOver(network.person(name), this.#fetch, node);
      await client.account.addPassphrase({ name, passphrase: PASSPHRASE });
      this.#hasPassphrase = true;
    }
    return await this.#time(async () => {
      if (!this.#isSlowLine) await this.#call('account.loadFastCrypto');
      const { kind } = await this.#call('account.unlock', {
        kind: 'passphrase',
        name,
        passphrase: PASSPHRASE,
      });
      this.#isSignedIn = kind === 'in';
      if (!this.#isSignedIn) throw new Error(`the account is ${kind}`);
    });
  }

  async measure(job: (call: WorkerCall) => Promise<unknown>): Promise<WorkerTime> {
    if (!this.#isSignedIn) await this.signIn();
    // Real nodes index each block as it is committed.
    while (this.#network.recordLog.read(this.#network.person(this.#user.name).id, [], 1) === undefined);
    return await this.#time(async () => {
      await job(this.#call);
      if (this.#isFollowing) return;
      await this.#settle(false);
      // Like shell/shell.tsx, start the client once the first page has loaded. The call ends only with a lock.
      this.#call('live.follow').catch(() => undefined);
      this.#isFollowing = true;
      if (this.#isSlowLine) await this.#call('account.loadFastCrypto');
    });
  }

  lock(): void {
    if (!this.#isSignedIn) return;
    void this.#call('account.lock');
    this.#isSignedIn = this.#isFollowing = false;
  }

  [Symbol.dispose](): void {
    for (const request of this.#requests.values()) request.abort();
    this.#host.kill();
  }

  async #time(work: () => Promise<void>): Promise<WorkerTime> {
    const startMs = await this.#settle(false);
    await work();
    const endMs = await this.#settle(false);
    return { ms: endMs - startMs, laterMs: (await this.#settle(true)) - endMs };
  }

  /** Returns the worker's processor time once it has nothing more to do. */
  #settle(isLater: boolean): Promise<number> {
    this.#quiet = Promise.withResolvers();
    this.#send({ kind: 'settle', isLater });
    return this.#quiet.promise;
  }

  readonly #call: WorkerCall = async (name, given, onPart) => {
    const input = this.#pages.inputOf(name, given);
    if (input === NOT_CALLED) return undefined as never;
    const [id, answer] = [(this.#lastCall += 1), Promise.withResolvers<unknown>()];
    this.#calls.set(id, { ...answer, ...(onPart && { onPart }) });
    this.#send({ kind: 'call', id, name, input });
    return (await answer.promise.catch((error: unknown) => {
      throw new Error(`${name} failed: ${JSON.stringify(error)}`);
    })) as never;
  };

  #send(message: ToHost): void {
    if (!this.#host.killed) this.#host.send([message, this.#network.timeMs]);
  }

  #receive(message: FromHost): void {
    if (message.kind === 'quiet') this.#quiet.resolve(message.cpuMs);
    else if (message.kind === 'request') void this.#serve(message);
    else if (message.kind === 'cancel') this.#requests.get(message.id)?.abort();
    else if (message.kind === 'done') this.#calls.get(message.id)?.resolve(message.output);
    else if (message.kind === 'failed') this.#calls.get(message.id)?.reject(message.error);
    else if (message.kind === 'part') this.#calls.get(message.id)?.onPart?.(message.output as never);
  }

  async #serve({ id, url, init }: Extract<FromHost, { kind: 'request' }>): Promise<void> {
    const request = new AbortController();
    this.#requests.set(id, request);
    try {
      const response = await this.#fetch(url, { ...init, signal: request.signal });
      const body = await response.bytes();
      this.#send({ kind: 'response', id, status: response.status, headers: [...response.headers], body });
    } catch (error) {
      if (!request.signal.aborted) throw error;
    } finally {
      this.#requests.delete(id);
    }
  }
}

/** Adds the route by which a node has the other institutions harden a passphrase. */
function withHardening(network: FakeNetwork, node: number): typeof fetch {
  const [{ backend, chainId, nodes }, rest] = [network, fetchForPages(network, node)];
  const clock = { now: () => network.timeMs };
  const evaluate = (other: number, blinded: Uint8Array): object => {
    const [keys, hardeningKeys] = [nodes[other]!, deriveHardeningKeys(fakeNodeRoot(other))];
    const hardener = new PassphraseHardener({ backend, chainId, keys, hardeningKeys, clock });
    const answer = decode(hardener.answer(nodes[node]!.id, blinded), 512) as Omit<HardeningAnswer, 'node'>;
    return {
      node: toHex(keys.id),
      evaluated: toHex(answer.evaluated),
      proof: toBase64Url(answer.proof),
      publicKey: toHex(answer.publicKey),
      signature: toBase64Url(answer.signature),
    };
  };
  return async (input, init) => {
    if (!fetchUrl(input).endsWith('/unlock/evaluations')) return await rest(input, init);
    const blinded = fromHex((JSON.parse(init?.body as string) as { blinded: string }).blinded);
    const answers = [...nodes.keys()]
      .filter((other) => other !== node)
      .map((other) => evaluate(other, blinded));
    return Response.json({ answers, hasFormer: false });
  };
}
