import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { monthsBetween, parseBundle } from '#client/clinical';
import { toHex } from '#crypto';
import { REPORT_RECORDS_MAX } from '#consensus/ledger';
import type { PhrClient } from '#client/sdk';
import type { ExportFormat, ExportReport, ExportRun } from '../../../cli/commands/export/run.ts';
import { writeFileAtomically } from '../../../cli/files/atomic-write.ts';
import { readImportCheckpoint } from '../../../cli/commands/import/checkpoint.ts';
import { formatProgressLine, ProgressDisplay } from '../../../cli/terminal/progress.ts';
import { openClinic, registerAndApprove, type Clinic } from '../sdk/support/clinic.ts';
import { readBundleEntries, SYNTHEA_BUNDLES } from '../clinical/synthea.ts';
import { runExportIn } from './run-export.ts';
import { phr } from './run-phr.ts';

const folder = mkdtempSync(join(tmpdir(), 'phr-import-'));
afterAll(() => rmSync(folder, { recursive: true }));
const [luna] = SYNTHEA_BUNDLES;
const source = readFileSync(luna.url);
const months = [...monthsBetween('1930-01', '2026-12'), 'all'];
let clinic: Clinic;
beforeAll(async () => {
  clinic = await openClinic();
});

const importAs = async (
  client: PhrClient,
  patient: Uint8Array,
  signal = new AbortController().signal,
  onProgress = (_progress) => undefined,
) => {
  let report;
  const watch = (progress) => {
    ({ report } = progress);
    onProgress(progress);
  };
  const failure = await client
    .chart({ patient })
    .import(source, { signal, onProgress: watch })
    .then(
      () => undefined,
      (error: unknown) => error,
    );
  return { report, failure };
};

const exportAs = async (client: PhrClient, format: ExportFormat, init: Partial<ExportRun> = {}) => {
  const parts: Uint8Array[] = [];
  const report: ExportReport = await runExportIn(folder, {
    client,
    format,
    patient: clinic.maria.keys.id,
    months,
    timeMs: Date.UTC(2026, 10, 22),
    options: {},
    write: (bytes) => void parts.push(bytes),
    ...init,
  });
  return { report, text: Buffer.concat(parts).toString() };
};

