import { decode, expectList, type CID } from '#crypto';
import { ReadBatcher } from './read-batcher.ts';
import { ClientError, STORE_READ_LINKS_MAX } from '#node/api';
import type { CallOptions } from './call-options.ts';
import type { NodeHttpClient } from './http-client.ts';
import { chunks } from '../collections.ts';

/** Largest block of the network (1 MiB): a longer answer is not read. */
export const FETCHED_BLOCK_BYTES_MAX = 1024 * 1024;
/** What one answer holds at most: a megabyte, and a last block beyond it. */
const ANSWER_BYTES_MAX = 2 * FETCHED_BLOCK_BYTES_MAX + 1024;

/** Of several lists that are opened at a time; whose blocks are forgotten asks for them one by one. */
const EXPECTED_MAX = 4096;

type PendingBlock = Promise<Uint8Array | undefined>;

/**
 * Small blocks that are about to be opened, or asked for in one moment, come many in one answer: a request for each costs more
 * than opening it.
 */
export class BlockPrefetcher {
  readonly #api: NodeHttpClient;
  /** By link, in their order: on their way, or not asked for yet. */
  readonly #expected = new Map<string, PendingBlock | undefined>();
  readonly #atOnce = new ReadBatcher((names, options) => this.#readEach([...names], options));
  /** A node of an earlier version gives one at a time. */
  #isRefused = false;

  constructor(api: NodeHttpClient) {
    this.#api = api;
  }

  /** These will be taken, about in this order. */
  expect(links: readonly CID[]): void {
    for (const name of links.map(String)) if (!this.#expected.has(name)) this.#expected.set(name, undefined);
    // What nobody came for makes room.
    for (const name of this.#expected.keys())
      if (this.#expected.size > EXPECTED_MAX) this.#expected.delete(name);
  }

  /** Undefined for what comes alone, and what the node does not have at hand: to be asked for by itself. */
  async take(link: CID, options: CallOptions): PendingBlock {
    const name = String(link);
    if (this.#isRefused) return undefined;
    if (!this.#expected.has(name)) return (await this.#atOnce.read([name], options)).get(name);
    const block = await (this.#expected.get(name) ?? this.#bring(name, options));
    this.#expected.delete(name);
    return block;
  }

  /** This one with those behind it. */
  #bring(name: string, options: CallOptions): PendingBlock {
    const left = [...this.#expected].flatMap(([one, coming]) => (coming === undefined ? one : []));
    const from = left.indexOf(name);
    const names = left.slice(from, from + STORE_READ_LINKS_MAX);
    if (names.length === 1) return Promise.resolve(undefined);
    const answer = this.#read(names, options);
    for (const [i, one] of names.entries())
      this.#expected.set(
        one,
        answer.then((blocks) => blocks[i]),
      );
    return answer.then(([first]) => first);
  }

  async #readEach(
    names: readonly string[],
    options: CallOptions,
  ): Promise<Map<string, Uint8Array | undefined>> {
    if (names.length === 1) return new Map();
    const parts = chunks(names, STORE_READ_LINKS_MAX).map((part) => this.#read(part, options));
    const blocks = (await Promise.all(parts)).flat();
    return new Map(names.map((name, i) => [name, blocks[i]]));
  }

  /** One for each; none when it fails, which whoever asks for one of them hears of. */
  async #read(cids: readonly string[], options: CallOptions): Promise<(Uint8Array | undefined)[]> {
    try {
      return await this.#ask(cids, options);
    } catch (error) {
      this.#isRefused ||= error instanceof ClientError && error.api?.code === 'not-found';
      return cids.map(() => undefined);
    }
  }

  async #ask(cids: readonly string[], options: CallOptions): Promise<(Uint8Array | undefined)[]> {
    const request = {
      method: 'POST',
      path: '/store/read',
      json: { cids },
      lineBytes: FETCHED_BLOCK_BYTES_MAX,
    } as const;
    const { onProgress: _, ...quiet } = options;
    const answer = await this.#api.bytes(request, ANSWER_BYTES_MAX, quiet);
    const blocks = expectList(decode(answer, ANSWER_BYTES_MAX), cids.length, cids.length, 'blocks');
    return blocks.map((block) => (block instanceof Uint8Array ? block : undefined));
  }
}
