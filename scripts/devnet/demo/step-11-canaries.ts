import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { encodedNeedles, generateCanaries, plainNeedles, type Needle } from '../canary/needles.ts';
import { mergeScans, scanDirectory, type ScanResult } from '../canary/scan-files.ts';
import { scanMemory } from '../canary/scan-memory.ts';
import { nodeFiles } from '../processes/spawn.ts';
import { aliveProcesses, requireDevnetState } from '../state-file.ts';
import { assertEqual, assertThat, DemoAssertionError, type DemoStep } from './step.ts';
import type { DemoContext } from './context.ts';

/** Family names of the two patients' real records: no canaries of ours, and no business of a node's either. */
const FAMILY_NAMES = ['McCullough561', 'Hermiston71'];
const MEGABYTE = 1024 * 1024;

/** What stood in records, keywords and passphrases is nowhere on or in any node; and the search for it is not blind. */
export const canariesStep: DemoStep = {
  number: 11,
  title: 'no node has seen a plaintext, a keyword or a passphrase',
  needs: [3],
  async run(demo) {
    const needles = [...encodedNeedles(demo.canaries.stem), ...FAMILY_NAMES.flatMap(plainNeedles)];
    const controls = await assertPositiveControl();
    assertOwnersHoldCanaries(demo, needles);
    const files = mergeScans(
      await Promise.all(
        demo.nodeNames.map((name) => scanDirectory(nodeFiles(demo.dataDir, name).directory, needles)),
      ),
    );
    assertNoMatches(files, 'node directories and logs');
    const memory = scanNodes(demo, needles);
    assertNoMatches(memory, 'node memory');
    const traffic = await scanTraffic(demo, needles);
    return `nothing in ${files.parts} files (${megabytes(files)}), ${describeMemory(memory)}, ${traffic}; ${needles.length} forms of canary and names; the same search finds ${controls}`;
  },
};

/** The very same words are in the memory of the person who has them; where that can be read, they must be found. */
function assertOwnersHoldCanaries(demo: DemoContext, needles: readonly Needle[]): void {
  const own = scanMemory(demo.actor('gateway').pid ?? 0, needles);
  if (own.bytes > 0) assertThat(own.hits.length > 0, "the canary in its own person's process", 'not found');
}

function assertNoMatches(scan: ScanResult, what: string): void {
  const [hit] = scan.hits;
  if (hit !== undefined)
    throw new DemoAssertionError(
      `no canary in ${what}`,
      `${scan.hits.length}, first in ${hit.place} as ${hit.encoding}: ${hit.excerpt}`,
    );
}

function scanNodes(demo: DemoContext, needles: readonly Needle[]): ScanResult {
  const alive = aliveProcesses(requireDevnetState(demo.dataDir));
  assertEqual(alive.length, demo.nodeNames.length, 'node processes to search');
  for (const { name, id } of alive) {
    // Every process has its own command line on its stack: a search that does not find it there proves nothing.
    const known = scanMemory(id.pid, [
      { encoding: 'utf-8', bytes: Buffer.from(nodeFiles(demo.dataDir, name).config) },
    ]);
    if (known.bytes > 0)
      assertThat(known.hits.length > 0, `the command line of ${name} found in its memory`, 'not found');
  }
  return mergeScans(alive.map(({ id }) => scanMemory(id.pid, needles)));
}

function describeMemory(memory: ScanResult): string {
  return memory.parts === 0
    ? `memory SKIPPED (${memory.skipped[0] ?? 'not readable'})`
    : `${megabytes(memory)} of process memory`;
}

async function scanTraffic(demo: DemoContext, needles: readonly Needle[]): Promise<string> {
  const { capture } = demo;
  if (capture === undefined) return `loopback traffic SKIPPED (${demo.captureSkipped})`;
  demo.capture = undefined;
  const scan = await capture.finish(needles);
  assertNoMatches(scan, 'loopback traffic');
  assertThat(scan.bytes > MEGABYTE, 'more than a megabyte of captured traffic', scan.bytes);
  return `${megabytes(scan)} of loopback traffic by ${capture.by}${scan.dropped === 0 ? '' : ` (${scan.dropped ?? 'an unknown number of'} packets lost)`}`;
}

/** The positive control: a word planted in files and in a process, in every form, must be found in every form. */
async function assertPositiveControl(): Promise<string> {
  const control = generateCanaries('ct');
  const needles = encodedNeedles(control.stem);
  const directory = mkdtempSync(join(tmpdir(), 'phr-control-'));
  try {
    for (const [index, { bytes }] of needles.entries())
      writeFileSync(join(directory, String(index)), Buffer.concat([Buffer.from('..'), bytes]));
    const { hits } = await scanDirectory(directory, needles);
    for (const { encoding } of needles)
      assertThat(
        hits.some((hit) => hit.encoding === encoding),
        `the planted file found as ${encoding}`,
        'not found',
      );
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
  const inMemory = await controlProcess(control.stem, needles);
  return `${needles.length} of ${needles.length} planted forms${inMemory ? ' and a word in the memory of another process' : ''}`;
}

async function controlProcess(stem: string, needles: readonly Needle[]): Promise<boolean> {
  const program =
    "process.stdin.once('data', (text) => { globalThis.kept = [String(text), Buffer.from(text)]; process.stdout.write('kept'); }); setInterval(() => {}, 1e6);";
  const child = spawn(process.execPath, ['-e', program], { stdio: ['pipe', 'pipe', 'ignore'] });
  try {
    child.stdin.write(stem);
    await once(child.stdout, 'data', { signal: AbortSignal.timeout(10_000) });
    const scan = scanMemory(child.pid ?? 0, needles);
    if (scan.bytes === 0) return false;
    assertThat(scan.hits.length > 0, 'the word planted in the memory of a process', 'not found');
    const absent = scanMemory(child.pid ?? 0, encodedNeedles(generateCanaries('ct').stem));
    assertEqual(absent.hits.length, 0, 'hits of a word that the process does not hold');
    return true;
  } finally {
    child.kill('SIGKILL');
  }
}

function megabytes({ bytes }: ScanResult): string {
  return `${(bytes / MEGABYTE).toFixed(0)} MB`;
}
