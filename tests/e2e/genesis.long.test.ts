import { execFile, type ChildProcess } from 'node:child_process';
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { once } from 'node:events';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { text as textOf } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { poll } from '../../scripts/devnet/poll.ts';
import { phr } from '../unit/cli/run-phr.ts';
import { installPackage } from './support/installed-package.ts';
import { NetworkNamespaces } from './support/network-namespaces.ts';
import {
  applyAsPatient,
  JOURNEY_PASSPHRASE,
  navigateAndWait,
  press,
  waitForApproval,
} from './dashboard/support/journey-steps.ts';
import { uiText } from './dashboard/support/ui-text.ts';

/** Runs every command of docs/GENESIS.md as written, on the machine of the hospital that it names. */
const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const TEXT = readFileSync(join(ROOT, 'docs', 'GENESIS.md'), 'utf8');
const HOSPITALS = ['north', 'east', 'south', 'west', 'harbour'];
const WAIT_MS = 150_000;
/** Half of the 15-minute limit for the whole procedure, from the first key to the first patient. */
const HALF_MS = 450_000;
/** Enough blocks for every vote, at one vote per block. */
const BLOCKS_AHEAD = 14;

interface Block {
  readonly section: string;
  readonly who: readonly string[];
  readonly lines: readonly string[];
}

/** Every block of commands: ```sh <institutions> ... ``` */
function blocksOf(text: string): Block[] {
  const blocks: Block[] = [];
  let section = '';
  let open: { who: string[]; lines: string[] } | undefined;
  for (const line of text.split('\n')) {
    if (open === undefined && line.startsWith('## ')) section = line.slice(3);
    const begin = /^```sh (.+)$/.exec(line);
    if (begin?.[1] !== undefined) open = { who: begin[1].split(' '), lines: [] };
    else if (line === '```' && open !== undefined) {
      blocks.push({ section, ...open });
      open = undefined;
    } else open?.lines.push(line);
  }
  return blocks;
}

const blocks = blocksOf(TEXT);
const scratch = mkdtempSync(join(tmpdir(), 'phr-e2e-genesis-'));
/**
 * The documented genesis time is more than 30 days ago, so commands need `--members` after a member joins.
 */
const genesisTime = /--time (\S+)/.exec(TEXT)?.[1] ?? '';
/** Output of earlier commands, for the upper-case placeholders. */
const said = {
  FINGERPRINT: '',
  PROPOSAL: '',
  MEMBERS: '',
  /** The recovery code of north's first administrator. */
  RECOVERY: '',
  fingerprints: new Map<string, string[]>(),
  chains: new Set<string>(),
};
let machines: NetworkNamespaces;
/** Nodes and their clients run from the installed package; the other commands run here, from the sources. */
let installed: string;
let passed = 0;

beforeAll(async () => {
  machines = await NetworkNamespaces.open(HOSPITALS, scratch, 25_200);
  if (machines.why !== undefined) process.stderr.write(`one machine plays all hospitals: ${machines.why}\n`);
  installed = await installPackage();
});

afterAll(async () => {
  await machines.close();
  if (passed === 6) {
    rmSync(scratch, { recursive: true, force: true });
    rmSync(dirname(installed), { recursive: true, force: true });
  }
});

const statusAt = (name: string) => machines.statusAt(name);

async function until(what: string, holds: () => Promise<boolean>): Promise<void> {
  const options = { timeoutMs: WAIT_MS, signal: new AbortController().signal };
  if ((await poll(async () => ((await holds()) ? true : undefined), options)) === undefined)
    throw new Error(`${what}: not in time`);
}

/** Runs one line of the document at one institution, and returns its output. */
async function run(line: string, name: string): Promise<string> {
  const cwd = join(scratch, name);
  const [program, ...words] = machines
    .commandAt(name, line)
    .replace('FINGERPRINT', said.FINGERPRINT)
    .replace('PROPOSAL', said.PROPOSAL)
    .replace('MEMBERS', said.MEMBERS)
    .split(' ');
  if (program === 'cp') {
    copyFileSync(join(cwd, words[0] ?? ''), join(cwd, words[1] ?? ''));
    return '';
  }
  expect(program).toBe('phr');
  if (words[0] === 'start') {
    machines.spawn(name, [...installedPhr(), ...words], { cwd });
    return '';
  }
  // An idle network makes one block a minute, so the test schedules the change sooner.
  if (words[1] === 'admit' || words[1] === 'remove')
    words.push('--from-height', String(((await statusAt('north'))?.height ?? 0) + BLOCKS_AHEAD));
  if (words[0] === 'status')
    await until(`${name} sees the others`, async () => (await statusAt(name))?.condition === 'working');
  const { code, out, err } = await phrAt(name, words);
  expect(err, `${name}: ${line}`).toBe('');
  expect(code, `${name}: ${line}`).toBe(0);
  return out;
}

const installedPhr = (): string[] => [process.execPath, join(installed, 'node_modules/.bin/phr')];

