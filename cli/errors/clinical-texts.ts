import {
  AlikeRowsError,
  exceededLimit,
  limitText,
  RECORDS_ERROR_TEXTS,
  type RecordsError,
} from '#client/clinical';

/** Explains a problem with a file, and its fix. The API uses some of the same codes with other meanings. */
export function explainRecordsError(error: Pick<RecordsError, 'code' | 'facts'>): string {
  const [meaning, action] = RECORDS_ERROR_TEXTS[error.code];
  const { limit } = exceededLimit(error);
  const where = error instanceof AlikeRowsError ? ` Line numbers: ${error.places()}.` : '';
  return `${limit === undefined ? meaning : `The file ${limitText(limit)}.`}${where} ${action}`;
}
