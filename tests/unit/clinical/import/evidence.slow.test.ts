/**
 * Tests that an import preserves the context of a value, and never stores a guess that contradicts that
 * context.
 */
import { describe, expect, it } from 'vitest';
import {
  createRecordContext,
  ENGLISH_DISPLAY_MESSAGES,
  openRecords,
  readPdf,
  resourceListLines,
  withOrigin,
  type ImportItem,
} from '#client/clinical';
import { importedRecord } from '../../../../client/sdk/records/store/imported-record.ts';
import { bytesFile } from '../../../../client/clinical/streams/seekable-file.ts';
import { FilePeople } from '../../../../client/clinical/import/file-people.ts';

const NOW_MS = Date.parse('2026-07-20T00:00:00Z');

async function recordsOf(name: string, text: string) {
  const answers = {
    zone: 'UTC',
    columns: { Method: 'ignore', Diagnosis: 'ignore', 'Irregular heartbeat': 'ignore' },
    lines: { 'Fluid balance': 'ignore', Chemistry: 'ignore' },
  } as const;
  const { items } = await openRecords([Buffer.from(text)], { name, subject: 'Patient/p', ...answers });
  const records: Extract<ImportItem, { kind: 'record' }>[] = [];
  for await (const item of items) if (item.kind === 'record') records.push(item);
  return records;
}

async function linesOf(...rows: string[]): Promise<string[]> {
  const resources = (await recordsOf('table.csv', rows.join('\n'))).flatMap(({ resource, unread }) =>
    unread ? [resource, unread] : [resource],
  );
  return resourceListLines(createRecordContext(resources, { nowMs: NOW_MS }), ENGLISH_DISPLAY_MESSAGES);
}

