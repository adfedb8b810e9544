import { fromBase64Url, fromHex, toHex } from '#crypto';
import { ClientError } from '#node/api';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { DIRECTORY_LINES_MAX, DIRECTORY_LISTS_MAX, directorySchema } from '#node/api';
import { isStretch } from '#node/api';
import type { ListEnd } from '#node/api';
import { DirectoryEnds } from './list-head-verifier.ts';

/** Lines of one list that follow each other. */
export interface Stretch {
  /** Where they begin: what comes before it is asked for with this. */
  readonly from: ListEnd;
  readonly to: ListEnd;
  /** In order. */
  readonly lines: readonly Uint8Array[];
}

export interface Asked {
  readonly list: Uint8Array;
  /** Lines before this end; the newest ones when it is absent. */
  readonly before?: ListEnd;
}

/** Where lists come from. */
export interface Lists {
  /** At most `lines` of each list, and at least one where there is any. @throws ClientError */
  read(asked: readonly Asked[], lines: number, options: CallOptions): Promise<Stretch[]>;
}

/** Lists as a node keeps them; what it gives is proven, line by line and whole. */
export class NodeLists implements Lists {
  readonly #connection: Connection;
  readonly #ends: DirectoryEnds;

  constructor(connection: Connection) {
    this.#connection = connection;
    this.#ends = new DirectoryEnds(connection);
  }

  async read(asked: readonly Asked[], lines: number, options: CallOptions): Promise<Stretch[]> {
    const found: Stretch[] = [];
    for (let i = 0; i < asked.length; i += DIRECTORY_LISTS_MAX)
      found.push(...(await this.#readSome(asked.slice(i, i + DIRECTORY_LISTS_MAX), lines, options)));
    return found;
  }

  async #readSome(asked: readonly Asked[], lines: number, options: CallOptions): Promise<Stretch[]> {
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
    const answer = await api.json({ method: 'POST', path: '/directory', json }, directorySchema, options);
    const fresh = asked.filter(({ before }) => before === undefined).map(({ list }) => list);
    if (answer.lists.length !== asked.length || (answer.ends === undefined && fresh.length > 0))
      throw new ClientError('answer-malformed', { what: 'directory' });
    const ends = answer.ends && (await this.#ends.verify(answer.ends, fresh, askedAtHeight, options));
    let next = 0;
    return asked.map(({ before }, i): Stretch => {
      const to = before ?? ends?.[next++];
      const given = answer.lists[i];
      if (to === undefined || given === undefined)
        throw new ClientError('answer-malformed', { what: 'directory' });
      return stretchOf(given, to);
    });
  }
}

/** @throws ClientError `proof-invalid` */
function stretchOf(
  given: { readonly before: string; readonly lines: readonly string[] },
  to: ListEnd,
): Stretch {
  const lines = given.lines.map(fromBase64Url);
  const from = { count: to.count - lines.length, digest: fromHex(given.before) };
  if (from.count < 0 || (lines.length === 0 && to.count > 0) || !isStretch(from, lines, to))
    throw new ClientError('proof-invalid', { what: 'directory' });
  return { from, to, lines };
}
