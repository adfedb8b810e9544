/** Receives and parses the body of an app's request, within bounds on its size and on memory. */
import type { IncomingMessage } from 'node:http';
import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';
import { readBody } from '../../local-server.ts';
import { GatewayError } from '../gateway-error.ts';
import { DEVICE_MESSAGE_BYTES_MAX, parseMessageJson } from './device-reading.ts';

/** HC Webhook's first upload has 48 hours. With a pulse every second and its metadata, that is about 36 MB. */
export const APP_UPLOAD_BYTES_MAX = 48 * 1024 * 1024;
/** Parsing costs memory for each value, however short. That first upload has 1.7 million. */
const JSON_VALUES_MAX = 2_500_000;
const [COMMA, BRACKET, BRACE] = [0x2c, 0x5b, 0x7b];
/** Large bodies that are received at a time, and their total size. A small body never waits for them. */
const LARGE_BODIES_MAX = 8;
const LARGE_BYTES_MAX = 3 * APP_UPLOAD_BYTES_MAX;
const RETRY_MS = 5_000;

/** Limits the large bodies that are in memory together. */
export class LargeBodies {
  /** The bytes that are reserved for each source. */
  readonly #reserved = new Map<string, number>();

  /** @throws GatewayError `too-fast` */
  async within<T>(source: string, request: IncomingMessage, work: () => Promise<T>): Promise<T> {
    const length = isPacked(request) ? Number.NaN : Number(request.headers['content-length']);
    if (length <= DEVICE_MESSAGE_BYTES_MAX) return await work();
    const bytes = length < APP_UPLOAD_BYTES_MAX ? length : APP_UPLOAD_BYTES_MAX;
    const total = [...this.#reserved.values()].reduce((sum, one) => sum + one, bytes);
    if (this.#reserved.has(source) || this.#reserved.size >= LARGE_BODIES_MAX || total > LARGE_BYTES_MAX)
      throw new GatewayError('too-fast', { retryMs: RETRY_MS });
    this.#reserved.set(source, bytes);
    try {
      return await work();
    } finally {
      this.#reserved.delete(source);
    }
  }
}

const isPacked = ({ headers }: IncomingMessage): boolean => headers['content-encoding'] === 'gzip';

/** @throws GatewayError `message-too-large`, `message-malformed` */
export async function receiveAppBody(request: IncomingMessage): Promise<Uint8Array> {
  const facts = { bytesMax: APP_UPLOAD_BYTES_MAX };
  const body = await readBody(request, APP_UPLOAD_BYTES_MAX);
  if (body === undefined) throw new GatewayError('message-too-large', facts);
  if (!isPacked(request)) return body;
  return await promisify(gunzip)(body, { maxOutputLength: APP_UPLOAD_BYTES_MAX }).catch((error: unknown) => {
    throw error instanceof RangeError
      ? new GatewayError('message-too-large', facts)
      : new GatewayError('message-malformed', { field: 'gzip' });
  });
}

/** @throws GatewayError `message-too-large`, `message-malformed` */
export function parseAppBody(body: Uint8Array): unknown {
  // Every value inside a list or an object follows one of these three characters.
  const values = body.reduce(
    (sum, byte) => (byte === COMMA || byte === BRACKET || byte === BRACE ? sum + 1 : sum),
    0,
  );
  if (values > JSON_VALUES_MAX) throw new GatewayError('message-too-large', { valuesMax: JSON_VALUES_MAX });
  return parseMessageJson(body);
}
