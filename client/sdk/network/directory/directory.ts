import { toHex } from '#crypto';
import { STATE, type Person } from '#consensus/ledger';
import type { NewestItems, NewestOptions } from '../ledger/counted-list.ts';
import {
  ClientError,
  decodeNonEmptyBlock,
  decodePersonEvent,
  DIRECTORY_LINES_MAX,
  directoryListKeys,
  isOutsideScope,
  toProofError,
  type DirectoryTopic,
  type ListHead,
  type PersonEvent,
} from '#node/api';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';
import type { EventRange, LedgerEventPage } from './event-pages.ts';
import type { LedgerEventSummary } from './ledger-events.ts';
import { RemoteDirectoryLists, type DirectoryListSource, type ListPage } from './remote-lists.ts';
import { throwUnreachable } from '../transport/on-demand.ts';

/** A registered person, with the event that added the person to the list. */
export interface ListedPerson {
  readonly person: Person;
  readonly act: PersonEvent;
}

/**
 * Lists of registrations and of decisions about people, which the ledger's state does not contain. Nodes
 * build the lists from the blocks, and a quorum signs them, so a single node cannot omit anybody. If no
 * signed lists are available, a professional's client builds them itself from all blocks, except on the pages.
 */
export class Directory {
  readonly #connection: Connection;
  readonly #remoteLists: DirectoryListSource;
  #localLists: DirectoryListSource | undefined;

  constructor(connection: Connection) {
    this.#connection = connection;
    this.#remoteLists = new RemoteDirectoryLists(connection);
  }

  /**
   * Lists the people who joined these institutions, selected by role or by a procedure that was started for
   * them. Each comes with the newest matching event. People who have since moved are included, so check the
   * state for their current status. Founding administrators are not listed, because they never registered:
   * they are named in the genesis or in their institution's admission.
   */
  async people(
    homes: readonly Uint8Array[],
    topics: readonly DirectoryTopic[],
    options: NewestOptions = {},
  ): Promise<NewestItems<ListedPerson>> {
    const { entries, older } = await this.#newest(peopleLists(homes, topics), decodePersonEvent, options);
    const acts = new Map<string, PersonEvent>();
    for (const act of entries) {
      const name = toHex(eventSubject(act));
      if (!acts.has(name)) acts.set(name, act);
    }
    const ids = [...acts.values()].map(eventSubject);
    const people = await this.#connection.state.entries(STATE.person, ids, options);
    const listed = people.flatMap((person) => {
      const act = acts.get(toHex(person.id));
      return act === undefined ? [] : [{ person, act }];
    });
    return { entries: listed, older };
  }

  /** Like `people`, without reading anybody's entry. A person who returned to an institution is listed again. */
  async ids(
    homes: readonly Uint8Array[],
    topics: readonly DirectoryTopic[],
    options: NewestOptions,
  ): Promise<NewestItems<Uint8Array>> {
    const { entries, older } = await this.#newest(peopleLists(homes, topics), decodePersonEvent, options);
    return { entries: entries.map(eventSubject), older };
  }

