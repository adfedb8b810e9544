import { spawn } from 'node:child_process';
import { devnetProgram } from '#node/version.ts';
import { EXIT, type Command, type ExitCode } from '../command.ts';

const EXIT_CODES: ReadonlySet<number> = new Set(Object.values(EXIT));
const isExitCode = (code: number | null): code is ExitCode => code !== null && EXIT_CODES.has(code);

export const devnetCommand: Command = {
  name: 'devnet',
  summary: 'try it out: a whole network on this machine, and a demo that plays its story',
  usage: '<demo | up | accounts | down | ...> [options]',
  help: `
Starts four institutions as processes of this machine, with keys that anybody can compute: nothing real goes in.

  demo       play the whole story, check every step, and clean up; about a minute
  up         start the network and leave it running; --scenario clinic fills it with people
  accounts   who is there: name, role, passphrase, address of the pages
  down       end it

"phr devnet up --help" and the like say more; "phr devnet help" lists the other commands.`,
  options: {},
  positionals: { min: 0, max: 0 },
  takesWordsAsTheyAre: true,
  run: ({ positionals, io }) =>
    new Promise((resolve, reject) => {
      const args = ['--disable-warning=ExperimentalWarning', devnetProgram, ...positionals];
      const child = spawn(process.execPath, args, { cwd: io.cwd, stdio: 'inherit' });
      // It ends its nodes in order and then itself; Ctrl-C reaches it from the terminal as well.
      const stop = (): void => void child.kill('SIGTERM');
      io.signal.addEventListener('abort', stop, { once: true });
      child.once('error', reject);
      child.once('exit', (code) => {
        io.signal.removeEventListener('abort', stop);
        resolve(isExitCode(code) ? code : EXIT.error);
      });
    }),
};
