import { EXTRACT_CATEGORIES, LIST_CATEGORIES, planExtracts } from '#client/clinical';
import { unlogged, type CallOptions } from '../../network/transport/call-options.ts';
import type { Hit } from '../../records/search/search.ts';
import { entryIdOf } from '../../records/store/refiled.ts';
import { buildDisplayContext, parseRecordResource } from '../../records/store/versions.ts';
import { readKeyPart } from '../checkpoint/key-records.ts';
import type { ChartContext } from '../entries/context.ts';

/**
 * The lists of which documents outside a share say more. From rules version 6, extracts make up for those.
 * @param left the records of the shared categories that are outside its months
 */
export async function listsLeftInDocuments(
  { client, records: chart, now }: Pick<ChartContext, 'client' | 'records' | 'now'>,
  categories: readonly string[],
  left: readonly Hit[],
  options: CallOptions,
): Promise<string[]> {
  if (!LIST_CATEGORIES.some((name) => categories.includes(name))) return [];
  const patient = await chart.source.patient(options);
  if ((await client.records.marks({ patient, withEvidence: false }, options)).isInForce) return [];
  const documents = categories.includes('document')
    ? left.filter(({ compartment }) => compartment.category === 'document')
    : (await chart.find({ categories: ['document'], isByPeople: true }, options)).hits;
  if (documents.length === 0) return [];
  const { records, complete } = await readKeyPart(chart, { part: 'key' }, unlogged(options));
  if (!complete) return [...LIST_CATEGORIES];
  const ids = new Set(documents.map(entryIdOf));
  const outside = new Set(records.filter(({ hit }) => ids.has(entryIdOf(hit))).map(parseRecordResource));
  return planExtracts(buildDisplayContext(records, undefined, { nowMs: now() }), () => false)
    .filter(({ sources: [document] }) => outside.has(document))
    .map(({ section }) => EXTRACT_CATEGORIES[section]);
}
