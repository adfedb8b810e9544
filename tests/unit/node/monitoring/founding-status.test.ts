import { expect, it } from 'vitest';
import { encode } from '#crypto';
import { networkAdvice } from '#node/monitoring/network-advice.ts';
import { findProblems } from '#node/monitoring/problems.ts';
import { buildNodeStatus, stillLost } from '#node/monitoring/status.ts';
import { VersionExchange } from '#node/network/version-exchange.ts';
import { diagnoseRunningNode } from '../../../../cli/commands/doctor/running-node.ts';
import { describeNetworkCondition, exitCodeForStatus, memberRow } from '../../../../cli/commands/status.ts';

const bytesOf = (byte: number) => new Uint8Array(32).fill(byte);
const [OURS, THEIRS] = [bytesOf(8), bytesOf(9)];
const MEMBERS = ['north', 'east', 'south', 'west'].map((name, i) => ({ name, id: bytesOf(i) }));

/** North, with other members that report these chain ids. An earlier release reports none. */
function northAmong(chains: (Uint8Array | undefined)[]) {
  const nodes = MEMBERS.slice(0, chains.length + 1);
  const [self, connected] = [bytesOf(0), nodes.slice(1).map(({ id }) => id)];
  const timers: (() => void)[] = [];
  const versions = new VersionExchange({
    self,
    chainId: OURS,
    own: { rules: 6, release: '1' },
    network: {
      connected: () => connected,
      request: async (to) => encode([6, '1', chains[to[0]! - 1]].filter((part) => part !== undefined)),
    },
    peers: () => nodes,
    clock: { now: () => 0, setTimeout: (run) => (timers.push(run), () => undefined) },
  });
  versions.start();
  return async (height: number, more = {}) => {
    timers.shift()!();
    await new Promise(setImmediate);
    const isNew = height === 0;
    return buildNodeStatus({
      name: 'north',
      self,
      nodes,
      connected,
      chainId: OURS,
      head: { height, hash: OURS, time: 0 },
      stateRoot: OURS,
      nowMs: 0,
      consensus: { syncing: isNew, recalls: isNew, othersAheadMs: 0, sinceCommitMs: 0, lastSeen: [] },
      lost: [],
      rules: { inForce: 6, known: 6, next: null, heard: (id) => versions.heard(id) },
      hasOtherGenesis: (id) => versions.hasOtherGenesis(id),
      ...more,
    });
  };
}

it('a node with another genesis says so, and does not claim to be catching up', async () => {
  const status = await northAmong([THEIRS, THEIRS, THEIRS])(0);
  expect(describeNetworkCondition(status)).toMatch(/^stopped.*1 of 4 reachable/);
  expect(findProblems(status)).toMatchObject([
    { state: 'failed', text: expect.stringContaining('differs from that of east, south, west') },
  ]);
});

it('the others name that member, and count it again once it has the right file', async () => {
  const chains = [OURS, undefined, THEIRS];
  const statusAt = northAmong(chains);
  const status = await statusAt(5);
  expect(status).toMatchObject({ condition: 'working', voting: 3 });
  expect(memberRow(status.validators[3]!)).toContain('has another genesis');
  expect(networkAdvice(status)).toMatch(/differs from that of west\..*One more failure/);
  chains[2] = OURS;
  expect(findProblems(await statusAt(6))).toEqual([]);
});

it('a founder that starts again before the first block is told to wait for the other, not to recover', async () => {
  const advice = networkAdvice(await northAmong([OURS])(0, { connected: [] }));
  expect(advice).toContain('Call the operators of east');
});

it('a working pilot states its price as a warning', async () => {
  const status = await northAmong([OURS])(5, { pilot: { pending: ['members'] } });
  expect(findProblems(status)).toMatchObject([
    { part: 'pilot', text: expect.stringMatching(/no dishonest member.*lost node key/) },
  ]);
  expect(exitCodeForStatus(status)).toBe(0);
});

it('a node that reaches no other member suspects its own line first', async () => {
  const statusAt = northAmong([OURS, OURS, OURS]);
  expect(networkAdvice(await statusAt(5, { connected: [] }))).toMatch(/own internet line and firewall first/);
  const withEast = networkAdvice(await statusAt(5, { connected: [bytesOf(1)] }));
  expect(withEast).toMatch(/^Not voting: south, west\. Call the operators of south, west/);
});

