/** Delegation: requests for access, grants, and each access under a grant. */
import { GRANT_NONCE_BYTES, GRANT_REKEYS_MAX, RECIPIENT_BOX_BYTES, RECORD_SLOTS_MAX } from '#crypto';
import {
  ACCESS_ITEMS_MAX,
  GRANT_EXTENSIONS_MAX,
  GRANT_PARTS_MAX,
  PATIENT_EXTENSIONS_MAX,
  REPORT_RECORDS_MAX,
  RUNNING_GRANTS_MAX,
  STATE_VALUE_BYTES_MAX,
  TIME_MS_MAX,
} from '../bounds.ts';
import {
  bytesShape,
  idShape,
  integerShape,
  linkShape,
  listShape,
  objectShape,
  oneOf,
  orNull,
} from '../shape.ts';
import { at, type EntryOf, type Get } from './entry.ts';
import {
  boxesShape,
  countShape,
  heightOrNull,
  heightShape,
  holderFields,
  idOrNull,
  linkOrNull,
  rekeysShape,
  SMALL,
  thresholdShape,
  timeShape,
  type Id,
} from './field.ts';
import { itsPatient, kind, type BodyOf } from './kind.ts';
import { RULES } from './rule-versions.ts';

export const REQUEST_STATUSES = ['open', 'refused', 'granted'] as const;
export const REPORT_ACTIONS = ['open', 'search', 'export', 'print'] as const;
export type ReportAction = (typeof REPORT_ACTIONS)[number];

/** Each rekey has exactly `threshold` commitments (SCHEME 5). */
const grantFields = {
  patient: idShape,
  delegate: idShape,
  nonce: bytesShape(GRANT_NONCE_BYTES),
  threshold: thresholdShape,
  rekeys: rekeysShape,
};
const sealedFields = { shares: boxesShape, terms: linkShape, termsCommitment: idShape };
const runningFields = {
  /** The grant's scope, sealed to the patient's readers in a fixed-size block. */
  condition: linkShape,
  /** The serial of the newest generation that the first round covers. */
  serial: countShape,
  /** The number of grants in each round. */
  parts: integerShape(1, GRANT_PARTS_MAX),
};
const accessFields = {
  items: listShape(
    objectShape({
      record: idShape,
      slot: integerShape(0, RECORD_SLOTS_MAX - 1),
      rekey: integerShape(0, GRANT_REKEYS_MAX - 1),
    }),
    1,
    ACCESS_ITEMS_MAX,
  ),
  /** A salted commitment. */
  purpose: idShape,
};

export const GRANT_KINDS = {
  'grant.request': kind({
    by: ['doctor', 'researcher'],
    body: { patient: idShape, to: idShape, message: linkOrNull },
    about: itsPatient,
  }),
  'grant.refuse': kind({
    by: ['patient', 'doctor'],
    body: { request: idShape, reason: linkOrNull },
    about: ({ sender, body }, get): Id => readRequest(get, body.request)?.patient ?? sender,
  }),
  'grant.create': kind({
    by: ['patient', 'doctor'],
    body: {
      ...grantFields,
      ...sealedFields,
      expiresAtMs: integerShape(1, TIME_MS_MAX),
      request: idOrNull,
    },
    orWith: { running: objectShape(runningFields) },
    about: itsPatient,
  }),
  /** Adds a grant to a running grant. Any reader may send it. `position` is its index in `RunningGrant.extensions`. */
  'grant.extend': kind({
    by: ['patient', 'doctor', 'staff'],
    since: RULES.runningGrants,
    body: { grant: idShape, position: countShape, ...grantFields, ...sealedFields },
    about: itsPatient,
  }),
  /** Lets the delegate of a running grant write to the record. */
  'grant.treat': kind({
    by: ['patient', 'doctor'],
    since: RULES.treatingShares,
    shownAs: 'grant.extend',
    body: { grant: idShape },
  }),
  'grant.revoke': kind({ by: ['patient', 'doctor'], priority: true, body: { grant: idShape } }),
  'access.request': kind({ by: ['doctor', 'researcher'], body: { grant: idShape, ...accessFields } }),
  'access.search': kind({ by: ['doctor', 'researcher'], body: { grant: idShape } }),
  'access.report': kind({
    by: ['patient', 'doctor', 'staff'],
    body: {
      patient: idShape,
      records: listShape(idShape, 0, REPORT_RECORDS_MAX),
      action: oneOf(REPORT_ACTIONS),
    },
    orWith: {
      /** The time of the access, by the sender's clock. Its presence marks a late report. */
      accessedAtMs: integerShape(1, TIME_MS_MAX),
      /**
       * The recipient of a server's response, encrypted under the patient's keys. With a time, it is also a late
       * report.
       */
      disclosure: objectShape({
        recipient: bytesShape(RECIPIENT_BOX_BYTES),
        accessedAtMs: orNull(integerShape(1, TIME_MS_MAX)),
      }),
    },
  }),
};
export type GrantCreateBody = BodyOf<(typeof GRANT_KINDS)['grant.create']>;
export type AccessRequestBody = BodyOf<(typeof GRANT_KINDS)['access.request']>;
export type AccessItem = AccessRequestBody['items'][number];

