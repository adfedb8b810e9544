import { hasPendingCalls } from '../worker/rpc/call.ts';

const CHECK_INTERVAL_MS = 250;

interface IdleLimits {
  /** How many checks in a row must find the page idle. */
  readonly idleChecks: number;
  /** After this many checks, the action runs although the page is busy. */
  readonly checksMax: number;
}

/** Runs background work once the page waits for no call, unless the returned function is called first. */
export function whenIdle({ idleChecks, checksMax }: IdleLimits, action: () => void): () => void {
  let checks = 0;
  let idle = 0;
  const timer = setInterval(() => {
    idle = hasPendingCalls() ? 0 : idle + 1;
    if (idle < idleChecks && ++checks < checksMax) return;
    clearInterval(timer);
    action();
  }, CHECK_INTERVAL_MS);
  return () => clearInterval(timer);
}