it.for([
  [0, 'ok', 0],
  [1_500, 'warning', 0],
  [-15_000, 'failed', 3],
] as const)(
  'a pilot of two compares clocks that are %d ms apart, and blames neither',
  async ([othersAheadMs, state, exitCode]) => {
    const status = { ...(await northAmong([OURS])(5)), othersAheadMs };
    const clock = diagnoseRunningNode(status).find(({ part }) => part === 'clock');
    expect(clock).toMatchObject({ state, text: expect.stringContaining('that of east') });
    expect(clock?.mend?.includes('Either clock may be the wrong one') ?? false).toBe(state !== 'ok');
    expect(exitCodeForStatus(status)).toBe(exitCode);
  },
);

/** Rates in Mbit/s for east, south and west, in one direction. */
const ratesOf = (way: 'sent' | 'received', mbits: readonly number[], agesMs: readonly number[] = []) =>
  mbits.map((mbit, i) => ({
    node: bytesOf(i + 1),
    [way]: { bitsPerSecond: mbit * 1e6, ageMs: agesMs[i] ?? 0 },
  }));

it.for([
  [ratesOf('sent', [0.7, 0.7, 0.6]), "This node's line is slow: it sent at 2.0 Mbit/s. Large"],
  [ratesOf('sent', [1, 1, 90], [0, 0, 120_000]), "This node's line is slow: it sent at 2.0 Mbit/s. Large"],
  [ratesOf('sent', [1]), "This node's line is probably slow: it sent at 1.0 Mbit/s. If it tests well"],
  [ratesOf('sent', [90, 0.2]), 'The line of south is slow: it received from this node at 200 kbit/s. Large'],
  [ratesOf('received', [1]), 'The line of east is probably slow: it sent to this node at 1.0 Mbit/s.'],
  [ratesOf('received', [1, 90]), 'The line of east is slow: it sent to this node at 1.0 Mbit/s. Large'],
  [ratesOf('received', [1, 1]), "This node's line is slow: it received at 2.0 Mbit/s. Large"],
  [ratesOf('sent', [90, 1, 1], [0, 120_000, 120_000]), undefined],
  [ratesOf('received', [90, 1, 1], [0, 20_000, 20_000]), undefined],
  [ratesOf('sent', [90, 1], [0, 120_000]), 'The line of south is probably slow'],
  [ratesOf('sent', [90, 1, 1], [0, 0, 120_000]), '1.0 Mbit/s. The line of west is probably slow'],
  [ratesOf('sent', [3, 3, 3]), undefined],
  [ratesOf('received', [90]), undefined],
] as const)('the status names the side of a slow line: %j', async ([rates, text]) => {
  const status = await northAmong([OURS, OURS, OURS])(5, { rates });
  const expected = text && { part: 'line', state: 'warning', text: expect.stringContaining(text) };
  expect(findProblems(status)).toEqual(expected ? [expected] : []);
});

it.each([
  [null, 'No backup has been completed yet'],
  [1, 'The last backup is more than two days old'],
])('a late backup that was made at %s is reported as "%s"', async (atMs, text) => {
  const jobs = [{ name: 'daily', atMs, isLate: false }];
  const backup = { atMs, missing: null, isContinuous: false, isLate: true, jobs };
  expect(findProblems({ ...(await northAmong([OURS, OURS, OURS])(5)), backup })).toEqual([
    { part: 'backup', state: 'warning', text: expect.stringContaining(text) },
  ]);
});

it('copies that time out on this node’s slow line are not called a refusal of the other member', async () => {
  const refusalOf = (node: Uint8Array) => (node[0] === 1 ? 'timeout' : undefined);
  const statusAt = northAmong([OURS, OURS, OURS]);
  const holdersText = async (rates: unknown) =>
    findProblems(await statusAt(5, { refusalOf, rates })).find(({ part }) => part === 'holders')?.text;
  expect(await holdersText(ratesOf('sent', [0.05]))).toBe(
    "Copies to east time out. Check this node's own line first.",
  );
  expect(await holdersText(ratesOf('sent', [0.05, 90]))).toMatch(
    /^Copies to east time out\. Ask their operators/,
  );
});