  /** The length of each list, by institution and then by topic. @throws ClientError if no quorum confirms them */
  async counts(
    homes: readonly Uint8Array[],
    topics: readonly DirectoryTopic[],
    options: CallOptions,
  ): Promise<number[]> {
    const lists = peopleLists(homes, topics).map((list) => ({ list }));
    return (await this.#remoteLists.read(lists, 0, options)).map(({ to }) => to.count);
  }

  /** Lists a person's actions on other people, and the decisions made about her. */
  async acts(person: Uint8Array, options: NewestOptions = {}): Promise<NewestItems<PersonEvent>> {
    return await this.#newest([directoryListKeys.acts(person)], decodePersonEvent, options);
  }

  /**
   * Returns at least `limit` of the newest events, each read from its certified block, and the number of
   * older ones. This trusts the quorum to have applied the rules; `ChainReplay` checks them independently.
   */
  async events(options: NewestOptions = {}): Promise<NewestItems<LedgerEventSummary>> {
    const { entries } = await this.#newest([directoryListKeys.blocks], decodeNonEmptyBlock, options);
    const { readBlockEvents } = await import('./ledger-events.ts').catch(throwUnreachable);
    return await readBlockEvents(this.#connection, entries, options);
  }

  /** Returns the newest events in a time range, with a cursor for the older ones. */
  async eventsIn(range: EventRange, options: CallOptions = {}): Promise<LedgerEventPage> {
    const { patient, ...everybody } = range;
    const limit = patient === undefined ? DIRECTORY_LINES_MAX : 1;
    const busy = await this.#newest([directoryListKeys.blocks], decodeNonEmptyBlock, { ...options, limit });
    const { fitsOnePage, readEventPage } = await import('./event-pages.ts').catch(throwUnreachable);
    // Some events leave no audit line, so no block is skipped while one page holds them all.
    if (patient !== undefined && fitsOnePage(busy)) return await this.eventsIn(everybody, options);
    return await readEventPage(this.#connection, busy, range, options);
  }

  async #newest<T extends Dated>(
    lists: readonly Uint8Array[],
    decodeLine: (line: Uint8Array) => T,
    options: NewestOptions,
  ): Promise<NewestItems<T>> {
    try {
      return await readNewestEntries(this.#remoteLists, lists, decodeLine, options);
    } catch (error) {
      if (options.withoutChain || !isDirectoryUnavailable(error)) throw error;
      const { LocalDirectoryLists } = await import('./local-lists.ts').catch(throwUnreachable);
      this.#localLists ??= new LocalDirectoryLists(this.#connection);
      return await readNewestEntries(this.#localLists, lists, decodeLine, options).catch((cause: unknown) => {
        // A patient may not read the chain, so for her the outage is the cause.
        throw isOutsideScope(cause) ? error : cause;
      });
    }
  }
}

const peopleLists = (homes: readonly Uint8Array[], topics: readonly DirectoryTopic[]): Uint8Array[] =>
  homes.flatMap((home) => topics.map((topic) => directoryListKeys.people(home, topic)));

const eventSubject = ({ about, sender }: PersonEvent): Uint8Array => about[0] ?? sender;

/**
 * True if the node is still indexing old blocks, or if too few nodes agree on the
 * lists.
 */
const isDirectoryUnavailable = (error: unknown): boolean =>
  error instanceof ClientError && (error.api?.code === 'not-found' || error.api?.code === 'unavailable');

interface Dated {
  readonly height: number;
}

async function readNewestEntries<T extends Dated>(
  source: DirectoryListSource,
  lists: readonly Uint8Array[],
  decodeLine: (line: Uint8Array) => T,
  { limit = Number.POSITIVE_INFINITY, ...options }: NewestOptions,
): Promise<NewestItems<T>> {
  const first = await source.read(
    lists.map((list) => ({ list })),
    Math.min(limit, Number.MAX_SAFE_INTEGER),
    options,
  );
  const lines = await Promise.all(
    first.map(
      async (page, i) => await readBackwards(source, lists[i] ?? new Uint8Array(), page, limit, options),
    ),
  );
  const newestFirst = lines
    .flat()
    .map(decodeProven(decodeLine))
    .toSorted((a, b) => b.height - a.height);
  const entries = newestFirst.slice(0, Math.min(limit, newestFirst.length));
  return { entries, older: first.reduce((sum, { to }) => sum + to.count, -entries.length) };
}

const decodeProven =
  <T>(decodeLine: (line: Uint8Array) => T) =>
  (line: Uint8Array): T => {
    try {
      return decodeLine(line);
    } catch (cause) {
      throw toProofError('directory', cause);
    }
  };

/** Reads a page and the pages before it, newest line first, until there are enough lines. */
async function readBackwards(
  source: DirectoryListSource,
  list: Uint8Array,
  page: ListPage,
  limit: number,
  options: CallOptions,
): Promise<Uint8Array[]> {
  const found = page.lines.toReversed();
  for (let from: ListHead = page.from; from.count > 0 && found.length < limit;) {
    const [next] = await source.read(
      [{ list, before: from }],
      Math.min(limit - found.length, Number.MAX_SAFE_INTEGER),
      options,
    );
    if (next === undefined) break;
    found.push(...next.lines.toReversed());
    from = next.from;
  }
  return found;
}
