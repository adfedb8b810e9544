import { CID, concatBytes, equalBytes, markedOwner } from '#crypto';
import type { LedgerStore, PrivateRow } from '#storage';

/** owner | digest -> the link: what an owner (a record, a grant, a deposit, a transaction) keeps. */
const OF_OWNER = 'links-of';
/** digest | owner -> claim | person: who keeps a block, and as what. A disputed link is digest | DISPUTED | person | owner. */
const OF_BLOCK = 'linked-by';
/** person | owner -> nothing: what a person's erasure takes along. */
const OF_PERSON = 'owners-of';
/** digest -> claim: erased, neither taken nor given any more. `UNSEEN` follows if this node has not read the block. */
const ERASED = 'erased-blocks';

const NONE = new Uint8Array(0);
const ID_BYTES = 32;
/** Links of one owner that are looked at: a body of 1 GiB has 1,093 blocks. */
const LINKS_MAX = 4096;
const OWNERS_MAX = 1024;
/** Sorts after every owner, so that no number of disputed links hides the ones that count. */
const DISPUTED = new Uint8Array(ID_BYTES).fill(0xff);
const UNSEEN = 1;

/**
 * As what an owner keeps a block. A header belongs to one record, says the ledger, and goes with it whoever else names
 * it. Bodies and attachments are named by their owners alone: they stay while another owner names them, so that nobody
 * takes away what is not his by naming it first and erasing it then.
 */
export const REFERENCE_KIND = { header: 1, body: 2, attachment: 3 } as const;
export type ReferenceKind = (typeof REFERENCE_KIND)[keyof typeof REFERENCE_KIND];

/** A block that an owner links. `isKept`: another owner keeps it too. `isDisputed`: only its owner mark can tell whose it is. */
export interface LinkedBlock {
  readonly cid: CID;
  readonly claim: number;
  readonly isKept: boolean;
  readonly isDisputed: boolean;
}

const isDisputedKey = (key: Uint8Array): boolean => key.length > 2 * ID_BYTES;
const digestOf = (cid: CID): Uint8Array => cid.multihash.digest;

/** Which blocks are kept for what, durably: the rows behind every deletion. */
export class BlockReferences {
  readonly #store: Pick<LedgerStore, 'get' | 'range'>;

  constructor(store: Pick<LedgerStore, 'get' | 'range'>) {
    this.#store = store;
  }

  /** Whether any owner keeps the block. */
  isLinked(digest: Uint8Array): boolean {
    return this.#store.range(OF_BLOCK, digest, 1).length > 0;
  }

  /**
   * A block that was erased unseen may be the key box of somebody else who links it. It is still fetched, and taken if the
   * `offered` bytes have that person's mark.
   */
  isErased(digest: Uint8Array, offered?: Uint8Array): boolean {
    const row = this.#store.get(ERASED, digest);
    if (row?.[1] !== UNSEEN) return row !== undefined;
    const person = offered === undefined ? NONE : markedOwner(offered);
    return (
      person === undefined ||
      this.#store.range(OF_BLOCK, concatBytes(digest, DISPUTED, person), 1).length === 0
    );
  }

  /**
   * Rows by which `owner` of `person` keeps the blocks. An attachment that is somebody else's already gets a disputed link,
   * which keeps nothing by itself. A body that went with another record comes back for a record that lives.
   */
  link(owner: Uint8Array, person: Uint8Array, cids: readonly CID[], claim: ReferenceKind): PrivateRow[] {
    const rows = cids.flatMap((cid): PrivateRow[] => {
      const digest = digestOf(cid);
      const isDisputed = claim === REFERENCE_KIND.attachment && this.#isOfAnother(digest, person);
      const key = isDisputed ? concatBytes(digest, DISPUTED, person, owner) : concatBytes(digest, owner);
      const comesBack =
        claim === REFERENCE_KIND.body && this.#store.get(ERASED, digest)?.[0] === REFERENCE_KIND.body;
      return [
        [OF_OWNER, concatBytes(owner, digest), cid.bytes],
        [OF_BLOCK, key, concatBytes(Uint8Array.of(claim), person)],
        ...(comesBack ? [[ERASED, digest, null] as const] : []),
      ];
    });
    return [[OF_PERSON, concatBytes(person, owner), NONE], ...rows];
  }

  #isOfAnother(digest: Uint8Array, person: Uint8Array): boolean {
    if (this.#store.get(ERASED, digest)?.[1] === UNSEEN) return true;
    return this.#store
      .range(OF_BLOCK, digest, 2)
      .some(([key, value]) => !isDisputedKey(key) && !equalBytes(value.subarray(1), person));
  }

