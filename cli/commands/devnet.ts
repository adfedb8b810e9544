import { spawn } from 'node:child_process';
import { EXIT, type Command, type ExitCode } from '../command.ts';
import { devnetProgram } from '../installed-paths.ts';

const EXIT_CODES: ReadonlySet<number> = new Set(Object.values(EXIT));
const isExitCode = (code: number | null): code is ExitCode => code !== null && EXIT_CODES.has(code);

export const devnetCommand: Command = {
  name: 'devnet',
  summary: 'run a development network; start with "phr devnet demo"',
  arguments: { '[arguments...]': 'a devnet command and its options; "phr devnet --help" lists them' },
  passThrough: true,
  run: ({ positionals, io }) =>
    new Promise((resolve, reject) => {
      const args = ['--disable-warning=ExperimentalWarning', devnetProgram, ...positionals];
      const child = spawn(process.execPath, args, { cwd: io.cwd, stdio: 'inherit' });
      // The child stops its nodes cleanly and then exits. It also receives Ctrl-C directly from the terminal.
      // On Windows, any signal would kill it before it has stopped them.
      const forward = (signal: NodeJS.Signals): void => {
        if (process.platform !== 'win32') child.kill(signal);
      };
      const stop = (): void => forward('SIGTERM');
      process.on('SIGHUP', forward);
      io.signal.addEventListener('abort', stop, { once: true });
      child.once('error', reject);
      child.once('exit', (code) => {
        io.signal.removeEventListener('abort', stop);
        process.off('SIGHUP', forward);
        resolve(isExitCode(code) ? code : EXIT.error);
      });
    }),
};
