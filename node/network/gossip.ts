import { TopicValidatorResult, type GossipSub, type Message } from '@chainsafe/libp2p-gossipsub';
import type { PeerId } from '@libp2p/interface';
import type { NetworkContext } from './membership.ts';
import { NetworkError } from './network-error.ts';
import type { GossipValidator, GossipVerdict, NetworkGossip } from './network.ts';
import { errorName } from '../runtime/logger.ts';

const RESULT: Record<GossipVerdict, TopicValidatorResult> = {
  accept: TopicValidatorResult.Accept,
  ignore: TopicValidatorResult.Ignore,
  reject: TopicValidatorResult.Reject,
};

/** Gossip on a fixed set of topics. A message is forwarded only after its validator has accepted it. */
export class MemberGossip implements NetworkGossip {
  readonly #init: NetworkContext;
  readonly #topics: ReadonlySet<string>;
  readonly #validators = new Map<string, { validate: GossipValidator; bytesMax: number | undefined }>();
  #pubsub: GossipSub | undefined;

  constructor(topics: readonly string[], init: NetworkContext) {
    this.#init = init;
    this.#topics = new Set(topics);
  }

  start(pubsub: GossipSub): void {
    this.#pubsub = pubsub;
    for (const topic of this.#validators.keys()) this.#attach(pubsub, topic);
  }

  stop(): void {
    this.#pubsub = undefined;
  }

  async publish(topic: string, bytes: Uint8Array): Promise<void> {
    this.#assertTopic(topic);
    const bytesMax = this.#bytesMax(topic);
    if (bytes.byteLength > bytesMax) {
      throw new NetworkError('frame-too-large', { facts: { bytes: bytes.byteLength, bytesMax } });
    }
    if (this.#pubsub === undefined) throw new NetworkError('not-started');
    await this.#pubsub.publish(topic, bytes);
  }

  subscribe(topic: string, validate: GossipValidator, bytesMax?: number): void {
    this.#assertTopic(topic);
    if (this.#validators.has(topic)) throw new NetworkError('protocol-taken', { facts: { topic } });
    this.#validators.set(topic, { validate, bytesMax });
    if (this.#pubsub !== undefined) this.#attach(this.#pubsub, topic);
  }

  #attach(pubsub: GossipSub, topic: string): void {
    // Set the validator first, so that no message arrives on a subscription without one.
    pubsub.topicValidators.set(topic, async (peer, message) => this.#validate(topic, peer, message));
    pubsub.subscribe(topic);
  }

  async #validate(topic: string, peer: PeerId, message: Message): Promise<TopicValidatorResult> {
    const member = this.#init.membership.ofPeer(peer);
    const validate = this.#validators.get(topic)?.validate;
    if (member === undefined || validate === undefined) return TopicValidatorResult.Ignore;
    if (message.data.byteLength > this.#bytesMax(topic)) return TopicValidatorResult.Reject;
    try {
      const verdict = await validate(member.node, message.data);
      if (verdict === 'reject') this.#init.logger.debug({ topic, peer: member.key }, 'gossip-rejected');
      return RESULT[verdict];
    } catch (error) {
      // A bug or an unforeseen message. It is not forwarded, and does not lower the peer's score.
      this.#init.logger.warn({ topic, peer: member.key, error: errorName(error) }, 'gossip-validator-failed');
      return TopicValidatorResult.Ignore;
    }
  }

  #bytesMax(topic: string): number {
    return this.#validators.get(topic)?.bytesMax ?? this.#init.limits.gossipBytesMax;
  }

  #assertTopic(topic: string): void {
    if (!this.#topics.has(topic)) throw new NetworkError('topic-unknown', { facts: { topic } });
  }
}
