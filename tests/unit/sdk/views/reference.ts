/** The plain reading that every reader is compared with. It opens every record, and uses no checkpoint, extract or cache. */
import { equalBytes, recordIdOf, toHex } from '#crypto';
import { CATEGORIES, parseResource } from '#client/clinical';
import type { World } from '../../../sim/lifetimes/world.ts';
import { nonceOf, versionsIn, type Entry } from './entries.ts';
import { Tab } from './tab.ts';

export interface StoredEntry extends Entry {
  readonly record: Uint8Array;
}

/** @param written every version that the test has tried to write, by its word */
export async function readWholeChart(
  world: World,
  written: ReadonlyMap<string, Entry>,
): Promise<StoredEntry[]> {
  await using tab = new Tab(world, 'pat');
  tab.isReadOnly = true;
  const [{ records }, { patient }] = [tab.client, world];
  const { hits, complete } = await records.search({ patient, categories: CATEGORIES, keywords: '*' });
  if (!complete) throw new Error('The patient cannot search her whole chart');
  const { all: marks } = await records.marks({ patient, withEvidence: false });
  const { records: readable, unreadable } = await tab.chart.records.openAvailable(hits);
  const damaged = unreadable.map(({ recordId, writer }): StoredEntry => {
    const isIt = (entry: Entry): boolean => equalBytes(recordIdOf(patient, writer, nonceOf(entry)), recordId);
    return { ...[...written.values()].find(isIt)!, isDamaged: true, record: recordId };
  });
  const opened = readable
    .toSorted((a, b) => a.hit.height - b.hit.height)
    .map(({ hit, origin, resource }) => ({ hit, origin, resource: parseResource(resource) }))
    // The emergency summary is a copy.
    .filter(({ resource }) => resource.resourceType !== 'Bundle');
  // An imported version does not name the one that it replaces. The test numbers them.
  const isImportedAgain = ({ resource }: (typeof opened)[number]): boolean =>
    opened.some(
      ({ origin, resource: other }) =>
        origin && other['id'] === resource['id'] && versionOf(other) > versionOf(resource),
    );
  const current = opened
    .filter((record) => record.hit.amendedBy === null && !isImportedAgain(record))
    .flatMap(({ hit, resource }) =>
      versionsIn(resource).map((version) => ({
        ...written.get(version.word)!,
        ...version,
        isWithheld: marks.get(toHex(hit.recordId)) === 'chosen',
        record: hit.recordId,
      })),
    );
  return [...current, ...damaged];
}

const versionOf = (resource: Record<string, unknown>): number =>
  Number((resource['meta'] as { versionId?: string } | undefined)?.versionId ?? 0);
