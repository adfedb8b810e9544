import { readFileSync } from 'node:fs';
import { strToU8, zipSync } from 'fflate';
import { describe, expect, it } from 'vitest';
import { openRecords, RecordsError, rejectText } from '#client/clinical';
import { explainRecordsError } from '../../../../cli/errors/clinical-texts.ts';
import { UnpackBudget } from '../../../../client/clinical/import/archive/unpack-budget.ts';
import { openWorkbook } from '../../../../client/clinical/import/table/xlsx-workbook.ts';
import { dicomFile, pdfFile } from './document-inputs.ts';

const fixture = (name: string): Buffer =>
  readFileSync(new URL(`../../../fixtures/import/containers/${name}`, import.meta.url));

/** Returns the values that an import stores, and its report on the rest. */
async function outcome(name: string, content: Uint8Array | string) {
  const [values, said]: [unknown[], string[]] = [[], []];
  try {
    const source = [typeof content === 'string' ? strToU8(content) : content];
    for await (const item of (await openRecords(source, { name, subject: 'Patient/1', zone: 'UTC' })).items)
      if (item.kind === 'record') values.push((item.resource['valueQuantity'] as { value: number }).value);
      else if (item.kind === 'reject') said.push(rejectText(item.code, item.about));
  } catch (error) {
    if (!(error instanceof RecordsError)) throw error;
    said.push(explainRecordsError(error));
  }
  return { values, said: said.join('\n') };
}

/** A workbook whose parts are outside xl/ and use unusual prefixes, as the standard allows. */
function workbook(sheet: string, state = 'visible'): Uint8Array {
  const related = (...links: string[][]): string =>
    `<Relationships>${links.map(([type, target]) => `<Relationship Id="${type}" Type="x/${type}" Target="${target}"/>`).join('')}</Relationships>`;
  const parts = {
    '[Content_Types].xml': '<Types/>',
    '_rels/.rels': related(['officeDocument', '/Book/main.xml']),
    'book/main.xml': `<x:workbook xmlns:x="x" xmlns:id="r"><x:sheets><x:sheet name="One" state="${state}" id:id="worksheet"/></x:sheets></x:workbook>`,
    'book/_rels/main.xml.rels': related(['worksheet', '../sheet%201.xml'], ['sharedStrings', './texts.xml']),
    'book/texts.xml':
      '<sst><si><t><![CDATA[a < b]]></t></si><si><t>two_x000D_\nlines _x005F_x0041_</t></si></sst>',
    'sheet 1.xml': `<worksheet>${sheet}</worksheet>`,
  };
  return zipSync(Object.fromEntries(Object.entries(parts).map(([name, text]) => [name, strToU8(text)])));
}

const nested = (open: string, close: string, depth: number, inner = ''): string =>
  open.repeat(depth) + inner + close.repeat(depth);
const deepResource = `{"resourceType":"Basic","a":${nested('[', ']', 20_000)}}`;
const fhirXml = (inner: string): string => `<Basic xmlns="http://hl7.org/fhir">${inner}</Basic>`;

/** Builds an archive whose central directory claims the given uncompressed size for its only file. */
function claiming(size: number): Buffer {
  const zip = Buffer.from(
    zipSync({ 'a.csv': strToU8(`time,pulse\n${'2026-02-03T07:00:00Z,62\n'.repeat(9)}`) }),
  );
  zip.writeUInt32LE(size, zip.indexOf('PK\u0001\u0002') + 24);
  return zip;
}

