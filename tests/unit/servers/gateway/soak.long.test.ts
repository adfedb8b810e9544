import { describe, expect, it } from 'vitest';
import { GATEWAY_NOW_MS, GatewayFixture, pulseReadings, readBack } from './gateway-fixture.ts';
import { until } from '../../../until.ts';

const SOURCES = ['watch-1', 'watch-2', 'bed'];
const STEPS = 60;
/** Each seed is a different two-week run of a gateway for the same patient. */
const SEEDS = [20_261_122, 7, 4_711];
let fixture: GatewayFixture;

/** Mulberry32, a seeded random number generator, so that each seed repeats the same steps. */
function randomOf(seed: number): (below: number) => number {
  let state = seed;
  return (below) => {
    state = (state + 0x6d2b79f5) | 0;
    let t = Math.imul(state ^ (state >>> 15), 1 | state);
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t;
    return ((t ^ (t >>> 14)) >>> 0) % below;
  };
}

describe('two weeks of a gateway', () => {
  const totals = new Map<string, number>();

  it.each(SEEDS)(
    'stores every accepted reading once, despite restarts, lost responses, replays and gaps (seed %i)',
    async (seed) => {
      const random = randomOf(seed);
      fixture = await GatewayFixture.open();
      let { gateway, url } = await fixture.gateway();
      const expected: string[] = [];
      const messages = new Map<string, ReturnType<typeof pulseReadings>[]>(
        SOURCES.map((source) => [source, []]),
      );
      const counts = { sent: 0, replayed: 0, restarts: 0, lost: 0, away: 0, days: 0 };
      const next = new Map<string, number>();
      const isTried = (): boolean => gateway.status().waiting === 0 || gateway.status().failure !== null;
      const say = async (): Promise<void> => {
        const source = SOURCES[random(SOURCES.length)]!;
        const firstN = next.get(source) ?? 1;
        // Skip some counters to simulate messages that the device never sent. Later messages are still
        // accepted.
        const readings = pulseReadings(1 + random(8), firstN + random(3), fixture.time.wallMs - 30_000);
        const { status } = await fixture.post(url, source, readings);
        expect(status).toBe(200);
        next.set(source, readings.at(-1)!.n + 1);
        messages.get(source)!.push(readings);
        expected.push(...readings.map(({ timeMs, value }) => [source, '8867-4', timeMs, value].join(' ')));
        counts.sent += 1;
        fixture.pass(60_000);
      };
      const sayAgain = async (): Promise<void> => {
        const source = SOURCES[random(SOURCES.length)]!;
        const known = messages.get(source)!;
        const readings = known[random(Math.max(1, known.length))];
        if (readings === undefined) return;
        // A reordered or repeated message is refused if it is older than the newest one, and the response
        // gives the next expected counter.
        const { status, body } = await fixture.post(url, source, readings);
        expect({ status, code: body.error?.code }).toEqual({ status: 409, code: 'replayed' });
        expect(body.error?.facts?.['next']).toBe(next.get(source));
        counts.replayed += 1;
      };
      const wires: (typeof fixture.wire)[] = [
        (_path, send) => send(),
        async () => {
          counts.away += 1;
          throw new TypeError('fetch failed');
        },
        async (path, send) => {
          const answer = await send();
          if (!path.endsWith('/transactions')) return answer;
          counts.lost += 1;
          throw new TypeError('fetch failed');
        },
      ];
      const steps: (() => void | Promise<void>)[] = [
        say,
        say,
        say,
        sayAgain,
        async () => {
          gateway.segment();
          // Wait for one attempt on the current connection before the next step.
          await until(() => expect(isTried()).toBe(true));
        },
        () => fixture.pass(60_000 * random(600)),
        () => void (fixture.wire = wires[random(wires.length)]!),
        async () => {
          await fixture.stop(gateway);
          ({ gateway, url } = await fixture.gateway());
          counts.restarts += 1;
        },
        () => {
          fixture.pass(26 * 3_600_000);
          gateway.compact();
          counts.days += 1;
        },
      ];
      for (let step = 0; step < STEPS; step += 1) await steps[random(steps.length)]!();
      // End every run by dropping the response to an anchor, regardless of the random steps.
      const { lost } = counts;
      fixture.wire = wires[2]!;
      await say();
      gateway.segment();
      await until(() => expect(counts.lost).toBeGreaterThan(lost));
      fixture.wire = wires[0]!;
      await fixture.stop(gateway);
      ({ gateway } = await fixture.gateway());
      fixture.pass(26 * 3_600_000);
      gateway.segment();
      await settled();
      gateway.compact();
      await settled();
      const months = ['2026-11', '2026-12'];
      const { readings } = await readBack(fixture.maria, fixture.maria.keys.id, '*', months);
      expect(readings).toEqual(expected.toSorted());
      expect(fixture.time.wallMs - GATEWAY_NOW_MS).toBeGreaterThan(5 * 24 * 3_600_000);
      await fixture.close();
      for (const [what, count] of Object.entries(counts)) totals.set(what, (totals.get(what) ?? 0) + count);

      async function settled(): Promise<void> {
        const quiet = { waiting: 0, messages: 0, failure: null };
        await until(() => expect(gateway.status()).toMatchObject(quiet));
      }
    },
  );

  it('control: the runs injected every kind of fault', () => {
    expect(totals.size).toBe(6);
    for (const [what, count] of totals) expect(count, what).toBeGreaterThan(0);
  });
});
