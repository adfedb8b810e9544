/** Chooses the records of an export. It holds only their hits and ids, because a wearable's records do not fit in memory. */
import { sleep } from '#base';
import { fromHex, toHex } from '#crypto';
import { authorshipOf, deviceStreamOf, isListEntry, rowKeywordOf, versionKeyOf } from '#client/clinical';
import { ClientError } from '#node/api';
import { chunks, uniqueBy } from '../../network/collections.ts';
import type { Hit } from '../../records/search/search.ts';
import { throwIfAborted, type CallOptions } from '../../network/transport/call-options.ts';
import type { ChartRecords } from '../../reading/entries/chart-records.ts';
import { searchEmergency, type EmergencyReading } from '../../reading/entries/emergency-reading.ts';
import { completenessOf, recordGaps, searchGaps, type Completeness } from '../../reading/entries/gaps.ts';
import type { ChartQuery } from '../../reading/entries/read-current.ts';
import { hasSource } from '../../reading/entries/find-current.ts';
import { idKeywordOf, VERSION_KEYWORD } from '../../records/store/version-keywords.ts';
import { entryIdOf } from '../../records/store/refiled.ts';
import {
  currentRecords,
  findCorrections,
  isMalformed,
  isReplaced,
  parseRecordResource,
  separateCorrection,
  withoutRepeatedHits,
  type RecordContent,
} from '../../records/store/versions.ts';
import { withoutRepeatedReadings } from '../../records/store/repeated-readings.ts';
import type { ExportSpool } from './spool.ts';

/** The part of a chart to export. By default it is all that the reader can open. */
export type ExportScope = Pick<ChartQuery, 'categories' | 'months'>;

/** The records selected for an export: the current versions in its scope, all of them already decrypted. */
export interface Selection extends Completeness {
  readonly hits: readonly Hit[];
  readonly load: (hit: Hit) => RecordContent;
  /** Maps each of the patient's corrections to the clinician's entry, by hex record id. */
  readonly corrections: ReadonlyMap<string, string>;
}

export async function selectCurrent(
  chart: ChartRecords,
  scope: ExportScope,
  spool: ExportSpool,
  options: CallOptions,
): Promise<Selection> {
  // A resumed export searches again too, so that it leaves out what was erased or corrected meanwhile.
  const found = await chart.source.search(scope, options);
  const [readable, unreadable, unavailable]: [Hit[], Hit[], Hit[]] = [[], [], []];
  const listTypes = new Set<string>();
  const ids = new Map<string, string>();
  const isNarrowed = (scope.categories ?? scope.months) !== undefined;
  const byResourceKey = new Map<string, Hit[]>();
  const index = (record: RecordContent): void => {
    const resource = parseRecordResource(record);
    if (resource === undefined) return;
    const { hit } = record;
    const [key, corrected] = [versionKeyOf(resource), hit.upheld ? hit.recordId : hit.corrects];
    if (key !== undefined && isListEntry(resource)) listTypes.add(`type:${resource.resourceType}`);
    const imported = record.origin?.corrected ?? record.origin?.correctionOf;
    const names = [key, corrected && toHex(corrected), imported, deviceStreamOf(resource)?.key];
    for (const name of names.filter((one) => one !== undefined)) {
      const namesakes = byResourceKey.get(name);
      if (namesakes) namesakes.push(hit);
      else byResourceKey.set(name, [hit]);
    }
  };
  for await (const record of openUnreplaced(chart, found.hits, { spool, unavailable, unreadable }, options)) {
    (isMalformed(record) ? unreadable : readable).push(record.hit);
    index(record);
    const id = isNarrowed && hasSource(record) && idKeywordOf(parseRecordResource(record));
    if (id && !rowKeywordOf(parseRecordResource(record))) ids.set(entryIdOf(record.hit), id);
  }
  // The import that stopped a prescription or corrected a result may be filed outside the scope.
  const hits = await findOtherVersions(chart, ids, scope.months ? [...listTypes] : [], options);
  if (hits.length > 0) {
    const inside = new Set(found.hits.map(({ recordId }) => toHex(recordId)));
    const outside = hits.filter(({ recordId }) => !inside.has(toHex(recordId)));
    for await (const record of openUnreplaced(chart, outside, { spool, unavailable, unreadable }, options))
      index(record);
  }
  const spooled = loaderOf(spool);
  const roles = await chart.writerRoles([...readable, ...[...byResourceKey.values()].flat()], options);
  const stored = (hit: Hit): RecordContent => ({ ...spooled(hit), writerRole: roles.get(toHex(hit.writer)) });
  const superseded = new Set<Hit>();
  const corrections = new Map<string, string>();
  for (const namesakes of [...byResourceKey.values()].filter(({ length }) => length > 1)) {
    const versions = namesakes.map(stored);
    const current = new Set(withoutRepeatedReadings(currentRecords(versions)));
    for (const record of versions) if (!current.has(record)) superseded.add(record.hit);
    for (const [{ hit }, entry] of findCorrections(versions))
      corrections.set(entryIdOf(hit), entryIdOf(entry.hit));
  }
  const load = (hit: Hit): RecordContent => {
    const corrected = corrections.get(entryIdOf(hit));
    return corrected ? separateCorrection(stored(hit), fromHex(corrected)) : stored(hit);
  };
  return {
    hits: readable.filter((hit) => !superseded.has(hit)),
    load,
    corrections,
    ...completenessOf(
      searchGaps(found),
      (await chart.share?.gapsFor(scope, options)) ?? [],
      recordGaps('unavailable', unavailable),
      recordGaps('unreadable', await chart.unreadable.outstanding(unreadable, options)),
      await chart.replacedOutOfReach(found.hits, options),
    ),
  };
}

