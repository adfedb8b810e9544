import { homedir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { createInterface } from 'node:readline/promises';
import { Writable } from 'node:stream';
import { styleText } from 'node:util';
import type { CliIo } from '../command.ts';
import { ServiceLog } from './service-log.ts';

interface ProcessIo extends CliIo {
  /** Waits for the output. A pipe takes 64 KiB at a time, and the rest would be lost at exit. */
  flush(): Promise<void>;
}

/**
 * The standard streams of this process. Ctrl-C or Ctrl-D at a prompt aborts `stop`.
 *
 * @param onOutputError replaces exiting, for a program that must clean up first
 */
export function createProcessIo(stop: AbortController, onOutputError = exitIfReaderLeft): ProcessIo {
  const { stdin, stdout, stderr } = process;
  stdout.on('error', onOutputError);
  const isInteractive = stdin.isTTY && stderr.isTTY;
  let log: ServiceLog | undefined;
  return {
    out: (text) => void (log?.out ?? stdout).write(text),
    err: (text) => void (log?.err ?? stderr).write(text),
    startServiceLog: () => void (log ??= new ServiceLog()),
    droppedLines: () => log?.dropped,
    flush: async () => void (await (log?.flush() ?? Promise.all([stdout, stderr].map(drained)))),
    get columns() {
      return stderr.isTTY ? stderr.columns : undefined;
    },
    outColumns: stdout.isTTY ? stdout.columns : undefined,
    // Node detects colour support from the stream, NO_COLOR and FORCE_COLOR.
    hasColors: styleText('bold', 'x', { stream: stdout }) !== 'x',
    ask: isInteractive ? (question) => prompt(question, false, stop) : undefined,
    askSecret: isInteractive ? (question) => prompt(question, true, stop) : undefined,
    stateDir: stateDirectory(),
    cwd: process.cwd(),
    signal: stop.signal,
    killAtExit: () => void process.once('exit', () => process.kill(process.pid, 'SIGKILL')),
  };
}

const drained = (stream: Writable): Promise<unknown> => new Promise((done) => stream.write('', done));

/** In `phr status | head`, the reader may close the pipe early. */
function exitIfReaderLeft(error: NodeJS.ErrnoException): void {
  if (error.code !== 'EPIPE') throw error;
  process.exit();
}

function stateDirectory(): string {
  const { PHR_STATE_DIR: own = '', XDG_STATE_HOME: base = '' } = process.env;
  if (own !== '') return own;
  try {
    return join(base === '' ? join(homedir(), '.local', 'state') : base, 'phr');
  } catch {
    // A container's user may have no home directory.
    return join(process.cwd(), '.phr');
  }
}

async function prompt(question: string, isHidden: boolean, stop: AbortController): Promise<string> {
  // Readline turns off the terminal's echo and echoes by itself, so discarding its output hides what is typed.
  const output = isHidden ? new Writable({ write: (_chunk, _encoding, done) => done() }) : process.stderr;
  const lines = createInterface({
    input: process.stdin,
    output,
    historySize: 0,
    ...(isHidden && { terminal: true }),
  });
  const abort = (): void => stop.abort();
  lines.once('SIGINT', abort).once('close', abort);
  if (isHidden) process.stderr.write(question);
  try {
    return await lines.question(question, { signal: stop.signal });
  } finally {
    lines.off('close', abort).close();
    if (isHidden) process.stderr.write('\n');
  }
}
