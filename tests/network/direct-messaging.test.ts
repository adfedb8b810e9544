import { multiaddr } from '@multiformats/multiaddr';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { peerIdFromSeed } from '../../node/network/peer-key.ts';
import { Mesh, nextTimerTurn, text, textOf } from './mesh.ts';
import { untilTrue } from '../until.ts';

const FRAMES_MAX = 50;
const BYTES_MAX = 4 << 20;

describe('direct messages', () => {
  let mesh: Mesh;
  let heard: { at: number; from: Uint8Array; bytes: Uint8Array }[] = [];
  let hold: Promise<void> = Promise.resolve();
  beforeAll(async () => {
    mesh = await Mesh.start(
      3,
      () => ({
        limits: {
          directQueueFramesMax: FRAMES_MAX,
          directQueueBytesMax: BYTES_MAX,
          directFrameBytesMax: 1 << 20,
        },
      }),
      (network, index) => {
        network.direct.onMessage(async (from, bytes) => {
          heard.push({ at: index, from, bytes });
          await hold;
        });
      },
    );
  });
  beforeEach(() => {
    heard = [];
    hold = Promise.resolve();
  });
  afterAll(async () => mesh.stop());

  it('delivers messages in order, attributed to the member that sent them', async () => {
    const { network, id } = mesh.node(0);
    for (let index = 0; index < 40; index += 1) network.direct.send(mesh.node(1).id, text(String(index)));
    await untilTrue(() => heard.length === 40);
    expect(heard.map(({ bytes }) => textOf(bytes))).toEqual(
      Array.from({ length: 40 }, (_, index) => String(index)),
    );
    expect(heard.every(({ at, from }) => at === 1 && Buffer.compare(from, id) === 0)).toBe(true);
  });

  it('broadcasts a message to every other member, even an empty or large one', async () => {
    mesh.node(1).network.direct.broadcast(new Uint8Array(0));
    mesh.node(1).network.direct.broadcast(new Uint8Array(1 << 20).fill(7));
    await untilTrue(() => heard.length === 4);
    expect(heard.map(({ at }) => at).toSorted((a, b) => a - b)).toEqual([0, 0, 2, 2]);
    expect(heard.filter(({ bytes }) => bytes.byteLength === 1 << 20)).toHaveLength(2);
  });

  it('skips the members that a broadcast excludes', async () => {
    mesh.node(0).network.direct.broadcast(text('some'), [mesh.node(1).id]);
    mesh.node(0).network.direct.broadcast(text('all'));
    await untilTrue(() => heard.length === 3);
    const texts = [1, 2].map((index) =>
      heard.filter(({ at }) => at === index).map(({ bytes }) => textOf(bytes)),
    );
    expect(texts).toEqual([['all'], ['some', 'all']]);
  });

  it('refuses to send a message that exceeds the size limit', () => {
    expect(() => mesh.node(0).network.direct.broadcast(new Uint8Array((1 << 20) + 1))).toThrow(
      expect.objectContaining({ code: 'frame-too-large' }),
    );
  });

  it('queues a bounded number of messages for a slow peer, dropping the oldest and delaying no other peer', async () => {
    const gate = Promise.withResolvers<void>();
    hold = gate.promise;
    const { network } = mesh.node(0);
    const slow = mesh.node(1).id;
    let most = { frames: 0, bytes: 0 };
    for (let index = 0; index < 600; index += 1) {
      network.direct.send(slow, new Uint8Array(200_000).fill(index & 255));
      const { bytes, frames } = network.direct.backlog(slow);
      most = { frames: Math.max(most.frames, frames), bytes: Math.max(most.bytes, bytes) };
      if (index % 20 === 0) await nextTimerTurn();
    }
    expect(most.frames).toBeLessThanOrEqual(FRAMES_MAX);
    expect(most.bytes).toBeLessThanOrEqual(BYTES_MAX);
    const { dropped } = network.direct.backlog(slow);
    expect(dropped).toBeGreaterThan(300);
    expect(heard.filter(({ at }) => at === 1)).toHaveLength(1);
    mesh.node(2).network.direct.send(mesh.node(0).id, text('not held up'));
    await untilTrue(() => heard.some(({ bytes, at }) => at === 0 && textOf(bytes) === 'not held up'));
    gate.resolve();
    await untilTrue(
      () => heard.filter(({ at }) => at === 1).length === 600 - network.direct.backlog(slow).dropped,
    );
    expect(heard.filter(({ at }) => at === 1).at(-1)?.bytes[0]).toBe(599 & 255);
  });

  it('queues a bounded number of messages for a peer that is down, and delivers the newest when it returns', async () => {
    await mesh.node(2).network.stop();
    await untilTrue(() => mesh.node(0).network.connected().length === 1);
    const before = mesh.node(0).network.direct.backlog(mesh.node(2).id).dropped;
    for (let index = 0; index < FRAMES_MAX + 10; index += 1) {
      mesh.node(0).network.direct.send(mesh.node(2).id, text(`away ${index}`));
    }
    expect(mesh.node(0).network.direct.backlog(mesh.node(2).id).frames).toBe(FRAMES_MAX);
    expect(mesh.node(0).network.direct.backlog(mesh.node(2).id).dropped - before).toBe(10);
    const back: string[] = [];
    await mesh.restart(2, (network) => {
      network.direct.onMessage((_from, bytes) => void back.push(textOf(bytes)));
    });
    await untilTrue(() => back.length === FRAMES_MAX);
    expect(back[0]).toBe('away 10');
    expect(back.at(-1)).toBe(`away ${FRAMES_MAX + 9}`);
  });

  it('keeps delivering messages after a handler throws', async () => {
    mesh.node(1).network.direct.onMessage(() => {
      throw new Error('handler');
    });
    mesh.node(0).network.direct.send(mesh.node(1).id, text('one'));
    mesh.node(0).network.direct.send(mesh.node(1).id, text('two'));
    await untilTrue(() => heard.filter(({ at }) => at === 1).length === 2);
    await untilTrue(() => mesh.node(1).log.some(({ event }) => event === 'direct-handler-failed'));
  });

  it('an oversized frame closes the stream, and later messages still arrive', async () => {
    // Give the sender a higher limit than the receiver, so that it can send a frame that the receiver must
    // refuse.
    const other = await Mesh.start(
      2,
      (index) => ({ limits: { directFrameBytesMax: index === 0 ? 5000 : 1000 } }),
      (network, index) => {
        if (index === 1) network.direct.onMessage((from, bytes) => void heard.push({ at: 9, from, bytes }));
      },
    );
    try {
      other.node(0).network.direct.send(other.node(1).id, new Uint8Array(4000));
      await untilTrue(() => other.node(1).log.some(({ fields }) => fields['error'] === 'frame-too-large'));
      await untilTrue(() => {
        other.node(0).network.direct.send(other.node(1).id, text('good'));
        return heard.some(({ bytes }) => textOf(bytes) === 'good');
      });
      expect(heard.every(({ bytes }) => bytes.byteLength < 1000)).toBe(true);
    } finally {
      await other.stop();
    }
  });
});