describe('a table', () => {
  it.each([
    ['a panel', 'Panel', 'Serum electrolytes', 'Urine electrolytes'],
    ['a fluid', 'Fluid', 'Blood', 'Cerebrospinal Fluid (CSF)'],
    ['words that we do not know', 'Probenart', 'Serum', 'Harn'],
  ])('takes the specimen from a column with %s', async (_, heading, blood, other) => {
    const lines = await linesOf(
      `Date,${heading},Test,Result,Unit`,
      `2026-07-14,${blood},Potassium,7.4,mmol/L`,
      `2026-07-14,${other},Potassium,38,mmol/L`,
      `2026-07-14,${other},Glucose,1.5,mmol/L`,
    );
    expect(lines.map((line) => line.includes('critical'))).toEqual([true, false, false]);
    for (const line of lines.slice(1)) expect(line).toContain(other);
  });

  it.each([
    ['Symptoms', true, 'cold sweat|Sweat|frequent urination|dark urine'],
    [
      'Diagnosis',
      true,
      'fluid overload|urinary retention|Ascites|Pleural effusion|CSF leak|spinal cord injury',
    ],
    ['Source', true, 'Peritoneal dialysis'],
    ['Specimen', true, 'Heparin plasma|Blood specimen|Plasma (Li-Hep)|Arterial blood|Gold top'],
    ['Sample', true, 'S12345|2026-000123|7'],
    ['Specimen', false, 'Urine|UR|Sweat|Knee fluid|JP drain|Urine (clean catch)|Sammelurin'],
    ['Source', false, 'Ascites|Urine from a nephrostomy'],
    ['Details', false, 'Spot urine|Pleural fluid|24h urine'],
  ])('with a column "%s" applies the limits for blood: %s, for %s', async (heading, isCritical, cells) => {
    for (const cell of cells.split('|'))
      for (const result of ['Potassium,7.2', 'Glucose,2.1']) {
        const [line] = await linesOf(
          `Date,Test,Result,Unit,${heading}`,
          `2026-07-14,${result},mmol/L,${cell}`,
        );
        expect.soft(line?.includes('critical'), line).toBe(isCritical);
      }
  });

  it.each([
    ['Fluid balance', 'Potassium'],
    ['Urine', 'Serum potassium'],
  ])('keeps the limits under the caption "%s" for %s', async (caption, test) => {
    const [line] = await linesOf(caption, 'Date,Test,Result,Unit', `2026-07-14,${test},7.4,mmol/L`);
    expect(line).toContain('critical');
  });

  it('takes the specimen from a caption, until the next caption', async () => {
    const row = (value: number) => `2026-07-14,Potassium,${value},mmol/L`;
    const lines = await linesOf('Urine', 'Date,Test,Result,Unit', row(38), 'Chemistry', row(7.4));
    expect(lines.map((line) => line.includes('critical'))).toEqual([false, true]);
  });

  it('does not store the glucose of another fluid as a vital sign', async () => {
    const [line] = await linesOf('Date,Glucose (mg/dL),Source', '2026-07-14,30,CSF');
    expect(line).toMatch(/CSF.*30/);
    expect(line).not.toContain('critical');
  });

  it('assigns no code to a test whose row has unrecognised words, but still screens its result', async () => {
    const table =
      'Date,Test,Result,Unit,Method\n2026-07-14,Potassium,7.4,mmol/L,ISE\n2026-07-15,Potassium,4,mmol/L,';
    const [unread, plain] = await recordsOf('table.csv', table);
    expect((await linesOf(table))[0]).toContain('Method: ISE');
    expect(unread?.resource['code']).toEqual({ text: 'Potassium' });
    expect(plain?.resource['code']).toHaveProperty('coding');
    expect((await linesOf(table))[0]).toContain('critical');
  });

  it("keeps a row's other cells attached to the vital signs from that row", async () => {
    const lines = await linesOf(
      'Date,SYS,DIA,Pulse,Irregular heartbeat,Note',
      '2026-07-14 07:10,142,91,88,Detected,dizzy',
    );
    expect(lines).toHaveLength(2);
    for (const line of lines) expect(line).toContain('Irregular heartbeat: Detected; dizzy');
  });

  it.each(['n/a', ''])('keeps a test whose result is "%s" if it has a comment', async (value) => {
    const lines = await linesOf(
      'Date,Test,Result,Unit,Comment',
      `2026-07-14,Potassium,${value},mmol/L,Haemolysed: repeat today`,
      `2026-07-14,Sodium,${value},mmol/L,`,
    );
    expect(lines).toEqual([expect.stringMatching(/Potassium.*no result.*repeat today/)]);
  });
});

describe('a result without a date', () => {
  const result = {
    resourceType: 'Observation',
    id: 'k',
    code: { text: 'Potassium' },
    valueQuantity: { value: 6.9 },
  };
  const report = {
    resourceType: 'DiagnosticReport',
    effectiveDateTime: '2014-05-06',
    result: [{ reference: 'Observation/k' }],
  };
  const imported = async (...resources: object[]) =>
    (await recordsOf('lab.ndjson', resources.map((one) => JSON.stringify(one)).join('\n'))).find(
      ({ resource }) => resource.resourceType === 'Observation',
    )!;

  it("files and shows the result under its report's date, wherever the report appears in the file", async () => {
    for (const item of [await imported(result, report), await imported(report, result)]) {
      expect(importedRecord(item).month).toBe('2014-05');
      const alone = createRecordContext([withOrigin(item.resource, item.origin)], { nowMs: NOW_MS });
      expect(resourceListLines(alone, ENGLISH_DISPLAY_MESSAGES)[0]).toContain('06-May-2014');
    }
  });

  it('leaves the result undated if no report lists it', async () => {
    expect(importedRecord(await imported(result, { ...report, result: [] })).month).toBe('all');
  });
});

it("accepts an entry of the patient's document whose patient reference does not resolve", () => {
  const patient = { resourceType: 'Patient', id: 'p', name: [{ family: 'Lund' }], birthDate: '1961-05-09' };
  const takenWith = (listed: string): string[] => {
    const people = new FilePeople();
    const section = [{ entry: [{ reference: listed }] }];
    people.add({ resource: { resourceType: 'Composition', subject: { reference: 'Patient/p' }, section } });
    people.add({ resource: patient });
    people.add({ resource: { resourceType: 'Consent', id: 'c', patient: { reference: 'Patient/old' } } });
    return people
      .list([patient])
      .flatMap(({ id, otherIds = [], isTaken }) => (isTaken ? [id, ...otherIds] : []));
  };
  expect(takenWith('Consent/c')).toEqual(['p', 'old']);
  expect(takenWith('Consent/another')).toEqual(['p']);
});

