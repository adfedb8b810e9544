/** A clinician's open page without the browser: its own connections, its event stream, and the worker's real handlers. */
import { Agent, get } from 'node:http';
import { toHex, type PersonKeys } from '#crypto';
import { API_PREFIX, digestOfValues, WATCH_WAIT_MS } from '#node/api';
import { createClient, type PhrClient } from '#client/sdk';
import type { ConnectionInit } from '../../../client/sdk/network/connection.ts';
import { runCheck } from '../../../client/sdk/lifecycle/live/check.ts';
import { endScreens, runCall } from '../../../dashboard/app/worker/rpc/screen-views.ts';
import type { WorklistView } from '../../../dashboard/app/worker/alerts/worklist.ts';
import { COMMON_HANDLERS, loadStaffHandlers } from '../../../dashboard/app/worker/calls.ts';
import { leanFetchOver } from '../network/lean-fetch.ts';
import { benchWorkerContext } from './worker-context.ts';

const HANDLERS = new Map([...COMMON_HANDLERS, ...(await loadStaffHandlers())]);
/** The refresh delay, as in dashboard/app/state/watch-tasks.ts. */
const CALM_MS = 1_000;
/** A browser's connection limit per server, minus one for the event stream. */
const CONNECTIONS_MAX = 5;

/** Totals over all open pages. */
export const totals = { refreshes: 0, checks: 0, requests: 0, failures: new Map<string, number>() };

/** The state keys that a page proves and then waits for. */
export interface WatchRequest {
  readonly keys: string[];
  readonly digest: string;
}

export class OpenPage {
  readonly client: PhrClient;
  /** When the worklist first showed an urgent value, by patient. */
  readonly alertedAtMs = new Map<string, number>();
  refreshes = 0;
  readonly #baseUrl: string;
  readonly #role: 'doctor' | 'staff';
  readonly #send: typeof fetch;
  #chart: Uint8Array | undefined;
  #running = 0;
  #authorization = '';
  #timer: NodeJS.Timeout | undefined;
  #worklist: Promise<void> | undefined;
  #isAskedAgain = false;
  #closeStream: (() => void) | undefined;

  constructor(
    node: Pick<ConnectionInit, 'backend' | 'baseUrl' | 'genesis' | 'nodeId'>,
    keys: PersonKeys,
    role: 'doctor' | 'staff',
  ) {
    this.#baseUrl = node.baseUrl;
    this.#role = role;
    // The timeout makes the agent close an idle connection before the server does.
    const send = leanFetchOver(new Agent({ keepAlive: true, maxSockets: CONNECTIONS_MAX, timeout: 60_000 }));
    this.#send = send;
    this.client = createClient({
      ...node,
      keys,
      fetch: (input, init) => {
        totals.requests += 1;
        const headers = init?.headers as Record<string, string | undefined> | undefined;
        this.#authorization = headers?.['authorization'] ?? this.#authorization;
        return send(input, init);
      },
    });
  }

  /** Whether a refresh is scheduled or under way. */
  get isBusy(): boolean {
    return this.#timer !== undefined || this.#running > 0;
  }

  /** Shows a chart's first screen, and keeps it current once the page follows changes. */
  async openChart(id: Uint8Array): Promise<void> {
    this.#chart = id;
    this.client.watch(id);
    await this.#loadChart();
  }

  async watchRequest(watched: readonly Uint8Array[]): Promise<WatchRequest> {
    const { values } = (await runCheck(this.client, { last: undefined, watched }, {})).proven;
    const keys = [...values.keys()].toSorted();
    return { keys, digest: digestOfValues(keys.map((key) => values.get(key))) };
  }

