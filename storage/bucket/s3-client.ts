/**
 * The four S3 operations that packs need (https://docs.aws.amazon.com/AmazonS3/latest/API/). The client contacts only
 * its endpoint: it looks for no credentials and follows no redirect.
 */
import { Buffer } from 'node:buffer';
import { createHash } from 'node:crypto';
import { setImmediate, setTimeout } from 'node:timers/promises';
import { AwsV4Signer } from 'aws4fetch';
import { CodedError, MINUTE_MS } from '#base';
import type { Range } from '../blocks/pack-format.ts';
import { childText, parseXml } from './s3-xml.ts';

const ATTEMPTS_MAX = 3;
const BACKOFF_MS = 200;
const REQUEST_TIMEOUT_MS = 30_000;
const UPLOAD_TIMEOUT_MS = 5 * MINUTE_MS;
/** Maximum size of an XML response. A listing page has at most 1,000 keys of at most 1,024 bytes each. */
const XML_BYTES_MAX = 4 * 1024 * 1024;
const LIST_PAGES_MAX = 2_000;
const LIST_ENTRIES_MAX = 1_000_000;
const HASH_STEP_BYTES = 1024 * 1024;
/** Status 0 means that there was no valid response. */
const TRANSIENT_STATUSES = new Set([0, 408, 429, 500, 502, 503, 504]);
/** Transient error codes that S3 sends with status 400 or 409. */
const TRANSIENT_CODES = new Set(['RequestTimeout', 'OperationAborted', 'BadDigest', 'IncompleteBody']);

/** ListObjectVersions and ListObjectsV2. `cursor` maps each parameter for the next page to its element in the response. */
const LISTINGS = {
  versions: {
    query: { versions: '' },
    root: 'ListVersionsResult',
    cursor: { 'key-marker': 'NextKeyMarker', 'version-id-marker': 'NextVersionIdMarker' },
  },
  objects: {
    query: { 'list-type': '2' },
    root: 'ListBucketResult',
    cursor: { 'continuation-token': 'NextContinuationToken' },
  },
} as const;

export interface S3Options {
  /** The bucket's URL without a final slash, in path style or virtual-hosted style. */
  readonly url: string;
  readonly region: string;
  readonly accessKeyId: string;
  /** A function gives the current secret, or undefined while there is none. */
  readonly secretAccessKey: string | (() => string | undefined);
}

export interface ObjectVersion {
  readonly key: string;
  readonly versionId: string | undefined;
  /** False for an older version and for a delete marker. */
  readonly isCurrent: boolean;
}

/**
 * `code` is an S3 code (`AccessDenied`), a system code (`ECONNREFUSED`), or one of our own from
 * docs/BUCKET.md.
 */
export class BucketError extends CodedError<string> {
  override readonly name = 'BucketError';
  readonly status: number;

  constructor(code: string, status = 0) {
    super(code, { message: `the bucket failed: ${code}` });
    this.status = status;
  }
}

interface S3Request {
  readonly method: 'GET' | 'PUT' | 'DELETE';
  readonly key?: string;
  readonly query?: Record<string, string>;
  readonly headers?: Record<string, string>;
  readonly body?: Uint8Array;
  readonly bytesMax?: number;
}

interface S3Response {
  readonly headers: Headers;
  readonly body: Buffer;
}

/** Every method rejects with a `BucketError`. */
export class S3Client {
  readonly #options: S3Options;
  readonly #signingKeys = new Map<string, ArrayBuffer>();

  constructor(options: S3Options) {
    this.#options = options;
  }

  /**
   * Uploads an object with a single PUT, which allows up to 5 GB. Multipart upload is avoided, because a
   * crash would leave its parts behind.
   */
  async put(key: string, body: Uint8Array, signal: AbortSignal): Promise<void> {
    const [md5, sha256] = [createHash('md5'), createHash('sha256')];
    for (let at = 0; at < body.length; at += HASH_STEP_BYTES) {
      for (const hash of [md5, sha256]) hash.update(body.subarray(at, at + HASH_STEP_BYTES));
      await setImmediate();
    }
    const headers = { 'content-md5': md5.digest('base64'), 'x-amz-content-sha256': sha256.digest('hex') };
    await this.#send({ method: 'PUT', key, headers, body }, signal);
  }

