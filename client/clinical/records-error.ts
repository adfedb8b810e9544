import { CodedError } from '#base';

/** Every way in which clinical data from outside, or authored here, can be wrong. */
export const RECORDS_ERROR_CODES = [
  /** Not UTF-8, or not JSON. */
  'not-json',
  /** Larger or nested deeper than the bound that the message's facts name. */
  'too-large',
  /** JSON, but not a FHIR Bundle with resources. */
  'not-a-bundle',
  /** A member name occurs twice where one meaning is needed: two readers could see two contents. */
  'ambiguous',
  /** A resource that we author does not fit its profile. */
  'profile-violated',
  /** A unit that the table cannot convert to the one of the sign. */
  'unit-unknown',
  /** A value that no working sensor reports of a living person, or no value at all. */
  'implausible',
  /** A file to import is not of the format that it was said to be, or breaks off. */
  'format-unknown',
  /** A file ends, or stops to make sense, in the middle. */
  'breaks-off',
  /** A compressed file is incomplete, or does not match its checksums. */
  'file-damaged',
  /** Text without columns where a table was expected. */
  'no-table',
  /** A table without a column for the time, or without one for a measure that is known. */
  'no-time-column',
  'no-measure-column',
  /** A whole file out of which nothing came. */
  'nothing-found',
  /** All that a file holds is about somebody who is not the patient, and nobody said that it belongs there. */
  'somebody-else',
  /** A checkpoint belongs to another file, or the file was changed before it. */
  'checkpoint-mismatch',
] as const;
export type RecordsErrorCode = (typeof RECORDS_ERROR_CODES)[number];

/** Facts are positions, counts and bounds: never content, for content is a patient's data. */
export class RecordsError extends CodedError<RecordsErrorCode, Readonly<Record<string, string | number>>> {
  override readonly name = 'RecordsError';
  constructor(code: RecordsErrorCode, facts: Record<string, string | number> = {}, options?: ErrorOptions) {
    super(code, { facts, cause: options?.cause });
  }
}