export const GRANT_STATE = {
  /** The encrypted recipient of an `access.report`. */
  disclosure: at<[transaction: Id]>('disclosure', 1).holds(SMALL, {
    recipient: bytesShape(RECIPIENT_BOX_BYTES),
  }),
  request: at<[transaction: Id]>('request', 1).holds(SMALL, {
    id: idShape,
    patient: idShape,
    from: idShape,
    to: idShape,
    message: linkOrNull,
    status: oneOf(REQUEST_STATUSES),
    /** The grant that was issued in response. */
    grant: idOrNull,
    reason: linkOrNull,
    height: heightShape,
    timeMs: timeShape,
  }),
  /** The open request of one person for one patient. */
  openRequest: at<[patient: Id, from: Id]>('open-request', 2).holdsId(),
  /**
   * A grant, as proxies, the delegate and the patient need it. A re-sharing never changes its rekeys' constant terms.
   */
  grant: at<[id: Id]>('grant', 1).holds(STATE_VALUE_BYTES_MAX, {
    id: idShape,
    issuer: idShape,
    ...grantFields,
    ...holderFields,
    terms: linkShape,
    termsCommitment: idShape,
    expiresAtMs: timeShape,
    request: idOrNull,
    height: heightShape,
    timeMs: timeShape,
    revokedHeight: heightOrNull,
    revokedBy: idOrNull,
  }),
  /**
   * A grant that follows the patient's key generations. It is made in rounds of `parts` grants, one round for each serial
   * from `serial` on; the grant itself is the first part of the first round, and `extensions` has the rest in order.
   */
  runningGrant: at<[grant: Id]>('running-grant', 1).holds(SMALL + PATIENT_EXTENSIONS_MAX * 40, {
    ...runningFields,
    extensions: listShape(idShape, 0, PATIENT_EXTENSIONS_MAX),
  }),
  /** The running grant to which an extension belongs. */
  extended: at<[extension: Id]>('extended', 1).holdsId(),
  /** A patient's running grants that are not revoked, each with the first serial whose round is not complete. */
  runningGrants: at<[patient: Id]>('running-grants', 1).holds(RUNNING_GRANTS_MAX * 96, {
    grants: listShape(
      objectShape({ grant: idShape, expiresAtMs: timeShape, nextSerial: countShape }),
      0,
      RUNNING_GRANTS_MAX,
    ),
  }),
  /** The running grants that `grant.treat` has marked, with the fields on which the right to treat depends. */
  treating: at<[patient: Id]>('treating', 1).holds(RUNNING_GRANTS_MAX * 192, {
    shares: listShape(
      objectShape({
        grant: idShape,
        issuer: idShape,
        delegate: idShape,
        height: heightShape,
        expiresAtMs: timeShape,
      }),
      0,
      RUNNING_GRANTS_MAX,
    ),
  }),
  /** A committed access request. */
  access: at<[transaction: Id]>('access', 1).holds(2 * SMALL, {
    id: idShape,
    grant: idShape,
    patient: idShape,
    delegate: idShape,
    ...accessFields,
    height: heightShape,
    timeMs: timeShape,
  }),
};
/** The ledger's entry for a request for access. */
export type GrantRequest = EntryOf<typeof GRANT_STATE.request>;
/**
 * The ledger's entry for a grant. It reveals neither categories nor months.
 *
 * Applications need its `id`, the ids of its `patient`, `issuer` and `delegate`, `timeMs`, `expiresAtMs`, and
 * `revokedHeight`, which is null unless it was revoked.
 */
