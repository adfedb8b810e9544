import { readdir, readFile } from 'node:fs/promises';
import { describe, expect, it } from 'vitest';
import { CRYPTO_ERROR_CODES } from '#crypto';
import { backends } from '../../unit/crypto/fixtures.ts';
import { withPrimitivesOf } from '../../unit/crypto/with-primitives.ts';
import { AREAS, buildCases } from './build/all.ts';
import { OPERATION_NAMES, runCase, type VectorCase } from './operations/run.ts';

const folder = new URL('cases/', import.meta.url);
const files = (await readdir(folder)).filter((name) => name.endsWith('.json')).toSorted();
const read = async (name: string) =>
  JSON.parse(await readFile(new URL(name, folder), 'utf8')) as VectorCase[];
const frozen = new Map(await Promise.all(files.map(async (name) => [name, await read(name)] as const)));
const all = [...frozen.values()].flat();

describe.each(backends)('frozen cases on $name', (backend) => {
  it.each(files)('%s', async (name) => {
    const wrong: string[] = [];
    await withPrimitivesOf(backend, async () => {
      for (const one of frozen.get(name)!) {
        const { id, op: _op, in: _in, ...expected } = one;
        if (JSON.stringify(await runCase(backend, one)) !== JSON.stringify(expected)) wrong.push(id);
      }
    });
    expect(wrong).toEqual([]);
  });
});

describe('the frozen cases', () => {
  it("the files cover exactly the areas that the generator knows", () => {
    expect(AREAS.map((area) => `${area}.json`).toSorted()).toEqual(files);
  });

  it.each(AREAS)("%s: matches the generator's output byte for byte", async (area) => {
    expect(await buildCases(area)).toEqual(frozen.get(`${area}.json`));
  });

  it("there are many cases, and each has a unique name and either a result or an error", () => {
    expect(all.length).toBeGreaterThan(1050);
    expect(new Set(all.map(({ id }) => id)).size).toBe(all.length);
    for (const { out, error } of all) expect((out === undefined) !== (error === undefined)).toBe(true);
  });

  it("includes a success case for every operation, and a case for every refusal code", () => {
    const succeeding = new Set(all.flatMap(({ op, error }) => (error === undefined ? [op] : [])));
    expect([...succeeding].toSorted()).toEqual([...OPERATION_NAMES].toSorted());
    const codes = new Set(all.flatMap(({ error }) => error ?? []));
    expect([...codes].toSorted()).toEqual([...CRYPTO_ERROR_CODES].toSorted());
  });

  it("the README of the vectors describes every operation", async () => {
    const readme = await readFile(new URL('README.md', import.meta.url), 'utf8');
    expect(OPERATION_NAMES.filter((name) => !readme.includes(`\`${name}\``))).toEqual([]);
  });

  it("control: a case with a different result fails", async () => {
    const [one] = frozen.get('group.json')!;
    const result = await runCase(backends[0]!, one!);
    expect(result).toEqual({ out: true });
    const other = { ...one!, in: { element: '00'.repeat(32) } };
    expect(await runCase(backends[0]!, other)).toEqual({ out: false });
  });
});