  /** Rows that keep a block until `person`, whose mark it has, is erased. */
  restore(cid: CID, person: Uint8Array): PrivateRow[] {
    return [
      ...this.link(digestOf(cid), person, [cid], REFERENCE_KIND.attachment),
      [ERASED, digestOf(cid), null],
    ];
  }

  /**
   * Attachments that are kept, those of some rows at a time.
   * @param from where to begin: empty, or the `next` of the call before
   * @returns `next` undefined behind the last
   */
  attachments(from: Uint8Array, rows: number): { cids: CID[]; next: Uint8Array | undefined } {
    const found = this.#store.range(OF_BLOCK, NONE, rows, from);
    const cids = found.flatMap(([key, value]) => {
      if (value[0] !== REFERENCE_KIND.attachment) return [];
      const [digest, owner] = [key.subarray(0, ID_BYTES), key.subarray(-ID_BYTES)];
      const link = this.#store.get(OF_OWNER, concatBytes(owner, digest));
      return link === undefined || this.isErased(digest) ? [] : [CID.decode(link)];
    });
    const last = found.at(-1)?.[0];
    const isEnd = last === undefined || found.length < rows;
    return { cids, next: isEnd ? undefined : concatBytes(last, Uint8Array.of(0)) };
  }

  /** The digests of blocks that rows of `link` link. */
  linkedIn(rows: readonly PrivateRow[]): Uint8Array[] {
    return rows.flatMap(([namespace, key, value]) =>
      namespace === OF_BLOCK && value !== null ? [key.slice(0, ID_BYTES)] : [],
    );
  }

  /** Who keeps a block, a few of them. */
  ownersOf(cid: CID): Uint8Array[] {
    return this.#store.range(OF_BLOCK, digestOf(cid), 8).map(([key]) => key.slice(-ID_BYTES));
  }

  /** Owners that a person has now, some at a time; `release` makes them fewer. */
  ownersBy(person: Uint8Array, after?: Uint8Array): Uint8Array[] {
    const from = after === undefined ? person : concatBytes(person, after, Uint8Array.of(0));
    return this.#store.range(OF_PERSON, person, OWNERS_MAX, from).map(([key]) => key.slice(ID_BYTES));
  }

  blocksOf(owner: Uint8Array): LinkedBlock[] {
    return this.#store.range(OF_OWNER, owner, LINKS_MAX).map(([, bytes]) => {
      const cid = CID.decode(bytes);
      const own = concatBytes(digestOf(cid), owner);
      const claim = this.#store.get(OF_BLOCK, own)?.[0] ?? REFERENCE_KIND.attachment;
      const links = claim === REFERENCE_KIND.header ? [] : this.#store.range(OF_BLOCK, digestOf(cid), 2);
      const others = links.map(([key]) => key).filter((key) => !equalBytes(key, own));
      return { cid, claim, isKept: !others.every(isDisputedKey), isDisputed: others.some(isDisputedKey) };
    });
  }

  /** The body blocks of the record with this header; undefined until retention has read the header. */
  bodyOf(header: CID): CID[] | undefined {
    for (const owner of this.ownersOf(header)) {
      const blocks = this.blocksOf(owner);
      if (!blocks.some(({ cid, claim }) => claim === REFERENCE_KIND.header && cid.equals(header))) continue;
      const body = blocks.filter(({ claim }) => claim === REFERENCE_KIND.body).map(({ cid }) => cid);
      if (body.length > 0) return body;
    }
    return undefined;
  }

  /** The row that refuses a block from now on. `isSeen`: its bytes were read, and have no living person's mark. */
  erased({ cid, claim }: LinkedBlock, isSeen: boolean): PrivateRow {
    const isFinal = isSeen || this.#store.get(ERASED, digestOf(cid))?.length === 1;
    return [ERASED, digestOf(cid), isFinal ? Uint8Array.of(claim) : Uint8Array.of(claim, UNSEEN)];
  }

  /** Rows by which `owner` keeps nothing any more. */
  release(owner: Uint8Array, person: Uint8Array): PrivateRow[] {
    return [
      [OF_PERSON, concatBytes(person, owner), null],
      ...this.#store.range(OF_OWNER, owner, LINKS_MAX).flatMap(([key]): PrivateRow[] => [
        [OF_OWNER, key, null],
        [OF_BLOCK, concatBytes(key.slice(ID_BYTES), owner), null],
        [OF_BLOCK, concatBytes(key.slice(ID_BYTES), DISPUTED, person, owner), null],
      ]),
    ];
  }
}
