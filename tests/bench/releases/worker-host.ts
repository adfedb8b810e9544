/**
 * The process in which `BuiltBrowser` runs a built worker script, with the globals that a browser would give it. The
 * process does nothing else, so its processor time is the worker's.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import type { FromWorker, ToWorker } from '../../../dashboard/app/worker/rpc/protocol.ts';
import { useBrowserStorage } from '../../unit/sdk/scale/browser-storage.ts';
import { LocalWork } from '../../unit/sdk/scale/local-work.ts';

/** Every message also brings the time on the network's clock. */
export type ToHost =
  | ToWorker
  | { kind: 'response'; id: number; status: number; headers: [string, string][]; body: Uint8Array }
  /** Asks for a `quiet` message. With `isLater`, the timers of the maintenance fire first. */
  | { kind: 'settle'; isLater: boolean };

export type FromHost =
  | FromWorker
  | { kind: 'request'; id: number; url: string; init: RequestInit }
  | { kind: 'cancel'; id: number }
  | { kind: 'quiet'; cpuMs: number };

/**
 * A timer shorter than this belongs to the job that set it. Longer ones start the client's periodic maintenance, which
 * would otherwise fall into whichever job happens to be running.
 */
const MAINTENANCE_MS_MIN = 2_000;
/** Still longer timers never fire. */
const MAINTENANCE_MS_MAX = 10_000;
const NEVER_MS = 2 ** 30;
/** Background work has ended when the worker has made no request for this long. */
const QUIET_MS = 150;

const send = (message: FromHost): void => void process.send?.(message);
const { setTimeout, clearTimeout, Date: RealDate } = globalThis;
const timers = new Map<unknown, { ms: number; fire(): void }>();
const requests = new Map<number, { isLongPoll: boolean; resolve(response: Response): void }>();
const listeners: ((event: { data: ToWorker }) => void)[] = [];
let [nowMs, lastRequest] = [Number(process.argv[3]), 0];

Object.assign(globalThis, {
  self: globalThis,
  location: new URL('http://node.test'),
  postMessage: send,
  addEventListener: (type: string, listener: (typeof listeners)[number]) =>
    type === 'message' && listeners.push(listener),
  Date: new Proxy(RealDate, {
    construct: (target, given) => Reflect.construct(target, given.length === 0 ? [nowMs] : given),
    get: (target, name) => (name === 'now' ? () => nowMs : Reflect.get(target, name)),
  }),
  setTimeout(callback: () => void, ms = 0) {
    const fire = (): void => {
      globalThis.clearTimeout(timer);
      callback();
    };
    const timer = setTimeout(fire, ms < MAINTENANCE_MS_MIN ? ms : NEVER_MS);
    timers.set(timer, { ms, fire });
    return timer;
  },
  clearTimeout(timer: NodeJS.Timeout) {
    timers.delete(timer);
    clearTimeout(timer);
  },
  fetch(input: string | URL, { method = 'GET', headers, body = null, signal }: RequestInit = {}) {
    const [id, url] = [(lastRequest += 1), String(input)];
    return new Promise<Response>((resolve, reject) => {
      signal?.throwIfAborted();
      signal?.addEventListener('abort', () => {
        if (requests.delete(id)) send({ kind: 'cancel', id });
        reject(signal.reason);
      });
      requests.set(id, { isLongPoll: url.endsWith('/watch'), resolve });
      send({ kind: 'request', id, url, init: { method, headers: [...new Headers(headers)], body } });
    });
  },
});
useBrowserStorage(new Map());
const local = new LocalWork();

const isWaiting = (): boolean =>
  requests.values().some(({ isLongPoll }) => !isLongPoll) ||
  timers.values().some(({ ms }) => ms < MAINTENANCE_MS_MIN);

async function settle(isLater: boolean): Promise<void> {
  const due = isLater ? [...timers.values()].filter(({ ms }) => ms <= MAINTENANCE_MS_MAX) : [];
  for (const timer of due) timer.fire();
  for (let seen = -1; seen !== lastRequest || isWaiting(); await local.settled()) {
    seen = isWaiting() ? -1 : lastRequest;
    await pause(QUIET_MS);
  }
  const { user, system } = process.cpuUsage();
  send({ kind: 'quiet', cpuMs: (user + system) / 1000 });
}

process.on('message', ([message, timeMs]: [ToHost, number]) => {
  nowMs = timeMs;
  if (message.kind === 'settle') void settle(message.isLater);
  else if (message.kind === 'response') {
    const { id, body, status, headers } = message;
    requests.get(id)?.resolve(new Response(status === 204 ? null : (body as BodyInit), { status, headers }));
    requests.delete(id);
  } else for (const listener of listeners) listener({ data: message });
});
process.on('disconnect', () => process.exit());

// Node loads its implementation of `Response` on first use, which must not count.
await new Response('{}').json();
await import(pathToFileURL(process.argv[2] ?? '').href);
await settle(false);