  /** Sends the requests of a watcher whom nothing concerns. It verifies no proof, to leave the processor to the nodes. */
  async idle(request: WatchRequest): Promise<void> {
    await this.client.signIn();
    await this.client.people.myself();
    await this.#openStream();
    const headers = { authorization: this.#authorization, 'content-type': 'application/json' };
    const post = async (path: string, json: object): Promise<void> => {
      totals.requests += 1;
      const init = { method: 'POST', headers, body: JSON.stringify(json) };
      const { ok, status } = await this.#send(this.#baseUrl + API_PREFIX + path, init);
      if (!ok) throw new Error(`${path}: ${status}`);
    };
    const repeat = async (): Promise<void> => {
      while (this.#closeStream) {
        const startMs = performance.now();
        await post('/watch', request);
        // Asking again at once would flood the node, and spoil every figure of the run.
        if (performance.now() - startMs < WATCH_WAIT_MS / 2) throw new Error('an idle page was woken');
        await post('/state', { keys: request.keys });
        totals.checks += 1;
      }
    };
    repeat().catch((error: unknown) => countFailure(String(error)));
  }

  /** Opens the event stream, and refreshes after changes from then on. Call it once the client has a session. */
  async follow(): Promise<void> {
    await this.client.start((event) => {
      if (event.kind === 'error') countFailure(`${event.task}: ${String(event.error)}`);
      if (['patients', 'account', 'time'].includes(event.kind))
        this.#timer ??= setTimeout(() => void this.refresh(), CALM_MS);
      if (event.kind !== 'patients' || !event.patients?.some((id) => id.join() === this.#chart?.join()))
        return;
      endScreens(this.client);
      void this.#loadChart();
    });
    await this.#openStream();
  }

  /** Makes the chart's calls, which the pages repeat when it changes. */
  async #loadChart(): Promise<void> {
    const names = [
      'doctor.getPatientBanner',
      'team.getCare',
      'contact.listUpcomingAppointments',
      'record.getKeyInformation',
      'record.getLatestMeasurements',
    ];
    await Promise.all(names.map((name) => this.#call(name, undefined, { patient: toHex(this.#chart!) })));
  }

  async #openStream(): Promise<void> {
    await new Promise<void>((resolve, reject) => {
      const headers = { authorization: this.#authorization };
      const request = get(`${this.#baseUrl}/api/v1/events?quiet`, { agent: false, headers }, (stream) => {
        if (stream.statusCode !== 200)
          return reject(new Error(`the stream was refused: ${stream.statusCode}`));
        stream.on('data', (chunk: Buffer) => {
          if (chunk.includes('event: session')) countFailure('session ended');
        });
        stream.on('close', () => this.#closeStream && countFailure('stream closed'));
        resolve();
      });
      request.on('error', reject);
      this.#closeStream = () => request.destroy();
    });
  }

  close(): void {
    const closeStream = this.#closeStream;
    this.#closeStream = undefined;
    closeStream?.();
    void this.client.stop();
    clearTimeout(this.#timer);
  }

  /** Mirrors `refreshAll` in watch-tasks.ts. */
  async refresh(): Promise<void> {
    this.#timer = undefined;
    await Promise.all([
      this.#refreshWorklist(),
      this.#call('doctor.countProfessionalTasks'),
      this.#call('account.pendingAlertKinds'),
    ]);
    this.refreshes += 1;
    totals.refreshes += 1;
  }

  #refreshWorklist(): Promise<void> {
    this.#isAskedAgain = true;
    const show = (list: unknown): void => {
      for (const { patient, alerts } of (list as WorklistView | undefined)?.charts ?? [])
        if (alerts.length > 0 && !this.alertedAtMs.has(patient))
          this.alertedAtMs.set(patient, performance.now());
    };
    return (this.#worklist ??= (async () => {
      while (this.#isAskedAgain) {
        this.#isAskedAgain = false;
        show(await this.#call('alerts.getWorklist', show));
      }
      this.#worklist = undefined;
    })());
  }

  async #call(name: string, part = (_output: unknown): void => undefined, input?: object): Promise<unknown> {
    this.#running += 1;
    try {
      const handler = HANDLERS.get(name);
      if (handler === undefined) throw new Error('no such handler');
      return await runCall(name, handler, { ...benchWorkerContext(this.client, this.#role), part }, input);
    } catch (error) {
      return countFailure(`${name}: ${String(error)}`);
    } finally {
      this.#running -= 1;
    }
  }
}

function countFailure(what: string): undefined {
  totals.failures.set(what, (totals.failures.get(what) ?? 0) + 1);
}
