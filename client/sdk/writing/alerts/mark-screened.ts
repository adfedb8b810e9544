/** Gives the records of an upload their alerts, their NEWS2 and their place in the inbox. Loaded on demand. */
import { readLimits, readNotices, stateKeys } from '#consensus/ledger';
import {
  alertKeywords,
  findUnmappedCodes,
  NEW_RESULT_KEYWORD,
  REVIEW_KEYWORD,
  REVIEWED_KEYWORD,
  type RecordScreening,
  type WriterLimits,
} from '#client/clinical';
import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { chartOfUpload } from '../../reading/entries/chart-records.ts';
import type { QueuedRecord, UploadInit } from '../../records/store/seal-and-upload.ts';
import { findArrivals } from './arrivals.ts';
import type { News2Mark } from './early-warning.ts';
import type { LimitsStore } from './limits-store.ts';
import { news2Keyword } from './news2-keyword.ts';
import { isAlertKeyword, screenBatch, withKeywords, type Batch } from './screen-batch.ts';

interface Screener {
  readonly connection: Connection;
  readonly store: LimitsStore;
  readonly load: LimitsStore['load'];
}

/** @param records those of `init`, with their local meaning and without the alert keywords that they came with */
export async function markScreened(
  { connection, store, load }: Screener,
  init: UploadInit,
  records: readonly QueuedRecord[],
  batch: Batch,
  options: CallOptions,
): Promise<UploadInit> {
  const { onUnmappedCode } = connection;
  const { patient } = init;
  const assumed = screenBatch(batch, records);
  const arrivals = await findArrivals(connection, init, batch, options);
  const listing = (record: QueuedRecord, i: number, screening: RecordScreening | undefined): string[] =>
    inboxKeywords(record, { ...screening, isArrival: arrivals[i], isRoutine: batch.routine[i] });
  if (
    !records.some(
      ({ urgent = [] }, i) =>
        urgent.length > 0 || isJudgedByLimits(assumed[i]) || assumed[i]?.unchecked.length,
    )
  )
    return keptIfListed(
      init,
      records.map((record, i) => withKeywords(record, listing(record, i, assumed[i]))),
    );
  // Read both entries for every measurement, so that the request does not reveal an urgent value to the node.
  const get = await store.readState(patient, [stateKeys.notices(patient)], options);
  const entry = readLimits(get, patient);
  const needsLimits = assumed.some(
    (one) => isJudgedByLimits(one) && (Boolean(entry?.record) || one?.dependsOnAge),
  );
  const screenings = needsLimits ? screenBatch(batch, records, await load(patient, entry, options)) : assumed;
  const scores = await scoreSets(store, init, batch, () => load(patient, entry, options), options);
  const { isOn } = readNotices(get, patient);
  const marked = records.map((record, i): QueuedRecord => {
    const [resource, { findings = record.urgent ?? [], unchecked = [] } = {}] = [
      batch.results[i],
      screenings[i],
    ];
    const unmapped =
      resource && record.urgent === undefined ? findUnmappedCodes(resource, batch.context) : [];
    for (const code of unmapped) onUnmappedCode?.(code);
    const score = scores?.get(i);
    const scored = score ? [news2Keyword(score)] : [];
    // The limits, the local codes or her date of birth may have changed since the review.
    const { reviewedAs, ...unreviewed } = record;
    if (reviewedAs && alertKeywords(findings).every((keyword) => reviewedAs.includes(keyword)))
      return withKeywords(record, [...scored, ...listing(record, i, undefined)]);
    const raised = score?.isUrgent && score.hasPoints ? [...findings, 'flagged' as const] : findings;
    const isUrgent = raised.length > 0;
    const keywords = [...alertKeywords(raised), ...scored];
    const listed = listing(unreviewed, i, screenings[i]).filter(
      (one) => !isUrgent || one !== NEW_RESULT_KEYWORD,
    );
    if (keywords.length + unchecked.length + unmapped.length === 0 && !listed.includes(REVIEW_KEYWORD))
      return withKeywords(record, listed);
    return {
      ...withKeywords(record, [...keywords, ...listed]),
      screening: {
        isUrgent,
        unchecked,
        unmapped,
        ...(score && {
          news2: { total: score.total, isComplete: score.isComplete, saturationScale: score.saturationScale },
        }),
      },
      raisesNotice: isUrgent && isOn,
    };
  });
  return keptIfListed(init, marked);
}

/** A record with an alert keyword must be kept until a doctor acknowledges it, so it cannot be provisional. */
function keptIfListed(init: UploadInit, records: readonly QueuedRecord[]): UploadInit {
  const isListed = records.some(({ keywords }) => keywords.some(isAlertKeyword));
  return { ...init, records, ...(isListed && { isProvisional: false }) };
}

const isJudgedByLimits = (one: RecordScreening | undefined): boolean =>
  one?.isNew === true || one?.mayBeLate === true;

/**
 * Lists an arrival, and whatever screening marks. Vital signs that are merely out of range are left to the reader, who
 * knows whether a device wrote them. Routine readings are listed only if they are out of range.
 */
function inboxKeywords(
  { category, keywords, reviewedAs }: QueuedRecord,
  found: Partial<RecordScreening> & Record<'isArrival' | 'isRoutine', boolean | undefined>,
): string[] {
  if (reviewedAs) return [REVIEWED_KEYWORD];
  if (found.isLate || (found.needsReview && !found.isRoutine)) return [REVIEW_KEYWORD, NEW_RESULT_KEYWORD];
  const isOutOfRange = category !== 'vital-signs' && keywords.includes('flag:abnormal');
  return found.isArrival || (found.isNew && isOutOfRange) ? [NEW_RESULT_KEYWORD] : [];
}

/** The NEWS2 of a clinician's observations, by the index of each record. */
async function scoreSets(
  store: LimitsStore,
  init: UploadInit,
  { results, context }: Batch,
  loadLimits: () => Promise<WriterLimits>,
  options: CallOptions,
): Promise<Map<number, News2Mark> | undefined> {
  const { patient, records } = init;
  const chart = chartOfUpload(init);
  const resources = results.map((resource, i) => (records[i]?.urgent === undefined ? resource : undefined));
  if (!resources.some(Boolean) || !(await store.isClinicianOf(patient, options))) return undefined;
  const replaced = records.flatMap(({ amends }) => amends?.recordId ?? []);
  const scorer = await store.earlyWarning();
  const request = { patient, resources, replaced, context, chart, loadLimits };
  const marks = scorer.score(request, options);
  // Remember the values before waiting, so that a concurrent upload adds them to its own.
  scorer.remember(request);
  return await marks;
}
