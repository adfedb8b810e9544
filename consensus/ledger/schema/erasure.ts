/**
 * Erasures with an objection period: those requested by a guardian, or by an account that administrators
 * recovered.
 */
import { ERASE_RECORDS_MAX, ERASURE_REQUEST_LIFETIME_MS, ERASURE_REQUESTS_MAX } from '../bounds.ts';
import { idShape, listShape, objectShape, orNull, type ValueOf } from '../shape.ts';
import { at, type Get } from './entry.ts';
import { heightShape, timeShape, type Id } from './field.ts';
import { kind } from './kind.ts';
import { RULES } from './rule-versions.ts';

/** Null means the patient's whole account. */
const recordsShape = orNull(listShape(idShape, 1, ERASE_RECORDS_MAX));

export const ERASURE_KINDS = {
  'erasure.request': kind({
    by: ['patient'],
    since: RULES.objections,
    body: { patient: idShape, records: recordsShape },
  }),
  /** Cancels every open request about the patient. */
  'erasure.cancel': kind({
    by: ['patient', 'doctor'],
    since: RULES.objections,
    priority: true,
    objection: true,
    body: { patient: idShape },
  }),
};

const requestShape = objectShape({
  by: idShape,
  records: recordsShape,
  height: heightShape,
  timeMs: timeShape,
});
export type ErasureRequest = ValueOf<typeof requestShape>;

export const ERASURE_STATE = {
  erasureRequests: at<[patient: Id]>('erasure-requests', 1).holds(
    ERASURE_REQUESTS_MAX * (128 + ERASE_RECORDS_MAX * 34),
    { requests: listShape(requestShape, 1, ERASURE_REQUESTS_MAX) },
  ),
};

/** Requests that were neither carried out nor cancelled, and have not lapsed at `timeMs`; oldest first. */
export const readErasureRequests = (get: Get, patient: Id, timeMs: number): ErasureRequest[] =>
  (ERASURE_STATE.erasureRequests.read(get, patient)?.requests ?? []).filter(
    (request) => timeMs < request.timeMs + ERASURE_REQUEST_LIFETIME_MS,
  );
