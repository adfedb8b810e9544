/**
 * The threshold keys of the network (SCHEME 12), numbered from 1. Their sealed shares are in the state, not in linked blocks:
 * a lost share can cost patients their records, so the ledger and a node's key must be enough to restore it.
 */
import { NETWORK_SHARE_BOX_BYTES, SEAL_PUBLIC_KEY_BYTES } from '#crypto';
import { INSTITUTIONS_MAX, STATE_VALUE_BYTES_MAX } from '../bounds.ts';
import { bytesShape, idShape, listShape, objectShape, orNull } from '../shape.ts';
import { at, type EntryOf } from './entry.ts';
import {
  commitmentsShape,
  countShape,
  heightShape,
  seatShape,
  SMALL,
  thresholdShape,
  type Id,
} from './field.ts';
import { kind } from './kind.ts';
import { RULES } from './rule-versions.ts';

const idsShape = listShape(idShape, 1, INSTITUTIONS_MAX);
const sealShape = bytesShape(SEAL_PUBLIC_KEY_BYTES);
const boxShape = bytesShape(NETWORK_SHARE_BOX_BYTES);
/** One box for each of the epoch's members, in the same order. */
const boxesShape = listShape(boxShape, 1, INSTITUTIONS_MAX);
const dealerShape = objectShape({ id: idShape, index: seatShape, signPublicKey: idShape });
const publicFields = {
  number: countShape,
  /** The public key, K in SCHEME 12. */
  publicKey: idShape,
  /** The emergency service's X-Wing key. */
  seal: sealShape,
};

export const NETWORK_KEY_KINDS = {
  /** A member's contribution to a new key, or a holder's share of an existing key, dealt to the members of the epoch. */
  'key.deal': kind({
    by: ['node'],
    since: RULES.networkKey,
    body: {
      number: countShape,
      epoch: countShape,
      commitments: commitmentsShape,
      boxes: boxesShape,
      newKey: orNull(objectShape({ lock: idShape, proof: bytesShape(64) })),
    },
  }),
  /**
   * A member confirms that these deals, named by their transactions in the ledger's order, give it a share. Naming only some
   * of the deals that have settled is a complaint against the other dealers.
   */
  'key.confirm': kind({
    by: ['node'],
    since: RULES.networkKey,
    body: {
      number: countShape,
      epoch: countShape,
      deals: idsShape,
      /** Null once the key exists. */
      newKey: orNull(objectShape({ lock: idShape, seal: sealShape })),
    },
  }),
};

export const NETWORK_KEY_STATE = {
  /** The public parts of the newest settled key, which are all that a writer needs. */
  newestNetworkKey: at<[]>('newest-network-key', 0).holds(SMALL, publicFields, 2),
  networkKey: at<[number: number]>('network-key', 1).holds(
    4 * SMALL,
    {
      ...publicFields,
      id: idShape,
      /** H(id, z). */
      lock: idShape,
      createdEpoch: countShape,
      /** The epoch whose members hold the shares. This field and those below change with each re-sharing. */
      epoch: countShape,
      sharesHeight: heightShape,
      threshold: thresholdShape,
      commitments: commitmentsShape,
      deals: idsShape,
      holders: idsShape,
      confirmedBy: idsShape,
    },
    16,
  ),
  /** A holder's boxes from the deals that settled. */
  keyShare: at<[number: number, holder: Id]>('key-share', 2).holds(STATE_VALUE_BYTES_MAX, {
    parts: listShape(
      objectShape({ dealer: dealerShape, commitments: commitmentsShape, lock: idShape, box: boxShape }),
      1,
      INSTITUTIONS_MAX,
    ),
    /** The dealers whose boxes the holder has declared invalid. */
    accused: listShape(idShape, 0, INSTITUTIONS_MAX),
  }),
  /**
   * A creation or re-sharing in progress. It is removed with its deals when it settles, or when dealing
   * begins for a later epoch.
   */
  keyDealing: at<[number: number]>('key-dealing', 1).holds(STATE_VALUE_BYTES_MAX, {
    epoch: countShape,
    deals: idsShape,
    dealers: idsShape,
    /** Each member's latest confirmation; `digest` is the hash of its body. */
    confirmations: listShape(
      objectShape({ node: idShape, deals: idsShape, digest: idShape }),
      0,
      INSTITUTIONS_MAX,
    ),
  }),
  keyDeal: at<[transaction: Id]>('key-deal', 1).holds(STATE_VALUE_BYTES_MAX, {
    dealer: dealerShape,
    commitments: commitmentsShape,
    lock: idShape,
    boxes: boxesShape,
  }),
};
export type NetworkKey = EntryOf<typeof NETWORK_KEY_STATE.networkKey>;
export type KeyDealing = EntryOf<typeof NETWORK_KEY_STATE.keyDealing>;
export const readNewestNetworkKey = NETWORK_KEY_STATE.newestNetworkKey.read;
export const readNetworkKey = NETWORK_KEY_STATE.networkKey.read;
