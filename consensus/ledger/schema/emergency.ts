/** Emergency access. An emergency's id is the hash of the transaction that requested it. */
import { EMERGENCY_LIFETIME_MS_MAX, REVIEWS_MAX, RUNNING_EMERGENCIES_MAX } from '../bounds.ts';
import { idShape, integerShape, listShape, objectShape, oneOf, orNull, type ValueOf } from '../shape.ts';
import { at, type EntryOf } from './entry.ts';
import {
  countShape,
  heightOrNull,
  heightShape,
  idOrNull,
  linkOrNull,
  SMALL,
  timeShape,
  type Id,
} from './field.ts';
import { itsPatient, kind } from './kind.ts';
import { RULES } from './rule-versions.ts';

/** HL7 v3 PurposeOfUse codes: emergency treatment, break the glass and disaster. The details are in the sealed text. */
export const EMERGENCY_REASONS = ['ETREAT', 'BTG', 'DISASTER'] as const;
export type EmergencyReason = (typeof EMERGENCY_REASONS)[number];
export const EMERGENCY_VERDICTS = ['justified', 'not-justified'] as const;
export type EmergencyVerdict = (typeof EMERGENCY_VERDICTS)[number];
export const EMERGENCY_STATUSES = ['requested', 'open', 'ended'] as const;

const requestFields = {
  reason: oneOf(EMERGENCY_REASONS),
  text: linkOrNull,
  /** A salted commitment to the text. */
  textCommitment: idShape,
  /** Counted from the countersignature, in block time. */
  lifetimeMs: integerShape(1, EMERGENCY_LIFETIME_MS_MAX),
};
const reviewFields = { verdict: oneOf(EMERGENCY_VERDICTS), text: linkOrNull };

/**
 * Number of the patient's records that the emergency summary covers. `sharing` is the deposit that opens the
 * summary.
 */
const coverageFields = { sharing: idShape, byPeople: countShape, byDevices: countShape };

export const EMERGENCY_KINDS = {
  'emergency.confirm': kind({
    by: ['patient', 'doctor', 'staff'],
    since: RULES.currentSummary,
    body: { patient: idShape, ...coverageFields },
  }),
  'emergency.request': kind({
    by: ['doctor'],
    priority: true,
    body: { patient: idShape, ...requestFields },
    about: itsPatient,
  }),
  'emergency.countersign': kind({ by: ['administrator'], priority: true, body: { emergency: idShape } }),
  'emergency.end': kind({
    by: ['patient', 'doctor', 'administrator'],
    priority: true,
    body: { emergency: idShape },
  }),
  'emergency.review': kind({
    by: ['patient', 'administrator', 'auditor'],
    body: { emergency: idShape, ...reviewFields },
    about: ({ sender, body }, get): Id => readEmergency(get, body.emergency)?.patient ?? sender,
  }),
};

/** One review of an emergency that has ended. */
const reviewShape = objectShape({
  by: idShape,
  /** The institution that the reviewer represents; null for the patient or a guardian. */
  home: idOrNull,
  ...reviewFields,
  height: heightShape,
});

export const EMERGENCY_STATE = {
  /** `status` does not reflect expiry. Use `emergencyPhase` for the current phase. */
  emergency: at<[id: Id]>('emergency', 1).holds(2 * SMALL, {
    id: idShape,
    patient: idShape,
    doctor: idShape,
    /** The only deposit that this emergency can open. */
    sharing: idShape,
    ...requestFields,
    height: heightShape,
    timeMs: timeShape,
    status: oneOf(EMERGENCY_STATUSES),
    countersignedBy: idOrNull,
    countersignedHeight: heightOrNull,
    /** The block time at which the emergency expires; null before the countersignature. */
    expiresAtMs: orNull(timeShape),
    endedBy: idOrNull,
    endedHeight: heightOrNull,
    /** Oldest first. Each institution, each guardian and the patient can add at most one. */
    reviews: listShape(reviewShape, 0, REVIEWS_MAX),
  }),
  /** The newest emergency of a doctor for a patient. */
  emergencyFor: at<[patient: Id, doctor: Id]>('emergency-for', 2).holdsId(),
  /** The emergencies that can delay the renewal of a patient's deposit; see `holdsDeposit`. */
  runningEmergencies: at<[patient: Id]>('running-emergencies', 1).holds(RUNNING_EMERGENCIES_MAX * 40, {
    /** The emergencies that were waiting or open when this entry was written. */
    ids: listShape(idShape, 0, RUNNING_EMERGENCIES_MAX),
    /** Block time of the first request under the current deposit. */
    firstRequestMs: orNull(timeShape),
  }),
  /** The newest `emergency.confirm`; an erasure removes it. */
  summaryCoverage: at<[patient: Id]>('summary-coverage', 1).holds(128, {
    ...coverageFields,
    height: heightShape,
  }),
};
export type Emergency = EntryOf<typeof EMERGENCY_STATE.emergency>;
export type EmergencyReview = ValueOf<typeof reviewShape>;
export const readEmergency = EMERGENCY_STATE.emergency.read;
export const readEmergencyFor = EMERGENCY_STATE.emergencyFor.read;
export type SummaryCoverage = EntryOf<typeof EMERGENCY_STATE.summaryCoverage>;
export const readSummaryCoverage = EMERGENCY_STATE.summaryCoverage.read;
export const readRunningEmergencies = EMERGENCY_STATE.runningEmergencies.read;
