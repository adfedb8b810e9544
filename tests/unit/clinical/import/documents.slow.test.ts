import { gzipSync } from 'node:zlib';
import { strToU8, unzipSync, zipSync } from 'fflate';
import { describe, expect, it } from 'vitest';
import { buildImportOverview, openRecords, readPdf } from '#client/clinical';
import { readDicomStudy } from '../../../../client/clinical/import/documents/dicom.ts';
import { readXdmEntries } from '../../../../client/clinical/import/documents/xdm.ts';
import { bytesFile, seekable } from '../../../../client/clinical/streams/seekable-file.ts';
import { fc } from '../../../seeded.ts';
import { openClinic } from '../../sdk/support/clinic.ts';
import { dicomFile, fillerText, FOLDER, FOLDER_DOCUMENTS, pdfFile } from './document-inputs.ts';

type Files = Readonly<Record<string, Uint8Array>>;
const OPTIONS = { name: 'a.zip', subject: 'Patient/1', keepsDocuments: true };
const open = (files: Files) => openRecords([zipSync(files, { mtime: new Date(2021, 4, 6, 12) })], OPTIONS);

const restrictedCda = (body: string) =>
  strToU8(
    `<ClinicalDocument><confidentialityCode code="R"/><component><nonXMLBody><text>${body}</text></nonXMLBody></component></ClinicalDocument>`,
  );

async function overviewOf(files: Files) {
  const overview = await buildImportOverview(await open(files), OPTIONS.subject);
  return {
    ...overview,
    dated: overview.documents
      .map(({ title, day, isDateEstimated }) => [title, day, isDateEstimated])
      .toSorted((a, b) => String(a).localeCompare(String(b))),
    skipped: overview.leftOut.map(({ about, code }) => `${about?.column} ${code}`),
  };
}