describe('import size limits', () => {
  it.each([
    ['wide.xlsx', fixture('wide.xlsx'), '16,384 columns'],
    ['long.xlsx', workbook('<row r="1000000000"><c><v>1</v></c></row>'), '1,048,576 rows'],
    ['sparse.xlsx', workbook('<row><c r="XFD1"><v>1</v></c></row>'.repeat(4000)), '50,000,000 cells'],
    ['deep.xlsx', workbook(nested('<a>', '</a>', 20_000)), '128 levels'],
    ['deep.xml', fhirXml(nested('<extension url="u">', '</extension>', 20_000)), '128 levels'],
    [
      'narrative.xml',
      fhirXml(
        `<text><div xmlns="http://www.w3.org/1999/xhtml">${nested('<b>', '</b>', 20_000)}</div></text>`,
      ),
      '128 levels',
    ],
    [
      'cda.xml',
      `<ClinicalDocument xmlns="urn:hl7-org:v3">${nested('<a>', '</a>', 20_000)}</ClinicalDocument>`,
      'levels',
    ],
    ['large-cda.xml', `<ClinicalDocument>${' '.repeat(9 * 2 ** 20)}</ClinicalDocument>`, '8 MiB'],
    ['deep.json', deepResource, '128 levels'],
    ['cut.json', deepResource.slice(0, 10_000), '128 levels'],
    ['bundle.json', `{"resourceType":"Bundle","entry":[{"resource":${deepResource}}]}`, '128 levels'],
    ['deep.ndjson', `${deepResource}\n${deepResource}\n`, '128 levels'],
    [
      'readings.json',
      `[{"time":"2026-02-03T07:00:00Z","a":${nested('{"a":', '}', 20_000, '1')}}]`,
      '128 levels',
    ],
    ['member.zip', zipSync({ 'deep.json': strToU8(deepResource) }), '128 levels'],
    ['bomb.zip', claiming(2 ** 31), 'unpacks to more than the limit of 512 MiB'],
  ])('%s', async (name, content, limit) => {
    expect(await outcome(name, content)).toEqual({ values: [], said: expect.stringContaining(limit) });
  });

  it('counts only the resources that an HL7 file adds', async () => {
    const message = (order: string): Uint8Array[] => [
      strToU8(
        `MSH|^~\\&|LAB|EAST|||20260203070000||ORU^R01|${order}|P|2.5.1\rPID|1||7^^^EAST^MR||Rossi^Maria||19610412\r` +
          `OBR|1||${order}|K^Potassium|||20260203070000\rOBX|1|NM|2823-3^Potassium^LN||7.4|mmol/L|||||F\r`,
      ),
    ];
    const read = async (order: string, more = {}) =>
      await Array.fromAsync(
        (await openRecords(message(order), { name: 'a.hl7', zone: 'UTC', ...more })).items,
      );
    const { resource: patient } = (await read('A1')).find((one) => one.resource?.resourceType === 'Patient');
    const long = new Map(Array.from({ length: 20_001 }, (_, i) => [`Basic/${i}`, { resourceType: 'Basic' }]));
    const charts = async () => new Map([[`Patient/${patient.id}`, long]]);
    const items = await read('A2', { earlier: { charts } });
    expect(items.flatMap(({ resource }) => resource?.valueQuantity?.value ?? [])).toEqual([7.4]);
  });

  it('scales the limit with the size of the archive, and counts nested archives towards it', () => {
    const budget = new UnpackBudget(100e6);
    budget.spend(15e9);
    expect(() => budget.spend(15e9)).toThrow('too-large');
  });
});

describe('a zip archive', () => {
  it.each([
    ['has a damaged byte', fixture('damaged.zip')],
    ['is larger than its directory says', claiming(40)],
    ['is smaller than its directory says', claiming(4000)],
  ])('stores nothing from an archive that %s', async (_, zip) => {
    expect(await outcome('a.zip', zip)).toEqual({ values: [], said: expect.stringContaining('damaged') });
  });

  it('reads an archive whose data contains a zip signature', async () => {
    expect((await outcome('a.zip', fixture('streamed.zip'))).values).toEqual([66, 71]);
    // The same bytes as the header of an encrypted file.
    const files = {
      'a.bin': strToU8('PK\u0003\u0004\u0014\0\u0001\0'.padStart(20)),
      'a.csv': strToU8('time,pulse\n2026-02-03T07:00:00Z,62\n'),
    };
    expect((await outcome('a.zip', zipSync(files, { level: 0 }))).values).toEqual([62]);
  });
});

it('tells the user how to store a PDF or a DICOM image', async () => {
  for (const content of [pdfFile(['x']), dicomFile()])
    expect((await outcome('a', content)).said).toContain('"phr upload"');
});

it("reports a workbook's hidden, merged and uncalculated content", async () => {
  const { sheets } = await openWorkbook(
    workbook(
      `<cols><col min="2" max="3" hidden="1"/></cols><sheetData>
      <row><c t="s"><v>0</v></c><c t="s"><v>1</v></c><c t="inlineStr"><is><t><![CDATA[&]]></t></is></c></row>
      <row hidden="1"><c r="B2"><f>1+1</f></c><c t="str"><f>""</f><v></v></c><c t="e"><v>#N/A</v></c></row>
      <row r="1048576"><c><f>1+1</f><v>2</v></c></row>
      </sheetData><mergeCells><mergeCell ref="A1:A2"/></mergeCells>`,
      'veryHidden',
    ),
  );
  expect(sheets).toMatchObject([{ name: 'One', isHidden: true }]);
  expect((await Array.fromAsync(sheets[0]!.rows())).flat()).toMatchObject([
    { line: 1, fields: ['a < b', 'two lines _x0041_', '&'], covered: new Map() },
    { line: 2, fields: ['', '', '', '#ERROR'], covered: new Map([[0, 'a < b']]), uncalculated: [1] },
    { line: 1_048_575, fields: [] },
    { line: 1_048_576, fields: ['2'], covered: new Map(), uncalculated: [] },
  ]);
});
