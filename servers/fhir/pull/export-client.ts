/** The client side of https://hl7.org/fhir/uv/bulkdata/export.html */
import { z } from 'zod';
import { MINUTE_MS } from '#base';
import { isObject, objectsOf, readByteLines, textOf, type Resource } from '#client/clinical';
import { parseJsonBody } from '../write/resource-draft.ts';
import {
  delayMs,
  describeRefusal,
  PullError,
  readBytes,
  readJson,
  type RemoteServer,
} from './remote-server.ts';

export const RESOURCE_BYTES_MAX = 24 * 1024 * 1024;
const FILE_BYTES_MAX = 64 * 1024 ** 3;
const DEPTH_MAX = 100;
const PAGES_MAX = 10_000;
/** Allows for writes that had not committed when an export began. */
const OVERLAP_MS = 10 * MINUTE_MS;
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
  // Version 4's name for `error`.
  outcome: z.array(fileSchema).nullish(),
  link: z.array(z.object({ relation: z.string(), url: z.string() })).nullish(),
});
type ManifestPage = z.infer<typeof manifestSchema>;
export type ManifestFile = z.infer<typeof fileSchema>;
export type Manifest = Pick<ManifestPage, 'transactionTime' | 'requiresAccessToken'> &
  Record<'output' | 'deleted' | 'error', readonly ManifestFile[]>;

export interface StartedExport {
  /** The address to poll. */
  readonly address: string;
  /** When it was asked for, by our clock. */
  readonly askedMs: number;
  /**
   * A time up to which it holds every change, by the source's clock. Some sources give the export's end as its
   * `transactionTime`, although it lacks what was written meanwhile.
   */
  readonly coveredMs: number;
}

export interface ExportSelection {
  readonly group?: string | undefined;
  readonly types?: readonly string[] | undefined;
}

/** The export seems to have failed or expired, so a new one may be needed. */
export class ExportEndedError extends PullError {}

export async function startExport(
  server: RemoteServer,
  { group, types }: ExportSelection,
  since?: string,
): Promise<StartedExport> {
  const askedMs = Date.now();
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
  if (response.status !== 202 || location === null)
    throw new PullError(`${server.base} did not start an export (${describeRefusal(response.status, body)})`);
  const aheadMs = Date.now() - Date.parse(response.headers.get('date') ?? '');
  const coveredMs = askedMs - (aheadMs > 0 ? aheadMs : 0) - OVERLAP_MS;
  return { address: URL.parse(location, response.url)?.href ?? location, askedMs, coveredMs };
}

/** Ends an export, or tells the source that it can delete the files. They expire anyway, so a failure is ignored. */
export const releaseExport = (server: RemoteServer, address: string): Promise<void> =>
  server
    .request(address, { method: 'DELETE', attemptsMax: 1 })
    .then(({ body }) => body?.cancel())
    .catch(() => undefined);

/** @returns undefined if the export is not ready within `waitMsMax` */
export async function awaitManifest(
  server: RemoteServer,
  address: string,
  { waitMsMax, onProgress }: { waitMsMax: number; onProgress: (text: string) => void },
): Promise<Manifest | undefined> {
  for (let attempt = 1, failures = 0, waitedMs = 0; ; attempt += 1) {
    const response = await server.request(address, { headers: { accept: 'application/json' } });
    const body = await readJson(response);
    if (response.status === 200) return await joinPages(server, parsePage(body));
    failures = response.status === 202 ? 0 : failures + 1;
    const isTransient = objectsOf(body['issue']).some(({ code }) => TRANSIENT.has(code));
    if (failures >= (isTransient ? FAILURES_MAX : 1))
      throw new ExportEndedError(
        `the source did not deliver the export (${response.status}); run the same command again to resume or restart it`,
      );
    waitedMs += delayMs(attempt, response);
    if (waitedMs > waitMsMax) return undefined;
    onProgress(response.headers.get('x-progress')?.slice(0, 100) ?? '');
    await server.wait(attempt, response);
  }
}

function parsePage(body: unknown): ManifestPage {
  const { data, error } = manifestSchema.safeParse(body);
  if (data !== undefined) return data;
  throw new ExportEndedError(`the export's manifest has no valid ${error.issues[0]?.path.join('.')}`);
}

async function joinPages(server: RemoteServer, first: ManifestPage): Promise<Manifest> {
  const nextOf = ({ link }: ManifestPage) => link?.find(({ relation }) => relation === 'next')?.url;
  const pages = [first];
  const followed = new Set<string>();
  for (let next = nextOf(first); next !== undefined;) {
    if (followed.has(next) || followed.size === PAGES_MAX)
      throw new ExportEndedError("the export's manifest has no last page");
    followed.add(next);
    const response = await server.request(next, { headers: { accept: 'application/json' } });
    const body = await readJson(response);
    if (response.status !== 200)
      throw new ExportEndedError(`the source did not deliver a page of the manifest (${response.status})`);
    const page = parsePage(body);
    pages.push(page);
    next = nextOf(page);
  }
  return {
    transactionTime: first.transactionTime,
    requiresAccessToken: first.requiresAccessToken,
    output: pages.flatMap(({ output }) => output ?? []),
    deleted: pages.flatMap(({ deleted }) => deleted ?? []),
    error: pages.flatMap(({ error, outcome }) => [...(error ?? []), ...(outcome ?? [])]),
  };
}

/** Reads one resource. Only `410 Gone` means deleted, because a narrower scope also gives 403 or 404. */
export async function readResource(
  server: RemoteServer,
  key: string,
): Promise<Resource | 'deleted' | undefined> {
  try {
    const response = await server.request(key, { attemptsMax: 3 });
    const resource = parseLine(await readBytes(response, RESOURCE_BYTES_MAX));
    if (response.status === 410) return 'deleted';
    return response.status === 200 && `${resource?.resourceType}/${textOf(resource?.['id'])}` === key
      ? resource
      : undefined;
  } catch (error) {
    if (error instanceof PullError || error instanceof TypeError) return undefined;
    throw error;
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
