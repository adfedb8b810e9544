import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gossipsub, type GossipSub } from '@chainsafe/libp2p-gossipsub';
import { noise } from '@chainsafe/libp2p-noise';
import { identify, type Identify } from '@libp2p/identify';
import type { Libp2p } from '@libp2p/interface';
import { tcp } from '@libp2p/tcp';
import { yamux } from '@libp2p/yamux';
import { createLibp2p } from 'libp2p';
import { generateKeyPairFromSeed } from '@libp2p/crypto/keys';
import { linkOf, type CID } from '#crypto';
import { createNetwork } from '../../node/network/create-network.ts';
import { peerIdFromSeed } from '../../node/network/peer-key.ts';
import type { Network, NetworkInit, NetworkMember } from '../../node/network/network.ts';
import { openBlockstore, type DurableBlockstore } from '#storage';
import type { Logger } from '../../node/runtime/logger.ts';
import { untilTrue } from '../until.ts';

export const TOPIC = 'phr/test';

export interface LogLine {
  readonly level: string;
  readonly event: string;
  readonly fields: Record<string, unknown>;
}

export function recordingLogger(lines: LogLine[]): Logger {
  const at =
    (level: string) =>
    (fields: Record<string, unknown>, event: string): void =>
      void lines.push({ level, event, fields });
  return { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') };
}

export interface MeshNode {
  readonly id: Uint8Array;
  readonly peerSeed: Uint8Array;
  readonly blockstore: DurableBlockstore;
  readonly blockDirectory: string;
  readonly log: LogLine[];
  network: Network;
}

/** Members that all run in this process, on loopback ports that the system chooses. */
export class Mesh {
  readonly nodes: MeshNode[] = [];
  members: NetworkMember[] = [];
  readonly #directory = mkdtempSync(join(tmpdir(), 'phr-mesh-'));
  readonly #extra: Libp2p[] = [];

  /**
   * @param configure returns extra options for the node with this index
   * @param prepare registers handlers before the node starts
   */
  static async start(
    size: number,
    configure: (index: number) => Partial<NetworkInit> = () => ({}),
    prepare: (network: Network, index: number, node: MeshNode) => void = () => undefined,
  ): Promise<Mesh> {
    const mesh = new Mesh();
    await mesh.#startNodes(size, configure, prepare);
    await untilTrue(() => mesh.nodes.every(({ network }) => network.connected().length === size - 1));
    return mesh;
  }

  /** Like `start`, for members that learn each other's addresses later. */
  static async unconnected(
    size: number,
    configure: (index: number) => Partial<NetworkInit>,
    prepare: (network: Network) => void,
  ): Promise<Mesh> {
    const mesh = new Mesh();
    await mesh.#startNodes(size, configure, prepare);
    return mesh;
  }

  /**
   * Members in a line, each knowing only its neighbours, so that a message reaches the end only by
   * forwarding.
   */
  static async line(
    size: number,
    prepare: (network: Network, index: number) => void,
    configure: (index: number) => Partial<NetworkInit> = () => ({}),
  ): Promise<Mesh> {
    const mesh = new Mesh();
    const neighbours = (index: number): NetworkMember[] =>
      mesh.members.filter((_, at) => Math.abs(at - index) <= 1);
    await mesh.#startNodes(
      size,
      (index) => ({ ...configure(index), members: () => neighbours(index) }),
      prepare,
    );
    const degree = (index: number): number => (index === 0 || index === size - 1 ? 1 : 2);
    await untilTrue(() =>
      mesh.nodes.every(({ network }, index) => network.connected().length === degree(index)),
    );
    return mesh;
  }

  async #startNodes(
    size: number,
    configure: (index: number) => Partial<NetworkInit>,
    prepare: (network: Network, index: number, node: MeshNode) => void,
  ): Promise<void> {
    for (let index = 0; index < size; index += 1) {
      const peerSeed = new Uint8Array(randomBytes(32));
      const id = new Uint8Array(randomBytes(32));
      const blockDirectory = join(this.#directory, `blocks-${index}`);
      const blockstore = await openBlockstore(blockDirectory);
      this.members = [...this.members, { id, peerId: await peerIdFromSeed(peerSeed), addresses: [] }];
      const log: LogLine[] = [];
      const network = await this.#create({ peerSeed, id, blockstore, log }, configure(index));
      const node = { id, peerSeed, blockstore, blockDirectory, log, network };
      this.nodes.push(node);
      prepare(network, index, node);
      await network.start();
      this.#setAddresses(index, network.addresses());
    }
  }

  node(index: number): MeshNode {
    const node = this.nodes[index];
    if (node === undefined) throw new Error(`no node ${index}`);
    return node;
  }

  /** Starts a new host for a stopped node, with the same identity, blocks and port. */
  async restart(index: number, prepare: (network: Network) => void = () => undefined): Promise<void> {
    const node = this.node(index);
    const listen = this.members[index]?.addresses ?? [];
    node.network = await this.#create(node, { listen });
    prepare(node.network);
    await node.network.start();
  }

  removeMember(index: number): void {
    const { id } = this.node(index);
    this.members = this.members.filter((member) => member.id !== id);
    for (const { network } of this.nodes) network.membersChanged();
  }

  /** A libp2p host that is not a member, but is compatible with our hosts. */
  async stranger(
    options: { seed?: Uint8Array } = {},
  ): Promise<Libp2p<{ pubsub: GossipSub; identify: Identify }>> {
    const host = await createLibp2p({
      ...(options.seed === undefined
        ? {}
        : { privateKey: await generateKeyPairFromSeed('Ed25519', options.seed) }),
      addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
      transports: [tcp()],
      connectionEncrypters: [noise()],
      streamMuxers: [yamux()],
      services: {
        identify: identify(),
        pubsub: gossipsub({ globalSignaturePolicy: 'StrictNoSign', allowPublishToZeroTopicPeers: true }),
      },
    });
    this.#extra.push(host);
    return host;
  }

  async stop(): Promise<void> {
    await Promise.all(this.#extra.map(async (host) => host.stop()));
    await Promise.all(this.nodes.map(async ({ network }) => network.stop()));
    await Promise.all(this.nodes.map(async ({ blockstore }) => blockstore.close()));
    rmSync(this.#directory, { recursive: true, force: true });
  }

  async #create(
    node: Pick<MeshNode, 'peerSeed' | 'id' | 'blockstore' | 'log'>,
    extra: Partial<NetworkInit>,
  ): Promise<Network> {
    return createNetwork({
      peerSeed: node.peerSeed,
      self: node.id,
      blockstore: node.blockstore,
      isPinned: () => false,
      listen: ['/ip4/127.0.0.1/tcp/0'],
      members: () => this.members,
      topics: [TOPIC],
      logger: recordingLogger(node.log),
      authorizeBlock: () => true,
      ...extra,
      limits: { keepIntervalMs: 50, keepBackoffMsMax: 400, ...extra.limits },
    });
  }

  #setAddresses(index: number, addresses: string[]): void {
    this.members = this.members.map((member, at) => (at === index ? { ...member, addresses } : member));
  }
}

/** Waits briefly, so that pending timers can run. */
export async function nextTimerTurn(): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  setTimeout(resolve, 5);
  await promise;
}

export function randomBlock(length = 2000): { cid: CID; bytes: Uint8Array } {
  const bytes = new Uint8Array(randomBytes(length));
  return { cid: linkOf('raw', bytes), bytes };
}

export function text(value: string): Uint8Array {
  return new TextEncoder().encode(value);
}

export function textOf(bytes: Uint8Array): string {
  return new TextDecoder().decode(bytes);
}

export async function captureRejection(work: Promise<unknown>): Promise<unknown> {
  return work.then(
    () => undefined,
    (error: unknown) => error,
  );
}
