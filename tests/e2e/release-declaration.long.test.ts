import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { wrapRoot } from '#crypto';
import { DIST } from '../../dashboard/assets.ts';
import { ensureBuilt } from '../../dashboard/build.ts';
import { createBuildManifest } from '../../dashboard/build-manifest.ts';
import { stopNodes } from '../../scripts/devnet/processes/lifecycle.ts';
import { planDevnet } from '../../scripts/devnet/plan.ts';
import { findFreeBasePort } from '../../scripts/devnet/ports.ts';
import { genesisFile } from '../../scripts/devnet/prepare.ts';
import { seededPersonRoot } from '../../scripts/devnet/seeded-keys.ts';
import { startDevnet } from '../../scripts/devnet/commands/up.ts';
import { phr } from '../unit/cli/run-phr.ts';

/**
 * With real processes, compares the pages that a node serves with the release that its institution declared
 * on the ledger.
 */
const scratch = mkdtempSync(join(tmpdir(), 'phr-e2e-declared-'));
const dataDir = join(scratch, 'data');
const signal = new AbortController().signal;
const plan = planDevnet({ seed: 'declared', nodes: 4, basePort: await findFreeBasePort(4, 26_100) });
const [north] = plan.nodes;
/** The hash of the served release. */
const hash = (): string =>
  (JSON.parse(readFileSync(new URL('manifest.json', DIST), 'utf8')) as { hash: string }).hash;
const other = createBuildManifest(new Map([['/', new Uint8Array([1])]]));

/** Runs the command as an administrator of this node or another. */
async function dashboard(
  verb: string,
  ...more: string[]
): Promise<{ code: number; out: string; err: string }> {
  const key = [
    '--genesis',
    genesisFile(dataDir),
    '--keystore',
    'admin.keys',
    '--passphrase-file',
    'passphrase',
  ];
  return await phr(['dashboard', verb, '--node', north?.apiUrl ?? '', ...key, ...more], { cwd: scratch });
}

beforeAll(async () => {
  await ensureBuilt();
  await startDevnet(dataDir, plan, { fresh: true, io: { out: () => undefined, signal } });
  const passphrase = 'a key of this test';
  const root = seededPersonRoot(plan.seed, north?.administrators[0] ?? '');
  writeFileSync(join(scratch, 'admin.keys'), await wrapRoot({ root, passphrase }), { mode: 0o600 });
  writeFileSync(join(scratch, 'passphrase'), passphrase, { mode: 0o600 });
  writeFileSync(join(scratch, 'other.json'), JSON.stringify(other));
});
afterAll(async () => {
  await stopNodes(dataDir);
  rmSync(scratch, { recursive: true, force: true });
});

describe("an institution's declared release", () => {
  it('a missing declaration is reported differently from a mismatch', async () => {
    const { code, out } = await dashboard('verify');
    expect(out).toMatch(/served\s+the same/);
    expect(out).toMatch(/declared\s+nothing/);
    expect(code).toBe(1);
  });

  it('verification fails if the declared release differs from the served one', async () => {
    const declared = await dashboard('declare', '--manifest', 'other.json');
    expect(declared).toMatchObject({ code: 0, err: '' });
    expect(declared.out).toContain(other.hash);
    const { code, out } = await dashboard('verify');
    expect(out).toMatch(/served\s+the same/);
    expect(out).toContain(`declared  ${other.hash}, differs from the release\n`);
    expect(out).not.toMatch(/declared.*the same/);
    expect(code).toBe(1);
    const json = JSON.parse((await dashboard('verify', '--json')).out) as object;
    expect(json).toMatchObject({
      isSame: true,
      isDeclared: false,
      declared: other.hash,
      release: hash(),
    });
  });

  it('verification passes once the served release is declared', async () => {
    expect((await dashboard('declare')).code).toBe(0);
    const { code, out, err } = await dashboard('verify');
    expect(out, err).toContain(`declared  ${hash()}, the same`);
    expect(code).toBe(0);
  });
});