describe('an import into the network', () => {
  it('uploads every record of a real bundle once, resumes after an interruption, and returns them all byte for byte', async () => {
    const { maria, network } = clinic;
    const patient = maria.keys.id;
    network.tampering = { isStopped: true };
    const stopped = await importAs(maria, patient);
    expect(stopped.failure).toMatchObject({ code: 'refused' });
    expect(stopped.report.stored).toBe(0);
    network.tampering = {};
    const { report, failure } = await importAs(maria, patient);
    expect(failure).toBeUndefined();
    expect(report.stored + report.duplicates).toBe(luna.entries);

    const { text, report: exported } = await exportAs(maria, 'bundle');
    expect(exported.records).toBe(report.stored);
    const decode = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
    expect(
      parseBundle(Buffer.from(text))
        .entries.map(({ bytes }) => decode(bytes))
        .toSorted(),
    ).toEqual([...new Set(readBundleEntries(luna.url).map(({ bytes }) => decode(bytes)))].toSorted());
  });

  it('counts every record that an export opens, once', async () => {
    const opened: number[] = [];
    const { report } = await exportAs(clinic.maria, 'ndjson', {
      options: { onProgress: ({ what, done }) => void (what === 'opened' && opened.push(done)) },
    });
    expect(report.records).toBeGreaterThan(2 * REPORT_RECORDS_MAX);
    expect(opened).toEqual(Array.from({ length: report.records }, (_, i) => i + 1));
  });

  it('uploads no duplicates, even from another device or by the doctor in charge', async () => {
    const { network, maria, alice } = clinic;
    const patient = maria.keys.id;
    const onPhone = network.client(network.person('maria'));
    for (const client of [maria, onPhone, alice]) {
      const { report, failure } = await importAs(client, patient);
      expect(failure).toBeUndefined();
      expect(report).toMatchObject({ stored: 0, height: null });
      expect(report.alreadyPresent + report.duplicates).toBe(luna.entries);
    }
    // Control: the same bytes get different ids for another patient, so they are all new.
    const paul = await registerAndApprove(network, 'paul', 'patient');
    const { report } = await importAs(paul, paul.keys.id);
    expect(report).toMatchObject({ alreadyPresent: 0 });
    expect(report.stored + report.duplicates).toBe(luna.entries);
  });

  it('anchors every record once despite repeated interruptions, and counts correctly in every run', async () => {
    const peter = await registerAndApprove(clinic.network, 'peter', 'patient');
    const patient = peter.keys.id;
    let told = 0;
    for (const stage of ['sealed', 'stored', 'anchored']) {
      const stop = new AbortController();
      const { report, failure } = await importAs(peter, patient, stop.signal, (progress) => {
        if (progress.step?.what === stage) stop.abort();
      });
      expect(failure).toMatchObject({ code: 'aborted' });
      if (stage === 'anchored') expect(report.stored).toBeGreaterThan(0);
      told += report.stored;
    }
    const { report, failure } = await importAs(peter, patient);
    expect(failure).toBeUndefined();
    // At least the records that earlier runs reported are present. There may be more if a run was interrupted
    // before it got a response.
    expect(report.alreadyPresent).toBeGreaterThanOrEqual(told);
    expect(report.alreadyPresent + report.stored + report.duplicates).toBe(luna.entries);
    const { report: exported } = await exportAs(peter, 'ndjson', { patient });
    expect(exported.records).toBe(luna.entries - report.duplicates);
  });

  it('finds the imported readings by a range of their values', async () => {
    const { maria } = clinic;
    const find = async (keywords: string) =>
      (await maria.records.search({ patient: maria.keys.id, categories: ['vital-signs'], months, keywords }))
        .hits.length;
    const pressures = readBundleEntries(luna.url).flatMap(({ resource }) =>
      (
        (resource['component'] ?? []) as {
          code: { coding: { code: string }[] };
          valueQuantity: { value: number };
        }[]
      )
        .filter(({ code }) => code.coding[0]?.code === '8480-6')
        .map(({ valueQuantity }) => valueQuantity.value),
    );
    const [lowest, highest] = [Math.min(...pressures), Math.max(...pressures)];
    const middle = Math.round((lowest + highest) / 2);
    expect(await find(`8480-6>=${middle}`)).toBe(pressures.filter((value) => value >= middle).length);
    expect(await find(`8480-6>=${middle} blood`)).toBe(pressures.filter((value) => value >= middle).length);
    expect(await find('8480-6>=400')).toBe(0);
  });

  it("refuses another patient's checkpoint, and an invalid one", () => {
    const file = join(folder, 'other');
    const checkpoint = { format: 'csv', items: 3, fingerprint: '0123456789abcdef' };
    // Given a checkpoint of an older version, the import starts over and skips the records it already stored.
    writeFileSync(file, JSON.stringify({ version: 1, patient: '11'.repeat(32), checkpoint }));
    expect(readImportCheckpoint(file, '11'.repeat(32))).toBeUndefined();
    writeFileSync(file, JSON.stringify({ version: 2, patient: '11'.repeat(32), checkpoint }));
    expect(readImportCheckpoint(file, '11'.repeat(32))).toEqual(checkpoint);
    expect(() => readImportCheckpoint(file, '22'.repeat(32))).toThrow(/another patient/);
    writeFileSync(file, '{');
    expect(() => readImportCheckpoint(file, '11'.repeat(32))).toThrow(/checkpoint is not valid/);
    expect(readImportCheckpoint(join(folder, 'absent'), '11'.repeat(32))).toBeUndefined();
  });
});

