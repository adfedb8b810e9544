/**
 * Alerts about urgent values: the patient's consent, open notices, limits and acknowledgements. The ledger
 * holds no clinical values.
 */
import {
  ACKNOWLEDGE_RECORDS_MAX,
  LIMIT_BOXES_MAX,
  MAILED_DOCTORS_MAX,
  NOTICES_MAX,
  SILENCE_HOURS_MAX,
} from '../bounds.ts';
import { idShape, integerShape, linkShape, listShape, objectShape, oneOf, orNull } from '../shape.ts';
import { at, type EntryOf, type Get } from './entry.ts';
import { heightShape, idOrNull, SMALL, timeShape, type Id } from './field.ts';
import { itsPatient, kind } from './kind.ts';
import { RULES } from './rule-versions.ts';

const consentShape = oneOf([true, false]);
const limitsFields = {
  /** The record of the patient's own limits; null while the defaults apply. */
  record: idOrNull,
  /**
   * Hours without a record after which a device counts as silent. 0 means never, and null means the clients' default.
   */
  silenceHours: orNull(integerShape(0, SILENCE_HOURS_MAX)),
  /** A sealed copy of the limits for each device, since devices cannot open the record. */
  boxes: listShape(objectShape({ device: idShape, box: linkShape }), 0, LIMIT_BOXES_MAX),
};

export const ALERT_KINDS = {
  /** Whether an anchor may tell the nodes that a record is urgent, so that they send e-mail. */
  'alert.consent': kind({
    by: ['patient', 'doctor'],
    alsoBy: { roles: ['staff'], since: RULES.noticesAtEnrolment },
    since: RULES.alerts,
    body: { patient: idShape, isOn: consentShape },
  }),
  'alert.limits': kind({
    by: ['patient', 'doctor', 'staff'],
    since: RULES.alerts,
    body: { patient: idShape, ...limitsFields },
    about: itsPatient,
  }),
  /** A node reports that its mail server accepted an email to these doctors about the patient's open notices. */
  'alert.mailed': kind({
    by: ['node'],
    since: RULES.alerts,
    body: { patient: idShape, doctors: listShape(idShape, 1, MAILED_DOCTORS_MAX) },
  }),
  'alert.acknowledge': kind({
    by: ['doctor', 'staff'],
    since: RULES.alerts,
    body: { patient: idShape, records: listShape(idShape, 1, ACKNOWLEDGE_RECORDS_MAX) },
  }),
};

export const ALERT_STATE = {
  notices: at<[patient: Id]>('notices', 1).holds(2 * SMALL, {
    isOn: consentShape,
    /** Urgent records that nobody has acknowledged, oldest first. */
    open: listShape(objectShape({ record: idShape, height: heightShape, timeMs: timeShape }), 0, NOTICES_MAX),
    /** Doctors who were sent an e-mail since `open` was last empty. */
    mailed: listShape(objectShape({ doctor: idShape, timeMs: timeShape }), 0, MAILED_DOCTORS_MAX),
  }),
  limits: at<[patient: Id]>('limits', 1).holds(SMALL + LIMIT_BOXES_MAX * 96, {
    ...limitsFields,
    /** The person who sealed the boxes. */
    by: idShape,
    height: heightShape,
  }),
  acknowledgement: at<[record: Id]>('acknowledgement', 1).holds(96, {
    /** The first doctor who acknowledged the record, and when. */
    doctor: idShape,
    timeMs: timeShape,
    /**
     * Time of the latest acknowledgement. A device's last record is acknowledged again if the device then
     * goes silent.
     */
    lastMs: timeShape,
  }),
};
export type Notices = EntryOf<typeof ALERT_STATE.notices>;
export type LimitsEntry = EntryOf<typeof ALERT_STATE.limits>;
export type Acknowledgement = EntryOf<typeof ALERT_STATE.acknowledgement>;
export const readLimits = ALERT_STATE.limits.read;
export const readAcknowledgement = ALERT_STATE.acknowledgement.read;

export const readNotices = (get: Get, patient: Id): Notices =>
  ALERT_STATE.notices.read(get, patient) ?? { isOn: false, open: [], mailed: [] };
