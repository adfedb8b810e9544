/** Delegations: the request for one, the grant, and each access under it. */
import { GRANT_NONCE_BYTES, GRANT_REKEYS_MAX, RECORD_SLOTS_MAX } from '#crypto';
import { ACCESS_ITEMS_MAX, REPORT_RECORDS_MAX, STATE_VALUE_BYTES_MAX, TIME_MS_MAX } from '../bounds.ts';
import { bytesShape, idShape, integerShape, linkShape, listShape, objectShape, oneOf } from '../shape.ts';
import { at } from './entry.ts';
import type { EntryOf } from './entry.ts';
import {
  boxesShape,
  heightOrNull,
  heightShape,
  holderFields,
  idOrNull,
  linkOrNull,
  rekeysShape,
  SMALL,
  thresholdShape,
  timeShape,
} from './field.ts';
import type { Id } from './field.ts';
import { itsPatient, kind } from './kind.ts';
import type { BodyOf } from './kind.ts';

export const REQUEST_STATUSES = ['open', 'refused', 'granted'] as const;
export const REPORT_ACTIONS = ['open', 'search', 'export', 'print'] as const;
export type ReportAction = (typeof REPORT_ACTIONS)[number];

/** SCHEME 5: exactly `threshold` commitments a rekey. */
const grantFields = {
  patient: idShape,
  delegate: idShape,
  nonce: bytesShape(GRANT_NONCE_BYTES),
  threshold: thresholdShape,
  rekeys: rekeysShape,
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
      shares: boxesShape,
      terms: linkShape,
      termsCommitment: idShape,
      expiresAtMs: integerShape(1, TIME_MS_MAX),
      request: idOrNull,
    },
    about: itsPatient,
  }),
  'grant.revoke': kind({ by: ['patient', 'doctor'], priority: true, body: { grant: idShape } }),
  'access.request': kind({ by: ['doctor', 'researcher'], body: { grant: idShape, ...accessFields } }),
  'access.search': kind({ by: ['doctor', 'researcher'], body: { grant: idShape } }),
  'access.report': kind({
    by: ['patient', 'doctor'],
    body: {
      patient: idShape,
      records: listShape(idShape, 0, REPORT_RECORDS_MAX),
      action: oneOf(REPORT_ACTIONS),
    },
    orWith: {
      /** Makes it a late report: when the access happened, by the sender's clock. */
      accessedAtMs: integerShape(1, TIME_MS_MAX),
    },
  }),
};
export type GrantCreateBody = BodyOf<(typeof GRANT_KINDS)['grant.create']>;
export type AccessRequestBody = BodyOf<(typeof GRANT_KINDS)['access.request']>;
export type AccessItem = AccessRequestBody['items'][number];

export const GRANT_STATE = {
  request: at<[transaction: Id]>('request', 1).holds(SMALL, {
    id: idShape,
    patient: idShape,
    from: idShape,
    to: idShape,
    message: linkOrNull,
    status: oneOf(REQUEST_STATUSES),
    /** The grant that answered it. */
    grant: idOrNull,
    reason: linkOrNull,
    height: heightShape,
    timeMs: timeShape,
  }),
  /** The open request of one person for one patient. */
  openRequest: at<[patient: Id, from: Id]>('open-request', 2).holdsId(),
  /** What a proxy, a delegate and a patient need of a grant. A re-sharing never changes the constants of its rekeys. */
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
export type GrantRequest = EntryOf<typeof GRANT_STATE.request>;
export type Grant = EntryOf<typeof GRANT_STATE.grant>;
export type Access = EntryOf<typeof GRANT_STATE.access>;
export const readRequest = GRANT_STATE.request.read;
export const readOpenRequest = GRANT_STATE.openRequest.read;
export const readGrant = GRANT_STATE.grant.read;
export const readAccess = GRANT_STATE.access.read;
