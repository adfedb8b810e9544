/** Runs started clients on fake timers, so that a test can pass minutes without waiting. */
import { setImmediate } from 'node:timers/promises';
import { vi } from 'vitest';
import type { ClientEvent, PhrClient } from '#client/sdk';
// Loading takes real time, so the modules that a started client loads on demand must be ready.
import '../../../../client/sdk/lifecycle/live/watcher.ts';
import '../../../../client/sdk/lifecycle/restart/repeat-revocations.ts';
import '../../../../client/sdk/lifecycle/restart/restart-reporter.ts';
import '../../../../client/sdk/reading/checkpoint/long-charts.ts';
import '../../../../client/sdk/reading/checkpoint/upkeep.ts';
import '../../../../client/sdk/reading/emergency/summary-composer.ts';
import '../../../../client/sdk/writing/repair/repair.ts';
import '../../../../client/sdk/teamwork/worklist/key-check.ts';
import '../../../../client/sdk/teamwork/worklist/list.ts';
import '../../../../client/sdk/teamwork/worklist/merges.ts';

const STEP_MS = 250;
/** Turns of the event loop in each step. A request to the in-memory network takes a few. */
const TURNS = 40;
/** Shorter timers only yield to the event loop, and run by themselves. */
const FAKED_MS_MIN = 50;

export function useLiveTimers() {
  const clients: PhrClient[] = [];
  const timers = new Map<object, { atMs: number; run: () => void }>();
  const realClear = clearTimeout;
  let nowMs = Math.ceil(performance.now());
  const fire = (handle: object): void => {
    const timer = timers.get(handle);
    timers.delete(handle);
    timer?.run();
  };
  const spies = [
    vi.spyOn(performance, 'now').mockImplementation(() => nowMs),
    vi
      .spyOn(globalThis, 'clearTimeout')
      .mockImplementation((handle) => timers.delete(handle) || realClear(handle)),
    vi.spyOn(globalThis, 'setTimeout').mockImplementation((run, ms = 0) => {
      const handle = { unref: () => handle };
      timers.set(handle, { atMs: nowMs + ms, run });
      if (ms < FAKED_MS_MIN) void setImmediate().then(() => fire(handle));
      return handle;
    }),
  ];
  return {
    /** Starts a client, and returns the list to which its events are added. */
    async start(client: PhrClient, listener?: (event: ClientEvent) => unknown): Promise<ClientEvent[]> {
      const events: ClientEvent[] = [];
      clients.push(client);
      await client.start((event) => {
        events.push(event);
        return listener?.(event);
      });
      return events;
    },
    async pass(ms: number, eachStep?: () => unknown): Promise<void> {
      for (const untilMs = nowMs + ms; nowMs < untilMs;) {
        nowMs += STEP_MS;
        await eachStep?.();
        for (const [handle, { atMs }] of timers) if (atMs <= nowMs) fire(handle);
        for (let turn = 0; turn < TURNS; turn += 1) await setImmediate();
      }
    },
    /** Moves the clock without running anything. The next `pass` fires the timers that fell due. */
    skip: (ms: number): void => void (nowMs += ms),
    pending: (): number => timers.size,
    async [Symbol.asyncDispose](): Promise<void> {
      await Promise.all(clients.map((client) => client.stop()));
      for (const spy of spies) spy.mockRestore();
    },
  };
}
