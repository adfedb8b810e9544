import { afterEach, expect, it, vi } from 'vitest';
import { NETWORK_LIMITS as limits } from '../../node/network/network-limits.ts';
import { Reconnector, type ReconnectorInit } from '../../node/network/reconnector.ts';
import { recordingLogger } from './mesh.ts';

afterEach(() => void vi.useRealTimers());

/**
 * Runs heartbeats against a member that never answers pings. `hasReceived` says whether the member sent
 * bytes before each heartbeat.
 */
async function kept(connections: number, hasReceived: readonly boolean[], overrides: object = {}) {
  vi.useFakeTimers();
  const seen = { pings: 0, aborted: 0 };
  const answers = [...hasReceived];
  const connection = {
    timeline: { open: 0 },
    streams: [{ direction: 'outbound', writeStatus: 'writable', protocol: '/meshsub/1.2.0' }],
    abort: () => (seen.aborted += 1),
    ...overrides,
  };
  const libp2p = {
    addEventListener: () => undefined,
    removeEventListener: () => undefined,
    getPeers: () => [],
    getConnections: () => Array.from({ length: connections }, () => connection),
    services: { ping: { ping: () => new Promise(() => (seen.pings += 1)) } },
  };
  const reconnector = new Reconnector({
    libp2p,
    membership: { others: () => [{ key: 'member' }] },
    limits,
    logger: recordingLogger([]),
    hasReceived: () => answers.shift(),
  } as unknown as ReconnectorInit);
  reconnector.start();
  await vi.advanceTimersByTimeAsync(hasReceived.length * limits.heartbeatMs);
  reconnector.stop();
  return seen;
}

const SILENT = [false, false, false, false];

it('a member that sends any bytes is not pinged', async () => {
  expect(await kept(1, [true, true, true, true, true, true])).toEqual({ pings: 0, aborted: 0 });
});

it('a silent member gets one ping at a time, and is disconnected after 25 seconds', async () => {
  expect(await kept(1, [true, ...SILENT])).toEqual({ pings: 1, aborted: 0 });
  expect(await kept(1, [true, ...SILENT, false])).toEqual({ pings: 1, aborted: 1 });
});

it('bytes keep a connection whose ping waits behind them', async () => {
  expect(await kept(1, [...SILENT, true, ...SILENT])).toEqual({ pings: 1, aborted: 0 });
});

it('a member with two connections is pinged even though it sends bytes', async () => {
  expect(await kept(2, [true, true, true, true, true])).toEqual({ pings: 1, aborted: 2 });
});

it.each([
  ['back', 3_600_000],
  ['forward', -3_600_000],
])('a connection gets its usual time to open gossip when the clock is set %s', async (_, offsetMs) => {
  const connection = { timeline: { open: Date.now() + offsetMs }, streams: [] };
  const beats = Array.from({ length: limits.gossipOpenMs / limits.heartbeatMs }, () => true);
  expect((await kept(1, beats, connection)).aborted).toBe(0);
  expect((await kept(1, [...beats, true], connection)).aborted).toBe(1);
});
