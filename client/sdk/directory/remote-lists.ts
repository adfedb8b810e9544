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

/** Lines of one list that follow each other. */
export interface ListPage {
  /** Where they begin: what comes before it is asked for with this. */
  readonly from: ListHead;
  readonly to: ListHead;
  /** In order. */
  readonly lines: readonly Uint8Array[];
}

export interface ListPageRequest {
  readonly list: Uint8Array;
  /** Lines before this end; the newest ones when it is absent. */
  readonly before?: ListHead;
}

/** Where lists come from. */
export interface DirectoryListSource {
  /** At most `lines` of each list, and at least one where there is any. @throws ClientError */
  read(asked: readonly ListPageRequest[], lines: number, options: CallOptions): Promise<ListPage[]>;
}

/** Lists as a node keeps them; what it gives is proven, line by line and whole. */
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
      // Who wants to know only how many there are, gets one.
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