export type Grant = EntryOf<typeof GRANT_STATE.grant>;
export type Access = EntryOf<typeof GRANT_STATE.access>;
export const readRequest = GRANT_STATE.request.read;
export const readOpenRequest = GRANT_STATE.openRequest.read;
/** Decodes the entry `stateKeys.grant(id)`. Returns undefined if there is none. */
export const readGrant = GRANT_STATE.grant.read;
export const readAccess = GRANT_STATE.access.read;
export type RunningGrant = EntryOf<typeof GRANT_STATE.runningGrant>;
export const readRunningGrant = GRANT_STATE.runningGrant.read;

/** A patient's running grants that have not ended at block time `timeMs`. */
export const readRunningGrants = (
  get: Get,
  patient: Id,
  timeMs: number,
): EntryOf<typeof GRANT_STATE.runningGrants>['grants'] =>
  (GRANT_STATE.runningGrants.read(get, patient)?.grants ?? []).filter(
    ({ expiresAtMs }) => timeMs < expiresAtMs,
  );

export type TreatingShare = EntryOf<typeof GRANT_STATE.treating>['shares'][number];

/** The marked grants that have not ended at block time `timeMs`. `treatingShares` says which give a right now. */
export const readTreating = (get: Get, patient: Id, timeMs: number): TreatingShare[] =>
  (GRANT_STATE.treating.read(get, patient)?.shares ?? []).filter(({ expiresAtMs }) => timeMs < expiresAtMs);

/** Whether a running grant may get one more extension in a block with these rules and this time. */
export function hasRoomForExtension(
  get: Get,
  { id, patient }: Pick<Grant, 'id' | 'patient'>,
  { rules, timeMs }: { readonly rules: number; readonly timeMs: number },
): boolean {
  const countOf = (grant: Id): number => readRunningGrant(get, grant)?.extensions.length ?? 0;
  if (countOf(id) < GRANT_EXTENSIONS_MAX) return true;
  if (rules < RULES.lifetimeBounds) return false;
  const all = readRunningGrants(get, patient, timeMs);
  return all.reduce((sum, { grant }) => sum + countOf(grant), 0) < PATIENT_EXTENSIONS_MAX;
}

/** The id of the running grant that an extension belongs to. Any other grant's id is returned unchanged. */
export const readRootGrantId = (get: Get, id: Id): Id => GRANT_STATE.extended.read(get, id) ?? id;

/** A grant and its extensions, given the id of any of them. */
export function readGrantIds(get: Get, id: Id): Id[] {
  const root = readRootGrantId(get, id);
  return [root, ...(readRunningGrant(get, root)?.extensions ?? [])];
}

/** The round and the part that the next extension of a running grant fills. */
export function nextExtensionOf({
  serial,
  parts,
  extensions,
}: Pick<RunningGrant, 'serial' | 'parts'> & { readonly extensions: readonly Id[] }): {
  serial: number;
  part: number;
} {
  const made = extensions.length + 1;
  return { serial: serial + Math.floor(made / parts), part: made % parts };
}