describe('an export from the network', () => {
  it('includes grants as Consent and accesses as AuditEvent in a full export', async () => {
    const { maria, bob } = clinic;
    const expiresAtMs = Date.UTC(2026, 11, 1);
    const { grant } = await maria.sharing.grant({
      patient: maria.keys.id,
      delegate: bob.keys.id,
      categories: ['vital-signs'],
      months: ['2026-11'],
      purpose: 'TREAT',
      threshold: 3,
      expiresAtMs,
    });
    const { report, text } = await exportAs(maria, 'everything');
    expect(report.consents).toBe(1);
    expect(report.auditEvents).toBeGreaterThan(2);
    expect(text).toContain(toHex(grant));
    const types = parseBundle(Buffer.from(text)).entries.map(({ resource }) => resource.resourceType);
    expect(types.filter((type) => type === 'Consent')).toHaveLength(1);
    expect(types.filter((type) => type === 'AuditEvent')).toHaveLength(report.auditEvents);
  });

  it("records a custodian's export on the ledger before writing the file", async () => {
    const { maria, alice } = clinic;
    const exports = async () =>
      (await maria.audit.whoHasSeen(maria.keys.id)).lines.filter(({ action }) => action === 'export').length;
    const before = await exports();
    const { report } = await exportAs(alice, 'ndjson');
    expect(report.records).toBeGreaterThan(200);
    expect(await exports()).toBeGreaterThan(before);
  });

  it("produces a summary as one document about the record's patient", async () => {
    const { text } = await exportAs(clinic.maria, 'ips');
    const bundle = JSON.parse(text) as {
      type: string;
      entry: { fullUrl: string; resource: { resourceType: string } }[];
    };
    expect(bundle.type).toBe('document');
    expect(bundle.entry.slice(0, 2).map(({ resource }) => resource.resourceType)).toEqual([
      'Composition',
      'Patient',
    ]);
    const { fullUrl } = bundle.entry[1] ?? { fullUrl: '' };
    expect(text.split(fullUrl).length).toBeGreaterThan(2);
  });

  it('requires a research grant for a research export, and removes all names', async () => {
    const { maria, bob } = clinic;
    const granted = async (purpose: string) =>
      (
        await maria.sharing.grant({
          patient: maria.keys.id,
          delegate: bob.keys.id,
          categories: ['vital-signs', 'demographics'],
          months: ['2010-01', 'all'],
          purpose,
          threshold: 3,
          expiresAtMs: Date.UTC(2026, 11, 1),
        })
      ).grant;
    await expect(exportAs(bob, 'research', { grant: await granted('TREAT') })).rejects.toThrow(
      /not for research/,
    );
    const { report, text } = await exportAs(bob, 'research', { grant: await granted('HRESCH') });
    expect(report.research).toMatchObject({ persons: 1, k: 1, refused: [] });
    expect(report.research?.written).toBe(text.trim().split('\n').length);
    expect(text).not.toMatch(/Luna|McCullough/);
  });

  it('leaves no partial file behind, and never overwrites an existing one', async () => {
    const file = join(folder, 'out.json');
    await expect(
      writeFileAtomically(file, (write) => {
        write(Buffer.from('half'));
        return Promise.reject(new Error('broke'));
      }),
    ).rejects.toThrow('broke');
    expect([existsSync(file), existsSync(`${file}.part`)]).toEqual([false, false]);
    await writeFileAtomically(file, (write) => Promise.resolve(write(Buffer.from('whole'))));
    expect(readFileSync(file, 'utf8')).toBe('whole');
    expect(statSync(file).mode & 0o077).toBe(0);
    await expect(writeFileAtomically(file, () => Promise.resolve())).rejects.toThrow(/already exists/);
  });
});

