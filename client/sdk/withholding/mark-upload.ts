/** Decides which records of an upload are withheld. Every writer passes through here. */
import { withholdingOf } from '#client/clinical';
import type { PhrClient } from '../client.ts';
import { SUMMARY_KEYWORD } from '../emergency/summary-document.ts';
import { tryParseResource } from '../records/resource-record.ts';
import type { QueuedRecord, UploadInit } from '../records/seal-and-upload.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { hidesEntry } from './marks.ts';

/** Sets each record's `mark`, which the uploader commits before the anchor. Before the vote, no record gets one. */
export async function markUpload(
  client: PhrClient,
  init: UploadInit,
  options: CallOptions,
): Promise<UploadInit> {
  const marks = await client.records.marks({ patient: init.patient, withEvidence: false }, options);
  const markOf = (record: QueuedRecord): QueuedRecord['mark'] => {
    const { resource, keywords } = record;
    if (!marks.isInForce) return undefined;
    // A summary does not list its sources, so it is assumed to quote every entry.
    if (keywords.includes(SUMMARY_KEYWORD))
      return [...marks.all.values()].some(hidesEntry) ? 'restricted' : undefined;
    return (
      record.mark ??
      (resource instanceof Uint8Array ? withholdingOf(tryParseResource({ ...record, resource })) : undefined)
    );
  };
  return { ...init, records: init.records.map((record) => ({ ...record, mark: markOf(record) })) };
}
