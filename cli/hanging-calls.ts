/**
 * Node runs file calls and name lookups on a small pool of threads, and cannot cancel them. These two guards keep a
 * name server or a mount that hangs from holding up the rest of the process.
 */
import dns from 'node:dns';
import { setTimeout } from 'node:timers/promises';

/** Long enough for a slow disk to finish a sync. */
const EXIT_WAIT_MS = 10_000;
const POLL_MS = 10;

type Callback = (...result: unknown[]) => void;

/**
 * Lets concurrent connections to one host share its lookup. Only two lookups run at once, so those for a provider
 * whose name does not resolve would otherwise pile up ahead of those for the other members.
 */
export function shareLookups(resolver: Pick<typeof dns, 'lookup'> = dns): void {
  const waiting = new Map<string, Callback[]>();
  resolver.lookup = new Proxy(resolver.lookup, {
    apply(lookup, _this, args: unknown[]): void {
      const [question, callback] = [args.slice(0, -1), args.at(-1) as Callback];
      const key = JSON.stringify(question);
      if (waiting.get(key)?.push(callback) !== undefined) return;
      const callbacks = [callback];
      const answer: Callback = (...result) => {
        waiting.delete(key);
        for (const each of callbacks) each(...result);
      };
      // An invalid question throws, and must not be left waiting.
      Reflect.apply(lookup, undefined, [...question, answer]);
      waiting.set(key, callbacks);
    },
  });
}

/** Ends the process. `process.exit` waits for every file call, so only a signal ends a process whose mount hangs. */
export async function exitProcess(): Promise<never> {
  const isBusy = (): boolean => process.getActiveResourcesInfo().some((name) => name.startsWith('FSReq'));
  for (let waitedMs = 0; isBusy(); waitedMs += POLL_MS) {
    if (waitedMs >= EXIT_WAIT_MS) process.kill(process.pid, 'SIGKILL');
    await setTimeout(POLL_MS);
  }
  process.exit();
}
