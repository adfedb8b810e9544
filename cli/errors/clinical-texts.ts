import { exceededLimit, limitText, type RecordsError, type RecordsErrorCode } from '#client/clinical';
import type { ErrorHelp } from './error-help.ts';

export const RECORDS_ERROR_TEXTS: Readonly<Record<RecordsErrorCode, ErrorHelp>> = {
  'not-json': ['The file is not UTF-8 or not JSON.', 'Check that it was copied whole, and its format.'],
  'too-large': [
    'The file exceeds a limit of size or depth.',
    'Export less at a time, or keep the file as it is with "phr upload".',
  ],
  'not-a-bundle': [
    'The JSON is no FHIR Bundle, or a part of it is no FHIR resource.',
    'Choose the right --format; a file with a resource a line is ndjson.',
  ],
  ambiguous: [
    'A member is named twice where one meaning is needed.',
    'Ask whoever made the file: two programs could read two contents in it.',
  ],
  'profile-violated': [
    'A resource that was to be written does not fit its FHIR profile.',
    'Correct what was entered; nothing was written.',
  ],
  'unit-unknown': [
    'The unit is not one of this measure.',
    'Use a UCUM unit of the measure, such as Cel or [degF].',
  ],
  implausible: ['The value is not one that a living person has.', 'Check the value and its unit.'],
  'format-unknown': [
    'No records can be read from this file.',
    'To keep it as a document, use "phr upload", or import the folder that it is in. Records are read from FHIR, CDA, Apple Health and tables.',
  ],
  'breaks-off': [
    'The file breaks off in the middle. What came before was taken.',
    'Get the file again, whole, and give the same command: what is there already is not stored twice.',
  ],
  'file-damaged': [
    'The compressed file is damaged or incomplete. Nothing in it was stored.',
    'Download or export the file again.',
  ],
  'no-table': [
    'The file is text, but no table with headings.',
    'Save it as CSV from the program that made it, with its headings.',
  ],
  'no-time-column': [
    'No column of the table says when something was measured.',
    'Name the column with --column "its heading=time", or add a column with the date.',
  ],
  'no-measure-column': [
    'No column of the table holds a measure that is known here.',
    'Name the column with --column "its heading=heart rate", or "its heading=test name" if it names the test of each row. "phr import --help" lists the measures.',
  ],
  'nothing-found': [
    'Nothing in the file could be taken, so nothing was stored.',
    'The lines above say why, and which option mends it.',
  ],
  'somebody-else': [
    'The file is about several people, and none of them is known to be the patient. Nothing of it was stored.',
    'Check whose record this is. If the records belong there, say whose with --about, as the lines above do.',
  ],
  'checkpoint-mismatch': [
    'The checkpoint belongs to another file, or the file was changed.',
    'Give the same file again, or remove the checkpoint to start again.',
  ],
};

/** What is wrong with a file and what to do. The API shares some of these codes, with other meanings. */
export function explainRecordsError(error: Pick<RecordsError, 'code' | 'facts'>): string {
  const [meaning, action] = RECORDS_ERROR_TEXTS[error.code];
  const { limit } = exceededLimit(error);
  return `${limit === undefined ? meaning : `The file ${limitText(limit)}.`} ${action}`;
}
