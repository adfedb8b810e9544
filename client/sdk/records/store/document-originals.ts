import { equalBytes } from '#crypto';
import { xmlOriginalsOf } from '#client/clinical';
import type { Hit } from '../search/search.ts';
import type { OpenedRecord } from './open-record.ts';
import { tryParseResource } from './resource-record.ts';
import { originalOf } from './refiled.ts';

/** A document that is a directive is filed with the conditions too. */
const DOCUMENT_CATEGORIES = ['document', 'condition'];

/**
 * Finds the Binary records that hold the XML of the CDA documents among `records`, so that summaries can quote them.
 *
 * A Binary has no keywords of its own, and opening all of them would download every scan and photo. An import writes the
 * original next to its document, so this picks the writer's nearest Binary on either side. A summary counts a document
 * whose original is not among them as not read.
 *
 * @param search runs a search of the same patient's records; it is not called when there is no such document
 */
export async function findDocumentOriginals(
  records: readonly OpenedRecord[],
  search: (query: { categories: readonly string[]; anyOf: readonly string[] }) => Promise<readonly Hit[]>,
): Promise<Hit[]> {
  const documents = records.filter(
    (record) =>
      DOCUMENT_CATEGORIES.includes(record.hit.compartment.category) &&
      xmlOriginalsOf(tryParseResource(record) ?? {}).length > 0,
  );
  if (documents.length === 0) return [];
  const found = await search({ categories: DOCUMENT_CATEGORIES, anyOf: ['type:binary'] });
  const binaries = found
    .map((hit) => ({ ...originalOf(hit), hit }))
    .toSorted((a, b) => a.sequence - b.sequence);
  const nearest = documents.flatMap(({ hit }) => {
    const { writer, sequence } = originalOf(hit);
    const own = binaries.filter((binary) => equalBytes(binary.writer, writer));
    return [own.find((one) => one.sequence > sequence), own.findLast((one) => one.sequence < sequence)];
  });
  return [...new Set(nearest)].flatMap((one) => one?.hit ?? []);
}
