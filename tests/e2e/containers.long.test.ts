/**
 * Follows "In containers" in DEPLOYMENT.md on the real Containerfile and Compose file, without a container engine.
 * North runs in containers, and east is an ordinary process.
 */
import {
  chmodSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { readContinuousBackup } from '#node/backup/backup-log.ts';
import { WAIT_MS } from '../tier.ts';
import { ComposeHost, type Outcome } from './support/compose-host.ts';
import { buildImage } from './support/container-image.ts';
import { prepareDebian } from './support/debian-root.ts';
import { ROOT, UserShell } from './support/installed-package.ts';

const STEP = { timeout: 900_000 };
/** The backup tries again after a minute. */
const WAIT = { timeout: WAIT_MS + 60_000, interval: 1_000 };
const MANUAL = readFileSync(join(ROOT, 'docs/reference/DEPLOYMENT.md'), 'utf8');
const WORDS = { NAME: 'north', ADDRESS: '127.0.0.1', ORIGIN: 'https://localhost', DRIVE: '/media/safe/node' };
/** `buildImage` stands in for these lines. */
const BUILD_LINES = ['npm pack', 'cd scripts/package', 'docker compose build'];
const DOCTOR = 'doctor --json --config node/config.json';

const cleanup = new AsyncDisposableStack();
let north: ComposeHost;
let whySkipped: string | undefined;

const linesOf = (role: string): string[] =>
  new RegExp(`\`\`\`sh ${role}\n([^\`]+)\n\`\`\``)
    .exec(MANUAL)![1]!
    .replaceAll(/\b[A-Z]{2,}\b/g, (word) => WORDS[word])
    .split('\n');

function succeeded(outcome: Outcome | undefined): void {
  if (outcome && outcome.code !== 0) throw new Error(`exit code ${outcome.code}: ${outcome.said}`);
}

async function follow(role: string): Promise<void> {
  for (const line of linesOf(role)) if (!BUILD_LINES.includes(line)) succeeded(await north.type(line));
}

const sudo = async (line: string) => succeeded(await north.type(`sudo ${line}`));
const startPhr = (line: string) =>
  north.spawn([process.execPath, join(ROOT, 'lib/node/main.js'), ...line.split(' ')]);
const phr = async (line: string) => succeeded(await startPhr(line).ended);
const backupNote = () => readContinuousBackup(join(north.folder, 'data/node/data'));
const failuresOf = (doctor: Outcome | undefined): { part: string; text: string }[] =>
  JSON.parse(String(doctor!.bytes)).filter(({ state }) => state === 'failed');

/** Signals the node's process 1 or its child, and returns the exit code of its container. */
async function signalNode(signal: NodeJS.Signals, generation: number): Promise<number | null> {
  const pid = north.processOf('node', generation);
  // The id 0 would signal the test's own process group.
  expect(pid).toBeGreaterThan(0);
  process.kill(pid, signal);
  await north.running['backup']!.ended;
  return (await north.running['node']!.ended).code;
}

beforeAll(async () => {
  whySkipped = await prepareDebian(['docker-compose']);
  if (whySkipped !== undefined) return;
  const scratch = mkdtempSync(join(tmpdir(), 'phr-e2e-containers-'));
  cleanup.defer(() => rmSync(scratch, { recursive: true, force: true }));
  const builder = new UserShell();
  cleanup.defer(() => builder.remove());
  await builder.packCheckout();
  north = new ComposeHost(await buildImage(builder, join(scratch, 'image')), join(scratch, 'host'));
  cleanup.defer(() => north.halt());
  await north.boot();
  await sudo('install -d /mnt/phr/backup /disk /media/safe');
  await sudo('mount --bind /disk /mnt/phr/backup');
  await sudo('mount -t tmpfs drive /media/safe');
}, 2 * STEP.timeout);
afterAll(() => cleanup.disposeAsync(), STEP.timeout);
beforeEach(({ skip }) => skip(whySkipped !== undefined, whySkipped));

describe('a member in containers', STEP, () => {
  it('is set up with a read-only root', async () => {
    expect(linesOf('build')).toEqual(expect.arrayContaining(BUILD_LINES));
    await follow('build');
    for (const [i, passphrase] of ['nine lanterns by the river', 'seven candles on the hill'].entries()) {
      const name = `admin-${i + 1}`;
      writeFileSync(join(north.folder, name), passphrase);
      await phr(`keys --out ${name}.keystore --public ${name}.json --passphrase-file ${name}`);
    }
    await follow('setup');
    expect(JSON.parse(readFileSync(join(north.folder, 'north.json'), 'utf8'))).toMatchObject({
      name: 'north',
    });
  });

  it("starts in a pilot of two after the manual's steps, with a genesis made under umask 027, and votes", async () => {
    const administrators = '--passphrase-file admin-1 --passphrase-file admin-2';
    await phr(
      `setup --name east --dir east --announce 127.0.0.1 --port 7410 --api-port 7411 ${administrators}`,
    );
    await phr(
      'genesis --pilot --network test --time 2026-01-01T00:00:00Z --out genesis.cbor north.json east/institution.json',
    );
    chmodSync(join(north.folder, 'genesis.cbor'), 0o640);
    await sudo('cp genesis.cbor east');
    await phr('backup key --confirm --config east/config.json');
    startPhr('start --config east/config.json');
    await follow('start');
    const isReady = "fetch('http://127.0.0.1:7402/readyz').then(({ ok }) => process.exit(ok ? 0 : 1))";
    const ready = vi.waitFor(async () => succeeded(await north.exec('node', ['node', '-e', isReady])), {
      ...WAIT,
      interval: 5_000,
    });
    succeeded(await Promise.race([ready.then(() => undefined), north.running['node']!.ended]));
    expect((await north.type(linesOf('check')[0]!))?.said).toMatch(/^condition +working/m);
  });

  it('passes its health check', async () => {
    expect(await north.exec('node')).toMatchObject({ code: 0 });
  });

  it('backs up', async () => {
    await vi.waitFor(() => expect(backupNote()).toMatchObject({ atMs: expect.any(Number) }), WAIT);
    expect(existsSync(join(north.folder, 'disk/continuous/backup.json'))).toBe(true);
  });

  it('has no fault but the absent proxy', async () => {
    const doctor = await north.type(`docker compose exec node phr ${DOCTOR}`);
    expect(failuresOf(doctor).filter(({ part }) => part !== 'backup')).toMatchObject([
      { part: 'pages', text: expect.stringContaining('nothing listens') },
    ]);
  });

  it('ends cleanly on SIGTERM', async () => {
    expect(await signalNode('SIGTERM', 0)).toBe(0);
  });

  it('writes nothing to the empty mount point, and backs up again once the disk is mounted', async () => {
    await sudo('umount /mnt/phr/backup');
    const before = backupNote()!.atMs!;
    await north.up('node', 'backup');
    await vi.waitFor(() => expect(backupNote()?.error).toContain('Mount its disk'), WAIT);
    expect(readdirSync(join(north.folder, 'mnt/phr/backup'))).toEqual([]);
    await sudo('mount --bind /disk /mnt/phr/backup');
    await vi.waitFor(() => expect(backupNote()?.atMs).toBeGreaterThan(before), WAIT);
  });

  it('is not process 1, so SIGKILL ends it, and the doctor in a new container then sees that it is down', async () => {
    expect(await signalNode('SIGKILL', 1)).toBe(137);
    expect(failuresOf(await north.type(`docker compose run node ${DOCTOR}`))).toContainEqual(
      expect.objectContaining({ part: 'api', text: expect.stringContaining('no node answers') }),
    );
  });
});
