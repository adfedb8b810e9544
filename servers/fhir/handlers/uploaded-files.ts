/**
 * Serves the files that are stored in parts beside their document. Such a document has only a `urn:phr-mesh:file:`
 * address, which no FHIR client can follow.
 */
import { fromHex, toHex } from '#crypto';
import { at, isObject, textOf, type JsonObject, type Resource } from '#client/clinical';
import { ClientError, fileInUrl, type StoredFile } from '#client/sdk';
import { disclose } from '../account/disclosure.ts';
import { LEDGER_ID, type RecordSet } from '../account/record-set.ts';
import type { ResourceView } from '../account/resource-view.ts';
import { fhirError, toFhirError, type OutcomeIssue } from '../fhir-error.ts';
import { resourceResponse, type FhirRequest, type FhirResponse } from '../request-response.ts';
import { DOWNLOAD_HEADERS, wantsRawBinary } from './binary.ts';

/** Maximum size of the files that are sent inside one resource. */
const INLINE_BYTES_MAX = 8 * 1024 * 1024;

/**
 * Answers `Binary/<id>` with the file of the document whose first record has this id.
 * @returns undefined if the caller can see no such file
 */
export async function readUploadedFile(
  records: RecordSet,
  request: FhirRequest,
  id: string,
): Promise<FhirResponse | undefined> {
  const entry = LEDGER_ID.test(id)
    ? await records.repository.account.entryOf(fromHex(id), request)
    : undefined;
  const patient = entry && (await records.patientId(toHex(entry.patient)));
  const chart = patient === undefined ? undefined : await records.chart(patient);
  const view = chart?.all.find(({ kept }) => kept.id === id);
  const [attachment] = uploadsIn(view?.resource);
  const file = view && attachment && (await openUpload(records, view, attachment));
  if (view === undefined || file === undefined) return undefined;
  const isRaw = wantsRawBinary(request, 'Binary');
  if (!isRaw && file.size > INLINE_BYTES_MAX)
    throw fhirError(
      406,
      'too-long',
      'this file is too large for a resource: ask for it with Accept: */* and no _format',
    );
  await disclose(records, { sent: [view] });
  if (isRaw) return { status: 200, headers: DOWNLOAD_HEADERS, file };
  const { versionId, lastUpdated, security } = at(view.resource, 'meta') as JsonObject;
  return resourceResponse({
    resourceType: 'Binary',
    id,
    meta: { versionId, lastUpdated, ...(security !== undefined && { security }) },
    contentType: file.mediaType,
    securityContext: { reference: view.key },
    data: await base64Of(file),
  });
}

/** Puts the uploaded files into an export's line. Each file that is left out gets an issue. */
export async function withUploadedFiles(
  records: RecordSet,
  view: ResourceView,
  line: Resource,
): Promise<{ line: Resource; issues: OutcomeIssue[] }> {
  const issues: OutcomeIssue[] = [];
  const report = (code: OutcomeIssue['code'], reason: string): void =>
    void issues.push({ severity: 'warning', code, diagnostics: `a file of ${view.key} ${reason}` });
  const replaced = new Map<unknown, JsonObject>();
  let bytesLeft = INLINE_BYTES_MAX;
  for (const attachment of uploadsIn(line)) {
    if (!records.caller.access.allows('Binary', 'r')) {
      report('forbidden', 'is left out, because this token does not have the scope Binary.r');
      continue;
    }
    const { url: _, ...rest } = attachment;
    try {
      const file = await openUpload(records, view, attachment);
      if (file === undefined) report('not-found', 'was erased, or its upload was not finished');
      else if (file.size <= bytesLeft) {
        bytesLeft -= file.size;
        replaced.set(attachment, { contentType: file.mediaType, ...rest, data: await base64Of(file) });
      } else if (attachment['url'] === uploadsIn(view.resource)[0]?.['url']) {
        const url = `${records.caller.publicBase}/Binary/${view.kept.id}`;
        replaced.set(attachment, { ...rest, url });
        report('too-long', `is too large for an export: download it from ${url}`);
      } else report('too-long', 'is too large for an export');
    } catch (error) {
      if (!(error instanceof ClientError) || records.caller.signal?.aborted) throw error;
      report('incomplete', `could not be read: ${toFhirError(error).message}`);
    }
  }
  return { line: replaced.size === 0 ? line : (withReplaced(line, replaced) as Resource), issues };
}

const fileOf = ({ url }: JsonObject): string | undefined => fileInUrl(textOf(url) ?? '');

/** The attachments that refer to an uploaded file. */
function uploadsIn(value: unknown): JsonObject[] {
  if (typeof value !== 'object' || value === null) return [];
  return isObject(value) && fileOf(value) !== undefined ? [value] : Object.values(value).flatMap(uploadsIn);
}

function withReplaced(value: unknown, replaced: ReadonlyMap<unknown, JsonObject>): unknown {
  if (Array.isArray(value)) return value.map((item) => withReplaced(item, replaced));
  if (!isObject(value) || 'rawJSON' in value) return value;
  const members = Object.entries(value).map(([name, member]) => [name, withReplaced(member, replaced)]);
  return replaced.get(value) ?? Object.fromEntries(members);
}

/** A file stays in the category and month of the version that it came with. */
async function openUpload(
  { repository, caller }: RecordSet,
  { patient, kept }: ResourceView,
  attachment: JsonObject,
): Promise<StoredFile | undefined> {
  const file = fileOf(attachment) ?? '';
  for (const { category, period: month } of kept.versions.flatMap(({ hit }) => hit?.compartment ?? [])) {
    try {
      const { files } = repository.account.clientFor(patient);
      return await files.open({ patient: fromHex(patient), file, category, month }, caller);
    } catch (error) {
      if (!(error instanceof ClientError) || error.code !== 'not-found') throw error;
    }
  }
  return undefined;
}

async function base64Of(file: StoredFile): Promise<string> {
  const pieces: Buffer[] = [];
  for await (const piece of file.pieces()) pieces.push(Buffer.from(piece));
  return Buffer.concat(pieces).toString('base64');
}
