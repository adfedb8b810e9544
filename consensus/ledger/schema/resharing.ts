/** How shares move to new members (SCHEME 7). Nodes send these for themselves, signed with their validator keys. */
import { equalBytes, GRANT_REKEYS_MAX } from '#crypto';
import { INSTITUTIONS_MAX, NONCE_MAX, STATE_VALUE_BYTES_MAX } from '../bounds.ts';
import { idShape, integerShape, linkShape, listShape, objectShape } from '../shape.ts';
import { at, type EntryOf, type Get } from './entry.ts';
import {
  boxesShape,
  commitmentsShape,
  countShape,
  seatShape,
  thresholdShape,
  timeShape,
  type Id,
} from './field.ts';
import { kind, type Sent } from './kind.ts';
import { DEPOSIT_STATE, readRecoverySharing, readSharing, type EmergencySharing } from './deposit.ts';
import { readGrant, type Grant } from './grant.ts';
import { RULES } from './rule-versions.ts';

/** What institutions hold shares of, and share again when their set changes. The two never have one id. */
export type Held = Grant | EmergencySharing;

/** Number of the epoch to whose members the shares go. */
const epoch = integerShape(1, NONCE_MAX);
/** Hashes of the transactions of deals, in the order in which the ledger took them. */
const deals = listShape(idShape, 1, INSTITUTIONS_MAX);

export const RESHARING_KINDS = {
  /** An old holder's shares of the grant or deposit `owner`, shared again among the members. */
  'reshare.deal': kind({
    by: ['node'],
    body: {
      owner: idShape,
      epoch,
      /** One list for each rekey of the grant, or scalar of the deposit, for the new threshold. */
      commitments: listShape(commitmentsShape, 1, GRANT_REKEYS_MAX),
      boxes: boxesShape,
    },
    about: ({ sender, body }: Sent<{ owner: Id }>, get: Get): Id =>
      readHeld(get, body.owner)?.patient ?? sender,
  }),
  /** A new holder's word that its boxes of these deals are good: as many as the old threshold. */
  'reshare.confirm': kind({ by: ['node'], body: { owner: idShape, epoch, deals } }),
  /** A node's word that it has gone through all grants and deposits, and none waits for the members of this epoch. */
  'reshare.finish': kind({ by: ['node'], since: RULES.sharesMoveFirst, body: { epoch } }),
};

export const RESHARING_STATE = {
  /** The re-sharing of a grant or deposit that is under way, for the present epoch or one before; gone when it is settled. */
  resharing: at<[owner: Id]>('resharing', 1).holds(STATE_VALUE_BYTES_MAX, {
    owner: idShape,
    epoch: countShape,
    /** Of the new holders. */
    threshold: thresholdShape,
    deals,
    /** Each new holder's newest word about the deals. */
    confirmations: listShape(objectShape({ node: idShape, deals }), 0, INSTITUTIONS_MAX),
  }),
  /** One old holder's deal. */
  deal: at<[transaction: Id]>('deal', 1).holds(STATE_VALUE_BYTES_MAX, {
    id: idShape,
    owner: idShape,
    epoch: countShape,
    node: idShape,
    index: seatShape,
    timeMs: timeShape,
    /** One list a rekey or scalar while the re-sharing is under way; none afterwards. */
    commitments: listShape(commitmentsShape, 0, GRANT_REKEYS_MAX),
    /** In the order of the epoch's members, while the re-sharing is under way; none afterwards. */
    boxes: listShape(linkShape, 0, INSTITUTIONS_MAX),
  }),
  reshared: at<[]>('reshared', 0).holds(INSTITUTIONS_MAX * 40, {
    epoch: countShape,
    nodes: listShape(idShape, 0, INSTITUTIONS_MAX),
  }),
};
export type Resharing = EntryOf<typeof RESHARING_STATE.resharing>;
export type Deal = EntryOf<typeof RESHARING_STATE.deal>;
/** Who shared again what the holders of a grant or deposit have now, with its old share index. */
export type Dealer = Held['dealers'][number];
export const readResharing = RESHARING_STATE.resharing.read;
export const readDeal = RESHARING_STATE.deal.read;

/** The members' nodes that have found nothing left to share again for the members of an epoch. */
export function readReshared(get: Get, number: number): readonly Id[] {
  const known = RESHARING_STATE.reshared.read(get);
  return known?.epoch === number ? known.nodes : [];
}

/** The grant of this id, or the deposit if it is the newest of its person, taken back or not. */
export function readHeld(get: Get, id: Id): Held | undefined {
  const depositor = DEPOSIT_STATE.depositor.read(get, id);
  if (depositor === undefined) return readGrant(get, id);
  const deposits = [readSharing(get, depositor), readRecoverySharing(get, depositor)];
  return deposits.find((deposit) => deposit !== undefined && equalBytes(deposit.id, id));
}
