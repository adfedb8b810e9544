import { expect, it } from 'vitest';
import { encode } from '#crypto';
import { RULES_MEDIA_TYPE, rulesOfClient } from '#node/api';
import { ClientCensus, DAILY_SIGN_INS_MAX } from '../../../node/network/client-census.ts';

const DAY_MS = 86_400_000;

const signIn = (accept: string, role: string) => ({
  rules: rulesOfClient(accept),
  account: { id: new Uint8Array(32), role },
  address: undefined,
});

function setUp(answer: unknown = {}) {
  const world = { nowMs: 100 * DAY_MS, row: undefined as Uint8Array | undefined };
  const members = ['own', 'other'].map((name, i) => ({ name, id: new Uint8Array(32).fill(i) }));
  const start = () =>
    new ClientCensus({
      self: members[0]!.id,
      members: () => members,
      network: { handle: () => undefined, request: () => Promise.resolve(encode(answer)) },
      rows: { get: () => world.row, put: (_namespace, _key, value) => void (world.row = value) },
      programs: { signedIn: () => undefined },
      clock: { now: () => world.nowMs },
    });
  const reports = async () =>
    (await start().collect({ role: 'administrator' }, new AbortController().signal)).map(
      ({ report }) => report,
    );
  return { world, start, reports };
}

it('counts older clients for thirty days, up to a daily limit, across restarts', async () => {
  const { world, start, reports } = setUp();
  const census = start();
  census.signedIn(signIn(RULES_MEDIA_TYPE, 'doctor'));
  for (let i = 0; i <= DAILY_SIGN_INS_MAX; i++) census.signedIn(signIn('application/json', 'device'));
  world.nowMs += DAY_MS;
  start().signedIn(signIn('application/vnd.phr.rules-1', 'device'));
  const devices = { rules: 3, by: 'devices', lastDayMs: 101 * DAY_MS };
  expect((await reports())[0]).toEqual({
    sinceMs: 100 * DAY_MS,
    clients: [{ ...devices, signIns: DAILY_SIGN_INS_MAX + 1 }],
  });
  world.nowMs += 30 * DAY_MS;
  expect((await reports())[0]).toEqual({ sinceMs: 101 * DAY_MS, clients: [{ ...devices, signIns: 1 }] });
});

it('reports a member with a malformed answer as unknown, not as having no older clients', async () => {
  const none = { sinceMs: 1, clients: [] };
  expect((await setUp(none).reports())[1]).toEqual(none);
  expect((await setUp({ ...none, sinceMs: Number.MAX_SAFE_INTEGER }).reports())[1]).toBeNull();
});

it('keeps its counts and their period when somebody signs in while the clock is far ahead', async () => {
  const { world, start, reports } = setUp();
  start().signedIn(signIn('application/json', 'device'));
  world.nowMs += 365 * DAY_MS;
  start().signedIn(signIn('application/json', 'doctor'));
  world.nowMs -= 365 * DAY_MS;
  const [report] = await reports();
  expect(report?.sinceMs).toBe(world.nowMs);
  expect(report?.clients).toContainEqual({ rules: 3, by: 'devices', signIns: 1, lastDayMs: world.nowMs });
});