describe('phr import and phr export', () => {
  it.each([
    [
      'no node',
      ['import', '--genesis', 'g', '--keystore', 'k', '--passphrase-file', 'p', 'a.json'],
      /--node/,
    ],
    ['no file', ['import'], /missing/],
    [
      'a file that does not exist',
      ['import', '--node', 'http://x', 'absent.json'],
      /there is no file absent\.json/,
    ],
    ['a folder without files', ['import', '--node', 'http://x', 'bare'], /bare is a folder without files/],
    ['an invalid time zone', ['import', '--dry-run', '--zone', 'CET', 'a.json'], /--zone takes a place/],
    ['an invalid unit', ['import', '--dry-run', '--unit', 'glucose=x', 'a.json'], /--unit takes a unit/],
    [
      'an unknown date order',
      ['import', '--dry-run', '--date-order', 'dym', 'a.json'],
      /--date-order takes dmy/,
    ],
    ['an invalid --column value', ['import', '--dry-run', '--column', 'a=b', 'a.json'], /--column takes/],
    ['an unknown format', ['export', '--out', 'o', '--format', 'pdf'], /--format takes/],
    [
      'both keys',
      ['export', '--out', 'o', '--patient', 'ab'.repeat(32), '--grant', 'ab'.repeat(32)],
      /cannot be used together/,
    ],
    [
      'a date with the day first',
      ['upload', '--date', '11.12.2026', 'a.json'],
      /--date takes year.*2026-12-11/,
    ],
    ['an invalid day', ['upload', '--date', '2026-02-30', 'a.json'], /--date takes year/],
    ['an invalid month', ['export', '--out', 'o', '--from', 'May'], /YYYY-MM/],
  ])('exits with code 2 for %s', async (_, words, said) => {
    writeFileSync(join(folder, 'a.json'), '{}');
    mkdirSync(join(folder, 'bare'), { recursive: true });
    const { code, err, out } = await phr(words, { cwd: folder });
    expect(code).toBe(2);
    expect(err).toMatch(said);
    expect(out).toBe('');
  });

  it('reports an empty file as empty', async () => {
    writeFileSync(join(folder, 'nothing.csv'), '');
    const { code, err } = await phr(['import', '--node', 'http://x', 'nothing.csv'], { cwd: folder });
    expect(code).toBe(2);
    expect(err).toMatch(/nothing\.csv is empty/);

    // An empty file does not stop the import of the other files.
    writeFileSync(join(folder, 'pulse.csv'), 'date,pulse\n2026-02-03,62\n');
    const both = ['import', '--dry-run', 'nothing.csv', 'pulse.csv'];
    const looked = await phr(both, { cwd: folder });
    expect(looked.out).toContain('pulse.csv: a table, 1 record');
    expect(looked.err).toContain('nothing.csv: This is an empty file');
  });

  it('resolve patient names in one file from the Patient resources in another', async () => {
    const [anna, asthma] = [
      { resourceType: 'Patient', id: 'p1', name: [{ given: ['Anna'], family: 'Muster' }] },
      { resourceType: 'Condition', id: 'c1', subject: { reference: 'Patient/p1' }, code: { text: 'Asthma' } },
    ];
    mkdirSync(join(folder, 'bulk'));
    writeFileSync(join(folder, 'bulk', 'Condition.ndjson'), JSON.stringify(asthma));
    writeFileSync(join(folder, 'bulk', 'Patient.ndjson'), JSON.stringify(anna));
    const { out } = await phr(['import', '--dry-run', 'bulk'], { cwd: folder });
    expect(out.match(/about Anna Muster: 1/g)).toHaveLength(2);
  });

  it('exits with code 4 and the address if the node is unreachable, and names the file that a passphrase fails to open', async () => {
    writeFileSync(join(folder, 'pass'), 'correct horse battery\n');
    writeFileSync(join(folder, 'other'), 'another horse battery\n');
    writeFileSync(join(folder, 'genesis'), clinic.network.genesisBytes);
    writeFileSync(join(folder, 'a.json'), '{}');
    const keys = ['keys', '--passphrase-file', 'pass', '--out', 'her.keys', '--public', 'her.public'];
    expect((await phr(keys, { cwd: folder })).code).toBe(0);
    const importing = (passphrase: string) =>
      phr(
        `import --node http://127.0.0.1:1 --genesis genesis --keystore her.keys --passphrase-file ${passphrase} a.json`.split(
          ' ',
        ),
        { cwd: folder },
      );
    expect(await importing('pass')).toEqual({
      code: 4,
      out: '',
      err: expect.stringMatching(
        /unreachable \(node http:\/\/127\.0\.0\.1:1, .*Check its address, and that it is running/s,
      ) as string,
    });
    expect(await importing('other')).toEqual({
      code: 1,
      out: '',
      err: expect.stringContaining('--keystore cannot be opened with the passphrase') as string,
    });
  });
});

describe('the progress display', () => {
  it('shows the percentage and counts', () => {
    expect(formatProgressLine(25e6, 100e6, '3 records')).toBe(
      '[######------------------]  25 %  25.0 MB  3 records',
    );
    expect(formatProgressLine(1e6, undefined, 'x')).toBe('1.0 MB  x');
  });
  it('draws only on a terminal, and throttles its updates', () => {
    const drawn: string[] = [];
    const display = new ProgressDisplay({ err: (text) => void drawn.push(text), columns: 80 }, false);
    for (let i = 0; i < 100; i += 1) display.show(() => 'line', i);
    expect(drawn).toHaveLength(1);
    display.end();
    expect(drawn).toHaveLength(2);
    const silent: string[] = [];
    new ProgressDisplay({ err: (text) => void silent.push(text) }, false).show(() => 'line');
    expect(silent).toEqual([]);
  });
});
