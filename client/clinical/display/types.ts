import type { Phrase } from './phrase.ts';

/** What kind of statement a resource makes. */
export type DisplayKind =
  | 'allergy'
  | 'condition'
  | 'measurement'
  | 'drug'
  | 'act'
  | 'order'
  | 'plan'
  | 'family'
  | 'document'
  | 'person'
  | 'device'
  | 'alert'
  | 'other';

/**
 * `excluded`: looked for and not there, or refuted. `not-done`: was not given, taken or carried out. `void`: entered in
 * error, or an older version.
 */
export type DisplayStatus = 'current' | 'ended' | 'planned' | 'proposed' | 'not-done' | 'excluded' | 'void';

/** `critical` is the urgent level: the laboratory marked the value as critical, or it is past the patient's urgent limits. */
export type ResultFlag = 'critical' | 'high' | 'low' | 'abnormal' | 'above-therapeutic' | 'below-therapeutic';

/** Why a value was not compared with urgent limits. DATA.md explains each reason. */
export type UncheckedReason =
  | 'test'
  | 'specimen'
  | 'value'
  | 'unit'
  | 'bound'
  | 'limits'
  | 'age'
  | 'flag'
  | 'range'
  | 'date'
  | 'implausible';

/** When, as precise as it was written; never the time of recording on the network. */
export interface DisplayTime {
  /** FHIR dates; null when it does not say. */
  readonly start: string | null;
  readonly end: string | null;
  /** A period that has not ended: `since`. */
  readonly isOpen?: boolean;
  /** An age or words, when that is all: `at 47 years`. */
  readonly text: Phrase | null;
}

/** One part of a finding, by its name. */
export interface DisplayPart {
  readonly name: Phrase;
  readonly value: Phrase;
  readonly flags: readonly ResultFlag[];
}

/** What a person reads of a resource; `lineText` prints it. Plain data. */
export interface ResourceDisplay {
  /** The FHIR type. */
  readonly type: string;
  readonly kind: DisplayKind;
  readonly standing: DisplayStatus;
  /** Null: the patient herself. */
  readonly about: Phrase | null;
  /** What stands before the statement and may turn it around: `Planned`, `Do not`, `Suspected`. */
  readonly labels: readonly Phrase[];
  readonly statement: Phrase;
  /** Side, severity, criticality, preliminary and the like: always printed with the statement. */
  readonly qualifiers: readonly Phrase[];
  /** '' when there is none. */
  readonly value: Phrase;
  readonly parts: readonly DisplayPart[];
  /** What somebody wrote beside it. */
  readonly note: Phrase;
  /** Of the value itself; parts have their own. */
  readonly valueFlags: readonly ResultFlag[];
  /** Of value and parts together. */
  readonly flags: readonly ResultFlag[];
  /** Set if a result, or a part of it, was not checked for urgent values. */
  readonly unchecked?: UncheckedReason;
  readonly time: DisplayTime | null;
  /** False: a value that no living person has. Shown with a mark, never as the newest. */
  readonly isBelieved: boolean;
  /** False: a modifier that we do not know may turn it around. Shown with a warning, used for nothing. */
  readonly isSafe: boolean;
}
