import { linkOf, recordIdOf, toHex, utf8, type CID } from '#crypto';
import {
  decodeTransaction,
  readKitSerial,
  readNextSequence,
  readNonce,
  signTransaction,
  storedHashOf,
  type Transaction,
} from '#consensus/ledger';
import type { PhrClient } from '#client/sdk';
import type { FakeNetwork } from './fake-network.ts';
import { signReceipts } from './fake-responses.ts';

/**
 * Anchors the nonces that the attacker saw in somebody's records, with their headers or with junk, for a
 * patient. Dishonest holders sign the receipts.
 */
export function squatNonces(
  network: FakeNetwork,
  attacker: PhrClient,
  patient: Uint8Array,
  seen: readonly { readonly nonce: Uint8Array; readonly header?: CID }[],
): { code: string } | undefined {
  const get = (key: Uint8Array): Uint8Array | undefined => network.state.get(key);
  const { id, sign } = attacker.keys;
  const next = readNextSequence(get, patient, id);
  const records = seen.map(({ nonce, header }, i) => {
    const bytes = utf8(`nothing under ${toHex(nonce)}`);
    const junk = linkOf('dag-cbor', bytes);
    network.blocks.set(junk.toString(), bytes);
    return { nonce, header: header ?? junk, sequence: next + i, previous: null, tags: [] };
  });
  const named = records.map(({ nonce, header }) => ({ recordId: recordIdOf(patient, id, nonce), header }));
  const stored = storedHashOf(network.chainId, patient, named);
  const receipts = signReceipts(network.backend, stored, network.nodes.slice(0, 3));
  const transaction: Transaction = {
    version: 1,
    chainId: network.chainId,
    sender: id,
    nonce: readNonce(get, id),
    expiresAtHeight: network.height + 100,
    kind: 'record.anchor',
    body: { patient, records, receipts, kitSerial: readKitSerial(get, patient) },
  };
  return network.commit([signTransaction(network.backend, transaction, sign.secretKey)]);
}

/**
 * An attacker who sees pending anchors and commits their nonces and headers first, with himself as the
 * patient. He does so for the first `times` anchors.
 */
export function frontRunAnchors(network: FakeNetwork, attacker: PhrClient, times: number): { taken: number } {
  const seen = { taken: 0 };
  const commit = network.commit.bind(network);
  network.commit = (transactions) => {
    for (const wire of transactions) {
      const { kind, sender, body } = decodeTransaction(wire).transaction;
      if (kind !== 'record.anchor' || toHex(sender) === toHex(attacker.keys.id) || seen.taken === times)
        continue;
      seen.taken += 1;
      const refused = squatNonces(network, attacker, attacker.keys.id, body.records);
      if (refused) throw new Error(refused.code);
    }
    return commit(transactions);
  };
  return seen;
}
