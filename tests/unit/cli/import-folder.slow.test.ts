import { mkdirSync, mkdtempSync, renameSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { zipSync } from 'fflate';
import { afterAll, expect, it, vi } from 'vitest';
import { Options } from '#cli';
import { CATEGORIES } from '#client/clinical';
import { listAttachedFiles, type PhrClient } from '#client/sdk';
import { importFilesAs } from '../../../cli/commands/import/import-files.ts';
import { listImportInputs } from '../../../cli/commands/import/input-files.ts';
import type { ImportReportJson } from '../../../cli/commands/import/report.ts';
import { FOLDER, FOLDER_DOCUMENTS } from '../clinical/import/document-inputs.ts';
import { openClinic } from '../sdk/support/clinic.ts';

const cwd = mkdtempSync(join(tmpdir(), 'phr-folder-'));
afterAll(() => rmSync(cwd, { recursive: true }));

function writeFolder(name: string): void {
  for (const [path, bytes] of Object.entries(FOLDER)) {
    mkdirSync(dirname(join(cwd, name, path)), { recursive: true });
    writeFileSync(join(cwd, name, path), bytes);
  }
}

async function run(client: PhrClient, names: string[], undo = false) {
  let out = '';
  const io = {
    out: (text: string) => void (out += text),
    err: () => undefined,
    cwd,
    signal: new AbortController().signal,
  };
  const args = { options: new Options({ json: true, undo }, cwd), positionals: names, io };
  expect(await importFilesAs(args, client, await listImportInputs(cwd, names), {})).toBe(0);
  const reports = undo
    ? []
    : out
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line) as ImportReportJson);
  const sum = (key: 'uploaded' | 'anchoredBefore'): number => reports.reduce((all, one) => all + one[key], 0);
  return { uploaded: sum('uploaded'), known: sum('anchoredBefore'), reports };
}

async function filesOf(client: PhrClient) {
  const { hits } = await client.records.search({
    patient: client.keys.id,
    categories: CATEGORIES,
    keywords: '*',
  });
  return listAttachedFiles(await client.records.openAll(hits));
}

it('imports a whole folder, indexes its text, stores no duplicates, and undoes the import', async () => {
  const { maria } = await openClinic();
  const patient = maria.keys.id;
  writeFolder('first');
  const { uploaded, reports } = await run(maria, ['first']);
  expect(uploaded).toBe(5);
  expect(reports.at(-1)?.rejected).toEqual({ 'system-file': 1, 'package-file': 2 });
  const files = (await filesOf(maria)).toSorted((a, b) => a.month.localeCompare(b.month));
  expect(files.map(({ title, month }) => [title, month])).toEqual(
    FOLDER_DOCUMENTS.map(([title, day]) => [title, String(day).slice(0, 7)]),
  );
  const letter = { ...files[3]!, patient };
  const [bytes] = await (
    await maria.files.open(letter)
  )
    .pieces()
    .next()
    .then(({ value }) => [value as Uint8Array]);
  expect(Buffer.from(bytes).equals(FOLDER['letter.pdf']!)).toBe(true);

  const found = async (text: string) =>
    (await maria.searchResources({ text })).resources.map(({ type }) => type);
  expect(await found('apixaban')).toEqual([{ text: 'Discharge summary' }]);
  // The letter has more words than fit into a record's tags.
  for (const text of ['gout', 'allopurinol paragraph7 rheumatology', 'paragraph299', 'gout 2025-02'])
    expect(await found(text), text).toEqual([{ text: 'Rheumatology letter' }]);
  for (const text of ['gout apixaban', 'gout 2024-02', 'asthma']) expect(await found(text), text).toEqual([]);

  // In the copied folder, the photo has a different name and appears to be from a different month.
  writeFolder('.copy');
  renameSync(join(cwd, '.copy/IMG_20230817_101500.jpg'), join(cwd, '.copy/photo.jpg'));
  utimesSync(join(cwd, '.copy/photo.jpg'), 1e9, 1e9);
  writeFileSync(join(cwd, 'all.zip'), zipSync(FOLDER));
  for (const name of ['first', '.copy', 'all.zip'])
    expect(await run(maria, [name]), name).toMatchObject({ uploaded: 0, known: 5 });

  await run(maria, ['first'], true);
  expect(await filesOf(maria)).toEqual([]);
  expect(await found('gout')).toEqual([]);
  expect(await maria.files.discard(letter)).toMatchObject({ parts: 0 });
  expect(await run(maria, ['first'])).toMatchObject({ uploaded: 5 });
});

it('resumes an archive after the last imported document, and undoes both runs', async () => {
  const { maria } = await openClinic();
  writeFileSync(join(cwd, 'stopped.zip'), zipSync(FOLDER));
  const upload = maria.files.upload.bind(maria.files);
  vi.spyOn(maria.files, 'upload').mockImplementationOnce(upload).mockRejectedValueOnce(new Error('stopped'));
  await expect(run(maria, ['stopped.zip'])).rejects.toThrow('stopped');
  expect(await run(maria, ['stopped.zip'])).toMatchObject({ uploaded: 3, known: 2 });
  await run(maria, ['stopped.zip'], true);
  expect(await filesOf(maria)).toEqual([]);
});

it('imports the documents when several files are named on the command line', async () => {
  const { maria } = await openClinic();
  writeFolder('loose');
  const names = ['loose/letter.pdf', 'loose/pulse.csv', 'loose/disc/IMAGES/IM1'];
  expect(await run(maria, names)).toMatchObject({ uploaded: 3 });
  await run(maria, names, true);
  expect(await filesOf(maria)).toEqual([]);
});
