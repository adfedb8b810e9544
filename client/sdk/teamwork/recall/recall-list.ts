/** What a recall asks for, and the list that answers it. */
import type { ConditionMatch, MeasuredValue } from '#client/clinical';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { PatientName } from '../teams/patient-name.ts';

/** The argument of `client.recall`. A patient with the condition is listed if any of the limits applies, or she has no result. */
export interface RecallQuery {
  /** A name such as `diabetes`, an ICD-10 category or code, or a SNOMED CT code. Separate alternatives with commas. */
  readonly condition: string;
  /** The test or vital sign, as for `chart.latest`. */
  readonly test: string;
  /** The unit of `above` and `below`, which need one. */
  readonly unit?: string | undefined;
  readonly above?: number | undefined;
  readonly below?: number | undefined;
  readonly olderThanMonths?: number | undefined;
  /** Checks only the patients of this team. */
  readonly team?: Uint8Array | undefined;
}

/** Why a patient is listed. `not-compared`: her result is words, a bound, or in a unit that cannot be converted. */
export type RecallReason = 'above' | 'below' | 'old' | 'no-result' | 'not-compared';

/** A patient who is due, or may be. */
export interface RecallRow {
  readonly patient: Uint8Array;
  readonly person: PatientName;
  /** Empty if her chart has no phone number. */
  readonly phone: string;
  readonly condition: ConditionMatch;
  readonly reasons: readonly RecallReason[];
  /** Her latest final result. */
  readonly result?: MeasuredValue;
  /** A doubtful value that may be newer. */
  readonly other?: MeasuredValue;
  /** Set if her chart's sources disagree about whether she has died. */
  readonly mayHaveDied?: true;
  /** Whether a clinician must look at her chart before she is contacted. */
  readonly isDoubtful: boolean;
}

/** A chart that may hide a patient who is due. */
export interface UncheckedChart {
  readonly patient: Uint8Array;
  readonly person: PatientName;
  /**
   * - `no-keys`: the caller cannot read all of it.
   * - `shared`: the caller reads it under a share, whose `grant` is given. A recall opens no shares.
   * - `incomplete`: some of its entries did not open. She also has a row if the others show that she is due.
   * - `failed`: it did not open.
   */
  readonly reason: 'no-keys' | 'shared' | 'incomplete' | 'failed';
  readonly grant?: Uint8Array;
}

/** A recall list, or as much of it as is known yet. */
export interface RecallProgress {
  /** In name order. */
  readonly rows: readonly RecallRow[];
  readonly unchecked: readonly UncheckedChart[];
  /** The number of patients who have been looked at, of `total`. */
  readonly done: number;
  /** Undefined while a new device is still loading a long list of patients. */
  readonly total: number | undefined;
  /** How many of their charts were opened. The others were unchanged, or could not be checked. */
  readonly opened: number;
}

/** The result of `client.recall`. */
export interface RecallList extends RecallProgress {
  readonly total: number;
  /** Whether every chart was checked. */
  readonly complete: boolean;
  /** The rows and then the unchecked charts, for a spreadsheet. */
  readonly csv: string;
}

/** The options of `client.recall`. */
export interface RecallOptions extends CallOptions {
  /** Gets the list so far, after every few charts. */
  readonly onPartial?: ((list: RecallProgress) => void) | undefined;
}
