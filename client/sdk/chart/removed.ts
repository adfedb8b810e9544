/** The placeholders of erased entries. They are made from the anchors and tags on the ledger, which hold no content. */
import { toHex } from '#crypto';
import { isClinicianKind } from '#client/clinical';
import { ClientError, errorFor } from '#node/api';
import type { OpenedRecord } from '../records/store/open-record.ts';
import type { Hit } from '../records/search/search.ts';
import { APPOINTMENT_KEYWORD, replacesKeyword } from '../records/search/upheld.ts';
import type { CallOptions } from '../network/transport/call-options.ts';
import { mapConcurrently } from '../network/transport/concurrency.ts';
import { isClinicalCompartment } from '../records/sharing/treating-scope.ts';
import type { ChartContext } from '../reading/entries/context.ts';
import { readAuthors, type ChartAuthor } from '../reading/entries/entry.ts';
import { readEntries } from '../reading/entries/entry-copies.ts';
import { completenessOf, searchGaps, type Completeness } from '../reading/entries/gaps.ts';
import type { RecordQuery } from '../reading/entries/source.ts';

/** A clinician's entry that the patient or a guardian has erased. */
export interface RemovedEntry {
  /** The record of its last version. */
  readonly id: Uint8Array;
  readonly author: ChartAuthor | undefined;
  readonly category: string;
  readonly writtenMs: number;
  /** Undefined if the node cannot supply the block of the erasure now. */
  readonly erasedMs: number | undefined;
  /** True if only an older version was erased, and a clinician's newer one is still in the chart. */
  readonly isOlderVersion: boolean;
}

/** The result of `chart.removedEntries`. */
export interface RemovedEntries extends Completeness {
  readonly entries: readonly RemovedEntry[];
}

/** Keywords of records that are not clinical entries themselves. */
const UNLISTED_KEYWORDS = ['type:binary', 'type:communication', APPOINTMENT_KEYWORD];

/** Whether `removedEntries` will list this record once it is erased. */
export const leavesTrace = ({
  hit,
  writerRole,
  keywords,
}: Pick<OpenedRecord, 'hit' | 'writerRole' | 'keywords'>): boolean =>
  isClinicianKind(writerRole) &&
  isClinicalCompartment(hit.compartment) &&
  !keywords.some(({ keyword }) => UNLISTED_KEYWORDS.includes(keyword.toLowerCase()));

/** See `Chart.removedEntries`. */
export async function readRemovedEntries(
  { client, records: chart, emergency }: ChartContext,
  scope: Pick<RecordQuery, 'categories' | 'months'>,
  options: CallOptions,
): Promise<RemovedEntries> {
  if (emergency) throw errorFor('summary-only');
  const query = { ...scope, isErased: true, isByPeople: true };
  const found = await chart.find(query, options);
  const clinical = found.hits.filter(({ compartment }) => isClinicalCompartment(compartment));
  const roles = await chart.writerRoles(clinical, options);
  const erased = clinical.filter(({ writer }) => isClinicianKind(roles.get(toHex(writer))));
  const completeness = completenessOf(searchGaps(found));
  if (erased.length === 0) return { entries: [], ...completeness };

  const unlisted = new Set(
    (await chart.find({ ...query, anyOf: UNLISTED_KEYWORDS }, options)).hits.map(idOf),
  );
  const byId = new Map(
    [...found.hits, ...(await chart.find({ ...scope, isByPeople: true }, options)).hits].map((hit) => [
      idOf(hit),
      hit,
    ]),
  );
  const allRoles = await chart.writerRoles([...byId.values()], options);
  /** The next version that a clinician wrote. */
  const revisionOf = ({ amendedBy }: Hit): Hit | undefined => {
    const next = amendedBy ? byId.get(toHex(amendedBy)) : undefined;
    return next && (isClinicianKind(allRoles.get(toHex(next.writer))) ? next : revisionOf(next));
  };
  const ids = new Set(erased.map(idOf));
  // After an erased correction, only a keyword links the clinician's next version.
  const unlinked = new Map<Hit, Hit | undefined>();
  for (const hit of erased.filter((one) => one.amendedBy && !revisionOf(one))) {
    const { hits } = await chart.find({ ...query, keywords: [replacesKeyword(hit.recordId)] }, options);
    unlinked.set(
      hit,
      hits.find((one) => ids.has(idOf(one))),
    );
  }
  const last = erased.filter((hit) => {
    const revision = revisionOf(hit) ?? unlinked.get(hit);
    return !unlisted.has(idOf(hit)) && !(revision && ids.has(idOf(revision)));
  });
  const [authorOf, erasedMsOf] = await Promise.all([
    readAuthors({ client, records: chart }, last, options),
    readErasureTimes(client, last, options),
  ]);
  const entries = last.map((hit) => ({
    id: hit.recordId,
    author: authorOf(hit),
    category: hit.compartment.category,
    writtenMs: hit.timeMs,
    erasedMs: erasedMsOf.get(idOf(hit)),
    isOlderVersion: revisionOf(hit) !== undefined,
  }));
  return { entries: entries.toSorted((a, b) => (b.erasedMs ?? 0) - (a.erasedMs ?? 0)), ...completeness };
}

const idOf = ({ recordId }: Hit): string => toHex(recordId);

async function readErasureTimes(
  client: ChartContext['client'],
  hits: readonly Hit[],
  options: CallOptions,
): Promise<Map<string, number | undefined>> {
  const records = await readEntries(
    client,
    hits.map(({ recordId }) => recordId),
    options,
  );
  const heights = [...new Set(records.flatMap(({ erasedHeight }) => erasedHeight ?? []))];
  const times = await mapConcurrently(heights, async (height) => {
    try {
      return (await client.chain.block(height, options)).header.time;
    } catch (error) {
      // A node that joined by snapshot may lack old blocks.
      if (error instanceof ClientError && error.api !== undefined) return undefined;
      throw error;
    }
  });
  return new Map(
    records.map(({ id, erasedHeight }) => [toHex(id), times[heights.indexOf(erasedHeight ?? 0)]]),
  );
}