describe('importing a whole archive', () => {
  it('yields records, titled and dated documents, and a report of everything else', async () => {
    expect(await overviewOf(FOLDER)).toMatchObject({
      records: 5,
      dated: FOLDER_DOCUMENTS,
      skipped: [
        '.DS_Store system-file',
        'portal/IHE_XDM/SUBSET01/METADATA.XML package-file',
        'portal/INDEX.HTM package-file',
      ],
    });
  });

  it('reports documents as skipped if the caller does not store them', async () => {
    const { items, documents } = await openRecords([zipSync({ 'a.pdf': pdfFile(['x']) })], {
      ...OPTIONS,
      keepsDocuments: false,
    });
    expect(documents).toEqual([]);
    expect(await Array.fromAsync(items)).toMatchObject([
      { code: 'file-unknown', about: { column: 'a.pdf' } },
    ]);
  });

  it('packs a whole disc into an identical archive, whatever folder it was copied to', async () => {
    const disc = Object.entries(FOLDER).filter(([name]) => name.startsWith('disc/'));
    const packed = async (entries: typeof disc) => {
      const [document, ...others] = (await open(Object.fromEntries(entries))).documents;
      expect(others).toEqual([]);
      const file = await document!.open();
      return await file.read(0, file.size);
    };
    const bytes = await packed(disc);
    expect(unzipSync(bytes)).toEqual(Object.fromEntries(disc.map(([name, data]) => [name.slice(5), data])));
    expect(await packed(disc.toReversed().map(([name, data]) => [`copy/${name}`, data]))).toEqual(bytes);
  });

  it("groups loose DICOM images by study, and stores a disc's report separately", async () => {
    const { documents } = await overviewOf({
      'a/1.dcm': dicomFile({ image: 1 }),
      'a/2.dcm': dicomFile({ image: 2 }),
      'a/3.dcm': dicomFile({ study: '1.2.4', description: 'Head' }),
      'cd/DICOMDIR': dicomFile({ day: '', description: '' }),
      'cd/IM1': dicomFile({ description: 'Hip' }),
      'cd/REPORT.PDF': pdfFile(['No fracture']),
    });
    expect(documents).toMatchObject([
      { title: 'REPORT.PDF', text: 'all', day: '2021-05-06', isDateEstimated: true },
      { title: 'MR Knee left', files: 2, contentType: 'application/zip', person: 'Keller María' },
      { title: 'MR Head', files: 1, contentType: 'application/dicom' },
      { title: 'MR Hip', files: 2 },
    ]);
  });

  it('parses a text file that is a table, and stores one that is a note as a document', async () => {
    const { kinds, documents } = await overviewOf({
      'meter.txt': FOLDER['pulse.csv']!,
      'note.txt': strToU8('Ask about the cuff, and the new tablets.\n'),
      'list.txt': strToU8('[x] bring the card\n'),
    });
    expect(kinds).toMatchObject([{ count: 1 }]);
    expect(documents.map(({ name }) => name)).toEqual(['note.txt', 'list.txt']);
  });

  it('takes no note or table that mentions a frequency for an ECG', async () => {
    expect(
      await overviewOf({
        'note.txt': strToU8('Resting tremor, 5 Hz.\n'),
        'diary.csv': strToU8('time,pulse,note\n2024-02-03T07:00:00Z,62,5 Hz tremor\n'),
      }),
    ).toMatchObject({ kinds: [{ count: 1 }], documents: [{ name: 'note.txt' }] });
  });

  it.each([
    'Please write down:\nDate, weight, pulse\nand bring it along\n',
    'Dear colleague,\nDate, weight, pulse\nwere noted, as usual, today\n',
  ])('keeps a note in which a line resembles headings: %j', async (text) => {
    const note = strToU8(text);
    expect((await open({ 'note.txt': note })).documents).toHaveLength(1);
  });

  it.each([
    ['<List><Name value="H&P"/>', 'a.pdf', 'a.pdf'],
    ['\n<?xml version="1.0"?><List>', 'a.pdf', 'a.pdf'],
    ['<List>', '%C3%9Cbersicht%20%281%29.pdf', 'Übersicht (1).pdf'],
    ['<List>', 'Übersicht 5%.pdf', 'U\u0308bersicht 5%.pdf'],
    ['<List>&nbsp;', 'a.pdf', 'a.pdf'],
    ['<List>', '<![CDATA[H&P.pdf]]>', 'H&P.pdf'],
    ['<List>', '<![CDATA[a.pdf]]>', 'a.pdf'],
  ])('finds the restriction in XDM metadata: %j, %s', async (start, uri, name) => {
    const label =
      '<Classification classificationScheme="urn:uuid:f4f85eac-e6cb-4883-b524-f2705394840f" nodeRepresentation="R"/>';
    const metadata = `${start}<ExtrinsicObject><Slot name="URI"><ValueList><Value>${uri}</Value></ValueList></Slot>${label}</ExtrinsicObject></List>`;
    const { documents } = await open({ 'METADATA.XML': strToU8(metadata), [name]: pdfFile(['x']) });
    expect(documents[0]).toMatchObject({ name, files: [{ isRestricted: true }] });
  });

  it('opens an archive that contains a Pages file', async () => {
    const pages = zipSync({ 'Index/Document.iwa': strToU8('x') });
    const { documents } = await openRecords([zipSync({ 'a.pages': pages }, { level: 0 })], OPTIONS);
    expect(documents).toMatchObject([{ name: 'a.pages' }]);
  });

  it('reads a table below a title in brackets', async () => {
    const table = strToU8('[Readings]\ntime,pulse\n2024-02-03T07:00:00Z,62\n');
    expect(await overviewOf({ 'a.csv': table })).toMatchObject({ records: 1 });
  });

  it.each(['20240412103015.png', '12345678_2024-04-12.png'])('finds the day in the name %s', async (name) => {
    expect((await overviewOf({ [name]: Uint8Array.of(0x89, 0, 1) })).dated).toEqual([
      [name, '2024-04-12', true],
    ]);
  });

  it('restricts a CDA document that is too large for a record', async () => {
    const { documents } = await openRecords(
      [zipSync({ 'a.xml': restrictedCda('A'.repeat(2 ** 23)) }, { level: 0 })],
      OPTIONS,
    );
    expect(await documents[0]!.describe()).toMatchObject({ isRestricted: true });
  });

  it('restricts the body of a restricted CDA document, and its copy', async () => {
    const [body, other] = [pdfFile(['x']), pdfFile(['y'])];
    const { documents } = await open({
      'copy.pdf': body,
      'a.xml': restrictedCda('<reference value="a.pdf"/>'),
      'a.pdf': body,
      'b.pdf': other,
    });
    expect(documents.map(({ files }) => files[0]!.isRestricted)).toEqual([true, true, false]);
  });

  it('keeps the day of a letter with an impossible zone', async () => {
    const { items } = await open({
      'a.xml': strToU8('<ClinicalDocument><effectiveTime value="20150622101010-5000"/></ClinicalDocument>'),
    });
    expect((await items.next()).value).toMatchObject({
      resource: { context: { period: { start: '2015-06-22' } } },
    });
  });

  it('takes no table for a tar archive', async () => {
    const diary = `${'time,pulse,note\n2024-02-03T07:00:00Z,62,'.padEnd(256)}mustard\n`;
    expect(await overviewOf({ 'a.csv': strToU8(diary) })).toMatchObject({ kinds: [{ count: 1 }] });
  });

  it('takes no archive for the PDF inside it', async () => {
    expect(await readPdf(bytesFile(zipSync({ 'a.pdf': pdfFile(['x']) }, { level: 0 })))).toBeUndefined();
  });

  const naming = (url: string, code = 'R') =>
    strToU8(
      JSON.stringify({
        resourceType: 'DocumentReference',
        securityLabel: [{ coding: [{ code }] }],
        content: [{ attachment: { url } }],
      }),
    );

  it.each([
    ['a.json', naming('x/a.pdf'), ['x/a.pdf']],
    ['a.json', naming('x/a.pdf', 'N'), []],
    ['y/a.ndjson.gz', gzipSync(naming('../x/a.pdf')), ['x/a.pdf']],
    ['a.json', naming('https://example.org/b.pdf?v=1'), ['y/b.pdf']],
    ['y/a.cda', restrictedCda('<reference value="../x/a.pdf"/>'), ['x/a.pdf']],
    [
      'y/a.xml',
      strToU8(
        '<ClinicalDocument><confidentialityCode code="R"/><observationMedia><value><reference value="b.pdf"/></value></observationMedia></ClinicalDocument>',
      ),
      ['y/b.pdf'],
    ],
  ])('restricts the attachments of a restricted entry in %s (%#)', async (name, bytes, expected) => {
    const loose = ['x/a.pdf', 'y/a.pdf', 'y/b.pdf'].map((path) => [path, pdfFile([path])]);
    const { documents } = await open({ [name]: bytes, ...Object.fromEntries(loose) });
    expect(documents.filter(({ files }) => files[0]!.isRestricted).map((one) => one.name)).toEqual(expected);
  });

  it.each(['<ClinicalDocument/>', '<Patient xmlns="http://hl7.org/fhir"/>'])(
    'reads %s after a blank line',
    async (root) => {
      const { items } = await open({ 'a.xml': strToU8(`\n<?xml version="1.0"?>${root}`) });
      expect((await items.next()).value).toMatchObject({ kind: 'record' });
    },
  );

  it('opens nested archives, and reports one that is damaged or nested too deeply', async () => {
    const inner = zipSync({ 'a.pdf': pdfFile(['x']), 'p.csv.gz': gzipSync(FOLDER['pulse.csv']!) });
    const deep = zipSync({ 'b.zip': zipSync({ 'c.zip': inner }) });
    expect(
      await overviewOf({ 'in.zip': inner, 'cut.zip': inner.subarray(0, -30), 'a.zip': deep }),
    ).toMatchObject({
      records: 2,
      documents: [{ name: 'in.zip/a.pdf' }],
      skipped: ['cut.zip file-damaged', 'a.zip/b.zip/c.zip too-large'],
      failure: { code: 'breaks-off' },
    });
  });

  it('imports nothing from an archive that contains a damaged document', async () => {
    const zip = Buffer.from(
      zipSync({ ...FOLDER, 'z.pdf': pdfFile([fillerText(8000), 'dose 5 mg']) }, { level: 0 }),
    );
    zip.write('dose 6', zip.indexOf('dose 5'));
    await expect(openRecords([zip], OPTIONS)).rejects.toMatchObject({ code: 'file-damaged' });
  });
});

