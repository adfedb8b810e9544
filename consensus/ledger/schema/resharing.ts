/** Re-sharing moves shares to new members (SCHEME 7). Nodes send these kinds, signed with their validator keys. */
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

/** A grant or deposit, whose shares the members hold and re-share when membership changes. Their ids never collide. */
export type Held = Grant | EmergencySharing;

/** Number of the epoch to whose members the shares go. */
const epoch = integerShape(1, NONCE_MAX);
/** The hashes of deal transactions, in ledger order. */
const deals = listShape(idShape, 1, INSTITUTIONS_MAX);

export const RESHARING_KINDS = {
  /** An old holder re-shares its shares of the grant or deposit `owner` among the members. */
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
  /** A new holder confirms that its boxes from these deals are valid. The number of deals equals the old threshold. */
  'reshare.confirm': kind({ by: ['node'], body: { owner: idShape, epoch, deals } }),
  /** A node reports that it has checked all grants and deposits, and has none left to re-share for this epoch. */
  'reshare.finish': kind({ by: ['node'], since: RULES.sharesMoveFirst, body: { epoch } }),
};

export const RESHARING_STATE = {
  /** A pending re-sharing of a grant or deposit, for the current or an earlier epoch. It is removed when it settles. */
  resharing: at<[owner: Id]>('resharing', 1).holds(STATE_VALUE_BYTES_MAX, {
    owner: idShape,
    epoch: countShape,
    /** The threshold among the new holders. */
    threshold: thresholdShape,
    deals,
    /** Each new holder's latest confirmation. */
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
    /** One list for each rekey or scalar. Emptied when the re-sharing ends. */
    commitments: listShape(commitmentsShape, 0, GRANT_REKEYS_MAX),
    /**
     * In the order of the epoch's members. Emptied when the re-sharing ends, unless this deal was among those that
     * settled.
     */
    boxes: listShape(linkShape, 0, INSTITUTIONS_MAX),
  }),
  reshared: at<[]>('reshared', 0).holds(INSTITUTIONS_MAX * 40, {
    epoch: countShape,
    nodes: listShape(idShape, 0, INSTITUTIONS_MAX),
  }),
};
export type Resharing = EntryOf<typeof RESHARING_STATE.resharing>;
export type Deal = EntryOf<typeof RESHARING_STATE.deal>;
/** A dealer of a grant's or deposit's current shares, with its old share index. */
export type Dealer = Held['dealers'][number];
export const readResharing = RESHARING_STATE.resharing.read;
export const readDeal = RESHARING_STATE.deal.read;

/** The nodes that have sent `reshare.finish` for an epoch. */
export function readReshared(get: Get, number: number): readonly Id[] {
  const known = RESHARING_STATE.reshared.read(get);
  return known?.epoch === number ? known.nodes : [];
}

/** The grant with this id, or the deposit with this id if it is its owner's newest (even if withdrawn). */
export function readHeld(get: Get, id: Id): Held | undefined {
  const depositor = DEPOSIT_STATE.depositor.read(get, id);
  if (depositor === undefined) return readGrant(get, id);
  const deposits = [readSharing(get, depositor), readRecoverySharing(get, depositor)];
  return deposits.find((deposit) => deposit !== undefined && equalBytes(deposit.id, id));
}
