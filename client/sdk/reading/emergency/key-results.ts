import { throwUnreachable } from '../../network/transport/on-demand.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { mayListOtherResults } from './summary-document.ts';

/** Prepares opened records for a reader who must see no results but the key ones. See `withoutOtherResults`. */
export async function withKeyResultsOnly(records: readonly OpenedRecord[]): Promise<readonly OpenedRecord[]> {
  if (!records.some(mayListOtherResults)) return records;
  const { withoutOtherResults } = await import('./other-results.ts').catch(throwUnreachable);
  return records.map((record) => (mayListOtherResults(record) ? withoutOtherResults(record) : record));
}