describe('a PDF with a printed heading', () => {
  const stream = (body: string, entries = ''): string =>
    `<< ${entries} /Length ${body.length} >>\nstream\n${body}\nendstream`;

  /** The objects are numbered from 6. PDF.js finds them without a cross-reference table. */
  async function textOf({ content = '', fonts = '', resources = '', page = '', objects = [] as string[] }) {
    const all = [
      '<< /Type /Catalog /Pages 2 0 R >>',
      '<< /Type /Pages /Kids [3 0 R] /Count 1 >>',
      `<< /Type /Page /Parent 2 0 R /MediaBox [0 0 595 842] /Contents 4 0 R /Resources << /Font << /F1 5 0 R ${fonts} >> ${resources} >> ${page} >>`,
      stream(`BT /F1 12 Tf 50 800 Td (Elm Street Practice) Tj ET ${content}`),
      '<< /Type /Font /Subtype /Type1 /BaseFont /Helvetica >>',
      ...objects,
    ];
    const body = all.map((one, i) => `${i + 1} 0 obj\n${one}\nendobj\n`).join('');
    return (await readPdf(bytesFile(Buffer.from(`%PDF-1.7\n${body}trailer\n<< /Root 1 0 R >>\n%%EOF\n`))))!
      .text;
  }

  it.each([
    ['a text field', '/Subtype /Widget /FT /Tx /T (Allergies) /V (penicillin)'],
    ['a list', '/Subtype /Widget /FT /Ch /T (Allergies) /V (7) /Opt [[(7) (penicillin)] [(8) (latex)]]'],
    ['a ticked box', '/Subtype /Widget /FT /Btn /T (penicillin) /V /Yes'],
    ['a comment', '/Subtype /Text /Contents (penicillin)'],
  ])('indexes the text of %s', async (_, entries) => {
    const { words, coverage } = await textOf({
      page: '/Annots [6 0 R]',
      objects: [`<< /Type /Annot /Rect [50 700 300 720] ${entries} >>`],
    });
    expect([words.includes('penicillin'), words.includes('latex'), coverage]).toEqual([true, false, 'all']);
  });

  it.each([
    ['part', 'a scan', '595 0 0 780'],
    ['all', 'a logo', '60 0 0 40'],
  ])('reports the coverage "%s" with %s', async (coverage, _, size) => {
    const picture = stream(
      'A',
      '/Subtype /Image /Width 1 /Height 1 /ColorSpace /DeviceGray /BitsPerComponent 8',
    );
    const parts = {
      content: `q ${size} 0 0 cm /I Do Q`,
      resources: '/XObject << /I 6 0 R >>',
      objects: [picture],
    };
    expect((await textOf(parts)).coverage).toBe(coverage);
  });

  it('reports partial coverage if a font needs a predefined character map', async () => {
    const { coverage } = await textOf({
      content: 'BT /F2 12 Tf 50 700 Td <00770061> Tj ET',
      fonts: '/F2 6 0 R',
      objects: [
        '<< /Type /Font /Subtype /Type0 /BaseFont /HeiseiMin-W3 /Encoding /UniJIS-UCS2-H /DescendantFonts [7 0 R] >>',
        '<< /Type /Font /Subtype /CIDFontType0 /BaseFont /HeiseiMin-W3 /CIDSystemInfo << /Registry (Adobe) /Ordering (Japan1) /Supplement 2 >> /FontDescriptor 8 0 R >>',
        '<< /Type /FontDescriptor /FontName /HeiseiMin-W3 /Flags 6 >>',
      ],
    });
    expect(coverage).toBe('part');
  });
});
