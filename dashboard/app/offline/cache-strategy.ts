/** The cache of one build. */
export interface ShellCache {
  match(path: string): Promise<Response | undefined>;
  put(path: string, response: Response): Promise<void>;
}

interface FetchRequest {
  readonly method: string;
  readonly url: string;
  readonly mode: string;
  readonly signal?: AbortSignal;
}

export interface NetworkFetcher<R> {
  ask(request: R): Promise<Response>;
  pause(ms: number): Promise<void>;
}

const AGAIN_MS = 1_000;
/** Limits retries, because browsers terminate a service worker that has not responded within five minutes. */
const TRIES = 240;

/** A hung node accepts a connection and never answers, so the cached page is shown after this long. */
const PAGE_WAIT_MS = 5_000;

/** Whether a proxy has answered for a node that is down. */
const isOutage = ({ status }: Response): boolean => status >= 502 && status <= 504;

/** The app shell, which is served for every route. */
const PAGE = '/';
/** Matches file names with a content hash. Such a file never changes, so a cached copy is always valid. */
const HASHED = /^\/assets\/[\w-]+(\.[\w-]+)*\.[\w-]{7}\.(js|css|svg)$/;

/**
 * The service worker's response to a request, or undefined to let it go to the node as usual. Pages are
 * always requested from the node first, so that a new build takes effect immediately.
 */
export function respondToFetch<R extends FetchRequest>(
  request: R,
  origin: string,
  shellCache: ShellCache,
  network: NetworkFetcher<R>,
): Promise<Response> | undefined {
  const url = new URL(request.url);
  if (request.method !== 'GET' || url.origin !== origin) return undefined;
  if (HASHED.test(url.pathname)) return serveAsset(request, url.pathname, shellCache, network);
  if (request.mode === 'navigate' && !url.pathname.startsWith('/api/'))
    return servePage(request, shellCache, network);
  return undefined;
}

/**
 * Retries while the node is down. Chromium remembers a failed script fetch and fails every later import of
 * it, so the fetch must wait for the node to return.
 */
async function fetchWithRetry<R extends FetchRequest>(
  request: R,
  { ask, pause }: NetworkFetcher<R>,
): Promise<Response> {
  for (let left = TRIES; ; left -= 1) {
    const isLast = (): boolean => left === 0 || request.signal?.aborted === true;
    try {
      const response = await ask(request);
      if (!isOutage(response) || isLast()) return response;
    } catch (error) {
      if (isLast()) throw error;
    }
    await pause(AGAIN_MS);
  }
}

async function serveAsset<R extends FetchRequest>(
  request: R,
  path: string,
  shellCache: ShellCache,
  network: NetworkFetcher<R>,
): Promise<Response> {
  const known = await shellCache.match(path);
  if (known !== undefined) return known;
  const response = await fetchWithRetry(request, network);
  // Do not cache errors, or responses that did not come from this origin.
  if (response.status === 200 && response.type === 'basic') {
    await shellCache.put(path, response.clone()).catch(() => undefined);
  }
  return response;
}

async function servePage<R extends FetchRequest>(
  request: R,
  shellCache: ShellCache,
  { ask, pause }: NetworkFetcher<R>,
): Promise<Response> {
  try {
    const asked = ask(request);
    const response =
      (await Promise.race([asked, pause(PAGE_WAIT_MS)])) ?? (await shellCache.match(PAGE)) ?? (await asked);
    return isOutage(response) ? ((await shellCache.match(PAGE)) ?? response) : response;
  } catch (error) {
    const page = await shellCache.match(PAGE);
    if (page === undefined) throw error;
    return page;
  }
}
