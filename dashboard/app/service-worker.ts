import { respondToFetch, type ShellCache } from './offline/cache-strategy.ts';

/**
 * Injected by the build: the files that the page needs offline, and the cache name, which changes with any of
 * them.
 */
declare const SHELL: readonly string[];
declare const SHELL_NAME: string;

interface ExtendableEvent extends Event {
  waitUntil(promise: Promise<unknown>): void;
}
interface FetchEvent extends Event {
  readonly request: Request;
  respondWith(answer: Promise<Response>): void;
}

/**
 * Caches the app, so that it can open and report the outage when the node is unreachable. It caches only the
 * build's hashed files and the app shell, which is the same for every user. API responses are never inspected
 * or cached.
 */
const scope = globalThis as unknown as {
  readonly location: Location;
  readonly clients: { claim(): Promise<void> };
  addEventListener(type: 'install' | 'activate', listener: (event: ExtendableEvent) => void): void;
  addEventListener(type: 'fetch', listener: (event: FetchEvent) => void): void;
};

/** Deletes the caches of earlier builds. The browser delays activation until no window uses them. */
async function deleteOldCaches(): Promise<void> {
  for (const name of await caches.keys()) if (name !== SHELL_NAME) await caches.delete(name);
}

scope.addEventListener('install', (event) => {
  event.waitUntil(caches.open(SHELL_NAME).then((cache) => cache.addAll(SHELL)));
});
// Take control of the installing window immediately.
scope.addEventListener('activate', (event) =>
  event.waitUntil(deleteOldCaches().then(() => scope.clients.claim())),
);
scope.addEventListener('fetch', (event) => {
  const shellCache: ShellCache = {
    match: async (path) => (await caches.open(SHELL_NAME)).match(path),
    put: async (path, response) => (await caches.open(SHELL_NAME)).put(path, response),
  };
  const network = {
    ask: (request: Request) => fetch(request),
    pause: async (ms: number) => await new Promise<void>((done) => void setTimeout(done, ms)),
  };
  const answer = respondToFetch(event.request, scope.location.origin, shellCache, network);
  if (answer !== undefined) event.respondWith(answer);
});
