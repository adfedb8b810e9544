import { keywordKey, toHex, type WriterKit } from '#crypto';
import { LISTING_KEYWORD } from '../search/tag-match.ts';

/** A keyword in one compartment of the writer's lane. */
export interface LaneKeyword {
  readonly keyword: string;
  readonly key: Uint8Array;
  /** Identifies its counter. */
  readonly name: string;
}

/** The kits and keyword keys of one upload. Each is derived once, however many records share it. */
export class LaneKeywords {
  readonly #deriveKit: (category: string, month: string) => WriterKit;
  readonly #compartments = new Map<string, { kit: WriterKit; keywords: Map<string, LaneKeyword> }>();

  constructor(deriveKit: (category: string, month: string) => WriterKit) {
    this.#deriveKit = deriveKit;
  }

  /** @param keywords in their normal form */
  add(
    category: string,
    month: string,
    keywords: readonly string[],
  ): { kit: WriterKit; keywords: LaneKeyword[] } {
    const name = JSON.stringify([category, month]);
    const known = this.#compartments.get(name) ?? {
      kit: this.#deriveKit(category, month),
      keywords: new Map<string, LaneKeyword>(),
    };
    this.#compartments.set(name, known);
    const derived = keywords.map((keyword) => {
      const one = known.keywords.get(keyword) ?? deriveKeyword(known.kit, keyword);
      known.keywords.set(keyword, one);
      return one;
    });
    return { kit: known.kit, keywords: derived };
  }

  get used(): LaneKeyword[] {
    return [...this.#compartments.values()].flatMap(({ keywords }) => [...keywords.values()]);
  }

  /** The keywords in use, plus the listing keyword of each of their compartments. */
  withListings(): LaneKeyword[] {
    const unlisted = [...this.#compartments.values()].filter(
      ({ keywords }) => !keywords.has(LISTING_KEYWORD),
    );
    return [...this.used, ...unlisted.map(({ kit }) => deriveKeyword(kit, LISTING_KEYWORD))];
  }
}

function deriveKeyword(kit: WriterKit, keyword: string): LaneKeyword {
  const key = keywordKey(kit.ixLane, keyword);
  return { keyword, key, name: toHex(key) };
}
