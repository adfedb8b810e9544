/** The links between an import's entries. They are kept as digests, because a practice's export has millions. */
import { digest64 } from '../identity/digest-set.ts';

export type Digest = readonly [number, number];

/** A resource's name, which is unique only within its source. */
export interface Name {
  readonly bare: Digest;
  readonly inSource: Digest;
}

export const nameIn = (source: string, key: string): Name => ({
  bare: digest64(key),
  inSource: digest64(`${source}\0${key}`),
});

export interface Links {
  readonly names: readonly Name[];
  readonly targets: readonly Name[];
  readonly isShared: boolean;
}

interface LinkedEntry extends Links {
  readonly identity: Digest;
}

/** A list that takes 20 bytes for an entry, and 16 for each of its names and targets. */
export class LinkList {
  #words = new Uint32Array(0);
  #length = 0;

  add({ identity, isShared, names, targets }: LinkedEntry): void {
    const words = [...identity, Number(isShared)];
    for (const list of [names, targets]) {
      words.push(list.length);
      for (const { bare, inSource } of list) words.push(...bare, ...inSource);
    }
    const end = this.#length + words.length;
    const roomyBytes = Math.ceil(end * 1.25) * Uint32Array.BYTES_PER_ELEMENT;
    if (end > this.#words.length) this.#words = new Uint32Array(this.#words.buffer.transfer(roomyBytes));
    this.#words.set(words, this.#length);
    this.#length = end;
  }

  *[Symbol.iterator](): Generator<LinkedEntry> {
    let at = 0;
    const word = (): number => this.#words[at++] ?? 0;
    const digest = (): Digest => [word(), word()];
    const list = (): Name[] => Array.from({ length: word() }, () => ({ bare: digest(), inSource: digest() }));
    const isLeft = (): boolean => at < this.#length;
    while (isLeft()) yield { identity: digest(), isShared: word() === 1, names: list(), targets: list() };
  }
}
