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
  readonly #fates = new Map<string, WriteOutcome>();

  get acknowledged(): number {
    return [...this.#fates.values()].filter(({ height }) => height !== undefined).length;
  }

  /** Content that follows from the name, so that every byte of it can be checked. */
  begin(name: string, length: number): Uint8Array {
    this.#fates.set(name, { length, height: undefined, erasedHeight: undefined, isLeaving: false });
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
  faults(of: string, { height, contents }: ObservedRead): string[] {
    const faults: string[] = [];
    const seen = new Set<string>();
    for (const content of contents) {
      const name = nameOf(content);
      const fate = this.#fates.get(name);
      if (fate === undefined || !name.startsWith(of)) faults.push(`${name} was never written`);
      else if (!Buffer.from(content).equals(contentOf(name, fate.length))) faults.push(`${name} is altered`);
      else if (fate.erasedHeight !== undefined && fate.erasedHeight <= height)
        faults.push(`${name} was erased at ${fate.erasedHeight} and is shown at ${height}`);
      if (seen.has(name)) faults.push(`${name} is there twice`);
      seen.add(name);
    }
    for (const [name, fate] of this.#fates) {
      const isDue = name.startsWith(of) && fate.height !== undefined && fate.height <= height;
      if (isDue && !fate.isLeaving && !seen.has(name)) faults.push(`${name} of ${fate.height} is gone`);
    }
    return faults;
  }

  #of(name: string): WriteOutcome {
    const fate = this.#fates.get(name);
    if (fate === undefined) throw new Error(`${name} was not begun`);
    return fate;
  }
}

function contentOf(name: string, length: number): Uint8Array {
  const filler = toHex(sha256(utf8(name)));
  return utf8(`${name} ${filler.repeat(Math.ceil(length / filler.length)).slice(0, length)}`);
}

const nameOf = (content: Uint8Array): string => new TextDecoder().decode(content).split(' ')[0] ?? '';
