import { beforeEach, describe, expect, it } from 'vitest';
import { stateKeys } from '#consensus/ledger';
import { ViewerPresence } from '../../../node/services/viewer-presence.ts';

const MINUTE = 60_000;
const MARIA = new Uint8Array(32).fill(1);
const OTHER = new Uint8Array(32).fill(2);
const { signal } = new AbortController();
const look = (patient: Uint8Array): Uint8Array[] => [stateKeys.person(patient), stateKeys.look(patient)];

let nowMs: number;
let timers: { run: () => void; atMs: number }[];
let looks: ViewerPresence;

beforeEach(() => {
  [nowMs, timers] = [0, []];
  looks = new ViewerPresence({
    now: () => nowMs,
    setTimeout: (run, ms) => {
      const timer = { run, atMs: nowMs + ms };
      timers.push(timer);
      return () => (timers = timers.filter((one) => one !== timer));
    },
  });
});

function pass(ms: number): void {
  nowMs += ms;
  for (const { run, atMs } of timers) if (atMs <= nowMs) run();
}

/** Sets up a patient whose gateway has polled, and whom nobody has viewed for nearly an hour. */
async function quiet(patient = MARIA): Promise<void> {
  expect(await looks.isViewed(patient, signal)).toBe(true);
  pass(59 * MINUTE);
}

describe('viewer presence', () => {
  it('reports a viewer on the first poll for a patient, since nothing is known yet', async () => {
    expect(await looks.isViewed(MARIA, signal)).toBe(true);
  });

  it('forgets a viewer when the clock is set back', async () => {
    await looks.isViewed(MARIA, signal);
    pass(-60 * MINUTE);
    const answer = looks.isViewed(MARIA, signal);
    pass(MINUTE);
    expect(await answer).toBe(false);
  });

  it('answers a waiting poll as soon as somebody views the record, and keeps reporting the viewer for a while', async () => {
    await quiet();
    const answer = looks.isViewed(MARIA, signal);
    looks.read(look(OTHER));
    looks.read([stateKeys.person(MARIA)]);
    expect(timers).toHaveLength(1);
    looks.read(look(MARIA));
    expect(await answer).toBe(true);
    expect(timers).toEqual([]);
    pass(9 * MINUTE);
    expect(await looks.isViewed(MARIA, signal)).toBe(true);
  });

  it('reports no viewer after half a minute without one, or when the caller aborts', async () => {
    await quiet();
    const answer = looks.isViewed(MARIA, signal);
    pass(MINUTE / 2);
    expect(await answer).toBe(false);
    const gone = new AbortController();
    const last = looks.isViewed(MARIA, gone.signal);
    gone.abort();
    expect(await last).toBe(false);
  });

  it('detects a viewer at another institution from the ledger', async () => {
    await quiet();
    const answer = looks.isViewed(MARIA, signal);
    looks.committed([
      { kind: 'record.anchor', patient: MARIA },
      { kind: 'access.report', patient: OTHER },
    ]);
    expect(timers).toHaveLength(1);
    looks.committed([{ kind: 'access.report', patient: MARIA }]);
    expect(await answer).toBe(true);
  });

  it('limits the number of waiting polls', async () => {
    const patients = Array.from({ length: 1_025 }, (_, i) =>
      new Uint8Array(32).fill(i % 256).fill(i >> 8, 16),
    );
    for (const patient of patients) await looks.isViewed(patient, signal);
    pass(30 * MINUTE);
    const answers = patients.map((patient) => looks.isViewed(patient, signal));
    expect(timers).toHaveLength(1_024);
    expect(await answers.at(-1)).toBe(false);
    pass(MINUTE);
    expect(new Set(await Promise.all(answers))).toEqual(new Set([false]));
  });
});
