import {
  answerUnlock,
  openUnlockAnswer,
  sealUnlockAnswer,
  concatBytes,
  kdf,
  DOMAIN,
  toHex,
  uint32,
  type NodeKeys,
} from '#crypto';
import {
  membersAt,
  readInstitution,
  readKeyRequest,
  readNetworkKey,
  unlockContextOf,
  readNewestNetworkKey,
  readNonce,
  signTransaction,
  type Bodies,
  type Get,
  type Transaction,
  type TransactionKind,
} from '#consensus/ledger';
import { NetworkKeyDealer, type NetworkKeyStep } from '../../../node/proxy/network-key-dealer.ts';
import { backend, node, type Consortium } from './consortium.ts';

interface Chain {
  readonly chainId: Uint8Array;
  readonly height: number;
  readonly state: { get: Get };
}

export function signAsNode<K extends TransactionKind>(
  { chainId, height, state }: Chain,
  keys: NodeKeys,
  step: { kind: K; body: Bodies[K] },
): Uint8Array {
  const nonce = readNonce((key) => state.get(key), keys.id);
  const transaction = { version: 1, chainId, sender: keys.id, nonce, expiresAtHeight: height + 100, ...step };
  return signTransaction(backend, transaction as Transaction, keys.validator.secretKey);
}

/** A node's real dealer, with the same randomness in every run. */
export function dealerOf({ chainId, height }: Chain, keys: NodeKeys): NetworkKeyDealer {
  let draws = 0;
  const random = (length: number): Uint8Array =>
    kdf(DOMAIN.devnet, concatBytes(keys.id, uint32(height)), [uint32(draws++)], length);
  return new NetworkKeyDealer({ backend: { ...backend, random }, chainId, keys });
}

/**
 * Runs each node's dealer in turn until none has anything left to send. `send` returns 'ok' or the ledger's
 * refusal code.
 */
export function runDealers(
  chain: Chain,
  nodes: readonly NodeKeys[],
  send: (keys: NodeKeys, step: NetworkKeyStep) => string,
): void {
  const dealers = nodes.map((keys) => ({ keys, dealer: dealerOf(chain, keys) }));
  for (let before = -1; before !== chain.height;) {
    before = chain.height;
    for (const { keys, dealer } of dealers) {
      const step = dealer.next((key) => chain.state.get(key), chain.height + 1);
      const result = step === undefined ? 'ok' : send(keys, step);
      if (result !== 'ok') throw new Error(`${step?.kind} by ${toHex(keys.id)}: ${result}`);
    }
  }
}

/** Creates and re-shares whatever keys are due, with all members or those named, and returns the newest key. */
export function settleNetworkKey(
  chain: Consortium,
  names: readonly string[] = membersAt(chain.get, chain.height + 1).map(({ name }) => name),
) {
  runDealers(chain, names.map(node), (keys, step) => chain.apply(signAsNode(chain, keys, step)));
  return readNewestNetworkKey(chain.get)!;
}

/** A holder's signed answer to a committed key request, made with a wrong share unless `share` is given. */
export function unlockEvidence(
  chain: Consortium,
  request: Uint8Array,
  name: string,
  share: Uint8Array = new Uint8Array(32).fill(1),
): Bodies['evidence.unlock'] {
  const entry = readKeyRequest(chain.get, request)!;
  const context = unlockContextOf(chain.chainId, entry, readNetworkKey(chain.get, entry.networkKey)!);
  const { id, validator, seal } = node(name);
  const holder = readInstitution(chain.get, id)!;
  const steady = { ...backend, random: (length: number) => new Uint8Array(length) };
  const made = {
    ...answerUnlock(steady, context, holder.index, share),
    innerKeys: entry.items.map(() => null),
  };
  const box = sealUnlockAnswer(backend, context, made, { id, ...validator }, seal.publicKey);
  const { answer, signature } = openUnlockAnswer(backend, context, holder, seal, box)!;
  return { request, node: id, answer, signature };
}