/** The status of a node at block 5, a minute after its start and its last block. */
function statusHearing(heights: number[], more = {}) {
  const lastSeen = heights.map((height, i) => ({ id: MEMBERS[i + 1]!.id, height, seenAtMs: 59_000 }));
  const consensus = { syncing: false, othersAheadMs: 0, sinceCommitMs: 60_000, lastSeen };
  return northAmong([OURS, OURS, OURS])(5, { startedAtMs: 0, nowMs: 60_000, consensus, ...more });
}

it.each([
  ['an idle network', [5, 5, 5], 'working'],
  ['a block on its way', [6, 6, 6], 'working'],
  ['one member that claims to be ahead', [5, 5, 99], 'working'],
  ['members that have moved on', [5, 31, 31], 'syncing'],
  ['members that talk to another machine with its key', [], 'stopped'],
])('the condition of a node with %s', async (_, heights, condition) => {
  const status = await statusHearing(heights);
  expect(status.condition).toBe(condition);
  expect(networkAdvice(status)?.includes('restored on another machine') ?? false).toBe(heights.length === 0);
});

it('a pilot of three does not wait for blocks that only an absent member has claimed', async () => {
  const lastSeen = [
    { id: MEMBERS[1]!.id, height: 5, seenAtMs: 59_000 },
    { id: MEMBERS[2]!.id, height: 99, seenAtMs: 1_000 },
  ];
  const consensus = { syncing: false, othersAheadMs: 0, sinceCommitMs: 60_000, lastSeen };
  const status = await northAmong([OURS, OURS])(5, { startedAtMs: 0, nowMs: 60_000, consensus });
  expect(status.condition).toBe('working');
});

it('indexing gives a warning, and changes neither the condition nor readiness', async () => {
  const indexing = { done: 1, all: 5 };
  const status = await statusHearing([5, 5, 5], { indexing });
  expect(status).toMatchObject({ condition: 'working', isReady: true, indexing });
  expect(findProblems(status)).toMatchObject([{ state: 'warning', text: expect.stringContaining('1 of 5') }]);
  expect((await statusHearing([], { indexing })).condition).toBe('stopped');
});

it('a node whose institution has left is not told that the network will resume', async () => {
  const status = await northAmong([OURS, OURS, OURS])(5, { self: bytesOf(7), connected: [] });
  expect(networkAdvice(status)).toMatch(/^This node's institution is not a member/);
});

it('restored records are not reported as missing again when copies run short later', async () => {
  const [complete, short] = [{ short: 0 }, { short: 3 }];
  const lostAfter = async (heights: number[], copies: unknown) => {
    const lost = stillLost(['blocks'], await statusHearing(heights, { lost: ['blocks'], copies }));
    return (await statusHearing([5, 5, 5], { lost, copies: short })).lost;
  };
  expect(await lostAfter([5, 5, 5], short)).toEqual(['blocks']);
  expect(await lostAfter([5, 31, 31], complete)).toEqual(['blocks']);
  expect(await lostAfter([5, 5, 5], complete)).toBeUndefined();
});

it('a member that is stuck at rules which its release does not know is not counted as voting', async () => {
  const heard = (id: Uint8Array) => ({ rules: id[0] === 3 ? 5 : 6, release: '1' });
  const rules = { inForce: 6, known: 6, next: null, heard };
  const status = await statusHearing([5, 5, 2], { rules });
  expect(networkAdvice(status)).toBe('One more failure would stop the network. Not voting: west.');
  expect(memberRow(status.validators[3]!)[1]).toContain('not voting until it is updated');
  const stopped = await statusHearing([5, 5, 2], { rules, connected: [bytesOf(1), bytesOf(3)] });
  expect(stopped.condition).toBe('stopped');
  expect(networkAdvice(stopped)).toContain('The operators of west must install the newest release.');
  // An updated member can catch up before it is asked for its release again.
  expect((await statusHearing([5, 5, 5], { rules })).voting).toBe(4);
});
