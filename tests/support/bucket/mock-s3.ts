import { hash } from 'node:crypto';
import type { IncomingMessage, RequestListener } from 'node:http';
import { buffer } from 'node:stream/consumers';

interface Bucket {
  /** Oldest first. A delete marker has no body. */
  versions: { key: string; id: string; body?: Buffer }[];
  isVersioned?: boolean;
  isLocked?: boolean;
}
export type Answer = [status: number, body?: string | Buffer, headers?: Record<string, string>];

const PAGE_ENTRIES = 2;

export const s3Error = (status: number, code: string): Answer => [
  status,
  `<Error><Code>${code}</Code></Error>`,
];

/**
 * An in-memory S3 server that does not check signatures. The long tier runs the same scenarios against a real
 * server.
 */
export function mockS3(): RequestListener {
  const buckets = new Map<string, Bucket>();
  let serial = 0;
  const answer = ({ method, url = '', headers }: IncomingMessage, body: Buffer): Answer => {
    const { pathname, searchParams: query } = new URL(url, 'http://127.0.0.1');
    const [, name = '', ...path] = pathname.split('/');
    const key = path.join('/');
    if (method === 'PUT' && key === '' && query.size === 0) buckets.set(name, { versions: [] });
    const bucket = buckets.get(name);
    if (bucket === undefined) return s3Error(404, 'NoSuchBucket');
    if (key === '') {
      if (method === 'GET') return list(bucket, query);
      if (method === 'DELETE') buckets.delete(name);
      bucket.isVersioned ||= query.size > 0;
      bucket.isLocked ||= query.has('object-lock');
      return [200];
    }
    if (method === 'GET') return get(bucket.versions.findLast((one) => one.key === key)?.body, headers.range);
    const md5 = headers['content-md5'];
    if (md5 && md5 !== hash('md5', body, 'base64')) return s3Error(400, 'BadDigest');
    if (query.has('versionId') && bucket.isLocked) return s3Error(403, 'AccessDenied');
    const id = query.get('versionId') ?? (bucket.isVersioned ? String((serial += 1)) : 'null');
    bucket.versions = bucket.versions.filter((one) => one.key !== key || one.id !== id);
    if (method === 'PUT') bucket.versions.push({ key, id, body });
    else if (bucket.isVersioned && !query.has('versionId')) bucket.versions.push({ key, id });
    return [200];
  };
  return (request, response) =>
    void buffer(request).then(
      (sent) => {
        const [status, body, headers] = answer(request, sent);
        return response.writeHead(status, headers).end(body);
      },
      () => response.destroy(),
    );
}

function get(body: Buffer | undefined, range: string | undefined): Answer {
  if (body === undefined) return s3Error(404, 'NoSuchKey');
  if (range === undefined) return [200, body];
  const [first = 0, last = 0] = range.slice('bytes='.length).split('-').map(Number);
  const part = body.subarray(first, last + 1);
  if (part.length === 0) return s3Error(416, 'InvalidRange');
  return [206, part, { 'content-range': `bytes ${first}-${first + part.length - 1}/${body.length}` }];
}

function list({ versions }: Bucket, query: URLSearchParams): Answer {
  const all = versions.filter(({ key }) => key.startsWith(query.get('prefix') ?? ''));
  const from =
    all.findIndex(({ key, id }) => key === query.get('key-marker') && id === query.get('version-id-marker')) +
    1;
  const page = all.slice(from, from + PAGE_ENTRIES);
  const entries = page.map((one) => {
    const [tag, isLatest] = [
      one.body ? 'Version' : 'DeleteMarker',
      all.findLast(({ key }) => key === one.key) === one,
    ];
    return `<${tag}><Key>${one.key}</Key><VersionId>${one.id}</VersionId><IsLatest>${isLatest}</IsLatest></${tag}>`;
  });
  const next = `<NextKeyMarker>${page.at(-1)?.key}</NextKeyMarker><NextVersionIdMarker>${page.at(-1)?.id}</NextVersionIdMarker>`;
  return [
    200,
    `<ListVersionsResult><IsTruncated>${from + PAGE_ENTRIES < all.length}</IsTruncated>${next}${entries.join('')}</ListVersionsResult>`,
  ];
}
