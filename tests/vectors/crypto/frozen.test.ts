import { readFile } from 'node:fs/promises';
import { describe, expect, it } from 'vitest';
import { backends } from '../../unit/crypto/fixtures.ts';
import { withPrimitivesOf } from '../../unit/crypto/with-primitives.ts';
import { artefactsOf } from './artefacts.ts';

const FILES = ['keys', 'compartments', 'tags', 'box', 'record', 'grant'];

describe.each(backends)('frozen artefacts on $name', async (backend) => {
  const artefacts = await withPrimitivesOf(backend, () => artefactsOf(backend));
  it("every artefact has a file, and every file has an artefact", () => {
    expect(Object.keys(artefacts).toSorted()).toEqual(FILES.toSorted());
  });
  it.each(FILES)("%s.json matches the code's output", async (name) => {
    const frozen: unknown = JSON.parse(await readFile(new URL(`${name}.json`, import.meta.url), 'utf8'));
    expect(artefacts[name]).toEqual(frozen);
  });
});
