import { execFileSync, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parseBundle } from '#client/clinical';
import { digestsOfBundle, digestsOfLoinc } from '../../../scripts/devnet/demo/expected-digests.ts';
import { DEMO_STEPS, outcomeText, playSteps } from '../../../scripts/devnet/demo/run.ts';
import {
  assertEqual,
  assertSameItems,
  assertThat,
  DemoAssertionError,
  type DemoStep,
} from '../../../scripts/devnet/demo/step.ts';
import type { DemoContext } from '../../../scripts/devnet/demo/context.ts';
import { TOM_BUNDLE } from '../../../scripts/devnet/demo/records.ts';

const demo = { signal: new AbortController().signal } as DemoContext;
const step = (number: number, needs: number[], run: () => Promise<string>): DemoStep => ({
  number,
  title: `step ${number}`,
  needs,
  run: async () => ({ evidence: [await run()] }),
});

describe('the demo', () => {
  it('does not pass a step that was skipped or failed, and continues with independent steps', async () => {
    const played: number[] = [];
    const outcomes = await playSteps(
      demo,
      [
        step(1, [], () => Promise.resolve('fine')),
        step(2, [1], () => Promise.reject(new DemoAssertionError('four', 'three'))),
        step(3, [2], () => Promise.resolve(String(played.push(3)))),
        step(4, [3], () => Promise.resolve(String(played.push(4)))),
        step(5, [1], () => Promise.reject(new TypeError('broken'))),
        step(6, [1], () => Promise.resolve('fine too')),
      ],
      () => undefined,
    );
    expect(outcomes.map(({ kind }) => kind)).toEqual([
      'passed',
      'failed',
      'skipped',
      'skipped',
      'failed',
      'passed',
    ]);
    expect(played).toEqual([]);
    expect(outcomeText(outcomes[1]!)).toMatch(/FAILED.*Expected four; got three/s);
    expect(outcomeText(outcomes[2]!)).toMatch(/SKIPPED.*depends on step 2/s);
    expect(outcomeText(outcomes[4]!)).toMatch(/FAILED.*broken/s);
  });

  it('shows evidence only on request, but always reports checks that it could not run', async () => {
    const whole = step(1, [], async () => 'Evidence.');
    const partial = { ...whole, run: async () => ({ evidence: [], unchecked: 'Memory is unreadable.' }) };
    const [passed, inconclusive] = await playSteps(demo, [whole, partial], () => undefined);
    expect(outcomeText(passed)).toBe(' 1. step 1');
    expect(outcomeText(passed, true)).toContain('Evidence.');
    expect(outcomeText(inconclusive)).toMatch(/INCONCLUSIVE.*Memory is unreadable/s);
  });

  it('has numbered steps that depend only on earlier ones', () => {
    expect(DEMO_STEPS.map(({ number }) => number)).toEqual(DEMO_STEPS.map((_, i) => i + 1));
    for (const { number, needs } of DEMO_STEPS) expect(needs.every((need) => need < number)).toBe(true);
  });

  it('stops at once when the operator interrupts it', async () => {
    const ended = { signal: AbortSignal.abort() } as DemoContext;
    await expect(
      playSteps(ended, [step(1, [], () => Promise.reject(new Error('closed')))], () => undefined),
    ).rejects.toThrow('aborted');
  });

  it('its assertions compare the items themselves, not just their count', () => {
    expect(() => assertSameItems(['a', 'b'], ['b', 'a'], 'x')).not.toThrow();
    for (const actual of [['a'], ['a', 'c'], ['a', 'b', 'b'], []])
      expect(() => assertSameItems(actual, ['a', 'b'], 'x')).toThrow(DemoAssertionError);
    expect(() => assertThat(false, 'e', 'c')).toThrow('expected e; got c');
    expect(() => assertEqual(1, 2, 'n')).toThrow('expected n: 2; got 1');
  });
});

describe('the oracle', () => {
  it('finds the entries of a bundle independently of our parser, and agrees with it byte for byte', () => {
    const parsed = parseBundle(new Uint8Array(readFileSync(TOM_BUNDLE))).entries.map(({ bytes }) =>
      createHash('sha256').update(bytes).digest('hex'),
    );
    expect(digestsOfBundle(TOM_BUNDLE)).toHaveLength(237);
    expect(digestsOfBundle(TOM_BUNDLE)).toEqual(parsed);
    expect(digestsOfLoinc(TOM_BUNDLE, '29463-7')).toHaveLength(17);
    expect(digestsOfLoinc(TOM_BUNDLE, 'no-such-code')).toEqual([]);
  });
});

describe('the offline verifier', () => {
  it('has no network access, and refuses a file that is not an audit', () => {
    const directory = mkdtempSync(join(tmpdir(), 'phr-offline-'));
    try {
      const file = join(directory, 'not-an-audit');
      writeFileSync(file, 'hello');
      const program = join(import.meta.dirname, '../../../scripts/devnet/demo/verify-audit.ts');
      const server = `const s = require('http').createServer((q, r) => r.end('x')).listen(0, '127.0.0.1', () => console.log(s.address().port))`;
      const probe = `const { spawn, spawnSync } = require('child_process'); const s = spawn(process.execPath, ['-e', ${JSON.stringify(server)}]);
        s.stdout.once('data', (port) => { const url = 'http://127.0.0.1:' + String(port).trim();
          fetch(url).then((r) => r.text()).then((text) => { const v = spawnSync(process.execPath, ['--disable-warning=ExperimentalWarning', ${JSON.stringify(program)}, ${JSON.stringify(file)}, url, ${JSON.stringify(file)}], { encoding: 'utf8' });
            s.kill(); console.log(JSON.stringify({ text, answer: JSON.parse(v.stdout) })); }); });`;
      const { text, answer } = JSON.parse(
        execFileSync(process.execPath, ['-e', probe], { encoding: 'utf8' }),
      ) as { text: string; answer: { reachedNetwork: boolean; verdicts: { ok: boolean }[] } };
      // Control: the probe is reachable from here.
      expect(text).toBe('x');
      expect(answer.reachedNetwork).toBe(false);
      expect(answer.verdicts.map(({ ok }) => ok)).toEqual([false]);
    } finally {
      rmSync(directory, { recursive: true, force: true });
    }
  });
});

describe('the devnet command', () => {
  it('exits with 2 for a wrong argument and with 0 for help', () => {
    const main = join(import.meta.dirname, '../../../scripts/devnet/main.ts');
    const run = (...words: string[]) =>
      spawnSync(process.execPath, ['--disable-warning=ExperimentalWarning', main, ...words], {
        encoding: 'utf8',
        cwd: tmpdir(),
      });
    expect(run('--help')).toMatchObject({
      status: 0,
      stdout: expect.stringMatching(/demo.*fault/s) as string,
    });
    expect(run('fault', 'burn', 'north', '--data', join(tmpdir(), 'absent-devnet')).status).toBe(2);
    expect(run('up', '--nodes', '99').status).toBe(2);
    expect(run('status', '--data', join(tmpdir(), 'absent-devnet'))).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('holds no devnet') as string,
    });
  });
});
