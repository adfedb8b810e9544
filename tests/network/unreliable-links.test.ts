import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { createNetwork } from '../../node/network/create-network.ts';
import { peerIdFromSeed } from '../../node/network/peer-key.ts';
import type { Network, NetworkMember } from '../../node/network/network.ts';
import type { NetworkLimits } from '../../node/network/network-limits.ts';
import { openBlockstore } from '#storage';
import { SimulatedLink, type LinkQuality } from './simulated-link.ts';
import { nextTimerTurn, recordingLogger, text, textOf } from './mesh.ts';
import { untilTrue } from '../until.ts';

const PROTOCOL = '/phr/test/1.0.0';
let scratch = '';
let networks: Network[] = [];
let lines: SimulatedLink[] = [];
afterEach(async () => {
  await Promise.all(networks.map((network) => network.stop()));
  for (const line of lines) line.close();
  rmSync(scratch, { recursive: true, force: true });
  [networks, lines] = [[], []];
});

const idOf = (n: number): Uint8Array => new Uint8Array(32).fill(n + 1);
/** Returns undefined while the network is not listening. */
const portOf = (network: Network): number | undefined =>
  Number(network.addresses()[0]?.split('/')[4]) || undefined;

/** Two members, each behind its own simulated link. `also` lists addresses that come before the link's. */
async function pair(
  quality: LinkQuality,
  { also = [], limits = {} }: { also?: string[]; limits?: Partial<NetworkLimits> } = {},
): Promise<[Network, Network]> {
  scratch = mkdtempSync(join(tmpdir(), 'phr-lines-'));
  let members: NetworkMember[] = [];
  for (const n of [0, 1]) {
    const network = await createNetwork({
      peerSeed: new Uint8Array(32).fill(10 + n),
      self: idOf(n),
      blockstore: await openBlockstore(join(scratch, String(n))),
      isPinned: () => true,
      listen: ['/ip4/127.0.0.1/tcp/0'],
      members: () => members,
      topics: ['phr/test'],
      logger: recordingLogger([]),
      authorizeBlock: () => true,
      limits: { keepIntervalMs: 50, keepBackoffMsMax: 400, ...limits },
    });
    networks.push(network);
    lines.push(await SimulatedLink.to(() => portOf(network), quality));
  }
  const [one, two] = networks as [Network, Network];
  two.handle(PROTOCOL, async (_from, bytes) => Promise.resolve(Uint8Array.of(bytes.length & 255)), {
    requestBytesMax: 1 << 20,
    concurrentMax: 4,
  });
  await Promise.all([one.start(), two.start()]);
  members = await Promise.all(
    lines.map(async ({ address }, n) => ({
      id: idOf(n),
      peerId: await peerIdFromSeed(new Uint8Array(32).fill(10 + n)),
      addresses: [...also, address],
    })),
  );
  for (const network of networks) network.membersChanged();
  await untilTrue(() => networks.every((network) => network.connected().length === 1));
  return [one, two];
}

it('a member is reached at its second address when the first drops all traffic, and again after an outage', async () => {
  const hole = await SimulatedLink.to(() => undefined);
  const [one, two] = await pair({}, { also: [hole.address], limits: { dialTimeoutMs: 700 } });
  lines.push(hole);
  let downs = 0;
  one.onPeer((_node, state) => void (downs += state === 'down' ? 1 : 0));
  for (const line of lines) line.cut();
  await untilTrue(() => downs > 0 && one.connected().length === 1 && two.connected().length === 1);
});

it('on a lossy, high-latency 256 kbit/s link, every message arrives and a large message does not delay votes', async () => {
  const [one, two] = await pair({ delayMs: 50, bytesPerSecond: 32_000, lostEach: 50 });
  const heard: string[] = [];
  two.direct.onMessage((_from, bytes) => void heard.push(textOf(bytes)));
  const size = 64_000;
  let isThere = false;
  const large = one
    .request(idOf(1), PROTOCOL, new Uint8Array(size), { bytesMax: 8 })
    .finally(() => (isThere = true));
  for (let i = 0; i < 5; i += 1) one.direct.send(idOf(1), text(`vote ${i}`));
  await untilTrue(() => heard.length === 5);
  expect(isThere).toBe(false);
  expect(heard).toEqual(Array.from({ length: 5 }, (_, i) => `vote ${i}`));
  expect(await large).toEqual(Uint8Array.of(size & 255));
});

it('a link that breaks during a large message does not delay the next message', async () => {
  const [one, two] = await pair({ bytesPerSecond: 1_000_000 });
  const heard: number[] = [];
  two.direct.onMessage((_from, bytes) => void heard.push(bytes.length));
  one.direct.send(idOf(1), new Uint8Array(4 << 20));
  await untilTrue(() => one.direct.backlog(idOf(1)).frames === 0);
  for (let i = 0; i < 20; i += 1) await nextTimerTurn();
  for (const line of lines) line.cut();
  const cutMs = performance.now();
  one.direct.send(idOf(1), text('next'));
  await untilTrue(() => heard.includes(4));
  // A dead stream that goes unnoticed would be dropped only after 30 s.
  expect(performance.now() - cutMs).toBeLessThan(15_000);
  expect(heard).toEqual([4]);
});

it.for(['dialler', 'both'] as const)(
  'active members notice when the traffic of %s stops arriving, and reconnect',
  async (whom) => {
    const [one, two] = await pair({}, { limits: { heartbeatMs: 100, heartbeatTimeoutMs: 600 } });
    const heard = new Set<Network>();
    let downs = 0;
    for (const network of [one, two]) {
      network.direct.onMessage(() => void heard.add(network));
      network.onPeer((_node, state) => void (downs += state === 'down' ? 1 : 0));
    }
    const speakUntil = (isDone: () => boolean) =>
      untilTrue(() => {
        for (const network of [one, two]) network.direct.broadcast(text('here'));
        return isDone();
      });
    await speakUntil(() => heard.size === 2);
    for (const line of lines) line.mute(whom);
    await speakUntil(() => downs > 0);
    heard.clear();
    // With these short limits, pings sent on the dead connection can still close the new one.
    await speakUntil(() => heard.size === 2 && networks.every((network) => network.connected().length > 0));
    expect([one.connected(), two.connected()]).toEqual([[idOf(1)], [idOf(0)]]);
  },
);
