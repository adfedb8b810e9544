/** Tags are fixed when a record is written, so the subcodes of an ICD-10 category are matched on the opened Conditions. */
import { toHex } from '#crypto';
import { icdCodesOf, isWithinIcd, parseIcdCode } from '#client/clinical';
import { uniqueBy } from '../../network/collections.ts';
import { parseRecordResource } from '../../records/store/versions.ts';
import { completenessOf, searchGaps } from './gaps.ts';
import type { ChartQuery, Reading } from './read-current.ts';

/** Searches as `read` does, and adds the Conditions with a subcode of a code in the query's text. */
export async function readWithSubcodes(
  read: (query: ChartQuery) => Promise<Reading>,
  query: ChartQuery,
): Promise<Reading> {
  const exact = await read(query);
  const {
    limit = Infinity,
    fullText: _text,
    wordForms: _forms,
    type = 'Condition',
    text = '',
    ...scope
  } = query;
  const words = text.split(/\s+/);
  const codeIn = (word: string): string | undefined => (/[:|]/.test(word) ? parseIcdCode(word) : undefined);
  const codes = words.flatMap((word) => codeIn(word) ?? []);
  if (type !== 'Condition' || codes.length === 0) return exact;
  const rest = words.filter((word) => codeIn(word) === undefined).join(' ');
  const conditions = await read({ ...scope, type, text: rest });
  const within = conditions.records.filter((record) =>
    codes.every((code) => isWithinIcd(icdCodesOf(parseRecordResource(record)?.['code']), [code])),
  );
  const records = uniqueBy([...exact.records, ...within], ({ hit }) => toHex(hit.recordId));
  return {
    ...exact,
    records: records.slice(0, limit),
    ...completenessOf(exact.missing, conditions.missing, searchGaps({ complete: records.length <= limit })),
  };
}
