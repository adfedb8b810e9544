import { expect, it } from 'vitest';
import { ExportFiles } from '../../../../../servers/fhir/handlers/export-files.ts';

it('splits a large export into files that read back whole, until it is discarded', async () => {
  const files = new ExportFiles();
  const lines = ['a', 'é', 'c', 'd', 'e'].map((letter) => ({
    resourceType: 'Binary',
    data: letter.repeat(800_000),
  }));
  for (const line of lines) await files.add('output', line);
  const listed = await files.finish();
  expect(listed.map(({ count }) => count)).toEqual([3, 2]);
  const text = (await Promise.all(listed.map(({ read }) => read())))
    .flat()
    .map(({ json }) => `${json}\n`)
    .join('');
  expect(text === lines.map((line) => `${JSON.stringify(line)}\n`).join('')).toBe(true);
  await files.discard();
  await expect(listed[0]!.read()).rejects.toThrow('closed');
});
