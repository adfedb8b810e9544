import { sha256, toHex, utf8 } from '#crypto';

/** The outcome of one write, as its writer knows it. */
interface WriteOutcome {
  readonly length: number;
  /** The height of its block; undefined until it is acknowledged. */
  height: number | undefined;
  /** The height from which the record must no longer be readable. */
  erasedHeight: number | undefined;
  /** Whether its erasure was requested but not yet confirmed. */
  isLeaving: boolean;
}

/** The result of a read, which must include every record committed up to `height`. */
export interface ObservedRead {
  readonly height: number;
  readonly contents: readonly Uint8Array[];
}

/**
 * Checks reads against acknowledged writes. A read must show every write acknowledged up to its height,
 * intact and once, and nothing that was erased or never written. An unacknowledged write may appear once or
 * not at all.
 */
export class HistoryChecker {
  readonly #outcomes = new Map<string, WriteOutcome>();

  get acknowledged(): number {
    return [...this.#outcomes.values()].filter(({ height }) => height !== undefined).length;
  }

  /** Returns content that is derived from the name, so that every byte can be checked. */
  begin(name: string, length: number): Uint8Array {
    this.#outcomes.set(name, { length, height: undefined, erasedHeight: undefined, isLeaving: false });
    return contentOf(name, length);
  }

  written(name: string, height: number): void {
    this.#of(name).height = height;
  }

  erasing(name: string): void {
    this.#of(name).isLeaving = true;
  }

  erased(name: string, height: number): void {
    this.#of(name).erasedHeight = height;
  }

  /**
   * Returns the problems found in a full read. `of` is the name prefix of the records that the read should
   * include.
   */
  problems(of: string, { height, contents }: ObservedRead): string[] {
    const problems: string[] = [];
    const seen = new Set<string>();
    for (const content of contents) {
      const name = nameOf(content);
      const outcome = this.#outcomes.get(name);
      if (outcome === undefined || !name.startsWith(of)) problems.push(`${name} was never written`);
      else if (!Buffer.from(content).equals(contentOf(name, outcome.length)))
        problems.push(`${name} is altered`);
      else if (outcome.erasedHeight !== undefined && outcome.erasedHeight <= height)
        problems.push(`${name} was erased at ${outcome.erasedHeight} and is shown at ${height}`);
      if (seen.has(name)) problems.push(`${name} is there twice`);
      seen.add(name);
    }
    for (const [name, outcome] of this.#outcomes) {
      const isDue = name.startsWith(of) && outcome.height !== undefined && outcome.height <= height;
      if (isDue && !outcome.isLeaving && !seen.has(name))
        problems.push(`${name} of ${outcome.height} is gone`);
    }
    return problems;
  }

  #of(name: string): WriteOutcome {
    const outcome = this.#outcomes.get(name);
    if (outcome === undefined) throw new Error(`${name} was not begun`);
    return outcome;
  }
}

function contentOf(name: string, length: number): Uint8Array {
  const filler = toHex(sha256(utf8(name)));
  return utf8(`${name} ${filler.repeat(Math.ceil(length / filler.length)).slice(0, length)}`);
}

const nameOf = (content: Uint8Array): string => new TextDecoder().decode(content).split(' ')[0] ?? '';
