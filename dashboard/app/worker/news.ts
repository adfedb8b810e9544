/** "Changed since you last looked", for both home pages. */
import { toHex } from '#crypto';
import { authoredDateOf, createRecordContext, dateBefore, isClinicianKind } from '#client/clinical';
import type { NewsList } from '#client/sdk';
import { parseHexId } from './directory.ts';
import type { WorkerContext } from './rpc/context.ts';
import { plainReadingOf } from './record/measurements/plain-reading.ts';

type NewsItem = NewsList['charts'][number]['items'][number];
export type NewsView = ReturnType<typeof viewOf>;
export type NewsRow = NewsView['charts'][number]['items'][number];

export const newsCalls = {
  'news.list': async (
    { signedIn, signal }: WorkerContext,
    { patient, limit }: { patient?: string; limit?: number | undefined },
  ) => {
    const { news } = signedIn().client;
    const list = await news.list({ patient: idOf(patient), limit }, { signal });
    const charts = list.charts.map((chart) => ({ ...chart, items: withoutSuperseded(chart.items) }));
    const emptied = charts.filter(({ items, omitted, gap }) => items.length + omitted === 0 && !gap);
    // The reader cannot mark what she is not shown, and these charts would be searched at every sign-in.
    if (emptied.length > 0) await news.markSeen({ ...list, charts: emptied });
    return viewOf({ ...list, charts: charts.filter((chart) => !emptied.includes(chart)) });
  },

  'news.markSeen': async (
    { signedIn }: WorkerContext,
    { patient, untilMs, charts }: NewsView,
  ): Promise<void> =>
    await signedIn().client.news.markSeen({
      patient: idOf(patient),
      untilMs,
      charts: charts.map((chart) => ({ ...chart, patient: parseHexId(chart.patient) })),
    }),
};

const idOf = (patient = ''): Uint8Array | undefined => (patient === '' ? undefined : parseHexId(patient));

/** Drops older versions, and the dose of a prescription that a clinician's current one names as its predecessor. */
function withoutSuperseded(items: readonly NewsItem[]): NewsItem[] {
  const current = items.filter(({ isReplaced }) => !isReplaced);
  const taken = current.filter(({ medicine }) => medicine?.isTaken);
  const context = createRecordContext(
    taken.map(({ resource }) => resource),
    { nowMs: Date.now() },
  );
  const replaced = taken
    .filter(({ author }) => isClinicianKind(author?.kind))
    .flatMap(({ resource }) =>
      [context.resolve(resource['priorPrescription'], resource)].filter((prior) => prior !== resource),
    );
  return current.filter(({ resource }) => !replaced.includes(resource));
}

/** The entry's own date, if it is older than the news. A stopped medicine keeps the date of its prescription. */
function earlierDateOf(
  { kind, action, timeMs }: Pick<NewsItem, 'kind' | 'action' | 'timeMs'>,
  resource: NewsItem['resource'],
) {
  const isText = kind === 'note' || kind === 'document';
  const isNew = kind !== 'acknowledgement' && (action === 'added' || action === 'imported');
  return isText || isNew ? dateBefore(authoredDateOf(resource), timeMs) : undefined;
}

const viewOf = (list: NewsList) => ({
  ...list,
  patient: list.patient && toHex(list.patient),
  charts: list.charts.map((chart) => ({
    ...chart,
    patient: toHex(chart.patient),
    grant: chart.grant && toHex(chart.grant),
    items: chart.items.map(({ id, author, resource, text: _text, isReplaced: _isReplaced, ...item }) => ({
      ...item,
      id: toHex(id),
      reading: plainReadingOf(resource),
      dated: earlierDateOf(item, resource),
      author: { kind: author?.kind ?? 'staff', name: author?.name ?? '' },
    })),
  })),
});
