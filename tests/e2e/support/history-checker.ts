import { sha256, toHex, utf8 } from '#crypto';

/** What became of one record, as its writer knows it. */
interface WriteOutcome {
  readonly length: number;
  /** Block that holds it; undefined while nobody has acknowledged it. */
  height: number | undefined;
  /** Block from which on nobody may have it any more. */
  erasedHeight: number | undefined;
  /** Asked to be erased, and not answered yet. */
  isLeaving: boolean;
}

/** What a node showed: every record committed up to `height` has to be in it. */
export interface ObservedRead {
  readonly height: number;
  readonly contents: readonly Uint8Array[];
}

/**
 * Acknowledged writes against later reads. A read has to show what was acknowledged up to its height, whole and once, and
 * nothing that was erased or never written. A write without an answer may be there once, or not.
 */
export class HistoryChecker {
  readonly #outcomes = new Map<string, WriteOutcome>();

  get acknowledged(): number {
    return [...this.#outcomes.values()].filter(({ height }) => height !== undefined).length;
  }

  /** Content that follows from the name, so that every byte of it can be checked. */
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

  /** What is wrong with a read of everything, in words. `of`: the beginning of the names that it should have shown. */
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
