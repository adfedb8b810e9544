import { exceededLimit, limitText, RECORDS_ERROR_TEXTS, type RecordsError } from '#client/clinical';

/** Explains a problem with a file, and its fix. The API uses some of the same codes with other meanings. */
export function explainRecordsError(error: Pick<RecordsError, 'code' | 'facts'>): string {
  const [meaning, action] = RECORDS_ERROR_TEXTS[error.code];
  const { limit } = exceededLimit(error);
  const { lines } = error.facts;
  const where = error.code === 'resembles-removed' ? ` Line numbers: ${lines}.` : '';
  return `${limit === undefined ? meaning : `The file ${limitText(limit)}.`}${where} ${action}`;
}
