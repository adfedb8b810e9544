import { toHex } from '#crypto';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { mapConcurrently } from '../../network/transport/concurrency.ts';
import type { Filing } from './filing.ts';
import { findRepeatable } from './namesakes.ts';
import { placed } from './placement.ts';
import type { Records, Restatement } from './records.ts';
import type { UploadedRecord } from './seal-and-upload.ts';
import { uneditedOrigin, withRepeatKeywords } from './versions.ts';

/** See `Records.restate`. */
export async function restate(
  { store, filing, writer }: { store: Records; filing: Filing; writer: Uint8Array },
  wanted: readonly Restatement[],
  options: CallOptions,
): Promise<(Restatement & { uploaded: UploadedRecord | undefined })[]> {
  const written = [];
  for (const group of Map.groupBy(wanted, ({ record }) => toHex(record.hit.patient)).values()) {
    const patient = group[0]?.record.hit.patient;
    if (!patient) continue;
    const lane = { patient, writer };
    const opened = group.map(({ record }) => record);
    const repeatable = new Set(await findRepeatable(store, lane, opened, options));
    const current = group.filter(({ record }) => repeatable.has(record));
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
      };
      return placed(version, { ...placement, labels: [...placement.labels, ...labels] });
    });
    const uploaded = await store.upload({ patient, records }, options);
    written.push(...current.map((one, i) => ({ ...one, uploaded: uploaded[i] })));
  }
  return written;
}
