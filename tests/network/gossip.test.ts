import { multiaddr } from '@multiformats/multiaddr';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import type { GossipVerdict } from '../../node/network/network.ts';
import { captureRejection, Mesh, nextTimerTurn, text, textOf, TOPIC } from './mesh.ts';
import { untilTrue } from '../until.ts';

interface Seen {
  readonly at: number;
  readonly value: string;
  readonly from: Uint8Array;
}

/** A greeting that a node missed is offered again at later heartbeats, so it may arrive during any test. */
const isGreeting = (value: string): boolean => value.startsWith('hello');

const quiet = async (): Promise<void> => {
  for (let wait = 0; wait < 60; wait += 1) await nextTimerTurn();
};

/**
 * Publishes from each node until all the others receive it, which shows that the subscriptions have
 * propagated.
 */
async function subscriptionsSpread(mesh: Mesh, seen: () => Seen[]): Promise<void> {
  const others = mesh.nodes.length - 1;
  for (const { network } of mesh.nodes) {
    let attempt = 0;
    await untilTrue(async () => {
      attempt += 1;
      const value = `hello ${attempt} ${network.peerId}`.slice(0, 40);
      await network.gossip.publish(TOPIC, text(value));
      for (let wait = 0; wait < 10; wait += 1) await nextTimerTurn();
      return (
        new Set(
          seen()
            .filter((each) => each.value === value)
            .map(({ at }) => at),
        ).size === others
      );
    });
  }
}

describe('gossip in a fully connected network', () => {
  let mesh: Mesh;
  let seen: Seen[] = [];
  const greetings: Seen[] = [];
  beforeAll(async () => {
    mesh = await Mesh.start(4, undefined, (network, index) => {
      network.gossip.subscribe(TOPIC, (from, bytes) => {
        const value = textOf(bytes.subarray(0, 40));
        (isGreeting(value) ? greetings : seen).push({ at: index, value, from });
        return 'accept';
      });
    });
    await subscriptionsSpread(mesh, () => greetings);
  });
  beforeEach(() => {
    seen = [];
  });
  afterAll(async () => mesh.stop());

  it('delivers a message once to every member except its sender', async () => {
    await mesh.node(0).network.gossip.publish(TOPIC, text('news'));
    await untilTrue(() => seen.length >= 3);
    await quiet();
    expect(seen.map(({ at }) => at).toSorted((a, b) => a - b)).toEqual([1, 2, 3]);
  });

  it('accepts no connection or message from a non-member', async () => {
    const stranger = await mesh.stranger();
    const { network } = mesh.node(0);
    await captureRejection(stranger.dial(multiaddr(`${network.addresses()[0]}/p2p/${network.peerId}`)));
    stranger.services.pubsub.subscribe(TOPIC);
    for (let index = 0; index < 20; index += 1) {
      await captureRejection(stranger.services.pubsub.publish(TOPIC, text(`stranger ${index}`)));
      await nextTimerTurn();
    }
    await mesh.node(1).network.gossip.publish(TOPIC, text('after the stranger'));
    await untilTrue(() => seen.filter(({ value }) => value === 'after the stranger').length === 3);
    expect(seen.some(({ value }) => value.startsWith('stranger'))).toBe(false);
    await untilTrue(() => stranger.getConnections().length === 0);
  });

  it('refuses unknown topics, a second validator and oversized messages', async () => {
    const { gossip } = mesh.node(0).network;
    expect(await captureRejection(gossip.publish('phr/other', text('x')))).toMatchObject({
      code: 'topic-unknown',
    });
    expect(() => gossip.subscribe('phr/other', () => 'accept')).toThrow(
      expect.objectContaining({ code: 'topic-unknown' }),
    );
    expect(() => gossip.subscribe(TOPIC, () => 'accept')).toThrow(
      expect.objectContaining({ code: 'protocol-taken' }),
    );
    expect(await captureRejection(gossip.publish(TOPIC, new Uint8Array((1 << 20) + 1)))).toMatchObject({
      code: 'frame-too-large',
    });
  });

  it('carries a message of the largest size', async () => {
    await mesh.node(2).network.gossip.publish(TOPIC, new Uint8Array(1 << 20).fill(120));
    await untilTrue(() => seen.filter(({ value }) => value.startsWith('xxxx')).length === 3);
  });
});

