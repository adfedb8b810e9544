/** Decides whether a file that is stored whole stays out of shares, by reading it as an import would. */
import {
  isRestrictedCdaFile,
  openRecords,
  RecordsError,
  withholdingOf,
  withOrigin,
  type ImportDocument,
  type ImportFormat,
  type OpenedFile,
} from '#client/clinical';
import { throwIfAborted, type CallOptions } from '../../network/transport/call-options.ts';
import type { FileSource } from '../../records/files/manifest.ts';

/** The formats in which a source can label what it sends, or which can hold such files. */
const LABELLED_FORMATS: readonly ImportFormat[] = ['bundle', 'ndjson', 'fhir-xml', 'cda', 'hl7', 'zip'];

/** Whether an import of the file would withhold any entry or document because its source restricts it. */
export async function holdsRestricted(
  source: FileSource,
  name: string,
  options: CallOptions,
): Promise<boolean> {
  if (await isRestrictedCdaFile(source)) return true;
  const { signal } = options;
  const reading = {
    name,
    subject: 'Patient/any',
    zone: 'UTC',
    keepsDocuments: true,
    ...(signal && { signal }),
  };
  let file: OpenedFile | undefined;
  try {
    file = await openRecords(source, reading);
    // JSON with sorted keys may name its type too late to be detected as FHIR.
    if (file.format === 'json') file = await openRecords(source, { ...reading, format: 'bundle' });
    if (!LABELLED_FORMATS.includes(file.format)) return false;
    for (const document of file.documents) if (await isRestrictedMember(document)) return true;
    for await (const item of file.items)
      if (item.kind === 'record' && withholdingOf(withOrigin(item.resource, item.origin)) === 'restricted')
        return true;
  } catch (error) {
    throwIfAborted(options);
    // Any file can be a document, including one that no import reads.
    if (!(error instanceof RecordsError)) throw error;
  } finally {
    await file?.items.return(undefined);
  }
  return false;
}

const isRestrictedMember = async (document: ImportDocument): Promise<boolean> =>
  document.files.some(({ isRestricted }) => isRestricted) ||
  (document.files.length === 1 && (await isRestrictedCdaFile(await document.open())));
