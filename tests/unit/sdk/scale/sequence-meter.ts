/**
 * Counts what a job costs on a distant network. Requests are held until the client can do nothing more, and are
 * then answered together as one round trip, so the counts do not depend on the machine.
 */
import { setTimeout } from 'node:timers/promises';
import { fromBase64Url, type Backend } from '#crypto';
import { decodeTransaction } from '#consensus/ledger';
import { API_PREFIX } from '#client/sdk';
import { hmacs } from '../../../../crypto/hmac-count.ts';
import { fetchUrl } from '../support/fake-responses.ts';
import { LocalWork } from './local-work.ts';
import { describeCallers, describeContents, isTracing, startTrace } from './request-trace.ts';

/** A job's background work counts towards its cost, until the work pauses for this long. */
const QUIET_MS = 60;
const ROUND_TRIP_MS = 50;

/** The longest chain of requests that something waited for. */
export interface Sequence {
  readonly roundTrips: number;
  /** The number of those round trips that also waited for a block. */
  readonly commits: number;
}

/** The client's work, without that of the in-memory nodes. */
interface Work {
  /** Processor time. */
  readonly clientMs: number;
  readonly hmacs: number;
  /** Checks by Web Crypto, and by a backend from `SequenceMeter.counting`. */
  readonly signatureChecks: number;
}

/** The sequence ends when the job returns. The other figures include its background work. */
export interface JobCost extends Sequence, Work {
  /** The uncompressed size of all request and response bodies. */
  readonly bytes: number;
  readonly requests: number;
  readonly transactions: number;
  /** The requests for stored blocks, such as those of records. */
  readonly blockReads: number;
  /** The sequence up to the first `mark` of each name. */
  readonly marks: Readonly<Record<string, Sequence>>;
}

export type Mark = (name: string) => void;

interface HeldRequest {
  readonly due: Sequence;
  /** Lets the node answer, and returns the function that delivers the answer. */
  serve(): Promise<() => void>;
}

type RequestJson = Partial<Record<'keys' | 'cids' | 'transactions', string[]> & { transaction: string }>;

function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

export class SequenceMeter {
  readonly #wire: typeof fetch;
  readonly #delayOf: ((ms: number) => number) | undefined;
  readonly #held = new Set<HeldRequest>();
  #now: Sequence = { roundTrips: 0, commits: 0 };
  #spent: Record<'bytes' | 'requests' | 'transactions' | 'blockReads', number> | undefined;
  #signatureChecks = 0;

  /** @param delayOf replaces the delay of each timer that a job sets */
  constructor(wire: typeof fetch, delayOf?: (ms: number) => number) {
    this.#delayOf = delayOf;
    this.#wire = wire;
  }

  /** The backend for the measured client, whose signature checks then count. */
  counting(backend: Backend): Backend {
    const verify: Backend['signatures']['verify'] = (...given) => {
      this.#signatureChecks += 1;
      return backend.signatures.verify(...given);
    };
    return { ...backend, signatures: { ...backend.signatures, verify } };
  }

  /** The `fetch` for the measured client. Long polls, and requests outside a job, pass uncounted. */
  readonly fetch: typeof fetch = (input, init = {}) => {
    const spent = this.#spent;
    const path = new URL(fetchUrl(input)).pathname.slice(API_PREFIX.length);
    if (spent === undefined || path === '/watch') return this.#wire(input, init);
    const body = (init.body ?? new Uint8Array()) as string | Uint8Array;
    const json = (typeof body === 'string' ? JSON.parse(body) : {}) as RequestJson;
    const wires = json.transactions ?? (json.transaction === undefined ? [] : [json.transaction]);
    const due = {
      roundTrips: this.#now.roundTrips + 1,
      commits: this.#now.commits + Math.sign(wires.length),
    };
    spent.requests += 1;
    spent.transactions += wires.length;
    if (path.startsWith('/store/')) spent.blockReads += 1;
    const callers = isTracing() ? describeCallers() : '';
    const { promise, resolve, reject } = Promise.withResolvers<Response>();
    const serve = async (): Promise<() => void> => {
      // The client's timeouts count real time, which means nothing here.
      const response = await this.#wire(input, { ...init, signal: null });
      const answer = await response.arrayBuffer();
      const bytes = body.length + answer.byteLength;
      spent.bytes += bytes;
      if (isTracing()) {
        const kinds = wires.map((wire) => decodeTransaction(fromBase64Url(wire)).transaction.kind);
        const contents = json.cids?.length ?? describeContents(json.keys ?? [], kinds);
        process.stdout.write(`${due.roundTrips} ${path.slice(0, 14)} ${bytes} B [${contents}] ${callers}\n`);
      }
      return () => resolve(new Response(response.status === 204 ? null : answer, response));
    };
    this.#held.add({ due, serve: () => serve().catch((error: unknown) => () => reject(error)) });
    return promise;
  };

  /**
   * Only one job may be measured at a time in a process.
   * @param finish waits for background work that `LocalWork` cannot follow
   */
  async measure(job: (mark: Mark) => Promise<unknown>, finish?: () => Promise<void>): Promise<JobCost> {
    using local = new LocalWork(this.#delayOf);
    if (isTracing()) startTrace();
    const spent = (this.#spent = { bytes: 0, requests: 0, transactions: 0, blockReads: 0 });
    this.#now = { roundTrips: 0, commits: 0 };
    // Proven views expire by this clock, so it must not run faster on a slow machine.
    const startMs = performance.now();
    performance.now = () => startMs + ROUND_TRIP_MS * this.#now.roundTrips;
    const marks: Record<string, Sequence> = {};
    this.#signatureChecks = 0;
    let [clientMs, startHmacs, isRunning] = [-cpuMs(), hmacs.count, true];
    const ended = job((name) => void (marks[name] ??= this.#now)).then(() => this.#now);
    void Promise.allSettled([ended.then(finish)]).then(() => (isRunning = false));
    for (let isQuiet = false; ;) {
      await local.settled();
      if (this.#held.size === 0 && isQuiet) break;
      isQuiet = this.#held.size === 0 && !isRunning;
      if (this.#held.size > 0) {
        const nodes = await this.#answerNext();
        clientMs -= nodes.ms;
        startHmacs += nodes.hmacs;
      } else await setTimeout(isQuiet ? QUIET_MS : 2);
    }
    this.#spent = undefined;
    Reflect.deleteProperty(performance, 'now');
    const work: Work = {
      clientMs: clientMs + cpuMs(),
      hmacs: hmacs.count - startHmacs,
      signatureChecks: this.#signatureChecks + local.signatureChecks,
    };
    return { ...spent, ...(await ended), ...work, marks };
  }

  /** Answers the held requests, and returns the nodes' work. */
  async #answerNext(): Promise<{ ms: number; hmacs: number }> {
    const next = [...this.#held];
    this.#held.clear();
    const [startMs, startHmacs] = [cpuMs(), hmacs.count];
    const deliveries = await Promise.all(next.map((one) => one.serve()));
    this.#now = {
      roundTrips: this.#now.roundTrips + 1,
      commits: Math.max(this.#now.commits, ...next.map(({ due }) => due.commits)),
    };
    for (const deliver of deliveries) deliver();
    return { ms: cpuMs() - startMs, hmacs: hmacs.count - startHmacs };
  }
}
