/** The connection between simulated devices and their nodes. */
import { API_PREFIX } from '#client/sdk';
import type { FakeNetwork } from '../../unit/sdk/support/fake-network.ts';
import { fetchUrl } from '../../unit/sdk/support/fake-responses.ts';

/** Receives each request, and may forward it with `send`, delay it, answer it itself or throw. */
export type Interceptor = (path: string, send: () => Promise<Response>) => Promise<Response>;

export class Wire {
  intercept: Interceptor | undefined;
  readonly #network: FakeNetwork;

  constructor(network: FakeNetwork) {
    this.#network = network;
  }

  fetchOf(node: number): typeof fetch {
    return (input, init) => {
      const path = new URL(fetchUrl(input)).pathname.slice(API_PREFIX.length);
      const send = (): Promise<Response> => this.#network.fetchOf(node)(input, init);
      return this.intercept?.(path, send) ?? send();
    };
  }
}
