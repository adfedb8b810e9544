/** Entries that were written on this network, as the workflows read them: with their signer, and without imports. */
import { equalBytes, toHex } from '#crypto';
import { authorshipOf, isByClinician, textOf, type Resource } from '#client/clinical';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { originalOf } from '../../records/store/refiled.ts';
import type { Hit } from '../../records/search/search.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { ChartRecords } from './chart-records.ts';
import { openingGaps, type ChartGap } from './gaps.ts';
import {
  correctionChains,
  isReplaced,
  oldestFirst,
  parseRecordResource,
} from '../../records/store/versions.ts';

export interface AuthoredEntry {
  /** The first version. Its signer is the author. */
  readonly first: ReturnType<typeof originalOf>;
  /** The author's newest version. */
  readonly own: { readonly record: OpenedRecord; readonly resource: Resource };
  /** The versions that could be opened, oldest first. */
  readonly versions: readonly AuthoredEntry['own'][];
  /** The current version, which a clinician may have written. */
  readonly resource: Resource;
  readonly isByClinician: boolean;
  /** The ids by which another resource can refer to it: its own, and those of its records, as the FHIR server does. */
  readonly ids: readonly string[];
}

/** Groups hits into the versions of each entry, oldest entry first. */
export const versionsByEntry = (hits: readonly Hit[]): Hit[][] =>
  correctionChains(hits.toSorted(oldestFirst));

export async function openAuthoredEntries(
  chart: ChartRecords,
  chains: readonly Hit[][],
  options: CallOptions,
): Promise<{ entries: AuthoredEntry[]; gaps: ChartGap[] }> {
  const { records, ...lacking } = await chart.openAvailable(chains.flat(), options);
  const opened = new Map(records.map((record) => [toHex(record.hit.recordId), record]));
  const entries = chains.flatMap((chain) => {
    const versions = chain.flatMap(({ recordId }) => {
      const record = opened.get(toHex(recordId));
      const resource = record && parseRecordResource(record);
      return resource ? { record, resource } : [];
    });
    const [oldest] = versions;
    const current = versions.find(({ record }) => !isReplaced(record.hit));
    if (!oldest || !current || authorshipOf(oldest.resource)?.isImported) return [];
    // A clinician's edit, or a patient's correction, of an entry from before the searched period is nothing new.
    const { previous, corrects } = oldest.record.hit;
    if (corrects || (previous && isByClinician(oldest.resource))) return [];
    const first = originalOf(oldest.record.hit);
    return {
      first,
      versions,
      own:
        versions.findLast(({ record }) => equalBytes(originalOf(record.hit).writer, first.writer)) ?? oldest,
      resource: current.resource,
      isByClinician: isByClinician(oldest.resource),
      ids: [textOf(oldest.resource['id']) ?? [], chain.map((hit) => toHex(originalOf(hit).recordId))].flat(),
    };
  });
  return { entries, gaps: openingGaps(lacking) };
}
