import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { findWycheproof } from '../../../scripts/wycheproof.ts';
import { runSuite, SUITES } from './wycheproof-suites.ts';

describe('Wycheproof', () => {
  it.each(Object.entries(SUITES))("%s: every outcome matches", async (_, suite) => {
    expect((await runSuite(suite, join(findWycheproof(), suite.file))).faults).toEqual([]);
  });
});

describe('the runner of the suites', () => {
  let scratch: string;
  beforeAll(async () => {
    scratch = await mkdtemp(join(tmpdir(), 'phr-suite-'));
  });
  afterAll(() => rm(scratch, { recursive: true, force: true }));

  const planted = async (tests: object[], outcome: () => boolean): Promise<readonly string[]> => {
    const path = join(scratch, 'planted_test.json');
    await writeFile(path, JSON.stringify({ testGroups: [{ tests }] }));
    return (await runSuite({ file: '', least: 1, check: outcome }, path)).faults;
  };

  it("reports a valid vector that fails, an invalid one that passes and an acceptable one that differs", async () => {
    const [valid, invalid, acceptable] = ['valid', 'invalid', 'acceptable'].map((result) => ({
      tcId: 7,
      result,
    }));
    const refuse = (): never => {
      throw new RangeError('refused');
    };
    expect(await planted([valid ?? {}], () => false)).toHaveLength(2);
    expect(await planted([valid ?? {}], refuse)).toHaveLength(2);
    expect(await planted([invalid ?? {}], () => true)).toHaveLength(2);
    expect(await planted([acceptable ?? {}], () => false)).toHaveLength(2);
    expect(await planted([valid ?? {}], () => true)).toEqual([]);
    expect(await planted([invalid ?? {}, acceptable ?? {}], refuse)).toEqual([]);
  });

  it("reports an empty suite, or one in another format, as a fault", async () => {
    expect(await planted([], () => true)).toEqual(['fewer than 1 vectors']);
    await expect(planted([{ tcId: 1 }], () => true)).rejects.toThrow('result: expected text');
  });
});