describe('gossip along a line of three', () => {
  let mesh: Mesh;
  let seen: Seen[] = [];
  const greetings: Seen[] = [];
  const judge = (value: string): GossipVerdict => {
    if (value.startsWith('junk')) return 'reject';
    if (value.startsWith('later')) return 'ignore';
    if (value.startsWith('fault')) throw new Error('validator');
    return 'accept';
  };
  beforeAll(async () => {
    mesh = await Mesh.line(3, (network, index) => {
      network.gossip.subscribe(TOPIC, async (from, bytes) => {
        const value = textOf(bytes.subarray(0, 40));
        (isGreeting(value) ? greetings : seen).push({ at: index, value, from });
        await nextTimerTurn();
        // Only the middle node validates, so the last node would receive any junk that was forwarded.
        return index === 1 ? judge(value) : 'accept';
      });
    });
    await subscriptionsSpread(mesh, () => greetings);
  });
  beforeEach(() => {
    seen = [];
  });
  afterAll(async () => mesh.stop());

  it('a node forwards an accepted message, and the receiver learns which neighbour forwarded it', async () => {
    await mesh.node(0).network.gossip.publish(TOPIC, text('good'));
    await untilTrue(() => seen.length === 2);
    expect(seen.map(({ at }) => at)).toEqual([1, 2]);
    expect(seen.map(({ from }) => from)).toEqual([mesh.node(0).id, mesh.node(1).id]);
  });

  it.each(['junk', 'later', 'fault'])(
    'does not forward a "%s" message that the validator does not accept',
    async (kind) => {
      for (let index = 0; index < 10; index += 1) {
        await mesh.node(0).network.gossip.publish(TOPIC, text(`${kind} ${index}`));
      }
      await untilTrue(() => seen.filter(({ at, value }) => at === 1 && value.startsWith(kind)).length === 10);
      // Missed gossip is offered again at each heartbeat, so wait for one (1 s) before concluding that nothing
      // was forwarded.
      for (let wait = 0; wait < 240; wait += 1) await nextTimerTurn();
      await mesh.node(0).network.gossip.publish(TOPIC, text(`good after ${kind}`));
      await untilTrue(() => seen.some(({ at, value }) => at === 2 && value === `good after ${kind}`));
      expect(seen.filter(({ at }) => at === 2).map(({ value }) => value)).toEqual([`good after ${kind}`]);
    },
  );
});

it('stops validating the gossip of a member that floods invalid messages, and still receives from the others', async () => {
  const seen: Seen[] = [];
  const mesh = await Mesh.start(3, undefined, (network, at) => {
    network.gossip.subscribe(TOPIC, (from, bytes) => {
      const value = textOf(bytes.subarray(0, 40));
      seen.push({ at, value, from });
      return value.startsWith('junk') ? 'reject' : 'accept';
    });
  });
  onTestFinished(() => mesh.stop());
  await subscriptionsSpread(mesh, () => seen);
  const judged = (): number => seen.filter(({ at, value }) => at === 1 && value.startsWith('junk')).length;
  let sent = 0;
  // The library caches a peer's score for a second, so keep flooding until a hundred messages have been
  // ignored.
  await untilTrue(async () => {
    for (let i = 0; i < 10; i += 1) {
      await mesh.node(0).network.gossip.publish(TOPIC, text(`junk ${sent++}`));
      await nextTimerTurn();
    }
    await quiet();
    return sent - judged() >= 100;
  });
  const before = judged();
  await mesh.node(0).network.gossip.publish(TOPIC, text('junk again'));
  await mesh.node(2).network.gossip.publish(TOPIC, text('honest'));
  await untilTrue(() => seen.some(({ at, value }) => at === 1 && value === 'honest'));
  await quiet();
  expect(judged()).toBe(before);
});

it("gossip resumes after a member's stream is closed by an overflow", async () => {
  const seen: Seen[] = [];
  const limits = { gossipBytesMax: 1024, gossipOpenMs: 1_500, heartbeatMs: 100 };
  const mesh = await Mesh.start(
    2,
    () => ({ limits }),
    (network, at) => {
      const take = (from: Uint8Array, bytes: Uint8Array): GossipVerdict => {
        seen.push({ at, value: textOf(bytes), from });
        return 'accept';
      };
      network.gossip.subscribe(TOPIC, take, 1 << 20);
    },
  );
  onTestFinished(() => mesh.stop());
  const losses = () =>
    mesh.nodes.flatMap(({ log }) => log).filter(({ event }) => event === 'gossip-stream-lost');
  await subscriptionsSpread(mesh, () => seen);
  // Control: a healthy connection survives the deadline for opening its stream.
  const before = losses().length;
  for (let i = 0; i < 6; i += 1) await quiet();
  expect(losses()).toHaveLength(before);
  await mesh.node(0).network.gossip.publish(TOPIC, new Uint8Array(1 << 16));
  await untilTrue(() => losses().length > before);
  seen.length = 0;
  await subscriptionsSpread(mesh, () => seen);
});
