import { toHex } from '#crypto';
import {
  CONSORTIUM,
  LIST,
  PERSON_ROLES,
  readCount,
  readRecentUpdates,
  STATE,
  type Get,
  type ListName,
} from '#consensus/ledger';
import { directoryListKeys } from '../../api/index.ts';
import { keysOfClass, listsOfClass } from './entry-classes.ts';

/** The keys that concern the network as a whole. They are derived again only after a miss, once for each block. */
export class PublicEntries {
  readonly #get: Get;
  readonly #height: () => number;
  /** Includes absent keys, because an applicant may ask for no others. */
  readonly #network = new Set<string>();
  /** The institutions' lists of teams, and the directory's lists of professionals and of blocks. */
  readonly #approved = new Set([toHex(directoryListKeys.blocks)]);
  /** The items of the lists, by the key of their count. These lists only grow, so each item is read once. */
  readonly #items = new Map<string, Uint8Array[]>();
  #derivedAt = -1;

  constructor(get: Get, height: () => number) {
    this.#get = get;
    this.#height = height;
  }

  /** Whether even an applicant may read this hex key. */
  isForEverybody(name: string): boolean {
    if (!this.#network.has(name)) this.#derive();
    return this.#network.has(name);
  }

  /** Whether every approved account may read this state key or directory list. */
  isForApproved(name: string): boolean {
    return this.#approved.has(name) || this.isForEverybody(name) || this.#approved.has(name);
  }

  #derive(): void {
    if (this.#derivedAt === this.#height()) return;
    this.#derivedAt = this.#height();
    const get = this.#get;
    const add = (keys: readonly Uint8Array[], to = this.#network): void => {
      for (const key of keys) to.add(toHex(key));
    };
    add(keysOfClass('network'));
    const newestKey = STATE.newestNetworkKey.read(get)?.number ?? 0;
    const lastEpoch = STATE.schedule.read(get)?.last.number ?? 0;
    // Clients also prove that the next epoch or key does not exist yet.
    for (let number = 0; number <= Math.max(newestKey, lastEpoch) + 1; number += 1)
      add(keysOfClass('numbered', number));
    for (const id of this.#walk('proposals', CONSORTIUM, this.#network).added)
      add(keysOfClass('proposal', id));
    for (const id of readRecentUpdates(get)) add(keysOfClass('proposal', id));
    const institutions = this.#walk('institutions', CONSORTIUM, this.#network);
    for (const id of institutions.added) {
      add(keysOfClass('institution', id));
      const roles = PERSON_ROLES.filter((role) => role !== 'patient');
      add(
        roles.map((role) => directoryListKeys.people(id, role)),
        this.#approved,
      );
    }
    for (const id of institutions.all) {
      for (const list of listsOfClass('institution')) this.#walk(list, id, this.#network);
      for (const list of listsOfClass('teams')) this.#walk(list, id, this.#approved);
    }
  }

  /** Adds a list's new keys to a set, and returns its items. */
  #walk(list: ListName, owner: Uint8Array, keys: Set<string>): { all: Uint8Array[]; added: Uint8Array[] } {
    const name = toHex(LIST[list].count.key(owner));
    const all = this.#items.get(name) ?? [];
    const known = all.length;
    keys.add(name);
    this.#items.set(name, all);
    for (const count = readCount(this.#get, list, owner); all.length < count;) {
      const key = LIST[list].item.key(owner, all.length);
      keys.add(toHex(key));
      all.push(this.#get(key) ?? CONSORTIUM);
    }
    return { all, added: all.slice(known) };
  }
}
