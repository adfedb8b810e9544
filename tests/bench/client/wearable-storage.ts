import { setTimeout as delay } from 'node:timers/promises';
import { decodeBlock } from '#consensus';
import type { Gateway } from '#servers/gateway';
import { GatewayFixture } from '../../unit/servers/gateway/gateway-fixture.ts';

/**
 * Measures the permanent ledger growth from one day of a wearable that sends a heart rate every second. It
 * uses a gateway, the real client and the ledger's rules, with a simulated clock.
 *
 * `node tests/bench/client/wearable-storage.ts`
 */
const MINUTE_MS = 60_000;
const DAY_MINUTES = 1_440;

interface Size {
  keys: number;
  bytes: number;
}

const fixture = await GatewayFixture.open();
/** Whether somebody is watching the patient. The gateway caches the answer for a minute of real time. */
let watched = false;
fixture.wire = (path, send) =>
  path.endsWith('/watched') ? Promise.resolve(Response.json({ watched })) : send();
const { gateway, url } = await fixture.gateway({
  segmentMs: 2 * MINUTE_MS,
  quietMs: 6 * 60 * MINUTE_MS,
  graceMs: 60 * MINUTE_MS,
});

function stateSize(): Size {
  let [keys, bytes] = [0, 0];
  for (const [key, value] of fixture.network.state.entries())
    [keys, bytes] = [keys + 1, bytes + key.length + value.length];
  return { keys, bytes };
}

/** Waits until the gateway's records are on the ledger. */
async function sent(one: Gateway): Promise<void> {
  while (one.status().waiting > 0) await delay(1);
}

let n = 0;
async function day(name: string, pulseAt: (minute: number) => number): Promise<void> {
  const [before, height] = [stateSize(), fixture.network.chain.length];
  for (let minute = 0; minute < DAY_MINUTES; minute += 1) {
    const startMs = fixture.time.wallMs;
    fixture.pass(MINUTE_MS);
    const readings = Array.from({ length: 60 }, (_, second) => {
      const value = Math.round(pulseAt(minute) + 4 * Math.sin((minute * 60 + second) / 37));
      return { n: ++n, timeMs: startMs + second * 1000, code: '8867-4', value };
    });
    const { status } = await fixture.post(url, 'watch-1', readings);
    if (status !== 200) throw new Error(`refused with ${status}`);
    gateway.segmentDue();
    gateway.compact();
    await sent(gateway);
  }
  const after = stateSize();
  const wires = fixture.network.chain.slice(height).flatMap(({ block }) => decodeBlock(block).transactions);
  const chain = wires.reduce((sum, { length }) => sum + length, 0);
  const state = after.bytes - before.bytes;
  console.log(
    `${name}: ${wires.length} transactions, ${after.keys - before.keys} keys and ${state} bytes of state, ${chain} bytes of chain; ${state + chain} together`,
  );
}

const calm = (minute: number): number => 70 + 12 * Math.sin(((minute - 480) / DAY_MINUTES) * 2 * Math.PI);
fixture.pass(DAY_MINUTES * MINUTE_MS - (fixture.time.wallMs % (DAY_MINUTES * MINUTE_MS)));
await day('the first day', calm);
await day('the second', calm);
await day('a day', calm);
await day('a day with a run of half an hour', (minute) =>
  minute >= 1_080 && minute < 1_110 ? Math.min(150, calm(minute) + (minute - 1_079) * 12) : calm(minute),
);
watched = true;
await day('the first that somebody watches', calm);
await day('a day that somebody watches', calm);
await fixture.close();
