/** Keeps the marks of the records that quote entries in step with the marks of those entries. */
import { toHex } from '#crypto';
import { isNotice } from '#client/clinical';
import type { ChartContext } from '../../reading/entries/context.ts';
import { findExtractCopies, findSummaries } from '../../reading/entries/entry-copies.ts';
import type { ChartGap } from '../../reading/entries/gaps.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { parseRecordResource } from '../../records/store/versions.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { hidesEntry, isWithheld, setMarks } from '../../records/marks/marks.ts';

export type MarkContext = Pick<ChartContext, 'client' | 'records'>;

/** Withholds the extracts and summaries that quote these entries. Call it after marking the entries. */
export async function withholdQuotes(
  context: MarkContext,
  entries: readonly OpenedRecord[],
  options: CallOptions,
  gaps?: ChartGap[],
): Promise<void> {
  if (entries.length === 0) return;
  const ids = new Set(entries.map(({ hit }) => toHex(hit.recordId)));
  // A notice quotes nothing, and is all that warns the colleague.
  const extracts = await findExtractCopies(
    context.records,
    (one) => !isNotice(parseRecordResource(one)) && one.sources.some(({ id }) => ids.has(toHex(id))),
    options,
    gaps,
  );
  const patient = await context.records.source.patient(options);
  await setMarks(
    context.client,
    { patient, records: extracts.map(({ id }) => id), mark: 'evidence' },
    options,
  );
  await markSummaries(context, options);
}

/**
 * Withholds the emergency summaries that were written since the oldest withheld entry, because a grant of `emergency`
 * would open them.
 * @returns the withheld summaries, if no entry is withheld any more
 */
export async function markSummaries(
  { client, records: chart }: MarkContext,
  options: CallOptions,
): Promise<Uint8Array[]> {
  const patient = await chart.source.patient(options);
  const marks = await client.records.marks({ patient, withEvidence: false }, options);
  if (![...marks.all.values()].some(hidesEntry)) return [];
  const summaries = (await findSummaries(chart, 0, options)).map(({ id }) => id);
  if (summaries.length === 0) return [];
  const names = new Set(summaries.map(toHex));
  const { hits, complete } = await chart.find({ isByPeople: true }, options);
  const sinceHeight = hits
    .filter(({ recordId }) => hidesEntry(marks.all.get(toHex(recordId))) && !names.has(toHex(recordId)))
    .reduce((first, { height }) => Math.min(first, height), complete ? Number.POSITIVE_INFINITY : 0);
  if (!Number.isFinite(sinceHeight)) return summaries.filter((id) => isWithheld(marks, id));
  const exposed = (await findSummaries(chart, sinceHeight, options))
    .map(({ id }) => id)
    .filter((id) => !isWithheld(marks, id));
  // An automatic mark does not replace a lifted one.
  for (const [mark, records] of Map.groupBy(exposed, (id) =>
    marks.all.has(toHex(id)) ? 'chosen' : 'restricted',
  ))
    await setMarks(client, { patient, records, mark }, options);
  return [];
}
