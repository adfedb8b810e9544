import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { writeBulkFolder } from '../../../cli/commands/export/bulk-data.ts';
import { readBundleEntries, SYNTHEA_BUNDLES } from '../clinical/synthea.ts';
import { phr } from './run-phr.ts';

const root = mkdtempSync(join(tmpdir(), 'phr-bulk-'));
afterAll(() => rmSync(root, { recursive: true }));

it('a bulk export has a file for each type and a manifest with their counts, and can be imported again', async () => {
  const entries = SYNTHEA_BUNDLES.slice(0, 1).flatMap(({ url }) => readBundleEntries(url));
  const folder = join(root, 'record');
  await writeBulkFolder(folder, Date.UTC(2026, 10, 22), entries);
  const manifest = JSON.parse(readFileSync(join(folder, 'manifest.json'), 'utf8')) as {
    transactionTime: string;
    output: { type: string; url: string; count: number }[];
  };
  expect(manifest.transactionTime).toBe('2026-11-22T00:00:00.000Z');
  expect(
    manifest.output
      .map(({ url }) => url)
      .concat('manifest.json')
      .toSorted(),
  ).toEqual(readdirSync(folder).toSorted());
  for (const { type, url, count } of manifest.output) {
    const lines = readFileSync(join(folder, url), 'utf8').trimEnd().split('\n');
    expect(lines).toHaveLength(count);
    const types = lines.map((line) => (JSON.parse(line) as { resourceType: string }).resourceType);
    expect(new Set(types)).toEqual(new Set([type]));
  }
  const total = manifest.output.reduce((sum, { count }) => sum + count, 0);
  expect(total).toBe(entries.length);
  const { out, code } = await phr(['import', '--dry-run', '--json', 'record'], { cwd: root });
  expect(code).toBe(0);
  expect(out.match(/"what":/g)).toHaveLength(total);
});

it('a bulk export that fails midway leaves nothing behind', async () => {
  const broken = [{ bytes: new TextEncoder().encode('{"no":"resource"}') }];
  await expect(writeBulkFolder(join(root, 'broken'), 0, broken)).rejects.toThrow('not-a-bundle');
  expect(readdirSync(root)).toEqual(['record']);
});
