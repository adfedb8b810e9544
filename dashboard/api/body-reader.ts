import type { IncomingMessage } from 'node:http';
import { decode } from '#crypto';
import { JSON_BODY_BYTES_MAX, STORE_CONTENT_TYPE, STORE_REQUEST_BYTES_MAX } from '#node/api';
import { ServiceError } from '#node/services';
import { HttpError } from './errors.ts';

export type BodyKind = 'json' | 'dag-cbor' | 'none';

const BYTES_MAX: Record<BodyKind, number> = {
  json: JSON_BODY_BYTES_MAX,
  'dag-cbor': STORE_REQUEST_BYTES_MAX,
  none: 0,
};

const UTF8 = new TextDecoder('utf-8', { fatal: true });

/** A received body. `release` returns its bytes to the budget once the response is ready. */
export interface ReceivedBody {
  value: unknown;
  release: () => void;
}

/** Receives request bodies, enforcing a limit on each and on their total as they stream in. */
export class BodyReader {
  readonly #inFlightMax: number;
  #inFlight = 0;

  constructor(inFlightMax: number) {
    this.#inFlightMax = inFlightMax;
  }

  /** The number of bytes that requests currently hold. */
  get inFlight(): number {
    return this.#inFlight;
  }

  /**
   * Reads and decodes the body, without validating it.
   * @throws HttpError `media-type-refused`; ServiceError `too-large`, `malformed`, `unavailable` (memory
   * budget exhausted)
   */
  async receive(request: IncomingMessage, kind: BodyKind): Promise<ReceivedBody> {
    if (kind !== 'none') checkMediaType(request, kind);
    const { bytes, release } = await this.#collect(request, BYTES_MAX[kind]);
    try {
      return { value: decodeBody(bytes, kind), release };
    } catch (error) {
      release();
      throw error;
    }
  }

  async #collect(
    request: IncomingMessage,
    bytesMax: number,
  ): Promise<{ bytes: Uint8Array; release: () => void }> {
    const announced = Number(request.headers['content-length'] ?? 0);
    if (announced > bytesMax) throw new ServiceError('too-large', { bytesMax });
    const chunks: Buffer[] = [];
    let length = 0;
    let released = false;
    const release = (): void => {
      if (!released) this.#inFlight -= length;
      released = true;
    };
    const take = (bytes: Buffer): void => {
      if (length + bytes.length > bytesMax) throw new ServiceError('too-large', { bytesMax });
      if (this.#inFlight + bytes.length > this.#inFlightMax)
        throw new ServiceError('unavailable', { why: 'busy' });
      length += bytes.length;
      this.#inFlight += bytes.length;
      chunks.push(bytes);
    };
    try {
      // A short body arrives together with the headers, so yield once to let the HTTP parser buffer it.
      await Promise.resolve();
      if (announced > 0 && request.readableLength === announced) {
        take(request.read(announced) as Buffer);
        request.resume();
      } else {
        for await (const chunk of request.iterator({ destroyOnReturn: false })) take(chunk as Buffer);
      }
    } catch (error) {
      release();
      throw error;
    }
    return { bytes: Buffer.concat(chunks, length), release };
  }
}

function checkMediaType(request: IncomingMessage, kind: 'json' | 'dag-cbor'): void {
  const wanted = kind === 'json' ? 'application/json' : STORE_CONTENT_TYPE;
  const [type = '', ...parameters] = (request.headers['content-type'] ?? '').toLowerCase().split(';');
  const plain = parameters.every(
    (parameter) => kind === 'json' && /^\s*charset="?utf-8"?\s*$/.test(parameter),
  );
  const encoding = request.headers['content-encoding'];
  if (type.trim() !== wanted || !plain || (encoding !== undefined && encoding !== 'identity')) {
    throw new HttpError('media-type-refused', { wanted });
  }
}

function decodeBody(bytes: Uint8Array, kind: BodyKind): unknown {
  if (kind === 'none') return undefined;
  try {
    if (kind === 'dag-cbor') return decode(bytes, STORE_REQUEST_BYTES_MAX);
    return JSON.parse(UTF8.decode(bytes)) as unknown;
  } catch (error) {
    throw new ServiceError('malformed', { encoding: kind }, { cause: error });
  }
}
