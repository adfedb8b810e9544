import { toHex } from '#crypto';
import { readAcknowledgement, stateKeys } from '#consensus/ledger';
import { REVIEW_KEYWORD, REVIEWED_KEYWORD } from '#client/clinical';
import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { mapConcurrently } from '../../network/transport/concurrency.ts';
import type { Filing } from './filing.ts';
import { findRepeatable } from './namesakes.ts';
import type { OpenedRecord } from './open-record.ts';
import { placed } from './placement.ts';
import type { Records, Restatement } from './records.ts';
import type { UploadedRecord } from './seal-and-upload.ts';
import { uneditedOrigin, withRepeatKeywords } from './versions.ts';

/** See `Records.restate`. */
export async function restate(
  { store, filing, connection }: { store: Records; filing: Filing; connection: Connection },
  wanted: readonly Restatement[],
  options: CallOptions,
): Promise<(Restatement & { uploaded: UploadedRecord | undefined })[]> {
  const written = [];
  for (const group of Map.groupBy(wanted, ({ record }) => toHex(record.hit.patient)).values()) {
    const patient = group[0]?.record.hit.patient;
    if (!patient) continue;
    const lane = { patient, writer: connection.keys.id };
    const opened = group.map(({ record }) => record);
    const repeatable = new Set(await findRepeatable(store, lane, opened, options));
    const current = group.filter(({ record }) => repeatable.has(record));
    const unchanged = current.flatMap(({ record, change }) => (change.isListed === undefined ? record : []));
    const reviewed = await findReviewed(connection, unchanged, options);
    const records = await mapConcurrently(current, async ({ record, change }) => {
      const { hit, resource, mediaType, origin } = record;
      const { labels = [], keywords = record.keywords.map(({ keyword }) => keyword), ...others } = change;
      const placement = await filing.placementOf(record, options);
      const version = {
        resource,
        mediaType,
        ...(origin && { origin: uneditedOrigin(record) }),
        ...others,
        category: hit.compartment.category,
        month: hit.compartment.period,
        keywords: withRepeatKeywords(keywords, record, { signer: lane.writer, amends: hit }),
        amends: hit,
        // Such a version has no new values, so it raises no alert.
        urgent: [],
        isDerived: true,
        reviewedAs: reviewed.has(record) ? [] : undefined,
      };
      return placed(version, { ...placement, labels: [...placement.labels, ...labels] });
    });
    const uploaded = await store.upload({ patient, records }, options);
    written.push(...current.map((one, i) => ({ ...one, uploaded: uploaded[i] })));
  }
  return written;
}

/** The marked results that a clinician has reviewed. A reader would list their next version for its mark alone. */
async function findReviewed(
  { state }: Connection,
  records: readonly OpenedRecord[],
  options: CallOptions,
): Promise<Set<OpenedRecord>> {
  const has = ({ keywords }: OpenedRecord, ...wanted: string[]): boolean =>
    keywords.some(({ keyword }) => wanted.includes(keyword));
  if (records.length === 0) return new Set();
  // Asking only about the marked ones would show the node which they are.
  const { get } = await state.read(
    records.map(({ hit }) => stateKeys.acknowledgement(hit.recordId)),
    options,
  );
  return new Set(
    records.filter(
      (one) =>
        has(one, REVIEWED_KEYWORD) ||
        (has(one, 'flag:abnormal', REVIEW_KEYWORD) &&
          readAcknowledgement(get, one.hit.recordId) !== undefined),
    ),
  );
}
