import { decode, expectList } from '#crypto';
import { LOG_ANSWER_BYTES_MAX, LOG_BATCH_MAX, type LogQuery } from '#node/api';
import { chunks } from '../../network/collections.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { NodeHttpClient } from '../../network/transport/http-client.ts';
import { ReadBatcher } from '../../network/transport/read-batcher.ts';

/** Fewer queries than this are sent one by one. */
const BATCH_MIN = 4;

/** Combines concurrent log queries into one request. It verifies nothing. */
export class LogBatcher {
  readonly #api: NodeHttpClient;
  readonly #batches = new ReadBatcher(async (queries, options) => {
    const parts = chunks([...queries], LOG_BATCH_MAX).map((part) => this.#send(part, options));
    return new Map((await Promise.all(parts)).flat());
  });

  constructor(api: NodeHttpClient) {
    this.#api = api;
  }

  /** Returns the node's decoded response, or null if the query must be sent separately. */
  async ask(query: LogQuery, options: CallOptions): Promise<unknown> {
    const text = JSON.stringify(query);
    return (await this.#batches.read([text], options)).get(text) ?? null;
  }

  async #send(texts: readonly string[], options: CallOptions): Promise<[string, unknown][]> {
    if (texts.length < BATCH_MIN) return [];
    const json = { queries: texts.map((text): unknown => JSON.parse(text)) };
    try {
      const bytes = await this.#api.bytes(
        { method: 'POST', path: '/log/batch', json },
        LOG_ANSWER_BYTES_MAX,
        options,
      );
      const answers = expectList(decode(bytes, LOG_ANSWER_BYTES_MAX), texts.length, texts.length, 'logs');
      return texts.map((text, i) => [text, answers[i]]);
    } catch {
      // A failure is reported when the query is sent separately.
      return [];
    }
  }
}
