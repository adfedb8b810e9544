/** Watches the votes that nodes hand to the network, because a node that has forgotten a vote cannot report it. */
import { decodeMessage, type SignedVote } from '#consensus/pbft';
import { decodePeerMessage } from '#node/consensus/messages.ts';
import type { ConsensusTransport } from '#node/consensus/ports.ts';
import { currentProcess, type Host } from './platform/event-loop.ts';

const listeners = new WeakMap<Host, (vote: SignedVote) => void>();

/** Calls `listener` for each vote that a node on this machine sends. It may be another node's, which it passes on. */
export const onVoteSent = (host: Host, listener: (vote: SignedVote) => void): void =>
  void listeners.set(host, listener);

function observe(bytes: Uint8Array): Uint8Array {
  const process = currentProcess();
  const message = decodePeerMessage(bytes);
  if (message.kind === 'vote' && process?.isAlive)
    listeners.get(process.host)?.(decodeMessage(message.message).vote);
  return bytes;
}

/** platform/source-patches.ts puts this between each node's consensus and its network. */
const observedTransport = (transport: Required<ConsensusTransport>): Required<ConsensusTransport> => ({
  send: (to, bytes) => transport.send(to, observe(bytes)),
  broadcast: (bytes, except) => transport.broadcast(observe(bytes), except),
  isCongested: (to) => transport.isCongested(to),
  onMessage: (handler) => transport.onMessage(handler),
});
Object.assign(globalThis, { observedTransport });