/**
 * Finds the possible versions of imports. Of two versions, the one that was stored later has the version keyword.
 * @param ids the id keywords by entry id
 * @param types the keywords of the types whose entries are all candidates
 */
async function findOtherVersions(
  chart: ChartRecords,
  ids: ReadonlyMap<string, string>,
  types: readonly string[],
  options: CallOptions,
): Promise<Hit[]> {
  const find = async (keyword: string, anyOf: readonly string[]): Promise<readonly Hit[]> =>
    anyOf.length === 0
      ? []
      : (await chart.find({ keywords: [keyword], anyOf, isByPeople: true }, options)).hits;
  const later = await find(VERSION_KEYWORD, [...new Set(ids.values())]);
  const earlier = await find('*', [
    ...new Set(later.flatMap((hit) => ids.get(entryIdOf(hit)) ?? [])),
    ...types,
  ]);
  return uniqueBy([...later, ...earlier], ({ recordId }) => toHex(recordId));
}

/**
 * Selects the entries of an emergency summary, keeping the URLs by which they refer to each other, and the
 * records written since.
 */
export function selectEmergency(reading: EmergencyReading, scope: ExportScope): Selection {
  const { records, complete, missing } = searchEmergency(reading, scope);
  const urls = new Map<unknown, string>([...reading.urls].map(([url, resource]) => [resource, url]));
  // The entries of a summary share one hit, so each gets a copy.
  const byHit = new Map(
    records.map((record) => {
      const fullUrl = urls.get(parseRecordResource(record));
      return [{ ...record.hit }, fullUrl ? { ...record, origin: { ...record.origin, fullUrl } } : record];
    }),
  );
  const idOf = (record: RecordContent): string => authorshipOf(parseRecordResource(record))?.record ?? '';
  const corrections = new Map([...findCorrections(records)].map(([one, entry]) => [idOf(one), idOf(entry)]));
  const load = loaderOf({ load: (hit) => byHit.get(hit) });
  return { hits: [...byHit.keys()], load, corrections, complete, missing };
}

function loaderOf(spool: Pick<ExportSpool, 'load'>): Selection['load'] {
  return (hit) => {
    const record = spool.load(hit);
    if (record === undefined) throw new ClientError('not-found', { what: 'record in the spool' });
    return { ...record, hit };
  };
}

/** Opens records into the spool instead of the chart's cache, and skips those that it cannot open. */
async function* openUnreplaced(
  { source }: ChartRecords,
  hits: readonly Hit[],
  {
    spool,
    unavailable,
    unreadable,
  }: { readonly spool: ExportSpool } & Record<'unavailable' | 'unreadable', Hit[]>,
  options: CallOptions,
): AsyncGenerator<RecordContent> {
  const wanted = withoutRepeatedHits(hits).filter((hit) => !isReplaced(hit));
  for (const [i, batch] of chunks(wanted, spool.batchSize).entries()) {
    const spooled = batch.map((hit) => {
      const one = spool.load(hit);
      // A copy is opened again, because its merge may have been undone since. A saved hit lacks later corrections.
      return one === undefined || one.origin?.duplicate ? undefined : { ...one, hit };
    });
    const fresh = batch.filter((_, at) => spooled[at] === undefined);
    const before = i * spool.batchSize + batch.length - fresh.length;
    const onProgress: CallOptions['onProgress'] = (step) =>
      options.onProgress?.(
        step.what === 'opened' ? { ...step, done: before + step.done, total: wanted.length } : step,
      );
    if (fresh.length === 0) onProgress({ what: 'opened', done: 0, total: 0 });
    const { records: opened, ...lacking } =
      fresh.length === 0
        ? { records: [], unavailable: [], unreadable: [] }
        : await source.open(fresh, { ...options, onProgress }, true);
    unavailable.push(...lacking.unavailable);
    unreadable.push(...lacking.unreadable);
    spool.save(opened);
    await allowAbort(options);
    const byId = new Map(opened.map((record) => [toHex(record.hit.recordId), record]));
    yield* batch.flatMap((hit, at) => spooled[at] ?? byId.get(toHex(hit.recordId)) ?? []);
  }
}

/**
 * Yields to the event loop, because otherwise an abort could not be received while records are read from the
 * spool.
 */
export async function allowAbort(options: CallOptions): Promise<void> {
  await sleep(0);
  throwIfAborted(options);
}
