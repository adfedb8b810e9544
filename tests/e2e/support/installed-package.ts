import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect } from 'vitest';

export const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
const TIMEOUT_MS = 540_000;

/** Returns the lines of the first shell block of a document that installs from a git address. */
export function installCommands(document: string): string[] {
  const block = /```sh\n([^`]*<git address>[^`]*)\n```/.exec(readFileSync(join(ROOT, document), 'utf8'))?.[1];
  if (block === undefined) throw new Error(`${document} has no install commands`);
  return block.split('\n');
}

/** A user's shell outside the checkout: an empty working folder and a private global prefix for npm. */
export class UserShell {
  readonly #home = mkdtempSync(join(tmpdir(), 'phr-installed-'));
  readonly #env: NodeJS.ProcessEnv;
  readonly folder = join(this.#home, 'work');
  readonly prefix = join(this.#home, 'prefix');

  constructor() {
    const bin = join(this.#home, 'bin');
    for (const folder of [bin, this.folder, join(this.prefix, 'lib')]) mkdirSync(folder, { recursive: true });
    symlinkSync(process.execPath, join(bin, 'node'));
    const path = (process.env['PATH'] ?? '')
      .split(delimiter)
      .filter((folder) => !folder.includes('node_modules'));
    const inherited = Object.entries(process.env).filter(
      ([name]) => !/^(?:npm_config_(?:prefix|loglevel)|NODE_ENV|PHR_DEVNET_\w+)$/i.test(name),
    );
    this.#env = {
      ...Object.fromEntries(inherited),
      PATH: [join(this.prefix, 'bin'), bin, ...path].join(delimiter),
      npm_config_prefix: this.prefix,
      npm_config_prefer_offline: 'true',
      npm_config_audit: 'false',
      // Disable git dependencies, because the documented commands must also work where that is the default.
      npm_config_allow_git: 'none',
    };
  }

  /** Runs a command line and returns its standard output. Rejects with all output if the command fails. */
  async run(command: string, cwd: string = this.folder): Promise<string> {
    const options = { cwd, env: this.#env, timeout: TIMEOUT_MS, maxBuffer: 16 * 1024 * 1024 };
    try {
      return (await promisify(execFile)('sh', ['-c', command], options)).stdout;
    } catch (error) {
      const { message, stdout } = error as Error & { stdout: string };
      throw new Error(`${message}\n${stdout}`, { cause: error });
    }
  }

  /** Puts the packed file of this checkout into the working folder. */
  async packCheckout(): Promise<void> {
    await this.run(`npm pack --pack-destination '${this.folder}'`, ROOT);
  }

  remove(): void {
    rmSync(this.#home, { recursive: true, force: true });
  }
}

export function expectDemoPassed(output: string): void {
  const passed = [...output.matchAll(/^ ?(\d+)\. (?![A-Z]+:)/gm)].map(([, step]) => Number(step));
  expect(passed, output).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13]);
  expect(output).toMatch(/^13 of 13 steps passed/m);
  expect(output).toMatch(/ (?:up --scenario|npm run) clinic$/m);
}

/** Packs the checkout and installs it as the dependency of a new project. Returns the project's folder. */
export async function installPackage(): Promise<string> {
  const shell = new UserShell();
  writeFileSync(join(shell.folder, 'package.json'), '{ "name": "app", "private": true, "type": "module" }\n');
  await shell.packCheckout();
  await shell.run('npm install ./phr-mesh-*.tgz');
  return shell.folder;
}
