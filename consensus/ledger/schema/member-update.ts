/** Updates of a member that keep its id: a new node key, new addresses or new administrators. */
import {
  ADMINISTRATORS_MAX,
  INSTITUTIONS_MAX,
  NODE_KEY_CHANGES_MAX,
  OPEN_UPDATES_MAX,
  SUSPENDED_ADMINISTRATORS_MAX,
} from '../bounds.ts';
import {
  idShape,
  listShape,
  objectShape,
  oneOf,
  publicKeysShape,
  ShapeError,
  type Given,
  type Shape,
  type ValueOf,
} from '../shape.ts';
import { at, type EntryOf, type Get } from './entry.ts';
import {
  BALLOT_BYTES_MAX,
  ballotFields,
  countShape,
  idOrNull,
  nodeFields,
  signatureShape,
  timeShape,
  type Id,
} from './field.ts';
import { kind, type BodyOf } from './kind.ts';
import { RULES } from './rule-versions.ts';

const { validatorKey, sealKey } = nodeFields;

/**
 * Printable ASCII only, so that each character is one byte and the institution's entry stays within its size
 * limit.
 */
const asciiShape =
  (lengthMax: number): Shape<string> =>
  (value, field) => {
    if (typeof value !== 'string' || value.length > lengthMax || !/^[!-~]+$/.test(value))
      throw new ShapeError(field);
    return value;
  };
const peerId = asciiShape(128);
/** The node no longer has its previous key, and so cannot open the shares that were sealed to it. */
const isLost = oneOf([true, false]);

const CHANGE_SHAPES = {
  'node-key': objectShape({
    kind: oneOf(['node-key']),
    validatorKey,
    sealKey,
    peerId,
    isLost,
    /** Signed with the new validator key. See `signNodeKeyChange`. */
    signature: signatureShape,
  }),
  addresses: objectShape({ kind: oneOf(['addresses']), addresses: listShape(asciiShape(256), 1, 8) }),
  administrators: objectShape({
    kind: oneOf(['administrators']),
    appoint: listShape(publicKeysShape, 1, ADMINISTRATORS_MAX),
    /** The administrators who are being replaced. */
    suspend: listShape(idShape, 0, ADMINISTRATORS_MAX),
  }),
};
type ChangeKind = keyof typeof CHANGE_SHAPES;
/** The change that an update makes to a member. */
export type MemberChange<K extends ChangeKind = ChangeKind> = Given<ValueOf<(typeof CHANGE_SHAPES)[K]>>;

const changeKindShape = oneOf(Object.keys(CHANGE_SHAPES) as ChangeKind[]);
const change: Shape<ValueOf<(typeof CHANGE_SHAPES)[ChangeKind]>> = (value, field) =>
  CHANGE_SHAPES[changeKindShape((value as { kind?: unknown } | null)?.kind, field)](value, field);

const terms = { by: ['administrator'], since: RULES.memberUpdates } as const;

export const MEMBER_UPDATE_KINDS = {
  'membership.update': kind({ ...terms, body: { institution: idShape, change } }),
  'membership.object': kind({ ...terms, priority: true, objection: true, body: { proposal: idShape } }),
  'membership.finish': kind({ ...terms, body: { proposal: idShape } }),
};
export type MembershipUpdateBody = BodyOf<(typeof MEMBER_UPDATE_KINDS)['membership.update']>;

export const MEMBER_UPDATE_STATE = {
  memberUpdate: at<[proposal: Id]>('member-update', 1).holds(BALLOT_BYTES_MAX, {
    id: idShape,
    institution: idShape,
    change,
    /** The proposer's vote comes first. */
    voices: ballotFields.voices,
    /** Block time at which the waiting period ends. */
    finishFromMs: timeShape,
    openUntilMs: timeShape,
    status: oneOf(['open', 'decided', 'stopped']),
    /**
     * The person who stopped the update or, while it is open, the suspended administrator who disputes it.
     */
    objectedBy: idOrNull,
  }),
  /** Every open update. Closed updates are dropped with the next proposal. */
  recentUpdates: at<[]>('recent-updates', 0).holds(INSTITUTIONS_MAX * OPEN_UPDATES_MAX * 40, {
    ids: listShape(idShape, 1, INSTITUTIONS_MAX * OPEN_UPDATES_MAX),
  }),
  /** Every replaced node key, oldest first. `epoch` is the first epoch without that key. */
  formerNodeKeys: at<[]>('former-node-keys', 0).holds(
    NODE_KEY_CHANGES_MAX * 640,
    {
      keys: listShape(
        objectShape({
          institution: idShape,
          validatorKey,
          peerId: nodeFields.peerId,
          epoch: countShape,
          isLost,
        }),
        1,
        NODE_KEY_CHANGES_MAX,
      ),
    },
    2,
  ),
  /**
   * Changes to an institution's administrators since it joined. Applicants use this to choose whom to seal
   * their profiles to.
   */
  administrators: at<[institution: Id]>('administrators', 1).holds(32 * 1024, {
    added: listShape(publicKeysShape, 0, ADMINISTRATORS_MAX),
    suspended: listShape(idShape, 0, SUSPENDED_ADMINISTRATORS_MAX),
  }),
};
/** A proposal to update a member. */
export type MemberUpdate = EntryOf<typeof MEMBER_UPDATE_STATE.memberUpdate>;
export type FormerNodeKey = EntryOf<typeof MEMBER_UPDATE_STATE.formerNodeKeys>['keys'][number];
export const readMemberUpdate = MEMBER_UPDATE_STATE.memberUpdate.read;

export const readRecentUpdates = (get: Get): readonly Id[] =>
  MEMBER_UPDATE_STATE.recentUpdates.read(get)?.ids ?? [];

export const readFormerNodeKeys = (get: Get): readonly FormerNodeKey[] =>
  MEMBER_UPDATE_STATE.formerNodeKeys.read(get)?.keys ?? [];

export const readAdministratorChanges = (
  get: Get,
  institution: Id,
): EntryOf<typeof MEMBER_UPDATE_STATE.administrators> =>
  MEMBER_UPDATE_STATE.administrators.read(get, institution) ?? { added: [], suspended: [] };
