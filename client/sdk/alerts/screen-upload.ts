/** Screens every upload for urgent values, so that no writer has to remember to. */
import { readLimits, readNotices, RECORD_TAGS_MAX, stateKeys } from '#consensus/ledger';
import {
  alertCandidates,
  alertKeywords,
  isUrgentAtSomeAge,
  urgentFindings,
  type AlertCandidate,
} from '#client/clinical';
import type { Connection } from '../connection.ts';
import { tryParseResource } from '../records/resource-record.ts';
import type { QueuedRecord, UploadInit } from '../records/seal-and-upload.ts';
import { TAG_PADDING } from '../records/tag-padding.ts';
import { LISTING_KEYWORD } from '../search/tag-match.ts';
import type { CallOptions } from '../transport/call-options.ts';
import type { LimitsStore } from './limits-store.ts';

/** Records of earlier months are not even parsed, which keeps the import of a long history fast. */
const SCREENED_MS = 62 * 24 * 3_600_000;

/** The upload with its urgent records marked: by keywords for readers and, if the patient agreed, in the anchor for nodes. */
export async function screenUpload(
  { state, clock }: Connection,
  store: LimitsStore,
  init: UploadInit,
  options: CallOptions,
): Promise<UploadInit> {
  const { patient } = init;
  const records = init.records.map(withoutAlertKeywords);
  // What replaces provisional records repeats values that were screened before.
  if (init.isReplacing === true) return { ...init, records };
  const candidates = records.map((record) => candidatesOf(record, clock.now()));
  const isJudged = records.some(({ urgent = [] }) => urgent.length > 0);
  if (!isJudged && candidates.every(({ length }) => length === 0)) return { ...init, records };
  // Both are read for any measurement, so that the read does not tell the node that one is urgent.
  const { get } = await state.read([stateKeys.limits(patient), stateKeys.notices(patient)], options);
  const entry = readLimits(get, patient);
  const values = candidates.flat().flatMap((one) => one.values);
  const needsLimits = values.length > 0 && (Boolean(entry?.record) || values.some(isUrgentAtSomeAge));
  const limits = needsLimits ? await store.load(patient, entry, options) : { limits: {} };
  const { isOn } = readNotices(get, patient);
  const marked = records.map((record, i) => {
    const keywords = alertKeywords(record.urgent ?? urgentFindings(candidates[i] ?? [], limits));
    return keywords.length === 0 ? record : { ...withKeywords(record, keywords), raisesNotice: isOn };
  });
  // An urgent record must outlast the day, until somebody acknowledges it.
  const isUrgent = marked.some((record, i) => record !== records[i]);
  return { ...init, records: marked, ...(isUrgent && { isProvisional: false }) };
}

/** Whether an upload at `timeMs` would raise an alert. If the patient's limits cannot be read, an adult's defaults apply. */
export async function hasUrgentValue(
  store: LimitsStore,
  { patient, records }: UploadInit,
  timeMs: number,
  options: CallOptions,
): Promise<boolean> {
  if (records.some(({ urgent = [] }) => urgent.length > 0)) return true;
  const candidates = records.flatMap((record) => candidatesOf(record, timeMs));
  if (candidates.length === 0) return false;
  const limits = await store
    .entry(patient, options)
    .then((entry) => store.load(patient, entry, options))
    .catch(() => ({ limits: {} }));
  return urgentFindings(candidates, limits).length > 0;
}

function candidatesOf(record: QueuedRecord, nowMs: number): AlertCandidate[] {
  const { resource, month, urgent, labels, amends, mediaType = 'application/fhir+json' } = record;
  const isOld = month !== 'all' && month < new Date(nowMs - SCREENED_MS).toISOString().slice(0, 7);
  // A version that only adds a study's label says nothing new.
  const isRelabelled = amends !== undefined && labels !== undefined;
  if (urgent !== undefined || isOld || isRelabelled || mediaType !== 'application/fhir+json') return [];
  const parsed = resource instanceof Uint8Array ? tryParseResource({ resource }) : undefined;
  return parsed === undefined ? [] : alertCandidates(parsed, nowMs);
}

/** A new version may have copied the keywords of the old one. */
function withoutAlertKeywords(record: QueuedRecord): QueuedRecord {
  const keywords = record.keywords.filter((keyword) => !keyword.startsWith('alert:'));
  return keywords.length === record.keywords.length ? record : { ...record, keywords };
}

/** Puts the keywords first, where no limit cuts them off. A device's segment keeps its padded number of tags. */
function withKeywords(record: QueuedRecord, added: readonly string[]): QueuedRecord {
  const own = record.keywords.filter((keyword) => keyword !== LISTING_KEYWORD);
  const padded = Math.ceil((own.length + 1) / TAG_PADDING) * TAG_PADDING;
  const room = record.urgent === undefined ? RECORD_TAGS_MAX : Math.max(padded, added.length + TAG_PADDING);
  return { ...record, keywords: [...added, ...own].slice(0, Math.min(room, RECORD_TAGS_MAX) - 1) };
}
