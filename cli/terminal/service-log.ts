/**
 * The output of a long-running program, which must outlive its log. A line that cannot be written is counted and
 * dropped. `process.stdout` would block on a file or a terminal, buffer without limit for a full pipe, and fail for
 * good at its first error. pino's own destination retries a failed write for ever at exit.
 */
import { fstatSync, write, writeSync } from 'node:fs';
import { promisify } from 'node:util';
import { sleep } from '#base';
import { errorCode, type DroppedLines } from '#node/runtime/logger.ts';
import { jsonLine } from '../command.ts';

const WAITING_BYTES_MAX = 4 * 1024 * 1024;
/** How long lines wait for a pipe whose reader takes nothing. */
const FULL_PIPE_MS_MAX = 5_000;
const RETRY_MS = 50;
/** How often a program that has nothing to log tries to report a gap. */
const REPORT_MS = 5_000;
/** How long the last lines may delay the program's end. */
const FLUSH_MS_MAX = 1_000;
const NEWLINE = 0x0a;

const writeSome = promisify(write);

/** Standard output and standard error. */
export class ServiceLog {
  readonly out = new LineWriter(1);
  /** After `2>&1` the two share a queue, which keeps their lines whole and in order. */
  readonly err = isSameFile(1, 2) ? this.out : new LineWriter(2);

  constructor() {
    // Node's warnings and the output of threads still pass through these streams.
    for (const stream of [process.stdout, process.stderr])
      stream.removeAllListeners('error').on('error', () => undefined);
    process.once('exit', () => {
      for (const writer of [this.out, this.err]) writer.flushOnce();
    });
  }

  /** Undefined while no line has been dropped. */
  get dropped(): DroppedLines | undefined {
    const [first, second] = [...new Set([this.out, this.err])].flatMap(({ dropped }) => dropped ?? []);
    if (first === undefined || second === undefined) return first;
    return { lines: first.lines + second.lines, atMs: Math.max(first.atMs, second.atMs) };
  }

  async flush(): Promise<void> {
    await Promise.race([Promise.all([this.out.idle, this.err.idle]), sleep(FLUSH_MS_MAX)]);
  }
}

/** Writes to a file descriptor from the thread pool, one batch of lines at a time. */
export class LineWriter {
  readonly #fd: number;
  #waiting: Buffer[] = [];
  #waitingBytes = 0;
  #draining: Promise<void> | undefined;
  #dropped: DroppedLines | undefined;
  /** The number of dropped lines that the log itself has reported. */
  #reportedLines = 0;
  #nextReport: NodeJS.Timeout | undefined;
  /** After a failure, the output may end in a part of a line, which the next line must not continue. */
  #endsMidLine = false;

  constructor(fd: number) {
    this.#fd = fd;
  }

  get dropped(): DroppedLines | undefined {
    return this.#dropped;
  }

  /** Resolves once every line has been written or dropped. */
  get idle(): Promise<void> {
    return this.#draining ?? Promise.resolve();
  }

  /** Never throws or blocks. */
  write(text: string): void {
    const bytes = Buffer.from(text);
    if (this.#waitingBytes >= WAITING_BYTES_MAX) return this.#drop(bytes);
    this.#waiting.push(bytes);
    this.#waitingBytes += bytes.length;
    this.#draining ??= this.#drain();
  }

  /** Gives the waiting lines a single try, for a process that is about to end, as in a crash. */
  flushOnce(): void {
    try {
      if (this.#waiting.length > 0) writeSync(this.#fd, this.#takeWaiting());
    } catch {
      // Nobody is left to tell.
    }
  }

  async #drain(): Promise<void> {
    clearTimeout(this.#nextReport);
    do {
      const batch = this.#takeWaiting();
      this.#drop((await this.#reportGap()) ? await this.#send(batch) : batch);
    } while (this.#waiting.length > 0);
    this.#draining = undefined;
    if (this.#unreportedLines > 0) this.#nextReport = setTimeout(() => this.write(''), REPORT_MS).unref();
  }

  get #unreportedLines(): number {
    return (this.#dropped?.lines ?? 0) - this.#reportedLines;
  }

  #takeWaiting(): Buffer {
    this.#waitingBytes = 0;
    return Buffer.concat(this.#waiting.splice(0));
  }

  /** Tells the log's reader how many lines are missing. @returns false if the output still fails */
  async #reportGap(): Promise<boolean> {
    const lines = this.#unreportedLines;
    if (lines === 0) return true;
    const notice = jsonLine({ time: new Date().toISOString(), event: 'log-lines-dropped', lines });
    if ((await this.#send(Buffer.from(this.#endsMidLine ? `\n${notice}` : notice))).length > 0) return false;
    this.#reportedLines += lines;
    return true;
  }

  /** @returns the bytes that the output did not take */
  async #send(bytes: Buffer): Promise<Buffer> {
    let rest = bytes;
    for (let waitedMs = 0; rest.length > 0 && waitedMs < FULL_PIPE_MS_MAX;) {
      try {
        const { bytesWritten } = await writeSome(this.#fd, rest);
        if (bytesWritten === 0) break;
        this.#endsMidLine = rest[bytesWritten - 1] !== NEWLINE;
        rest = rest.subarray(bytesWritten);
        waitedMs = 0;
      } catch (error) {
        if (errorCode(error) !== 'EAGAIN') break;
        await sleep(RETRY_MS);
        waitedMs += RETRY_MS;
      }
    }
    return rest;
  }

  #drop(bytes: Buffer): void {
    const lines = bytes.reduce((count, byte) => count + Number(byte === NEWLINE), 0);
    if (lines > 0) this.#dropped = { lines: (this.#dropped?.lines ?? 0) + lines, atMs: Date.now() };
  }
}

function isSameFile(first: number, second: number): boolean {
  try {
    const one = fstatSync(first, { bigint: true });
    const other = fstatSync(second, { bigint: true });
    // Windows gives pipes and consoles no number.
    return one.ino !== 0n && one.ino === other.ino && one.dev === other.dev;
  } catch {
    return false;
  }
}
