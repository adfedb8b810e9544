/** The connection between a simulated device and its node. */
import { toHex } from '#crypto';
import { API_PREFIX } from '#client/sdk';
import type { FakeNetwork } from '../../unit/sdk/support/fake-network.ts';
import { fetchUrl } from '../../unit/sdk/support/fake-responses.ts';

/** Sees each request, and may pass it on with `send`, delay it, answer it itself or throw. */
export type Interceptor = (path: string, send: () => Promise<Response>) => Promise<Response>;

interface Credential {
  readonly owner: string;
  readonly box: string;
}

export class Wire {
  intercept: Interceptor | undefined;
  readonly #network: FakeNetwork;
  /** The in-memory network has no routes for credentials, and nobody can replace keys without them. */
  readonly #credentials = new Map<number, Map<string, Credential>>();

  constructor(network: FakeNetwork) {
    this.#network = network;
  }

  fetchOf(node: number, person: Uint8Array): typeof fetch {
    return (input, init = {}) => {
      const path = new URL(fetchUrl(input)).pathname.slice(API_PREFIX.length);
      const send = async (): Promise<Response> =>
        /^\/(?:wraps|wraps\/removal|unlock)$/.test(path)
          ? this.#serveCredentials(node, toHex(person), path, init)
          : await this.#network.fetchOf(node)(input, init);
      return this.intercept?.(path, send) ?? send();
    };
  }

  #serveCredentials(node: number, owner: string, path: string, init: RequestInit): Response {
    const stored = this.#credentials.get(node) ?? new Map<string, Credential>();
    this.#credentials.set(node, stored);
    if (!init.body)
      return Response.json({ wraps: [...stored.values()].filter((one) => one.owner === owner) });
    const body = JSON.parse(init.body as string);
    if (path === '/unlock') return Response.json({ box: stored.get(body.lookup)?.box ?? 'A'.repeat(160) });
    if (path === '/wraps') stored.set(body.lookup, { ...body, owner, createdAtMs: this.#network.timeMs });
    else stored.delete(body.lookup);
    return new Response(null, { status: 204 });
  }
}
