/** What happened to a patient's data: complete, because the count of its lines is in the state as well. */
import { idShape, listShape, oneOf, orNull, type Given } from '../shape.ts';
import { at, type EntryOf, type Get } from './entry.ts';
import { heightShape, idOrNull, SMALL, timeShape, type Id } from './field.ts';
import { REPORT_ACTIONS } from './grant.ts';
import { TRANSACTION_KINDS } from './kinds.ts';
import { LIST, readCount } from './list.ts';

export const AUDIT_STATE = {
  /** An item of the list `audit`. */
  audit: at<[patient: Id, position: number]>('audit/item', 2).holds(SMALL, {
    kind: oneOf(TRANSACTION_KINDS),
    height: heightShape,
    timeMs: timeShape,
    transaction: idShape,
    actor: idShape,
    /** Person, doctor, device or delegate whom it is about, when that is not the actor. */
    subject: idOrNull,
    grant: idOrNull,
    request: idOrNull,
    records: listShape(idShape, 0, 64),
    /** The action that a client reported; `card` if the patient's card consented; `bar` if a team was barred. */
    action: orNull(oneOf([...REPORT_ACTIONS, 'card', 'bar'])),
  }),
  auditCount: LIST.audit.count,
};
export type AuditLine = Given<EntryOf<typeof AUDIT_STATE.audit>>;
export const readAudit = AUDIT_STATE.audit.read;

export const readAuditCount = (get: Get, patient: Id): number => readCount(get, 'audit', patient);
