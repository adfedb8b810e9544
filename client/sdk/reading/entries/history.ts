/** All versions of one entry. */
import { fromHex, toHex } from '#crypto';
import { ClientError } from '#node/api';
import type { Hit } from '../../records/search/search.ts';
import { replacedIdsOf, replacesKeyword } from '../../records/search/upheld.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { ChartRecords } from './chart-records.ts';
import { completenessOf, openingGaps, searchGaps } from './gaps.ts';
import { findPossibleVersions } from './find-current.ts';
import type { OpenedRecords } from './source.ts';
import type { Reading } from './read-current.ts';
import {
  areImportedVersions,
  correctionChains,
  currentRecords,
  findCorrections,
  oldestFirst,
  withoutRepeats,
} from '../../records/store/versions.ts';
import { entryIdOf } from '../../records/store/refiled.ts';

type OpenedVersions = OpenedRecords & { readonly hits: Hit[] };

/**
 * Opens every version of the entry with this record id: the current version first, then the rest from newest
 * to oldest.
 * @throws ClientError `not-found`
 */
export async function readHistory(
  chart: ChartRecords,
  id: Uint8Array,
  options: CallOptions,
): Promise<Reading> {
  const found = await chart.source.search({}, options);
  const chains = new Map(
    correctionChains(found.hits).flatMap((chain) => chain.map((hit) => [toHex(hit.recordId), chain])),
  );
  const chainOf = (recordId: Uint8Array): Hit[] => chains.get(toHex(recordId)) ?? [];
  if (chainOf(id).length === 0) throw new ClientError('not-found', { what: 'record' });
  const reached = new Set(found.hits.map((hit) => entryIdOf(hit)));
  const withVersions = async (ids: readonly Uint8Array[]): Promise<OpenedVersions> => {
    const hits = [...new Set(ids.flatMap(chainOf))];
    const opened = await chart.openAvailable(hits.toSorted(oldestFirst).toReversed(), options);
    const hasLostEnd = hits.some(({ amendedBy }) => amendedBy && !reached.has(toHex(amendedBy)));
    const anyOf = hits.map(({ recordId }) => replacesKeyword(recordId));
    const later = hasLostEnd ? (await chart.find({ anyOf, isByPeople: true }, options)).hits : [];
    const unlinked = [
      ...opened.records.flatMap(replacedIdsOf).map((one) => fromHex(one)),
      ...later.map(({ recordId }) => recordId),
    ].filter((one) => chainOf(one).some((hit) => !hits.includes(hit)));
    return unlinked.length === 0 ? { ...opened, hits } : await withVersions([...ids, ...unlinked]);
  };
  const own = await withVersions([id]);
  const candidates = await chart.openAvailable(
    await findPossibleVersions(chart, own.records, options),
    options,
  );
  const imported = candidates.records.filter((other) =>
    own.records.some((one) => areImportedVersions(one, other)),
  );
  const importedIds = imported.map(({ hit }) => hit.recordId);
  const { hits, records: opened, unavailable } = await withVersions([id, ...importedIds]);
  const records = withoutRepeats(opened);
  const corrections = findCorrections(records);
  const current = currentRecords(records).find((record) => !corrections.has(record));
  const { erased } = chart;
  const isCut = hits.some(
    ({ previous }) => previous && !reached.has(toHex(previous)) && !erased.has(toHex(previous)),
  );
  return {
    records: current ? [current, ...records.filter((record) => record !== current)] : records,
    ...completenessOf(
      searchGaps(found),
      searchGaps({ complete: !isCut, gap: chart.share ? 'not-shared' : 'keys-missing' }),
      openingGaps({ unavailable, unreadable: hits.filter((hit) => chart.unreadable.has(hit)) }, candidates),
      await chart.replacedOutOfReach(hits, options),
    ),
  };
}
