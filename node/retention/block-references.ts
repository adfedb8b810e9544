import { CID, concatBytes, equalBytes, markedOwner } from '#crypto';
import type { LedgerStore, PrivateRow } from '#storage';

/** owner | digest -> CID. Lists the blocks of an owner (a record, grant, deposit or transaction). */
const OF_OWNER = 'links-of';
/**
 * digest | owner -> claim | person. Lists a block's owners, with the kind of each reference.
 * A disputed link has the key digest | DISPUTED | person | owner.
 */
const OF_BLOCK = 'linked-by';
/** person | owner -> empty. Lists the owners that are deleted when a person is erased. */
const OF_PERSON = 'owners-of';
/**
 * digest -> claim. Erased blocks, which are neither accepted nor served. `UNSEEN` is appended if this node
 * has not read the block.
 */
export const ERASED = 'erased-blocks';

const NONE = new Uint8Array(0);
const ID_BYTES = 32;
/** Maximum links that are read for one owner. A body of 1 GiB has 1,093 blocks. */
const LINKS_MAX = 4096;
const OWNERS_MAX = 1024;
/** Sorts after every owner, so that disputed links cannot crowd out undisputed ones. */
const DISPUTED = new Uint8Array(ID_BYTES).fill(0xff);
const UNSEEN = 1;

/**
 * The kinds of reference from an owner to a block. The ledger assigns a header to exactly one record, so it
 * is deleted with that record whoever else links it. The ledger does not check links to bodies and
 * attachments, so these stay while any owner links them. Otherwise somebody could delete another person's
 * block by linking it first and then erasing it.
 */
export const REFERENCE_KIND = { header: 1, body: 2, attachment: 3 } as const;
export type ReferenceKind = (typeof REFERENCE_KIND)[keyof typeof REFERENCE_KIND];

/**
 * A block that an owner links. `isKept` means that another owner also keeps it. `isDisputed` means that only
 * the block's owner mark can show who it belongs to.
 */
export interface LinkedBlock {
  readonly cid: CID;
  readonly claim: number;
  readonly isKept: boolean;
  readonly isDisputed: boolean;
}

const isDisputedKey = (key: Uint8Array): boolean => key.length > 2 * ID_BYTES;
const digestOf = (cid: CID): Uint8Array => cid.multihash.digest;

/** Durable references between blocks and their owners. Every deletion is decided from these rows. */
export class BlockReferences {
  readonly #store: Pick<LedgerStore, 'get' | 'range'>;

  constructor(store: Pick<LedgerStore, 'get' | 'range'>) {
    this.#store = store;
  }

  /** Whether any owner keeps the block. */
  isLinked(digest: Uint8Array): boolean {
    return this.#store.range(OF_BLOCK, digest, 1).length > 0;
  }

  isAttachment(digest: Uint8Array): boolean {
    return this.#store.range(OF_BLOCK, digest, 1)[0]?.[1][0] === REFERENCE_KIND.attachment;
  }

  /**
   * Whether a block must be refused as erased. A block that was erased without being read may be the key box
   * of another person who links it. Such a block is still fetched, and is accepted if the `offered` bytes
   * carry that person's owner mark.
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

  /** The kind of reference with which a block was erased; undefined if it was not. */
  erasedAs(cid: CID): number | undefined {
    return this.#store.get(ERASED, digestOf(cid))?.[0];
  }

  /**
   * Returns the rows that link blocks to `owner`, which belongs to `person`. An attachment that already
   * belongs to another person gets a disputed link, which does not keep the block by itself. A body that was
   * erased with another record is restored for a live record.
   */
  link(owner: Uint8Array, person: Uint8Array, cids: readonly CID[], claim: ReferenceKind): PrivateRow[] {
    const rows = cids.flatMap((cid): PrivateRow[] => {
      const digest = digestOf(cid);
      const isDisputed = claim === REFERENCE_KIND.attachment && this.#belongsToAnother(digest, person);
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

  #belongsToAnother(digest: Uint8Array, person: Uint8Array): boolean {
    if (this.#store.get(ERASED, digest)?.[1] === UNSEEN) return true;
    return this.#store
      .range(OF_BLOCK, digest, 2)
      .some(([key, value]) => !isDisputedKey(key) && !equalBytes(value.subarray(1), person));
  }

  /** Returns the rows that keep a block until `person`, whose owner mark it carries, is erased. */
  restore(cid: CID, person: Uint8Array): PrivateRow[] {
    return [
      ...this.link(digestOf(cid), person, [cid], REFERENCE_KIND.attachment),
      [ERASED, digestOf(cid), null],
    ];
  }

  /**
   * Lists the retained attachments, scanning `rows` rows in each call.
   * @param from empty for the first page, or `next` from the previous call
   * @returns `next` is undefined after the last page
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

  /** The digests of the blocks in rows that `link` returned. */
  linkedIn(rows: readonly PrivateRow[]): Uint8Array[] {
    return rows.flatMap(([namespace, key, value]) =>
      namespace === OF_BLOCK && value !== null ? [key.slice(0, ID_BYTES)] : [],
    );
  }

  /** Up to eight of a block's owners. */
  ownersOf(cid: CID): Uint8Array[] {
    return this.#store.range(OF_BLOCK, digestOf(cid), 8).map(([key]) => key.slice(-ID_BYTES));
  }

  /** One page of a person's owners. `release` removes an owner from this list. */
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

  /**
   * Returns the row that marks a block as erased. `isSeen` means that its bytes were read, and do not carry
   * the mark of a person who is still registered.
   */
  erased({ cid, claim }: LinkedBlock, isSeen: boolean): PrivateRow {
    const isFinal = isSeen || this.#store.get(ERASED, digestOf(cid))?.length === 1;
    return [ERASED, digestOf(cid), isFinal ? Uint8Array.of(claim) : Uint8Array.of(claim, UNSEEN)];
  }

  /** Returns the rows that remove all of `owner`'s links. */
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