/** Runs `phr`. Commands that contact a node run on that hospital's machine. */
async function phrAt(name: string, words: string[]) {
  const cwd = join(scratch, name);
  if (!machines.areApart || !['status', 'member'].includes(words[0] ?? '')) return await phr(words, { cwd });
  return await heard(machines.spawn(name, [...installedPhr(), ...words], { cwd, isHeard: true }));
}

async function heard(child: ChildProcess): Promise<{ code: number | null; out: string; err: string }> {
  const [out, err] = [child.stdout, child.stderr].map((stream) => (stream === null ? '' : textOf(stream)));
  const [code] = (await once(child, 'close')) as [number | null];
  return { code, out: (await out) ?? '', err: (await err) ?? '' };
}

async function play(
  section: string,
  each: (line: string, name: string, out: string) => void | Promise<void>,
): Promise<void> {
  for (const block of blocks.filter((one) => one.section === section)) {
    for (const name of block.who) {
      mkdirSync(join(scratch, name), { recursive: true });
      writeFileSync(join(scratch, name, 'passphrase'), `the passphrase of ${name} is long\n`);
      for (const line of block.lines) await each(line, name, await run(line, name));
    }
  }
}

const after = (out: string, label: string): string => new RegExp(`${label}\\s+(\\S+)`).exec(out)?.[1] ?? '';

/**
 * Records the values that later commands need from a command's output. The document must list exactly the
 * required number of votes, because further votes are refused.
 */
function note(line: string, out: string): void {
  if (line.startsWith('phr member apply')) said.FINGERPRINT = after(out, 'fingerprint');
  if (line.startsWith('phr member admit') || line.startsWith('phr member remove'))
    said.PROPOSAL = after(out, 'proposal ');
}

it(
  'the genesis ceremony gives every participant the same fingerprints and chain id, and four nodes reach consensus',
  { timeout: HALF_MS },
  async () => {
    const own = new Map<string, string>();
    await play('The ceremony', (line, name, out) => {
      if (name === 'north' && line.includes('admin-1.keystore --public'))
        said.RECOVERY = /recovery code\s+(.+)/.exec(out)?.[1] ?? '';
      if (line.startsWith('phr init')) own.set(name, after(out, 'fingerprint'));
      if (line.startsWith('phr genesis')) {
        said.chains.add(after(out, 'chain id'));
        for (const other of ['north', 'east', 'south', 'west'])
          said.fingerprints.set(other, [
            ...(said.fingerprints.get(other) ?? []),
            after(out, `${other}\\s+fingerprint`),
          ]);
      }
    });
    expect(said.chains.size).toBe(1);
    for (const [name, heard] of said.fingerprints)
      expect(heard).toEqual(Array.from({ length: 4 }, () => own.get(name)));
    // The last node has only just started, and connects within the next few seconds.
    await until('everybody sees everybody', async () => {
      const statuses = await Promise.all(['north', 'east', 'south', 'west'].map(statusAt));
      return statuses.every((status) => status?.validators.every(({ connected }) => connected));
    });
    passed += 1;
  },
);

it(
  "the first patient registers and is approved, following the document's instructions",
  { timeout: HALF_MS },
  async () => {
    const { browser, baseURL } = await machines.browserAt('north');
    const window = async () => (await browser.newContext({ baseURL })).newPage();
    /** Follows a link that the document names. */
    const follow = async (page: Page, name: string): Promise<void> => {
      expect(TEXT).toContain(`**${name}**`);
      await page.getByRole('link', { name }).first().click();
    };
    const office = await window();
    await office.goto('/');
    await follow(office, uiText('public.start.recover'));
    await follow(office, 'I have my recovery code');
    await office.getByLabel(uiText('public.sheet.title'), { exact: true }).fill(said.RECOVERY);
    await press(office, uiText('public.recover.action'));
    await office.getByLabel(uiText('public.sign-in.name')).fill('ada');
    await office.getByLabel(uiText('public.sign-in.passphrase'), { exact: true }).fill(JOURNEY_PASSPHRASE);
    await office.getByLabel(uiText('public.passphrase.again')).fill(JOURNEY_PASSPHRASE);
    await press(office, uiText('account.passphrase.action'));
    await office.getByText(uiText('account.passphrase.changed')).waitFor();
    await press(office, uiText('design.continue'));
    await office.waitForURL('**/administrator');

    const patient = await window();
    await patient.goto('/');
    await follow(patient, 'Register as a patient');
    const { id } = await applyAsPatient(patient, { account: 'maria', family: 'Keller', given: 'Maria' });
    await follow(office, 'Applications');
    await navigateAndWait(office, `/administrator/approvals/${id}`);
    expect(TEXT).toContain('**Approve**');
    await office.getByLabel(uiText('administrator.decide.approve'), { exact: true }).check();
    await press(office, uiText('administrator.decide.submit'));
    // No other institution's administrator has signed in yet.
    await office.getByRole('link', { name: uiText('administrator.decide.unasked') }).waitFor();
    await press(office, uiText('administrator.decide.submit'));
    await office.locator('main .notice[data-tone=good]').waitFor();
    await waitForApproval(patient, 'patient');
    await browser.close();
    passed += 1;
  },
);

