/** The worklist as applications see it. */
import type { CalendarDate } from '#base';
import type { Phrase, Resource } from '#client/clinical';
import type { HeldSummary } from '../held/held-messages.ts';
import type { PatientName } from '../teams/patient-name.ts';
import type { AlertEpisode } from '../../writing/alerts/alert-list.ts';
import type { TaskItem } from './tasks/items.ts';

/** A patient, and the reason why she is on this clinician's worklist. */
export interface WorkSubject {
  readonly patient: Uint8Array;
  readonly person: PatientName;
  readonly via: 'doctor' | 'cover' | 'team' | 'share';
  /** The share through which to open her chart. */
  readonly grant?: Uint8Array;
  /** Set under a share if no active clinician holds her keys, so that nobody else may see the item. */
  readonly isUnowned?: true;
}

export interface WorkItemBase extends WorkSubject {
  /** Stays the same until the item changes, so an unknown id means that there is something new. */
  readonly id: string;
  /** One line in English, without the patient's name. */
  readonly text: string;
  /** When the value was measured, the appointment starts or the care ends; otherwise since when the item has waited. */
  readonly timeMs: number;
  /** Set if that value or appointment has a date without a time. Show it instead of `timeMs`, which is its start in UTC. */
  readonly date?: CalendarDate;
  readonly isUrgent: boolean;
}

/** An item that `worklist.acknowledge` closes. */
interface Acknowledgeable extends WorkItemBase {
  readonly records: readonly Uint8Array[];
  /** False for a program, and for a colleague who can only read while somebody else cares for the patient. */
  readonly mayAcknowledge: boolean;
}

/** The urgent values of one measure on one side of its limits. */
interface UrgentValue extends Acknowledgeable {
  readonly kind: 'urgent-value';
  /** The worst value as an Observation, and the worst of the `records`. With `episodes`, both are those of the newest. */
  readonly resource: Resource;
  readonly record: Uint8Array;
  /** When the first and the last of the `records` were written. */
  readonly firstMs: number;
  readonly lastMs: number;
  /** The value has been corrected or withdrawn since. */
  readonly isCorrected: boolean;
  /** Set if it is known to have been withdrawn. */
  readonly isWithdrawn?: true;
  /** A vital sign's episodes, newest first. Acknowledging closes them all, and `text` names them all. */
  readonly episodes: readonly AlertEpisode[];
}

/** An urgent value that was announced to the nodes, and that this clinician cannot open. */
interface HiddenValue extends WorkItemBase {
  readonly kind: 'hidden-value';
  readonly reason: 'no-keys' | 'not-shared' | 'unread';
}

/** One patient's results, reports and letters that nobody has filed, normal ones too. Only the `episodes` have been opened. */
interface Results extends Acknowledgeable {
  readonly kind: 'results';
  /** Those of the `records` that are out of range, or that could not be checked and are not shown to be normal. */
  readonly marked: readonly Uint8Array[];
  /** Those of the `records` that are letters or other documents. Nothing has screened them. */
  readonly letters: readonly Uint8Array[];
  readonly categories: readonly string[];
  /** The brief episodes among them, which have ended; see `alerts.setLimits`. */
  readonly episodes: readonly AlertEpisode[];
  /** The shares that hold them, if they are read through shares. */
  readonly grants: readonly Uint8Array[];
  /** When the newest was written. */
  readonly lastMs: number;
}

/**
 * `timeMs` is that of the device's last reading. There are no `records` to acknowledge while that reading waits for review, or if
 * the device has never sent. The latter is listed until it sends or is disconnected.
 */
interface DeviceSilence extends Acknowledgeable {
  readonly kind: 'silent-device';
  readonly device: Uint8Array;
  readonly hasSent: boolean;
  /** Set if the device goes on sending other measures. `timeMs` is then that of its last glucose reading. */
  readonly measure?: 'glucose';
}

/** An appointment from yesterday on, in the current month or one that begins within two days. `beforeDischarge` adds later ones. */
interface Appointment extends WorkItemBase {
  readonly kind: 'appointment';
  readonly what: Phrase;
  readonly aside?: Phrase;
  /** @internal The FHIR date as it was written. A day without a time is the same in every zone. */
  readonly start?: string;
}

/** A device whose permission to write ends at `timeMs`, within 30 days. It is listed until it is extended or disconnected. */
interface DeviceEnding extends WorkItemBase {
  readonly kind: 'device-ending';
  readonly device: Uint8Array;
  readonly hasEnded: boolean;
}

/** The ways in which a team's care can go on. */
export interface CareRenewal {
  readonly team: Uint8Array;
  /** Whether she has a card, with which `carePeriods.admit` renews the care at once. */
  readonly hasCard: boolean;
  /** The approvals that `carePeriods.extend` lacks. Empty once the care has ended, because it cannot be extended then. */
  readonly missingApprovals: readonly ('doctor' | 'administrator' | 'outside-administrator')[];
}

/** A team that is not the clinician's own. */
export interface OtherTeam {
  readonly id: Uint8Array;
  readonly name: string;
}

/**
 * Care that ends within a week: the patient's last, a team's, or a treating share while she has a device. A team's care that
 * lapses without a discharge is then listed for two weeks, for that team and for her home team.
 */
interface CareEnding extends WorkItemBase {
  readonly kind: 'care-ending';
  /** Nobody takes over her open items and her devices' alerts. */
  readonly isLastCare: boolean;
  readonly hasEnded: boolean;
  /** Absent for a cover, a share, a closed record and another team's care. */
  readonly renewal?: CareRenewal;
  /** For the home team: the team whose care has lapsed. */
  readonly otherTeam?: OtherTeam;
}

/** The patient is a closed duplicate whose merge has to be resumed or decided; see `cards.merge`. */
interface OpenMerge extends WorkItemBase {
  readonly kind: 'merge';
}

/** Something that waits for a clinician. Its `kind` determines the other fields. */
export type WorkItem =
  | UrgentValue
  | HiddenValue
  | Results
  | DeviceSilence
  | DeviceEnding
  | Appointment
  | CareEnding
  | OpenMerge
  | TaskItem;

export interface UncheckedPatient extends WorkSubject {
  readonly reason: 'no-keys' | 'failed';
}

/** A clinician's open work. An empty list means "nothing to do" only if it is `complete`. */
export interface Worklist {
  /** The urgent items first, then the oldest. */
  readonly items: readonly WorkItem[];
  /** The patients who may have further items. */
  readonly unchecked: readonly UncheckedPatient[];
  /** The messages that HL7 servers could not file. Absent if no server reports to this clinician or her teams. */
  readonly held?: HeldSummary;
  /** False if a patient is `unchecked`, an urgent message is `held`, or it is not known what is held. */
  readonly complete: boolean;
  /** Set in a list for `onPartial`: the number of patients whose older records have yet to be searched. */
  readonly remaining?: number;
  /** Set for a new member of a team: appointments that were booked before this time may be missing. */
  readonly appointmentsSinceMs?: number;
}
