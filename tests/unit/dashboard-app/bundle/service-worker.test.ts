import { describe, expect, it } from 'vitest';
import { respondToFetch, type ShellCache } from '../../../../dashboard/app/offline/cache-strategy.ts';

const ORIGIN = 'http://north.localhost:1';
const ASSET = '/assets/index.0123456.js';

class Cache implements ShellCache {
  readonly held = new Map<string, Response>();
  match(path: string): Promise<Response | undefined> {
    return Promise.resolve(this.held.get(path));
  }
  put(path: string, response: Response): Promise<void> {
    this.held.set(path, response);
    return Promise.resolve();
  }
}

const asked = (path: string, more: { method?: string; mode?: string; origin?: string } = {}) => ({
  url: `${more.origin ?? ORIGIN}${path}`,
  method: more.method ?? 'GET',
  mode: more.mode ?? 'cors',
});
/** A response marked as same-origin, as a browser would mark it. */
const answered = (text: string, status = 200, type = 'basic'): Response =>
  Object.defineProperty(new Response(text, { status }), 'type', { value: type });
const pause = (): Promise<void> => Promise.resolve();
const away = { ask: (): Promise<Response> => Promise.reject(new TypeError('no network')), pause };
const giving = (response: Response) => ({ ask: () => Promise.resolve(response), pause });

describe('the service worker', () => {
  it('does not intercept API calls, writes, other origins or unhashed file names', () => {
    const requests = [
      asked('/api/v1/status'),
      asked('/api/v1/state', { method: 'POST' }),
      asked('/api/v1/genesis', { mode: 'navigate' }),
      asked(ASSET, { method: 'POST' }),
      asked(ASSET, { origin: 'http://evil.example' }),
      asked('/assets/../api/v1/status'),
      asked('/assets/index.js'),
      asked('/assets/x/index.0123456.js'),
      asked('/service-worker.js'),
      asked('/patient'),
    ];
    const cache = new Cache();
    for (const request of requests) expect(respondToFetch(request, ORIGIN, cache, away)).toBeUndefined();
    expect(cache.held.size).toBe(0);
  });

  it('fetches a hashed file only once', async () => {
    const cache = new Cache();
    const first = await respondToFetch(asked(ASSET), ORIGIN, cache, giving(answered('code')));
    expect(await first?.text()).toBe('code');
    const again = await respondToFetch(asked(ASSET), ORIGIN, cache, away);
    expect(await again?.text()).toBe('code');
  });

  it('retries a script while the node is down, since the browser would remember a failure', async () => {
    let tries = 0;
    const ask = (): Promise<Response> => {
      tries += 1;
      return tries < 30 ? away.ask() : Promise.resolve(answered('code'));
    };
    const answer = await respondToFetch(asked(ASSET), ORIGIN, new Cache(), { ask, pause });
    expect([await answer?.text(), tries]).toEqual(['code', 30]);
    // The service worker gives up when the request is aborted or takes too long.
    const left = { ...asked(ASSET), signal: AbortSignal.abort() };
    await expect(respondToFetch(left, ORIGIN, new Cache(), away)).rejects.toThrow('no network');
    await expect(respondToFetch(asked(ASSET), ORIGIN, new Cache(), away)).rejects.toThrow('no network');
  });

  it.each([502, 503, 504])("treats a proxy's %i as a node that is down", async (status) => {
    const [cache, visit, outage] = [new Cache(), asked('/', { mode: 'navigate' }), answered('proxy', status)];
    expect(await respondToFetch(visit, ORIGIN, cache, giving(outage))).toBe(outage);
    cache.held.set('/', answered('kept'));
    expect(await (await respondToFetch(visit, ORIGIN, cache, giving(outage)))?.text()).toBe('kept');
    const answers = [outage, outage, answered('code')];
    const ask = async () => answers.shift()!;
    expect(await (await respondToFetch(asked(ASSET), ORIGIN, cache, { ask, pause }))?.text()).toBe('code');
  });

  it('serves the cached page if the node hangs, and otherwise keeps waiting', async () => {
    const [cache, visit] = [new Cache(), asked('/', { mode: 'navigate' })];
    const { promise, resolve } = Promise.withResolvers<Response>();
    const hung = { ask: () => promise, pause };
    const first = respondToFetch(visit, ORIGIN, new Cache(), hung);
    cache.held.set('/', answered('kept'));
    expect(await (await respondToFetch(visit, ORIGIN, cache, hung))?.text()).toBe('kept');
    resolve(answered('late'));
    expect(await (await first)?.text()).toBe('late');
  });

  it('caches no error response and nothing from another origin', async () => {
    const cache = new Cache();
    for (const response of [answered('no', 404), answered('no', 500), answered('', 200, 'opaqueredirect')]) {
      await respondToFetch(asked(ASSET), ORIGIN, cache, giving(response));
    }
    expect(cache.held.size).toBe(0);
  });

  it('serves the page from the node while it is up, and from the cache otherwise', async () => {
    const cache = new Cache();
    const visit = asked('/patient/records', { mode: 'navigate' });
    await expect(respondToFetch(visit, ORIGIN, cache, away)).rejects.toThrow('no network');
    cache.held.set('/', answered('kept'));
    const live = await respondToFetch(visit, ORIGIN, cache, giving(answered('new')));
    expect(await live?.text()).toBe('new');
    expect(await (await respondToFetch(visit, ORIGIN, cache, away))?.text()).toBe('kept');
    // The cached page is the same for everybody, and a visit adds nothing to the cache.
    expect([...cache.held.keys()]).toEqual(['/']);
  });
});
