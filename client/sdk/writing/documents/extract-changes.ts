/** Loaded on demand, because it needs the code that reads a document's sections. */
import { mayHaveSections } from '#client/clinical';
import type { QueuedRecord } from '../../records/store/seal-and-upload.ts';
import { documentOf } from './queued-documents.ts';

/** Whether a record can have extracts, or outdate some. A plain letter can only need a notice. */
export function mayChangeExtracts(record: QueuedRecord): boolean {
  const resource = documentOf(record);
  // A correction or an import may replace a document that had sections.
  return (
    resource !== undefined && ((record.amends ?? record.origin) !== undefined || mayHaveSections(resource))
  );
}
