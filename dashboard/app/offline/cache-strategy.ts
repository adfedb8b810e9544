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
/** A browser ends a service worker that has not answered after five minutes. */
const TRIES = 240;

/** Where the app begins, whatever the address. */
const PAGE = '/';
/** A name that changes with its content: what is kept under it is what the build made. */
const HASHED = /^\/assets\/[\w-]+(\.[\w-]+)*\.[\w-]{7}\.(js|css|svg)$/;

/**
 * What the service worker answers: undefined for everything that is none of its business, which then goes to the node as
 * if there were no service worker. A page is always asked of the node first, so that a new build is taken at once.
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
 * Chromium remembers a script that it could not fetch, and fails at once whenever a page asks for it again. So none fails
 * while the node is away: it comes when the node is back.
 */
async function fetchWithRetry<R extends FetchRequest>(
  request: R,
  { ask, pause }: NetworkFetcher<R>,
): Promise<Response> {
  for (let left = TRIES; ; left -= 1) {
    try {
      return await ask(request);
    } catch (error) {
      if (left === 0 || request.signal?.aborted === true) throw error;
      await pause(AGAIN_MS);
    }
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
  // A refusal is not kept, nor what somebody answers under a name of ours without being asked for it.
  if (response.status === 200 && response.type === 'basic') {
    await shellCache.put(path, response.clone()).catch(() => undefined);
  }
  return response;
}

async function servePage<R extends FetchRequest>(
  request: R,
  shellCache: ShellCache,
  { ask }: NetworkFetcher<R>,
): Promise<Response> {
  try {
    return await ask(request);
  } catch (error) {
    const page = await shellCache.match(PAGE);
    if (page === undefined) throw error;
    return page;
  }
}
