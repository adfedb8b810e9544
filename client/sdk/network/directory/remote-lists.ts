import { fromBase64Url, fromHex, toHex } from '#crypto';
import {
  ClientError,
  connectsListHeads,
  DIRECTORY_LINES_MAX,
  DIRECTORY_LISTS_MAX,
  directorySchema,
  type ListHead,
} from '#node/api';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { ListHeadVerifier } from './list-head-verifier.ts';
import { chunks } from '../collections.ts';

/** Consecutive lines of one list. */
export interface ListPage {
  /** The list's head before these lines. Pass it as `before` to get the previous page. */
  readonly from: ListHead;
  readonly to: ListHead;
  /** Oldest first. */
  readonly lines: readonly Uint8Array[];
}

export interface ListPageRequest {
  readonly list: Uint8Array;
  /** Requests the lines before this head. Default: the newest lines. */
  readonly before?: ListHead;
}

/** A source of directory lists. */
export interface DirectoryListSource {
  /**
   * Returns at most `lines` lines of each list, and at least one unless the list is empty.
   * @throws ClientError
   */
  read(asked: readonly ListPageRequest[], lines: number, options: CallOptions): Promise<ListPage[]>;
}

/** Reads directory lists from a node, and verifies each line and that none is missing. */
export class RemoteDirectoryLists implements DirectoryListSource {
  readonly #connection: Connection;
  readonly #ends: ListHeadVerifier;

  constructor(connection: Connection) {
    this.#connection = connection;
    this.#ends = new ListHeadVerifier(connection);
  }

  async read(asked: readonly ListPageRequest[], lines: number, options: CallOptions): Promise<ListPage[]> {
    const found: ListPage[] = [];
    for (const part of chunks(asked, DIRECTORY_LISTS_MAX))
      found.push(...(await this.#readSome(part, lines, options)));
    return found;
  }

  async #readSome(
    asked: readonly ListPageRequest[],
    lines: number,
    options: CallOptions,
  ): Promise<ListPage[]> {
    const { api, state } = this.#connection;
    const json = {
      lists: asked.map(({ list, before }) => ({
        list: toHex(list),
        ...(before === undefined ? {} : { before: before.count }),
      })),
      // A caller that wants only the count still gets one line.
      lines: Math.max(1, Math.min(lines, Math.floor(DIRECTORY_LINES_MAX / asked.length))),
    };
    const askedAtHeight = state.newestHeight;
    const answer = await api.post('/directory', json, directorySchema, options);
    const fresh = asked.filter(({ before }) => before === undefined).map(({ list }) => list);
    if (answer.lists.length !== asked.length || (answer.ends === undefined && fresh.length > 0))
      throw new ClientError('answer-malformed', { what: 'directory' });
    const ends = answer.ends && (await this.#ends.verify(answer.ends, fresh, askedAtHeight, options));
    let next = 0;
    return asked.map(({ before }, i): ListPage => {
      const to = before ?? ends?.[next++];
      const given = answer.lists[i];
      if (to === undefined || given === undefined)
        throw new ClientError('answer-malformed', { what: 'directory' });
      return verifyListPage(given, to);
    });
  }
}

/** @throws ClientError `proof-invalid` */
function verifyListPage(
  given: { readonly before: string; readonly lines: readonly string[] },
  to: ListHead,
): ListPage {
  const lines = given.lines.map(fromBase64Url);
  const from = { count: to.count - lines.length, digest: fromHex(given.before) };
  if (from.count < 0 || (lines.length === 0 && to.count > 0) || !connectsListHeads(from, lines, to))
    throw new ClientError('proof-invalid', { what: 'directory' });
  return { from, to, lines };
}
