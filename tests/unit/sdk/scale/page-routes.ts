/** The routes that the pages use and the in-memory network lacks. */
import { API_PREFIX } from '#client/sdk';
import type { FakeNetwork } from '../support/fake-network.ts';
import { fetchUrl } from '../support/fake-responses.ts';

/** Stands in for the nodes' cache of account views. */
const cachedViews = new WeakMap<FakeNetwork, Map<string, string>>();

export function fetchForPages(network: FakeNetwork, node: number): typeof fetch {
  const views = cachedViews.get(network) ?? new Map<string, string>();
  cachedViews.set(network, views);
  return async (input, init = {}) => {
    const path = new URL(fetchUrl(input)).pathname.slice(API_PREFIX.length);
    if (!path.startsWith('/views')) return await network.fetchOf(node)(input, init);
    if (path !== '/views') return Response.json({ box: views.get(path.slice('/views/'.length)) ?? null });
    const { view, box } = JSON.parse(init.body as string) as { view: string; box: string };
    views.set(view, box);
    return new Response(null, { status: 204 });
  };
}