describe('the text of a PDF', () => {
  const read = (bytes: Uint8Array) => readPdf(bytesFile(bytes));

  it('has the words of every page, with hyphenated ones joined', async () => {
    const { words } = (await read(pdfFile(['Größe 172', 'allo-\npurinol'])))!.text;
    expect(words).toEqual(['grösse', 'allo', 'purinol', 'allopurinol']);
  });

  it.each([
    ['all', pdfFile(['one', 'two'])],
    ['none', pdfFile(['', ''])],
    ['part', pdfFile(['cover sheet', ''])],
    ['part', pdfFile(Array(201).fill('page'))],
    ['part', pdfFile(Array.from({ length: 11 }, (_, i) => fillerText(500, i * 500)))],
    ['unread', strToU8('%PDF-1.7\nnothing else')],
  ])('reports how much of the text is searchable: %s', async (coverage, bytes) => {
    const { text } = (await read(bytes))!;
    expect(text.coverage).toBe(coverage);
    expect(text.words.length).toBeLessThanOrEqual(5000);
  });

  it('ignores an impossible date in the PDF metadata', async () => {
    for (const date of ['D:20250231', 'D:20251301', 'D:19700101000000', 'D:20990101', 'yesterday'])
      expect((await read(pdfFile(['x'], `/CreationDate (${date})`)))?.day).toBeUndefined();
  });
});

