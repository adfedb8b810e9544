import type { CliIo } from '../command.ts';
import { CLEAR_LINE, wrapWidth } from './text.ts';

const WIDTH = 24;
const REDRAW_MS = 100;

export const formatMegabytes = (bytes: number): string => `${(bytes / 1e6).toFixed(1)} MB`;

/** One line such as `[#####-------------------]  21 %  12.5 MB  340 records`. */
export function formatProgressLine(done: number, total: number | undefined, counts: string): string {
  const megabytes = formatMegabytes(done);
  if (total === undefined || total === 0) return `${megabytes}  ${counts}`;
  const share = Math.min(1, done / total);
  const filled = Math.round(share * WIDTH);
  const bar = `[${'#'.repeat(filled)}${'-'.repeat(WIDTH - filled)}]`;
  return `${bar} ${String(Math.floor(share * 100)).padStart(3)} %  ${megabytes}  ${counts}`;
}

/** The context of a long-running task, which can be cancelled and reports its progress. */
export interface ProgressContext {
  readonly signal?: AbortSignal | undefined;
  readonly show?: (line: () => string) => void;
}

/** Runs a task with a progress line on the terminal. */
export async function withProgress<T>(
  io: CliIo,
  isJson: boolean,
  run: (work: ProgressContext) => Promise<T>,
): Promise<T> {
  const display = new ProgressDisplay(io, isJson);
  try {
    return await run({ signal: io.signal, show: (line) => display.show(line) });
  } finally {
    display.end();
  }
}

/** A progress line that redraws itself on a terminal, and prints nothing elsewhere. */
export class ProgressDisplay {
  readonly #io: CliIo;
  readonly #isJson: boolean;
  #drawnMs = 0;
  #hasLine = false;

  /** @param isJson with `--json` nothing is drawn */
  constructor(io: CliIo, isJson: boolean) {
    this.#io = io;
    this.#isJson = isJson;
  }

  show(line: () => string, nowMs = performance.now()): void {
    const columns = this.#isJson ? undefined : this.#io.columns;
    if (columns === undefined || (this.#hasLine && nowMs - this.#drawnMs < REDRAW_MS)) return;
    this.#drawnMs = nowMs;
    this.#hasLine = true;
    // Truncate the line, because a wrapped line cannot be redrawn. Some terminals wrap as soon as the last
    // column is written.
    this.#io.err(`${CLEAR_LINE}${line().slice(0, (columns || wrapWidth(columns)) - 1)}`);
  }

  /** Leaves the terminal on a fresh line. */
  end(): void {
    if (this.#hasLine) this.#io.err(CLEAR_LINE);
    this.#hasLine = false;
  }
}
