import { afterEach, expect, it, vi } from 'vitest';
import { toHex } from '#crypto';
import type { DirectMessaging } from '../../node/network/direct-messaging.ts';
import type { KnownMember } from '../../node/network/membership.ts';
import { NETWORK_LIMITS as limits } from '../../node/network/network-limits.ts';
import { Reconnector, type ReconnectorInit } from '../../node/network/reconnector.ts';
import { Mesh, recordingLogger, text } from './mesh.ts';

afterEach(() => void vi.useRealTimers());

/**
 * Runs heartbeats against a member that never answers pings. `hasSentMessage` says whether the member sent a
 * message before each heartbeat.
 */
async function kept(connections: number, hasSentMessage: readonly boolean[]) {
  vi.useFakeTimers();
  const seen = { pings: 0, aborted: 0 };
  const answers = [...hasSentMessage];
  const connection = {
    timeline: { open: 0 },
    streams: [{ direction: 'outbound', writeStatus: 'writable', protocol: '/meshsub/1.2.0' }],
    abort: () => (seen.aborted += 1),
  };
  const libp2p = {
    addEventListener: () => undefined,
    removeEventListener: () => undefined,
    getPeers: () => [],
    getConnections: () => Array.from({ length: connections }, () => connection),
    services: { ping: { ping: () => Promise.reject(new Error(`ping ${(seen.pings += 1)}`)) } },
  };
  const reconnector = new Reconnector({
    libp2p,
    membership: { others: () => [{ key: 'member' }] },
    limits,
    logger: recordingLogger([]),
    hasSentMessage: () => answers.shift(),
  } as unknown as ReconnectorInit);
  reconnector.start();
  await vi.advanceTimersByTimeAsync(hasSentMessage.length * limits.heartbeatMs);
  reconnector.stop();
  return seen;
}

it('a member that sends messages is not pinged', async () => {
  expect(await kept(1, [true, true, true, true])).toEqual({ pings: 0, aborted: 0 });
});

it('a silent member is disconnected after three missed pings in a row', async () => {
  expect(await kept(1, [true, false, false, false])).toEqual({ pings: 3, aborted: 1 });
  expect(await kept(1, [false, false, true, false, false])).toEqual({ pings: 4, aborted: 0 });
});

it('a member with two connections is pinged even though it sends messages', async () => {
  expect(await kept(2, [true, true, true])).toEqual({ pings: 3, aborted: 2 });
});

it('a message counts as activity for one heartbeat, and only for its sender', async ({ onTestFinished }) => {
  // A long interval, so that no heartbeat calls `hasSentMessage` before the test does.
  const mesh = await Mesh.start(3, () => ({ limits: { heartbeatMs: 3_600_000 } }));
  onTestFinished(() => mesh.stop());
  const direct = mesh.node(0).network.direct as DirectMessaging;
  const spoken = () =>
    [1, 2].map((at) => direct.hasSentMessage({ key: toHex(mesh.node(at).id) } as KnownMember));
  const heard = new Promise((resolve) => direct.onMessage(resolve));
  mesh.node(1).network.direct.send(mesh.node(0).id, text('here'));
  await heard;
  expect(spoken()).toEqual([true, false]);
  expect(spoken()).toEqual([false, false]);
});