it('reads damaged PDFs, DICOM headers and XDM metadata without an error', async () => {
  const change = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { maxLength: 6 });
  await fc.assert(
    fc.property(change, async (changes) => {
      const damaged = (bytes: Uint8Array, from = 0) =>
        changes.reduce((all, [at, byte]) => all.with(from + (at % (all.length - from)), byte), bytes);
      expect(await readPdf(bytesFile(damaged(pdfFile(['some words']), 9)))).toBeDefined();
      expect(readDicomStudy(damaged(dicomFile(), 132)).title.length).toBeLessThan(600);
      const entries = await readXdmEntries([damaged(FOLDER['portal/IHE_XDM/SUBSET01/METADATA.XML']!)]);
      expect(entries.length).toBeLessThanOrEqual(1);
    }),
    { numRuns: 40 },
  );
});

it('reads arbitrary ranges of a stream that can be reopened', async () => {
  const bytes = Buffer.alloc(3_000_000, 'a pattern of 23 letters');
  const place = fc.nat(bytes.length);
  await fc.assert(
    fc.property(fc.array(fc.tuple(place, fc.nat(600_000)), { maxLength: 5 }), async (ranges) => {
      const file = await seekable(() => [bytes.subarray(0, 7), bytes.subarray(7)]);
      const parts = await Promise.all(ranges.map(([start, length]) => file.read(start, start + length)));
      for (const [i, [start, length]] of ranges.entries())
        expect(bytes.subarray(start, start + length).equals(parts[i]!)).toBe(true);
    }),
    { numRuns: 20 },
  );
});

it.each([
  ['ISO 2022 IR 127', '\u00D5\u00CF\u00D1', 'صدر'],
  ['GBK', '\u00D0\u00D8', '胸'],
])('decodes a DICOM title in %s', (characterSet, description, title) => {
  expect(readDicomStudy(dicomFile({ characterSet, description })).title).toBe(`MR ${title}`);
});

it.each([
  ['Rossi_1961-04-12_xray_2024-03-05.jpg', '2024-03-05'],
  ['20240305 xray, compared with 20190102.jpg', '2024-03-05'],
  ['Rossi_19610412_xray.jpg', '2021-05-06'],
])('dates %s by the latest date that is not the date of birth', async (name, day) => {
  const knownOf = async () => [{ resourceType: 'Patient', birthDate: '1961-04-12' }];
  const file = await open({ [name]: Uint8Array.of(0xff, 0xd8, 0xff) });
  const { documents } = await buildImportOverview(file, OPTIONS.subject, { knownOf });
  expect(documents).toMatchObject([{ day, isDateEstimated: true }]);
});

it("stores no document under the patient's date of birth", async () => {
  const chart = (await openClinic()).maria.chart();
  await chart.create({ resourceType: 'Patient', name: [{ family: 'Rossi' }], birthDate: '1961-04-12' });
  const files = { 'Rossi_1961-04-12.jpg': Uint8Array.of(0xff, 0xd8, 0xff) };
  const archive = new File([zipSync(files, { mtime: new Date(2021, 4, 6, 12) })], 'scans.zip');
  expect((await chart.import(archive)).documents).toMatchObject([{ day: '2021-05-06' }]);
});
