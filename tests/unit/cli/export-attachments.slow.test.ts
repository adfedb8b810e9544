import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { toHex } from '#crypto';
import { bundleOf, documentReference, encodeResource, INLINE_BYTES_MAX } from '#client/clinical';
import type { WorkerContext } from '../../../dashboard/app/worker/rpc/context.ts';
import { downloadAll } from '../../../dashboard/app/worker/patient/download.ts';
import type { ExportFormat } from '../../../cli/commands/export/run.ts';
import { writeFileAtomically } from '../../../cli/files/atomic-write.ts';
import { openClinic, type Clinic } from '../sdk/support/clinic.ts';
import { runExportIn } from './run-export.ts';
import { fhirPackageErrors, medplumErrors } from '../clinical/fhir-validators.ts';

const folder = mkdtempSync(join(tmpdir(), 'phr-archive-'));
afterAll(() => rmSync(folder, { recursive: true }));
const TIME_MS = Date.UTC(2026, 10, 22);
/** Contains every byte value, and has an odd length. */
const PICTURE = Uint8Array.from({ length: 700_001 }, (_, i) => (i * 31 + (i >> 8)) % 256);
const LETTER = new TextEncoder().encode('Dear colleague');
const months = ['2026-11', 'all'];
let clinic: Clinic;

async function upload(bytes: Uint8Array, contentType: string, title: string): Promise<string> {
  const { maria } = clinic;
  const { file } = await maria.files.upload({
    patient: maria.keys.id,
    mediaType: contentType,
    source: { size: bytes.length, read: (from, to) => Promise.resolve(bytes.slice(from, to)) },
    describe: ({ url, size }) => ({
      resource: encodeResource(
        documentReference({
          id: crypto.randomUUID(),
          subject: `Patient/${toHex(maria.keys.id)}`,
          contentType,
          title,
          date: '2026-11-22T10:00:00Z',
          url,
          size,
        }),
      ),
      category: 'document',
      month: '2026-11',
      keywords: ['type:DocumentReference'],
    }),
  });
  return file;
}

const exported = async (format: ExportFormat) => {
  const { maria } = clinic;
  const file = join(mkdtempSync(join(folder, 'export-')), format);
  const report = await writeFileAtomically(file, (write) =>
    runExportIn(folder, {
      client: maria,
      format,
      patient: maria.keys.id,
      months,
      timeMs: TIME_MS,
      options: {},
      write,
    }),
  );
  return { report, bytes: readFileSync(file) };
};

interface Entry {
  fullUrl?: string;
  resource: {
    resourceType: string;
    data?: string;
    contentType?: string;
    content?: { attachment: { url: string } }[];
  };
}

let picture: string;
beforeAll(async () => {
  clinic = await openClinic();
  picture = await upload(PICTURE, 'image/png', 'Picture');
  await upload(LETTER, 'text/plain', 'Letter');
});

