/** Outputs that cannot be written, for the standard streams of a child process. They need Linux. */
import { execFileSync } from 'node:child_process';
import { closeSync, constants, ftruncateSync, openSync, readFileSync, readSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { scratchDirectory } from '../unit/storage/scratch-directory.ts';

export interface FailingOutput {
  readonly fd: number;
  /** The words to put before the program's command. */
  readonly launcher?: readonly string[];
  /** Ends the failure, and returns a function that gives all that has been written since. */
  readonly repair?: () => () => string;
}

const { O_NONBLOCK, O_RDONLY, O_WRONLY } = constants;
/** The limit applies to every file of the process, so it is large, and the log is sparse. */
const FILE_BYTES_MAX = 2 ** 30;

export const FAILING_OUTPUTS = {
  'a full disk': () => ({ fd: open('/dev/full', 'w') }),

  'a file at its size limit'() {
    const file = join(scratchDirectory(), 'log');
    const fd = open(file, 'a');
    // The first line is cut short.
    ftruncateSync(fd, FILE_BYTES_MAX - 10);
    return {
      fd,
      launcher: ['prlimit', `--fsize=${FILE_BYTES_MAX}`],
      repair() {
        ftruncateSync(fd, 0);
        return () => readFileSync(file, 'utf8');
      },
    };
  },

  'a full pipe'() {
    const pipe = namedPipe();
    const reader = open(pipe, O_RDONLY | O_NONBLOCK);
    const filler = open(pipe, O_WRONLY | O_NONBLOCK);
    untilItWouldBlock(() => writeSync(filler, '\n'.repeat(4096)));
    return { fd: open(pipe, O_WRONLY), repair: () => collect(reader) };
  },

  'a reader that has left'() {
    const pipe = namedPipe();
    const reader = openSync(pipe, O_RDONLY | O_NONBLOCK);
    const fd = open(pipe, O_WRONLY);
    closeSync(reader);
    return { fd, repair: () => collect(open(pipe, O_RDONLY | O_NONBLOCK)) };
  },
} satisfies Record<string, () => FailingOutput>;

function open(path: string, flags: string | number): number {
  const fd = openSync(path, flags);
  onTestFinished(() => closeSync(fd));
  return fd;
}

function namedPipe(): string {
  const path = join(scratchDirectory(), 'pipe');
  execFileSync('mkfifo', [path]);
  return path;
}

function collect(reader: number): () => string {
  const buffer = Buffer.alloc(65_536);
  let text = '';
  const read = (): string => {
    untilItWouldBlock(() => {
      const length = readSync(reader, buffer);
      text += buffer.toString('utf8', 0, length);
      return length;
    });
    return text;
  };
  read();
  return read;
}

function untilItWouldBlock(transfer: () => number): void {
  try {
    while (transfer() > 0);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') throw error;
  }
}