describe('transactions forwarded to a proposer', () => {
  it('does not reach a member whose new key has not connected yet, and reports it as down', async () => {
    const mesh = await Mesh.start(2);
    try {
      const [{ network }, { id }] = [mesh.node(0), mesh.node(1)];
      await untilTrue(() => network.forwarding.reaches(id));
      const peerId = await peerIdFromSeed(new Uint8Array(32));
      mesh.members = mesh.members.with(1, { id, peerId, addresses: [] });
      const events: unknown[] = [];
      network.onPeer((...event) => void events.push(event));
      network.membersChanged();
      expect([network.connected(), network.forwarding.reaches(id)]).toEqual([[], false]);
      await untilTrue(() => events.length > 0);
      expect(events).toEqual([[id, 'down']]);
    } finally {
      await mesh.stop();
    }
  });

  it('sends transactions on a separate stream, and only to connected members that support the protocol', async () => {
    const heard: string[] = [];
    const mesh = await Mesh.start(2, undefined, (network) => {
      network.direct.onMessage((_from, bytes) => void heard.push(textOf(bytes)));
      // The handler never finishes the first message.
      network.forwarding.onMessage(() => new Promise(() => void heard.push('transactions')));
    });
    try {
      const [{ network }, other] = [mesh.node(0), mesh.node(1)];
      await untilTrue(() => network.forwarding.reaches(other.id));
      for (let i = 0; i < 40; i += 1) network.forwarding.send(other.id, new Uint8Array(500_000));
      await untilTrue(() => heard.length > 0);
      network.direct.send(other.id, text('vote'));
      await untilTrue(() => heard.includes('vote'));
      expect(heard).toEqual(['transactions', 'vote']);
      expect(network.forwarding.backlog(other.id).bytes).toBeLessThanOrEqual(2 << 20);
      await other.network.stop();
      await untilTrue(() => !network.forwarding.reaches(other.id));
      network.forwarding.send(other.id, text('waits'));
      // The same member, running an earlier release.
      const earlier = await mesh.stranger({ seed: other.peerSeed });
      await earlier.dial(multiaddr(`${network.addresses()[0]}/p2p/${network.peerId}`));
      await untilTrue(() => network.forwarding.backlog(other.id).frames === 0);
      expect([network.connected(), network.forwarding.reaches(other.id)]).toEqual([[other.id], false]);
    } finally {
      await mesh.stop();
    }
  });
});
