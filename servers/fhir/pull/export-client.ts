/** The client side of https://hl7.org/fhir/uv/bulkdata/export.html */
import { z } from 'zod';
import { isObject, objectsOf, readByteLines, type Resource } from '#client/clinical';
import { parseJsonBody } from '../write/resource-draft.ts';
import { describeRefusal, PullError, readJson, type RemoteServer } from './remote-server.ts';

export const RESOURCE_BYTES_MAX = 24 * 1024 * 1024;
const FILE_BYTES_MAX = 64 * 1024 ** 3;
const DEPTH_MAX = 100;
/** Maximum consecutive failures of a poll, or of a download that makes no progress. */
const FAILURES_MAX = 5;
const TYPE = /^[A-Z][A-Za-z]{1,63}$/;
/** `transient` and its children in http://hl7.org/fhir/R4/codesystem-issue-type.html */
const TRANSIENT = new Set<unknown>([
  'transient',
  'lock-error',
  'no-store',
  'exception',
  'timeout',
  'incomplete',
  'throttled',
]);

const fileSchema = z.object({ type: z.string().regex(TYPE), url: z.string(), count: z.number().nullish() });
const manifestSchema = z.object({
  transactionTime: z.iso.datetime({ offset: true }),
  requiresAccessToken: z.union([z.boolean(), z.stringbool()]),
  // Some servers leave out empty lists.
  output: z.array(fileSchema).nullish(),
  deleted: z.array(fileSchema).nullish(),
  error: z.array(fileSchema).nullish(),
});
export type Manifest = z.infer<typeof manifestSchema>;
export type ManifestFile = z.infer<typeof fileSchema>;

export interface ExportSelection {
  readonly group?: string | undefined;
  readonly types?: readonly string[] | undefined;
}

/** The export seems to have failed or expired, so a new one may be needed. */
export class ExportEndedError extends PullError {}

/** @returns the address to poll */
export async function startExport(
  server: RemoteServer,
  { group, types }: ExportSelection,
  since?: string,
): Promise<string> {
  const query = new URLSearchParams({
    ...(types && { _type: [...new Set(['Patient', ...types])].join(',') }),
    ...(since !== undefined && { _since: since }),
  });
  const level = group === undefined ? 'Patient' : `Group/${encodeURIComponent(group)}`;
  const response = await server.request(`${level}/$export${query.size === 0 ? '' : `?${query}`}`, {
    headers: { prefer: 'respond-async' },
  });
  const body = await readJson(response);
  const location = response.headers.get('content-location');
  if (response.status === 202 && location !== null)
    return URL.parse(location, response.url)?.href ?? location;
  throw new PullError(`${server.base} did not start an export (${describeRefusal(response.status, body)})`);
}

export async function awaitManifest(
  server: RemoteServer,
  address: string,
  onProgress: (text: string) => void,
): Promise<Manifest> {
  for (let attempt = 1, failures = 0; ; attempt += 1) {
    const response = await server.request(address, { headers: { accept: 'application/json' } });
    const body = await readJson(response);
    if (response.status === 200) {
      const { data, error } = manifestSchema.safeParse(body);
      if (data !== undefined) return data;
      throw new ExportEndedError(`the export's manifest has no valid ${error.issues[0]?.path.join('.')}`);
    }
    failures = response.status === 202 ? 0 : failures + 1;
    const isTransient = objectsOf(body['issue']).some(({ code }) => TRANSIENT.has(code));
    if (failures >= (isTransient ? FAILURES_MAX : 1))
      throw new ExportEndedError(
        `the source did not deliver the export (${response.status}); run the same command again to resume or restart it`,
      );
    onProgress(response.headers.get('x-progress')?.slice(0, 100) ?? '');
    await server.wait(attempt, response);
  }
}

/**
 * Streams an NDJSON file, and resumes after a broken connection. Yields an undefined resource for a line that
 * cannot be parsed.
 */
export async function* readExportFile(
  server: RemoteServer,
  { requiresAccessToken }: Manifest,
  { type, url }: ManifestFile,
): AsyncGenerator<{ line: number; resource: Resource | undefined }> {
  let done = 0;
  for (let failures = 1; failures <= FAILURES_MAX; failures += 1) {
    const response = await server.request(url, {
      headers: { accept: 'application/fhir+ndjson' },
      isAnonymous: !requiresAccessToken,
    });
    if (response.status !== 200) {
      await response.body?.cancel();
      throw new ExportEndedError(
        `the source refused a file of ${type} (${response.status}); the export may have expired`,
      );
    }
    const counter = { bytesRead: 0 };
    try {
      for await (const { line, bytes } of readByteLines(response.body ?? [], counter, RESOURCE_BYTES_MAX)) {
        if (counter.bytesRead > FILE_BYTES_MAX)
          throw new PullError(`a file of ${type} is larger than 64 GiB`);
        if (line <= done || bytes?.every((byte) => byte === 0x20 || byte === 0x09)) continue;
        [done, failures] = [line, 1];
        yield { line, resource: bytes === null ? undefined : parseLine(bytes) };
      }
      return;
    } catch (error) {
      // Fetch reports a network failure as a TypeError.
      if (!(error instanceof TypeError)) throw error;
    }
    await server.wait(failures);
  }
  throw new PullError(`the download of a file of ${type} keeps being interrupted`);
}

function parseLine(bytes: Uint8Array): Resource | undefined {
  try {
    const value = parseJsonBody(bytes);
    return isObject(value) &&
      typeof value['resourceType'] === 'string' &&
      TYPE.test(value['resourceType']) &&
      isShallow(value)
      ? (value as Resource)
      : undefined;
  } catch {
    return undefined;
  }
}

const isShallow = (value: unknown, depth = 0): boolean =>
  typeof value !== 'object' ||
  value === null ||
  (depth < DEPTH_MAX && Object.values(value).every((child) => isShallow(child, depth + 1)));
