import type { IncomingMessage, ServerResponse } from 'node:http';
import { LocalServer, readBody } from '../../local-server.ts';
import type { ServerCertificate } from '../../server-certificate.ts';
import { GatewayError, type GatewayErrorCode } from '../gateway-error.ts';
import { AppRoutes, decodeAppUpload, isAppUpload } from './app-routes.ts';
import { DEVICE_MESSAGE_BYTES_MAX } from './device-reading.ts';
import type { IntakeRouter } from './router.ts';

/** A phone may send megabytes over a poor connection, also through a local proxy. */
const PUBLIC_LIMITS = { connectionsMax: 2_048, requestTimeoutMs: 120_000 };
const LOCAL_LIMITS = { ...PUBLIC_LIMITS, connectionsMax: 512 };
const LOOPBACK_HOST = /^(?:127\.0\.0\.1|localhost|\[::1\])(?::[0-9]{1,5})?$/;

/** The HTTP status of each refusal. Any other code gives 503, which means "retry later". */
const STATUS: Partial<Record<GatewayErrorCode, number>> = {
  forged: 401,
  'source-unknown': 401,
  'other-patient': 403,
  'too-fast': 429,
  'message-too-large': 413,
  'message-malformed': 400,
  'code-unknown': 422,
  'unit-mismatch': 422,
  'out-of-order': 422,
  'readings-averaged': 422,
  replayed: 409,
};

/** A listener for phones. It serves only the apps' routes, under any host name. */
export interface PublicListener {
  readonly host?: string | undefined;
  readonly tls?: ServerCertificate | undefined;
}

export interface HttpIntakeInit {
  readonly router: IntakeRouter;
  /** 0 picks a free port. */
  readonly port: number;
  /** Without it, other machines must send through a proxy or a broker. */
  readonly listener?: PublicListener | undefined;
}

/**
 * `POST /v1/readings` with `phr-source: <address>` and `authorization: Bearer <secret>`; `GET /v1/status` likewise.
 * Answers `{accepted, flagged, next}`, or `{error: {code, facts}}`. Apps use `AppRoutes`.
 */
export class HttpIntake extends LocalServer {
  readonly #router: IntakeRouter;
  readonly #apps: AppRoutes;
  readonly #isPublic: boolean;

  constructor({ router, port, listener }: HttpIntakeInit) {
    super({ port, ...listener, ...(listener ? PUBLIC_LIMITS : LOCAL_LIMITS) });
    this.#apps = new AppRoutes(router);
    this.#isPublic = listener !== undefined;
    this.#router = router;
  }

  protected async serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const router = this.#router;
    let address = String(request.headers['phr-source'] ?? '');
    try {
      // Guards against DNS rebinding: a web page that resolves its own name to this machine sends another
      // host name.
      const isLocal = LOOPBACK_HOST.test(request.headers.host ?? '') && request.headers.origin === undefined;
      if (!this.#isPublic && !isLocal) throw new GatewayError('forged');
      const toApp = await this.#apps.serve(request, (source) => (address = source));
      if (toApp !== undefined) return answer(response, 200, toApp);
      if (this.#isPublic && request.url?.split('?')[0] === '/healthz')
        return answer(response, 200, { status: 'ok' });
      if (this.#isPublic) return answer(response, 404, { error: { code: 'not-found' } });
      const entry = router.route(address);
      entry.checkSecret((request.headers.authorization ?? '').replace(/^Bearer +/i, ''));
      const path = `${request.method} ${request.url}`;
      if (path === 'GET /v1/status') return answer(response, 200, entry.status());
      if (path !== 'POST /v1/readings') return answer(response, 404, { error: { code: 'not-found' } });
      const message = await readBody(request, DEVICE_MESSAGE_BYTES_MAX);
      if (message === undefined)
        throw new GatewayError('message-too-large', { bytesMax: DEVICE_MESSAGE_BYTES_MAX });
      const acknowledgement = await entry.accept(message).catch((error: unknown) => {
        const isOtherFormat = error instanceof GatewayError && error.code === 'message-malformed';
        if (!isOtherFormat || !isAppUpload(message)) throw error;
        return entry.upload(
          async () => message,
          (body, nowMs) => decodeAppUpload(request, body, nowMs),
        );
      });
      answer(response, 200, acknowledgement);
    } catch (error) {
      if (!(error instanceof GatewayError)) return void response.destroy();
      const { code, facts } = error;
      router.refused(address, code);
      if (typeof facts['retryMs'] === 'number')
        response.setHeader('retry-after', Math.ceil(facts['retryMs'] / 1000));
      answer(response, STATUS[code] ?? 503, { error: { code, facts } });
      // Do not read the rest of an oversized message.
      if (!request.complete) request.destroy();
    }
  }
}

function answer(response: ServerResponse, status: number, json: unknown): void {
  const text = JSON.stringify(json);
  response.writeHead(status, {
    'content-type': 'application/json',
    'content-length': Buffer.byteLength(text),
    'cache-control': 'no-store',
  });
  response.end(text);
}
