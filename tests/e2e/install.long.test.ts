import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { findFreeBasePort } from '../../scripts/devnet/ports.ts';
import type { SeededAccount } from '../../scripts/devnet/scenario/accounts.ts';
import { openWindow } from '../../scripts/screens/open-window.ts';
import { followTutorial, TUTORIAL_COMMANDS } from '../../scripts/screens/tutorial.ts';
import { launchChromium } from './dashboard/support/chromium.ts';
import { expectDemoPassed, installCommands, ROOT, UserShell } from './support/installed-package.ts';

/** The documented install commands, run as written except for the git address. */
const repository = new UserShell();
const address = `git+file://${repository.folder}`;
const commandsOf = (document: string) =>
  installCommands(document).map((line) => line.replace('<git address>', address));

// Copy the working tree into a new repository, so that uncommitted changes are tested too.
beforeAll(async () => {
  const copy = `tar -c --null --ignore-failed-read -T - | tar -x -C '${repository.folder}'`;
  await repository.run(`git ls-files -z --cached --others --exclude-standard | ${copy}`, ROOT);
  // A new repository is not packed, so every clone would spend minutes searching it for deltas.
  await repository.run('git init -q && git config pack.window 0 && git add -A');
  await repository.run('git -c user.name=test -c user.email=test@example.org commit -qm snapshot');
});
afterAll(() => repository.remove());

function openShell() {
  const shell = new UserShell();
  onTestFinished(() => shell.remove());
  return shell;
}

describe('installing the program', () => {
  it("the README's steps install a phr from a git URL that runs the demo", async () => {
    const shell = openShell();
    let output = '';
    for (const command of commandsOf('README.md')) output = await shell.run(command);
    expect(await shell.run('command -v phr')).toBe(`${shell.prefix}/bin/phr\n`);
    expectDemoPassed(output);
  });

  it("the README's steps install a phr from a packed file that runs the demo", async () => {
    const shell = openShell();
    await shell.packCheckout();
    expectDemoPassed(await shell.run(commandsOf('README.md').slice(1).join(' && ')));
  });

  it('a global install from a git URL fails with instructions that fix the problem', async () => {
    const shell = openShell();
    const failed = shell.run(`npm install -g --allow-git=root ${address}`);
    const [pack = '', install = ''] = installCommands('README.md');
    await expect(failed).rejects.toThrow(pack);
    await expect(failed).rejects.toThrow(install);
    expect(existsSync(join(shell.prefix, 'bin/phr'))).toBe(false);
    await shell.packCheckout();
    await shell.run(install);
    expect(await shell.run('phr --help')).toContain('devnet');
  });
});

it.each(['a packed file', 'a git URL'])(
  'the tutorial works as written, with a phr from %s',
  async (source) => {
    const shell = openShell();
    const [pack = '', install = ''] = commandsOf('README.md');
    await (source === 'a git URL' ? shell.run(pack) : shell.packCheckout());
    await shell.run(install);
    const browser = await launchChromium();
    onTestFinished(async () => {
      await browser.close();
      if (existsSync(join(shell.folder, '.devnet'))) await shell.run('phr devnet down');
    });
    let blocks = 0;
    const run = (commands: string): Promise<string> => {
      blocks += 1;
      return shell.run(`set -e\n${commands}`);
    };
    // The tutorial says to add this option if the ports are in use.
    const port = await findFreeBasePort(4, 27_400);
    const invitation = await run(`${TUTORIAL_COMMANDS[0]} --port ${port}`);
    const accounts: SeededAccount[] = JSON.parse(await shell.run('phr devnet accounts --json'));
    const ove = accounts.find(({ name }) => name === 'ove-lindqvist')!;
    expect(invitation).toContain(`Open ${ove.url} and select a person`);
    // With the four lines that npm adds, the text fits on a terminal of 24 lines.
    expect(invitation.trimEnd().split('\n').length).toBeLessThanOrEqual(20);
    await followTutorial({
      run,
      open: () => openWindow(browser, ove, false),
      capture: async (page) =>
        expect(await page.locator('.failure, .not-loaded').allInnerTexts()).toEqual([]),
    });
    for (const commands of TUTORIAL_COMMANDS.slice(-2)) await run(commands);
    expect([blocks, existsSync(join(shell.folder, '.devnet'))]).toEqual([TUTORIAL_COMMANDS.length, false]);
  },
);

it('INSTALL.md uses the same install commands as the README', () => {
  expect(commandsOf('docs/INSTALL.md').slice(0, 2)).toEqual(commandsOf('README.md').slice(0, 2));
});

it("SDK.md's steps create a project from a git URL that imports the SDK, and keeps its own Node", async () => {
  const shell = openShell();
  for (const command of commandsOf('docs/SDK.md')) await shell.run(command);
  const manifest = { name: 'app', private: true, type: 'module', scripts: { which: 'command -v node' } };
  writeFileSync(join(shell.folder, 'package.json'), JSON.stringify(manifest));
  await shell.run(/^npm install phr-mesh@.*/m.exec(readFileSync(join(ROOT, 'docs/SDK.md'), 'utf8'))![0]);
  expect(await shell.run('npm run -s which')).toBe(await shell.run('command -v node'));
  writeFileSync(
    join(shell.folder, 'app.js'),
    'import { connect } from "phr-mesh"; console.log(typeof connect);',
  );
  expect(await shell.run('node app.js')).toBe('function\n');
});
