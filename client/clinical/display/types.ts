import type { Phrase } from './phrase.ts';

/** The kind of statement that a resource makes. */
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
 * `excluded`: looked for and not found, or refuted. `not-done`: not given, taken or carried out. `void`:
 * entered in error, or an older version.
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

/** The clinical time at its original precision; never the time at which the network recorded it. */
export interface DisplayTime {
  /** FHIR dates; null if unknown. */
  readonly start: string | null;
  readonly end: string | null;
  /** Set for a period that has not ended, which is shown with `since`. */
  readonly isOpen?: boolean;
  /** An age or free text, if there is no date, e.g. `at 47 years`. */
  readonly text: Phrase | null;
}

/** A named component of a finding. */
export interface DisplayPart {
  readonly name: Phrase;
  readonly value: Phrase;
  readonly flags: readonly ResultFlag[];
}

/** The display form of a resource, as plain data. `renderDisplayLine` turns it into text. */
export interface ResourceDisplay {
  /** The FHIR type. */
  readonly type: string;
  readonly kind: DisplayKind;
  readonly standing: DisplayStatus;
  /** The subject; null if it is the patient. */
  readonly about: Phrase | null;
  /** Labels shown before the statement, which may reverse its meaning: `Planned`, `Do not`, `Suspected`. */
  readonly labels: readonly Phrase[];
  readonly statement: Phrase;
  /** Side, severity, criticality, preliminary and the like: always printed with the statement. */
  readonly qualifiers: readonly Phrase[];
  /** The main value; '' if there is none. */
  readonly value: Phrase;
  readonly parts: readonly DisplayPart[];
  /** Free-text notes. */
  readonly note: Phrase;
  /** Flags of the main value; components have their own. */
  readonly valueFlags: readonly ResultFlag[];
  /** Flags of the value and all components together. */
  readonly flags: readonly ResultFlag[];
  /** Set if a result, or a part of it, was not checked for urgent values. */
  readonly unchecked?: UncheckedReason;
  readonly time: DisplayTime | null;
  /**
   * False for a physiologically impossible value, which is shown with a marker and never as the latest value.
   */
  readonly isBelieved: boolean;
  /**
   * False if an unknown modifier may change the meaning. The resource is then shown with a warning and not
   * otherwise used.
   */
  readonly isSafe: boolean;
}
