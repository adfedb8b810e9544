import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { DashboardError } from './options.ts';
import type { Context } from 'koa';

export const ASSETS_PREFIX = '/assets/';
/** The service worker's path. It has no content hash, because browsers check the same URL for updates. */
export const SERVICE_WORKER_PATH = '/service-worker.js';
/**
 * The output of `npm run build`. The path goes through the parent folder, so that it is valid in the package
 * too.
 */
export const DIST = new URL('../dashboard/dist/', import.meta.url);

export interface Asset {
  type: string;
  bytes: Uint8Array;
  /** The precompressed forms, by encoding name; empty if compression gains nothing. */
  packed?: ReadonlyMap<string, Uint8Array>;
}

/**
 * The encodings of a built file and their file extensions, smallest first. Browsers accept Brotli over TLS
 * and from localhost.
 */
export const COMPRESSED_ENCODINGS = new Map([
  ['br', '.br'],
  ['gzip', '.gz'],
]);

/** The static files that the node serves to browsers. */
export interface Assets {
  /** Files keyed by their hashed path, such as `/assets/main.012abcd.js`. */
  files: ReadonlyMap<string, Asset>;
  page: Asset;
  /** The service worker, which caches the app for offline use. Browsers revalidate it every time. */
  serviceWorker: Asset;
  /** True for the path of a page of the app. */
  isPage: (path: string) => boolean;
}

const HTML = 'text/html; charset=utf-8';
const TYPES = new Map([
  ['js', 'text/javascript; charset=utf-8'],
  ['css', 'text/css; charset=utf-8'],
  ['svg', 'image/svg+xml; charset=utf-8'],
  ['json', 'application/json; charset=utf-8'],
]);
/** A file name with a content hash, which can be cached for ever. */
const HASHED = /^[\w-]+(\.[\w-]+)*\.[\w-]{7}\.([a-z]+)$/;
/** Markup that would run a script or apply a style without a hashed file, or link to another host. */
const INLINE = /<style|\sstyle=|\son[a-z]+=|javascript:|https?:|<script(?![^>]*\ssrc=)/i;

/**
 * Reads the built app once, at start-up.
 *
 * @param directory file URL of the built app, with a trailing slash
 * @throws DashboardError `assets-missing` if it was never built, `assets-invalid` if it is not the output of
 * our build
 */
export function loadAssets(directory: URL = DIST): Assets {
  const index = new URL('index.html', directory);
  if (!existsSync(index)) {
    throw new DashboardError('assets-missing', 'The dashboard app is not built: run "npm run build".');
  }
  const html = readFileSync(index, 'utf8');
  if (INLINE.test(html))
    throw new DashboardError('assets-invalid', 'The page contains inline code or an external URL.');
  const routes: unknown = JSON.parse(readFileSync(new URL('routes.json', directory), 'utf8'));
  if (!Array.isArray(routes)) throw new DashboardError('assets-invalid', 'The list of pages is malformed.');
  return {
    files: readFiles(new URL('assets/', directory)),
    page: { type: HTML, bytes: Buffer.from(html) },
    serviceWorker: serviceWorkerOf(directory),
    isPage: matcherOf(routes.map(String)),
  };
}

function serviceWorkerOf(directory: URL): Asset {
  const file = new URL(`.${SERVICE_WORKER_PATH}`, directory);
  if (!existsSync(file)) throw new DashboardError('assets-invalid', 'There is no service worker.');
  return { type: 'text/javascript; charset=utf-8', bytes: readFileSync(file) };
}

function readFiles(directory: URL): ReadonlyMap<string, Asset> {
  const names = readdirSync(directory);
  const endings = [...COMPRESSED_ENCODINGS.values()];
  const files = new Map<string, Asset>();
  for (const name of names.filter((each) => !endings.some((ending) => each.endsWith(ending)))) {
    const type = TYPES.get(HASHED.exec(name)?.at(-1) ?? '');
    if (type === undefined)
      throw new DashboardError('assets-invalid', `${name} has no content hash in its name.`);
    const packed = [...COMPRESSED_ENCODINGS].filter(([, ending]) => names.includes(name + ending));
    files.set(`${ASSETS_PREFIX}${name}`, {
      type,
      bytes: readFileSync(new URL(name, directory)),
      packed: new Map(
        packed.map(([encoding, ending]) => [encoding, readFileSync(new URL(name + ending, directory))]),
      ),
    });
  }
  return files;
}

/** Every file of the app, exactly as it is served. */
export function servedFiles({ files, page, serviceWorker }: Assets): ReadonlyMap<string, Uint8Array> {
  const assets = [...files].map(([path, { bytes }]): [string, Uint8Array] => [path, bytes]);
  return new Map([['/', page.bytes], [SERVICE_WORKER_PATH, serviceWorker.bytes], ...assets]);
}

/** In a pattern such as `/patient/records/:id`, a parameter matches any one path segment. */
function matcherOf(patterns: readonly string[]): (path: string) => boolean {
  const wanted = patterns.map((pattern) => pattern.split('/'));
  return (path) => {
    const parts = path.split('/');
    return wanted.some(
      (pattern) =>
        pattern.length === parts.length &&
        pattern.every((part, i) => (part.startsWith(':') ? parts[i] !== '' : part === parts[i])),
    );
  };
}

/** The page served by a node whose app was not built. The API still works. */
export const MISSING_PAGE: Asset = {
  type: HTML,
  bytes: Buffer.from(
    '<!doctype html><html lang="en"><head><meta charset="utf-8"><title>PHR Mesh</title></head><body>' +
      '<h1>The pages of this node are not built</h1>' +
      '<p>The node itself works and so does its API. Nothing is lost.</p>' +
      '<p>The operator runs <code>npm run build</code> where the node is installed and starts the node again.</p>' +
      '</body></html>',
  ),
};

/** Read for each request, because the devnet lists its people after the nodes have started. An empty devnet has none. */
export function readSampleAccounts(file: string): Asset {
  const bytes = existsSync(file) ? readFileSync(file) : Buffer.from('[]');
  return { type: 'application/json; charset=utf-8', bytes };
}

/** Sends a built file in an encoding that the browser accepts. */
export function sendAsset(ctx: Context, status: number, asset: Asset): void {
  ctx.status = status;
  const { packed = new Map<string, Uint8Array>() } = asset;
  if (packed.size > 0) ctx.vary('Accept-Encoding');
  // Prefer encodings in our own order. Browsers list gzip first for compatibility with old servers, not as a
  // preference.
  const [encoding, bytes] = [...packed].find(([name]) => ctx.acceptsEncodings(name) === name) ?? [];
  if (encoding !== undefined) ctx.set('Content-Encoding', encoding);
  ctx.body = Buffer.from(bytes ?? asset.bytes);
  ctx.set('Content-Type', asset.type);
}
