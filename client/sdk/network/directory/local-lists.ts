import { SerialQueue } from '#base';
import { toHex } from '#crypto';
import { isKnownTransaction } from '#consensus/ledger';
import { CertifiedBlocks, decodeAnyCertified } from '../ledger/certified-blocks.ts';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';
import {
  advanceListHead,
  ClientError,
  deriveDirectoryEntries,
  EMPTY_LIST_HEAD,
  type ListHead,
} from '#node/api';
import type { DirectoryListSource, ListPage, ListPageRequest } from './remote-lists.ts';

interface LocalList {
  readonly lines: Uint8Array[];
  /** The list's head before the first line and after each line. */
  readonly ends: ListHead[];
}

/**
 * Builds the directory lists locally from all blocks, for a network whose nodes do not keep them or disagree
 * on them. The chain is read once; later calls read only the new blocks.
 */
export class LocalDirectoryLists implements DirectoryListSource {
  readonly #chain: CertifiedBlocks;
  readonly #lists = new Map<string, LocalList>();
  readonly #remembered = new Map<string, Uint8Array>();
  #upTo = 0;
  #parent: Uint8Array | undefined;
  readonly #queue = new SerialQueue();

  constructor(connection: Connection) {
    this.#chain = new CertifiedBlocks(connection);
  }

  async read(asked: readonly ListPageRequest[], lines: number, options: CallOptions): Promise<ListPage[]> {
    await this.#queue.run(() => this.#readNewBlocks(options));
    return asked.map(({ list, before }) => {
      const known = this.#lists.get(toHex(list)) ?? { lines: [], ends: [EMPTY_LIST_HEAD] };
      const to = before?.count ?? known.lines.length;
      const from = Math.max(0, to - lines);
      const { ends } = known;
      return {
        lines: known.lines.slice(from, to),
        from: ends[from] ?? EMPTY_LIST_HEAD,
        to: ends[to] ?? EMPTY_LIST_HEAD,
      };
    });
  }

  async #readNewBlocks(options: CallOptions): Promise<void> {
    const range = { from: this.#upTo + 1, ...(this.#parent === undefined ? {} : { parent: this.#parent }) };
    const memory = {
      get: (key: Uint8Array) => this.#remembered.get(toHex(key)),
      set: (key: Uint8Array, value: Uint8Array) => void this.#remembered.set(toHex(key), value),
    };
    for await (const { header, hash, transactions } of this.#chain.blocks(range, options)) {
      const decoded = transactions.map((wire) => decodeAnyCertified(wire));
      // An unknown transaction may belong in any list, and a list must not look complete without it.
      if (!decoded.every(isKnownTransaction))
        throw new ClientError('rules-unknown', { what: 'transaction', height: header.height });
      for (const { list, line } of deriveDirectoryEntries(decoded, header, memory)) this.#add(list, line);
      this.#upTo = header.height;
      this.#parent = hash;
    }
  }

  #add(list: Uint8Array, line: Uint8Array): void {
    const known = this.#lists.get(toHex(list)) ?? { lines: [], ends: [EMPTY_LIST_HEAD] };
    this.#lists.set(toHex(list), known);
    known.ends.push(advanceListHead(known.ends.at(-1) ?? EMPTY_LIST_HEAD, line));
    known.lines.push(line);
  }
}