it("the package's prebuilt --help matches the program's, without loading the program", async () => {
  const folder = join(installed, 'node_modules/phr-mesh/lib/node');
  const said = async (file: string, words: readonly string[]): Promise<string> =>
    (await promisify(execFile)(process.execPath, [join(folder, file), ...words])).stdout;
  expect(await said('phr.cjs', ['--help'])).toBe(await said('main.js', ['--help']));
});

it("an app that uses only the package writes to the first patient's record and reads it back", async () => {
  // The example has no type annotations, so it runs on the machine's own Node, which may be 20.
  copyFileSync(join(installed, 'node_modules/phr-mesh/examples/records.ts'), join(installed, 'records.mjs'));
  writeFileSync(join(scratch, 'passphrase'), JOURNEY_PASSPHRASE);
  const node = machines.commandAt('north', 'http://127.0.0.1:7401');
  const words = [node, 'north/node/genesis.cbor', 'maria', 'passphrase'];
  const folders = (process.env['PATH'] ?? '').split(':').filter((folder) => !folder.includes('node_modules'));
  const nodeOfMachine = folders.map((folder) => join(folder, 'node')).find((file) => existsSync(file));
  const program = [nodeOfMachine ?? process.execPath, join(installed, 'records.mjs'), ...words];
  const { out, err } = await heard(machines.spawn('north', program, { cwd: scratch, isHeard: true }));
  expect(err).not.toContain('Error');
  expect(JSON.parse(out)).toMatchObject({ valueQuantity: { value: 71.4 } });
  passed += 1;
});

it('an altered entry or a different time in the ceremony changes the fingerprint or chain id', async () => {
  const cwd = join(scratch, 'west');
  const entry = JSON.parse(readFileSync(join(cwd, 'east.json'), 'utf8')) as { addresses: string[] };
  writeFileSync(join(cwd, 'lied.json'), JSON.stringify({ ...entry, addresses: ['/ip4/10.6.6.6/tcp/1'] }));
  const words = (time: string, east: string, out: string) =>
    `genesis --network meridian --time ${time} --out ${out} north.json ${east} south.json west.json`.split(
      ' ',
    );
  const lied = await phr(words(genesisTime, 'lied.json', 'lied.cbor'), { cwd });
  expect(said.chains.has(after(lied.out, 'chain id'))).toBe(false);
  expect(said.fingerprints.get('east')).not.toContain(after(lied.out, 'east\\s+fingerprint'));
  expect(said.fingerprints.get('south')).toContain(after(lied.out, 'south\\s+fingerprint'));
  const late = await phr(words('2026-01-01T00:00:00Z', 'east.json', 'late.cbor'), { cwd });
  expect(said.chains.has(after(late.out, 'chain id'))).toBe(false);
  expect(said.fingerprints.get('east')).toContain(after(late.out, 'east\\s+fingerprint'));
  passed += 1;
});

it('a fifth institution joins, and an application with a mismatched fingerprint is not proposed', async () => {
  await play('An institution joins', async (line, name, out) => {
    note(line, out);
    if (line.startsWith('cp ../harbour/application.json')) {
      const admit = blocks
        .flatMap(({ lines }) => lines)
        .find((one) => one.startsWith('phr member admit'))!
        .replace('FINGERPRINT', '0123456789abcdef');
      const words = machines.commandAt(name, admit).split(' ').slice(1);
      expect(await phrAt(name, words)).toMatchObject({ code: 2 });
    }
    if (line.startsWith('phr member list --peers')) {
      const file = join(scratch, 'harbour', 'node', 'config.json');
      const config = JSON.parse(readFileSync(file, 'utf8')) as object;
      writeFileSync(file, JSON.stringify({ ...config, peers: JSON.parse(out) as unknown }));
    }
    if (line.startsWith('phr start')) {
      await until('harbour decides with the others', async () => {
        const status = await statusAt('harbour');
        return status?.condition === 'working' && status.validators.some(({ self }) => self);
      });
    }
    if (line.startsWith('phr member list --members')) {
      said.MEMBERS ||= after(out, 'fingerprint');
      expect(after(out, 'fingerprint')).toBe(said.MEMBERS);
    }
  });
  expect((await statusAt('north'))?.validators).toHaveLength(5);
  passed += 1;
});

it('an institution can leave the network', async () => {
  await play('An institution leaves', (line, _, out) => note(line, out));
  await until('west is out', async () => {
    const status = await statusAt('north');
    return (
      status !== undefined &&
      status.validators.length === 4 &&
      status.validators.every(({ name }) => name !== 'west')
    );
  });
  passed += 1;
});