  /**
   * Reads a range, which is short only at the end of the object. A proxy's error page is never mistaken for
   * the contents.
   */
  async get(key: string, { offset, length }: Range, signal: AbortSignal): Promise<Buffer> {
    const range = `bytes=${offset}-${offset + length - 1}`;
    try {
      const { headers, body } = await this.#send(
        { method: 'GET', key, headers: { range }, bytesMax: length },
        signal,
      );
      const [, first, size] = /^bytes (\d+)-\d+\/(\d+)$/.exec(headers.get('content-range') ?? '') ?? [];
      if (Number(first) !== offset || body.length !== Math.min(length, Number(size) - offset))
        throw new BucketError('InvalidResponse');
      return body;
    } catch (error) {
      if (error instanceof BucketError && error.status === 416) return Buffer.alloc(0);
      throw error;
    }
  }

  /** Deletes a specific version, because a plain DELETE in a versioned bucket only hides the object. */
  async delete({ key, versionId }: ObjectVersion, signal: AbortSignal): Promise<void> {
    try {
      await this.#send({ method: 'DELETE', key, query: versionId ? { versionId } : {} }, signal);
    } catch (error) {
      if (!isAbsence(error)) throw error;
    }
  }

  /** Every version and delete marker under a prefix. */
  async list(prefix: string, signal: AbortSignal): Promise<ObjectVersion[]> {
    try {
      return await this.#list('versions', prefix, signal);
    } catch (error) {
      if (!(error instanceof BucketError) || error.code !== 'NotImplemented') throw error;
      return await this.#list('objects', prefix, signal);
    }
  }

  async #list(kind: keyof typeof LISTINGS, prefix: string, signal: AbortSignal): Promise<ObjectVersion[]> {
    const { query, root, cursor } = LISTINGS[kind];
    const versions: ObjectVersion[] = [];
    const next = new Map<string, string>();
    for (let pages = 0; pages < LIST_PAGES_MAX && versions.length < LIST_ENTRIES_MAX; pages += 1) {
      const { body } = await this.#send(
        { method: 'GET', query: { ...query, prefix, ...Object.fromEntries(next) } },
        signal,
      );
      // S3 warns that a response with status 200 may hold invalid XML.
      const page = parseXml(body);
      if (page?.name !== root) break;
      for (const entry of page.children) {
        const key = childText(entry, 'Key');
        if (key === undefined || !key.startsWith(prefix)) continue;
        const isCurrent = entry.name !== 'DeleteMarker' && childText(entry, 'IsLatest') !== 'false';
        versions.push({ key, versionId: childText(entry, 'VersionId'), isCurrent });
      }
      if (childText(page, 'IsTruncated') === 'false') return versions;
      next.clear();
      for (const [parameter, element] of Object.entries(cursor)) {
        const value = childText(page, element);
        if (value) next.set(parameter, value);
      }
      if (next.size === 0) break;
    }
    throw new BucketError('InvalidResponse');
  }

  /** Retries with exponential backoff and full jitter. All our requests are safe to repeat. */
  async #send(request: S3Request, signal: AbortSignal): Promise<S3Response> {
    for (let attempt = 1; ; attempt += 1) {
      const timeout = AbortSignal.timeout(request.body ? UPLOAD_TIMEOUT_MS : REQUEST_TIMEOUT_MS);
      try {
        return await this.#attempt(request, AbortSignal.any([signal, timeout]));
      } catch (cause) {
        const error = timeout.aborted || signal.aborted ? new BucketError('Timeout') : toBucketError(cause);
        if (attempt === ATTEMPTS_MAX || signal.aborted || !isTransient(error)) throw error;
        await setTimeout(Math.random() * BACKOFF_MS * 2 ** (attempt - 1));
      }
    }
  }

  async #attempt(request: S3Request, signal: AbortSignal): Promise<S3Response> {
    const { method, key = '', query = {}, body, bytesMax = XML_BYTES_MAX } = request;
    const target = new URL(`${this.#options.url}/${key.split('/').map(encodeURIComponent).join('/')}`);
    target.search = new URLSearchParams(query).toString().replaceAll('+', '%20');
    const { url, headers } = await new AwsV4Signer({
      ...this.#options,
      secretAccessKey: this.#secret(),
      service: 's3',
      cache: this.#signingKeys,
      method,
      url: target.href,
      headers: request.headers ?? {},
    }).sign();
    const response = await fetch(url, {
      method,
      headers,
      body: body ? unshared(body) : null,
      redirect: 'manual',
      signal,
    });
    if (response.ok) return { headers: response.headers, body: await readBody(response, bytesMax) };
    const code = childText(parseXml(await readBody(response, XML_BYTES_MAX)), 'Code') ?? '';
    // The code appears in logs and the node's status, so it must be a plain word.
    throw new BucketError(/^\w{1,64}$/.test(code) ? code : `Http${response.status}`, response.status);
  }

  #secret(): string {
    const { secretAccessKey } = this.#options;
    const secret = typeof secretAccessKey === 'string' ? secretAccessKey : secretAccessKey();
    if (secret === undefined) throw new BucketError('NoSecret');
    return secret;
  }
}

/** Whether S3 itself says that something does not exist. A bare 404 may come from a proxy. */
export const isAbsence = (error: unknown): boolean =>
  error instanceof BucketError && ['NoSuchKey', 'NoSuchVersion', 'NoSuchBucket'].includes(error.code);

export const isTransient = ({ status, code }: BucketError): boolean =>
  TRANSIENT_STATUSES.has(status) || TRANSIENT_CODES.has(code);

/** `fetch` does not accept a view of a SharedArrayBuffer. */
const unshared = (bytes: Uint8Array): Uint8Array<ArrayBuffer> =>
  bytes.buffer instanceof ArrayBuffer
    ? new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length)
    : new Uint8Array(bytes);

function toBucketError(error: unknown): BucketError {
  if (error instanceof BucketError) return error;
  const cause = error instanceof Error ? error.cause : undefined;
  return new BucketError(cause instanceof Error && 'code' in cause ? String(cause.code) : 'Unreachable');
}

async function readBody(response: Response, bytesMax: number): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  const stream: AsyncIterable<Uint8Array> | Uint8Array[] = response.body ?? [];
  let bytes = 0;
  for await (const chunk of stream) {
    if ((bytes += chunk.length) > bytesMax) throw new BucketError('InvalidResponse');
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}
