import { AsyncLocalStorage } from 'node:async_hooks';
import process from 'node:process';
import { setTimeout } from 'node:timers/promises';
import { runCli } from '#cli';
import { createClient, type PhrClient } from '#client/sdk';
import { createNativeBackend } from '#crypto/native';
import { COMMON_HANDLERS, loadStaffHandlers } from '../../../../dashboard/app/worker/calls.ts';
import { benchWorkerContext } from '../../../bench/dashboard/worker-context.ts';
import { keysFromName } from '../support/fake-responses.ts';

/**
 * The process in which the aged-network tests open pages and run commands, so that their memory use is
 * measured in isolation.
 */

export interface PageTask {
  readonly call: string;
  readonly input: unknown;
  /** If absent, the previous page's session is reused. */
  readonly session?: { name: string; role: string; baseUrl: string; nodeId: string; genesis: Uint8Array };
}
export type MeasuredTask = { readonly nowMs: number } & (
  | PageTask
  | { readonly words: string[]; readonly cwd: string }
);
export interface MeasuredOutcome {
  /** The peak memory in use after a garbage collection, above that of an idle process. */
  readonly bytes: number;
  readonly failure: string | undefined;
}

const LOOK_EVERY_MS = 600;
const QUIET_MS = 30;

/** A proven view expires by the monotonic clock. Slowing that clock keeps a busy machine from adding requests. */
const CLOCK_SLOWDOWN = 10;
const elapsedMs = performance.now.bind(performance);
performance.now = () => elapsedMs() / CLOCK_SLOWDOWN;

const backend = await createNativeBackend();
let session: { client: PhrClient; role: string } | undefined;

/** The open work that the previous call listed. A page sends it back to confirm a departure. */
let seen: unknown;

let [asked, answered] = [0, 0];
const { fetch: send } = globalThis;
/**
 * The number of the task that started a request. A page may keep sending requests long after it has answered.
 */
const begunBy = new AsyncLocalStorage<number>();
globalThis.fetch = (input, init) => {
  asked += 1;
  const headers = new Headers(init?.headers);
  headers.set('x-task', String(begunBy.getStore()));
  return send(input, { ...init, headers }).finally(() => (answered += 1));
};

/** Waits until requests pause, because background work that a page starts counts towards its cost. */
async function quiet(): Promise<void> {
  for (let before = -1; before !== asked || answered !== asked;) {
    before = asked;
    await setTimeout(QUIET_MS);
  }
}

function inUse(): number {
  globalThis.gc?.();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

const handlers = new Map([...COMMON_HANDLERS, ...(await loadStaffHandlers())]);

const IDLE_BYTES = inUse();

async function open({ call, input, session: begun }: PageTask): Promise<unknown> {
  if (begun !== undefined) {
    const keys = keysFromName(backend, begun.name);
    session = { client: createClient({ ...begun, backend, keys }), role: begun.role };
    await session.client.signIn();
  }
  if (input instanceof Object && 'seen' in input) input.seen = seen;
  const answer = await handlers.get(call)!(
    benchWorkerContext(session!.client, session!.role),
    input as never,
  );
  seen = answer instanceof Object && 'seen' in answer ? answer.seen : undefined;
  return answer;
}

async function run(words: string[], cwd: string): Promise<void> {
  let said = '';
  const say = (text: string): void => void (said = (said + text).slice(-500));
  const io = { out: say, err: say, cwd, signal: new AbortController().signal };
  if ((await runCli(words, io, () => Promise.reject(new Error('no node here')))) !== 0) throw new Error(said);
}

async function outcomeOf(task: MeasuredTask): Promise<MeasuredOutcome> {
  Date.now = () => task.nowMs;
  if (!('call' in task) || task.session !== undefined) session = undefined;
  let most = 0;
  // Sample by CPU time, so that measuring adds no load on a busy machine.
  let since = process.cpuUsage();
  const timer = setInterval(() => {
    if (process.cpuUsage(since).user < 1000 * LOOK_EVERY_MS) return;
    most = Math.max(most, inUse());
    since = process.cpuUsage();
  }, LOOK_EVERY_MS / 4);
  const held: unknown[] = [];
  let failure: string | undefined;
  try {
    held.push(await ('call' in task ? open(task) : run(task.words, task.cwd)));
  } catch (error) {
    failure = String(error);
  }
  await quiet();
  clearInterval(timer);
  const bytes = Math.max(most, inUse()) - IDLE_BYTES;
  held.pop();
  return { bytes, failure };
}

process.on('message', ({ number, task }: { number: number; task: MeasuredTask }) => {
  void begunBy.run(number, outcomeOf, task).then((outcome) => process.send?.(outcome));
});
process.on('disconnect', () => process.exit());
process.send?.('ready');
