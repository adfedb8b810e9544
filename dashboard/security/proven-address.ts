/** Decides whether a request's address is certain enough to admit somebody. For rate limits and the log, a guess will do. */
import type { IncomingMessage } from 'node:http';
import type { Logger, NodeServices } from '#node/services';

interface AddressProofInit {
  readonly behindProxy?: boolean | undefined;
  readonly publicOrigin?: string | undefined;
  readonly services: Pick<NodeServices, 'status'>;
  readonly logger: Logger;
}

export class AddressProof {
  readonly #init: AddressProofInit;
  /** The proxy has forwarded a request without an address, so it also passes on whatever a client claims. */
  #isProxyBlind = false;

  constructor(init: AddressProofInit) {
    this.#init = init;
  }

  /** Whether any address can be proven. The probe of the pages warns of a proxy that hides them. */
  get isPossible(): boolean {
    const { behindProxy, publicOrigin, services } = this.#init;
    if (this.#isProxyBlind || (behindProxy === true && publicOrigin === undefined)) return false;
    return services.status().pages?.warning === undefined;
  }

  /**
   * Call it for every request. Only a POST discredits the proxy, because its own health checks name no address either.
   * @param origin the origin that the request's `Host` header names
   */
  observe({ method, headers }: IncomingMessage, origin: string | undefined): void {
    if (this.#isProxyBlind || method !== 'POST' || !this.#isThroughProxy(origin)) return;
    this.#isProxyBlind = headers['x-forwarded-for'] === undefined;
    if (this.#isProxyBlind) this.#init.logger.warn({}, 'proxy-writes-no-address');
  }

  /** The address of a proxy never counts, whether or not the node was told of the proxy. */
  covers({ headers }: IncomingMessage, origin: string | undefined): boolean {
    const isForwarded = headers['x-forwarded-for'] !== undefined;
    const isCertain =
      this.#init.behindProxy === true ? isForwarded && this.#isThroughProxy(origin) : !isForwarded;
    return isCertain && this.isPossible;
  }

  #isThroughProxy(origin: string | undefined): boolean {
    const { behindProxy, publicOrigin } = this.#init;
    return behindProxy === true && origin !== undefined && origin === publicOrigin;
  }
}
