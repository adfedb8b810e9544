import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { encodedNeedles, generateCanaries, plainNeedles, type Needle } from '../canary/needles.ts';
import { mergeScans, scanDirectory, type ScanResult } from '../canary/scan-files.ts';
import { scanMemory } from '../canary/scan-memory.ts';
import { scanTraffic, type Direction } from '../canary/traffic.ts';
import { nodeFiles } from '../processes/spawn.ts';
import { aliveProcesses, requireDevnetState } from '../state-file.ts';
import { OVE, TOM_FAMILY_NAME } from './records.ts';
import { assertEqual, assertThat, DemoAssertionError, type DemoStep } from './step.ts';
import type { DemoContext } from './context.ts';

/**
 * The family names in the two patients' records. They are not planted canaries, but no node may see them
 * either. The letter to Bob has Ove's in capitals.
 */
const FAMILY_NAMES = [OVE.family, OVE.family.toUpperCase(), TOM_FAMILY_NAME];
const MEGABYTE = 1024 * 1024;
const SCAN_ATTEMPTS_MAX = 5;
const CAN_SEARCH_MEMORY = existsSync('/proc/self');

/**
 * Checks that no node holds any plaintext from records, keywords or passphrases, and that the scan would
 * detect it if one did.
 */
export const canariesStep: DemoStep = {
  number: 13,
  title: CAN_SEARCH_MEMORY
    ? "A search of the nodes' disks, memory and traffic finds no patient's secrets."
    : "A search of the nodes' disks and traffic finds no patient's secrets. Memory is searched only on Linux.",
  needs: [3],
  async run(demo) {
    const needles = [...encodedNeedles(demo.canaries.stem), ...FAMILY_NAMES.flatMap(plainNeedles)];
    const control = await assertPositiveControl(demo);
    await assertTrafficControls(demo);
    assertOwnersHoldCanaries(demo, needles);

    const files = await assertClean('node directories and logs', () => scanNodeFiles(demo, needles));
    const traffic = scanTraffic(demo.dataDir, needles);
    assertNoMatches(traffic, 'recorded traffic');
    const gaps = [...files.skipped, ...traffic.skipped];
    assertThat(gaps.length === 0, 'a complete search', `gaps: ${gaps.join('; ')}`);
    assertThat(traffic.bytes > MEGABYTE, 'more than a megabyte of recorded traffic', traffic.bytes);
    // Memory takes longest, so it comes last.
    const memory = CAN_SEARCH_MEMORY
      ? await assertClean('node memory', () => scanNodes(demo, needles))
      : undefined;
    const unread = memory?.skipped[0];
    return {
      evidence: [
        'The search is for two family names, and for a marker placed in a record, a keyword and a passphrase.',
        `It covered ${files.parts} files (${megabytes(files)})${memory ? `, ${megabytes(memory)} of memory` : ''} and ${megabytes(traffic)} of traffic.`,
        'The traffic is what nodes and clients have sent so far, and the HTTP requests that nodes received.',
        'Traffic between nodes was searched as it travels, with its transport encryption.',
        control,
        'Control: it finds a word that a client sent to each node unencrypted, at both ends.',
      ],
      unchecked: unread && `Disks and traffic are clean, but some memory could not be read: ${unread}.`,
    };
  },
};

/** Repeats a scan that had gaps, because running nodes delete files and release memory during the scan. */
async function assertClean(
  what: string,
  search: () => ScanResult | Promise<ScanResult>,
): Promise<ScanResult> {
  for (let attempt = 1; ; attempt += 1) {
    const scan = await search();
    assertNoMatches(scan, what);
    if (scan.skipped.length === 0 || attempt === SCAN_ATTEMPTS_MAX) return scan;
  }
}

async function scanNodeFiles(
  { dataDir, nodeNames }: DemoContext,
  needles: readonly Needle[],
): Promise<ScanResult> {
  const directories = nodeNames.map((name) => nodeFiles(dataDir, name).directory);
  return mergeScans(await Promise.all(directories.map((directory) => scanDirectory(directory, needles))));
}

/** Positive control: the same words must be found in their owner's memory, if it can be read. */
function assertOwnersHoldCanaries(demo: DemoContext, needles: readonly Needle[]): void {
  const own = scanMemory(demo.actor('monitor').process.pid ?? 0, needles);
  if (own.bytes > 0) assertThat(own.hits.length > 0, "the canary in its owner's process", 'not found');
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
    // Positive control: every process has its command line on its stack, so a scan that misses it is not
    // working.
    const known = scanMemory(id.pid, [
      { encoding: 'utf-8', bytes: Buffer.from(nodeFiles(demo.dataDir, name).config) },
    ]);
    if (known.bytes > 0)
      assertThat(known.hits.length > 0, `the command line of ${name} found in its memory`, 'not found');
  }
  return mergeScans(alive.map(({ id }) => scanMemory(id.pid, needles)));
}

/** Positive control: each kind of traffic must contain a value that is known to be sent unencrypted. */
async function assertTrafficControls(demo: DemoContext): Promise<void> {
  const assertRecorded = (name: string, direction: Direction, word: string): void => {
    const { hits, skipped } = scanTraffic(demo.dataDir, plainNeedles(word), { name, direction });
    assertThat(hits.length > 0, `"${word}" in what ${name} ${direction}`, skipped[0] ?? 'no match');
  };
  for (const { name, apiUrl } of demo.plan.nodes) {
    const word = generateCanaries('ct').stem;
    await demo.actor('monitor').call('sendUnencrypted', { nodeUrl: apiUrl, word });
    assertRecorded('monitor', 'sent', word);
    assertRecorded(name, 'received', word);
    // A node sends the chain id to clients, and the name of the encryption protocol to peers.
    assertRecorded(name, 'sent', demo.chainId);
    assertRecorded(name, 'sent', '/noise');
  }
}

/**
 * Positive control: a word that is planted in files and in a process, in every encoding, must be found in
 * every encoding.
 */
async function assertPositiveControl(demo: DemoContext): Promise<string> {
  const control = generateCanaries('ct');
  const needles = encodedNeedles(control.stem);
  const directory = mkdtempSync(join(demo.dataDir, 'control-'));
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
  return `Control: it finds a word planted in files in all ${needles.length} encodings${inMemory ? ', and in the memory of a process' : ''}.`;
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
    assertEqual(absent.hits.length, 0, "matches for a word that is not in the process's memory");
    return true;
  } finally {
    child.kill('SIGKILL');
  }
}

function megabytes({ bytes }: ScanResult): string {
  return `${(bytes / MEGABYTE).toFixed(0)} MB`;
}
