import { toHex } from '#crypto';
import { CertifiedBlocks, decodeCertified } from '../ledger/certified-blocks.ts';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { linesOf, NO_LINES, withLine } from '#node/api';
import type { ListEnd } from '#node/api';
import type { Asked, Lists, Stretch } from './remote-lists.ts';

interface Known {
  readonly lines: Uint8Array[];
  /** Before the first line, and after each. */
  readonly ends: ListEnd[];
}

/**
 * The same lists made here, of all blocks from the first one on: for a network whose nodes do not keep them, or do not agree
 * on them. Read once; later calls read the blocks that came since.
 */
export class BlockLists implements Lists {
  readonly #chain: CertifiedBlocks;
  readonly #lists = new Map<string, Known>();
  readonly #remembered = new Map<string, Uint8Array>();
  #upTo = 0;
  #parent: Uint8Array | undefined;
  #tail: Promise<unknown> = Promise.resolve();

  constructor(connection: Connection) {
    this.#chain = new CertifiedBlocks(connection);
  }

  async read(asked: readonly Asked[], lines: number, options: CallOptions): Promise<Stretch[]> {
    const turn = this.#tail.then(() => this.#readOn(options));
    this.#tail = turn.catch(() => undefined);
    await turn;
    return asked.map(({ list, before }) => {
      const known = this.#lists.get(toHex(list)) ?? { lines: [], ends: [NO_LINES] };
      const to = before?.count ?? known.lines.length;
      const from = Math.max(0, to - lines);
      const { ends } = known;
      return { lines: known.lines.slice(from, to), from: ends[from] ?? NO_LINES, to: ends[to] ?? NO_LINES };
    });
  }

  async #readOn(options: CallOptions): Promise<void> {
    const range = { from: this.#upTo + 1, ...(this.#parent === undefined ? {} : { parent: this.#parent }) };
    const memory = {
      get: (key: Uint8Array) => this.#remembered.get(toHex(key)),
      set: (key: Uint8Array, value: Uint8Array) => void this.#remembered.set(toHex(key), value),
    };
    for await (const { header, hash, transactions } of this.#chain.blocks(range, options)) {
      const decoded = transactions.map(decodeCertified);
      for (const { list, line } of linesOf(decoded, header, memory)) this.#add(list, line);
      this.#upTo = header.height;
      this.#parent = hash;
    }
  }

  #add(list: Uint8Array, line: Uint8Array): void {
    const known = this.#lists.get(toHex(list)) ?? { lines: [], ends: [NO_LINES] };
    this.#lists.set(toHex(list), known);
    known.ends.push(withLine(known.ends.at(-1) ?? NO_LINES, line));
    known.lines.push(line);
  }
}