describe('an export with attached files', () => {
  it('produces one bundle for other tools, in which each DocumentReference resolves to its bytes', async () => {
    const { report, bytes } = await exported('everything');
    expect(report.attached).toEqual({
      files: 2,
      fileBytes: PICTURE.length + LETTER.length,
      filesMissing: 0,
    });
    const bundle = JSON.parse(bytes.toString()) as { entry: Entry[] };
    expect(fhirPackageErrors(bundle)).toEqual([]);
    expect(medplumErrors(bundle)).toEqual([]);
    for (const { resource } of bundle.entry) expect(medplumErrors(resource)).toEqual([]);
    const byUrl = new Map(bundle.entry.map((entry) => [entry.fullUrl, entry.resource]));
    const named = bundle.entry.flatMap(({ resource }) => resource.content?.[0]?.attachment.url ?? []);
    const contents = named.map((url) => Buffer.from(byUrl.get(url)?.data ?? '', 'base64'));
    expect(contents.map((one) => one.length).toSorted((a, b) => a - b)).toEqual([
      LETTER.length,
      PICTURE.length,
    ]);
    expect(contents.some((one) => one.equals(PICTURE))).toBe(true);
    expect(contents.some((one) => one.equals(LETTER))).toBe(true);
  });

  it('produces the same bundle from the dashboard', async () => {
    const { maria } = clinic;
    const context = {
      signedIn: () => ({ client: maria, person: { role: 'patient' } }),
      signal: new AbortController().signal,
      progress: () => undefined,
    } as unknown as WorkerContext;
    const { file, files, filesLeft } = await downloadAll(context);
    expect([files, filesLeft]).toEqual([2, 0]);
    const bundle = JSON.parse(await file.text()) as { entry: Entry[] };
    expect(medplumErrors(bundle)).toEqual([]);
    const inside = bundle.entry.flatMap(({ resource }) =>
      resource.resourceType === 'Binary' ? [Buffer.from(resource.data ?? '', 'base64')] : [],
    );
    expect(inside.some((one) => one.equals(PICTURE))).toBe(true);
  });

  it('produces a tar archive with the bundle and each file unchanged', async () => {
    const { bytes } = await exported('archive');
    const archive = join(folder, 'record.tar');
    writeFileSync(archive, bytes);
    const names = execFileSync('tar', ['-tf', archive], { encoding: 'utf8' }).trim().split('\n');
    expect(names).toHaveLength(3);
    expect(names).toContain(`files/${picture}.png`);
    execFileSync('tar', ['-xf', archive, '-C', folder]);
    expect(readFileSync(join(folder, 'files', `${picture}.png`)).equals(PICTURE)).toBe(true);
    const bundle = JSON.parse(readFileSync(join(folder, 'bundle.json'), 'utf8')) as { entry: Entry[] };
    const urls = bundle.entry.flatMap(({ resource }) => resource.content?.[0]?.attachment.url ?? []);
    expect(urls.some((url) => url.endsWith(picture))).toBe(true);
  });

  it('skips the files it already has when resuming, and produces the same archive', async () => {
    const { maria, network } = clinic;
    const { bytes } = await exported('archive');
    const run = {
      client: maria,
      format: 'archive',
      patient: maria.keys.id,
      months,
      timeMs: TIME_MS,
      options: {},
    } as const;
    const write = (piece: Uint8Array): void => {
      if (piece.length === PICTURE.length) throw new Error('broke');
    };
    await expect(runExportIn(folder, { ...run, write })).rejects.toThrow('broke');
    let fetched = 0;
    network.tampering = { block: (block) => ((fetched += block.length), block) };
    expect((await exported('archive')).bytes.equals(bytes)).toBe(true);
    expect(fetched).toBeLessThan(PICTURE.length / 10);
    await exported('archive');
    expect(fetched).toBeGreaterThan(PICTURE.length);
    network.tampering = {};
  });

  it('refuses a single JSON file, before writing anything, when the attachments are too large', async () => {
    const { maria } = clinic;
    const open = vi.spyOn(maria.files, 'open');
    onTestFinished(() => open.mockRestore());
    open.mockResolvedValue({ mediaType: 'video/mp4', size: INLINE_BYTES_MAX, pieces: () => expect.fail() });
    const run = { client: maria, patient: maria.keys.id, timeMs: TIME_MS, options: {} };
    await expect(
      runExportIn(folder, { ...run, format: 'everything', write: () => expect.fail() }),
    ).rejects.toThrow(/135 MB.*--format archive/);
  });

  it('reports files that no longer exist, and includes the others', async () => {
    const { maria } = clinic;
    const place = { patient: maria.keys.id, category: 'document', month: '2026-11' };
    await maria.files.discard({ ...place, file: picture });
    const { report } = await exported('archive');
    expect(report.attached).toEqual({ files: 1, fileBytes: LETTER.length, filesMissing: 1 });
  });
});

it('a file in a bundle needs memory for only a few chunks, regardless of its size', async () => {
  const piece = new Uint8Array(1_000_003).fill(7);
  let given = 0;
  let taken = 0;
  async function* pieces(): AsyncGenerator<Uint8Array> {
    for (; given < 40; given += 1) {
      // Everything yielded earlier has been written by now, except an incomplete base64 group.
      expect(given * piece.length - taken).toBeLessThan(512 * 1024);
      yield piece;
      await Promise.resolve();
    }
  }
  for await (const part of bundleOf([{ fullUrl: 'urn:a:b', contentType: 'video/mp4', pieces }], {
    timeMs: 0,
  })) {
    const text = Buffer.from(part).toString();
    if (/^[A-Za-z0-9+/=]{1000}/.test(text)) taken += Math.floor((text.length * 3) / 4);
  }
  expect(given).toBe(40);
  expect(taken).toBeGreaterThan(39 * piece.length);
});
