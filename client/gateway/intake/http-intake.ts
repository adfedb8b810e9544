import type { IncomingMessage, ServerResponse } from 'node:http';
import { LocalServer, readBody } from '../../local-server.ts';
import { GatewayError, type GatewayErrorCode } from '../gateway-error.ts';
import { DEVICE_MESSAGE_BYTES_MAX } from './device-reading.ts';
import type { IntakeRouter } from './router.ts';

const CONNECTIONS_MAX = 512;
const REQUEST_TIMEOUT_MS = 10_000;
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
  replayed: 409,
};

export interface HttpIntakeInit {
  readonly router: IntakeRouter;
  /** 0 picks a free port. Other machines must send through a proxy or a broker. */
  readonly port: number;
}

/**
 * `POST /v1/readings` with `phr-source: <address>` and `authorization: Bearer <secret>`; `GET /v1/status` likewise.
 * Answers `{accepted, flagged, next}`, or `{error: {code, facts}}`.
 */
export class HttpIntake extends LocalServer {
  readonly #router: IntakeRouter;

  constructor({ router, port }: HttpIntakeInit) {
    super({ port, connectionsMax: CONNECTIONS_MAX, requestTimeoutMs: REQUEST_TIMEOUT_MS });
    this.#router = router;
  }

  protected async serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const router = this.#router;
    const address = String(request.headers['phr-source'] ?? '');
    try {
      // Guards against DNS rebinding: a web page that resolves its own name to this machine sends another
      // host name.
      if (!LOOPBACK_HOST.test(request.headers.host ?? '') || request.headers.origin !== undefined)
        throw new GatewayError('forged');
      const entry = router.route(address);
      entry.checkSecret((request.headers.authorization ?? '').replace(/^Bearer /, ''));
      const path = `${request.method} ${request.url}`;
      if (path === 'GET /v1/status') return answer(response, 200, entry.status());
      if (path !== 'POST /v1/readings') return answer(response, 404, { error: { code: 'not-found' } });
      const message = await readBody(request, DEVICE_MESSAGE_BYTES_MAX);
      if (message === undefined)
        throw new GatewayError('message-too-large', { bytesMax: DEVICE_MESSAGE_BYTES_MAX });
      answer(response, 200, await entry.accept(message));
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
