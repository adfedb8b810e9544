import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { NETWORK_LIMITS as limits } from '../../node/network/network-limits.ts';
import { PeerKeeper } from '../../node/network/peer-keeper.ts';
import type { PeerKeeperInit } from '../../node/network/peer-keeper.ts';
import { recordingLogger } from './mesh.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** A member that answers no ping, for one heartbeat after the other: whether it has spoken since the last. */
async function kept(connections: number, hasSpoken: readonly boolean[]) {
  const seen = { pings: 0, aborted: 0 };
  const answers = [...hasSpoken];
  const libp2p = {
    addEventListener: () => undefined,
    removeEventListener: () => undefined,
    getPeers: () => [],
    getConnections: () => Array.from({ length: connections }, () => ({ abort: () => (seen.aborted += 1) })),
    services: { ping: { ping: () => Promise.reject(new Error(`ping ${(seen.pings += 1)}`)) } },
  };
  const keeper = new PeerKeeper({
    libp2p,
    membership: { others: () => [{ key: 'member' }] },
    limits,
    logger: recordingLogger([]),
    hasSpoken: () => answers.shift(),
  } as unknown as PeerKeeperInit);
  keeper.start();
  await vi.advanceTimersByTimeAsync(hasSpoken.length * limits.heartbeatMs);
  keeper.stop();
  return seen;
}

it('a member that speaks is not pinged', async () => {
  expect(await kept(1, [true, true, true, true])).toEqual({ pings: 0, aborted: 0 });
});

it('a silent one is given up after three pings in a row', async () => {
  expect(await kept(1, [true, false, false, false])).toEqual({ pings: 3, aborted: 1 });
  expect(await kept(1, [false, false, true, false, false])).toEqual({ pings: 4, aborted: 0 });
});

it('one with two connections is pinged although it speaks', async () => {
  expect(await kept(2, [true, true, true])).toEqual({ pings: 3, aborted: 2 });
});
