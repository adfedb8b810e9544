import { describe, expect, it } from 'vitest';
import {
  clinicalMonthOf,
  createRecordContext,
  displayResource,
  ENGLISH_DISPLAY_MESSAGES,
  ImportOverviewBuilder,
  openRecords,
  RecordsError,
  renderDisplayLine,
  type ImportItem,
  type Resource,
} from '#client/clinical';

const PERSON =
  '<recordTarget><patientRole><patient><name><given>Ana</given><family>Lima</family></name><birthTime value="19620314"/><guardian><guardianPerson><name>Rui Lima</name></guardianPerson></guardian></patient></patientRole></recordTarget>';
const documentOf = (body: string, made = '20260313081000+0100'): string =>
  `<?xml version="1.0"?><ClinicalDocument xmlns="urn:hl7-org:v3"><title>Discharge letter</title><effectiveTime value="${made}"/>${PERSON}<component>${body}</component></ClinicalDocument>`;
const sectionOf = (title: string, text: string, entries = ''): string =>
  `<component><section><title>${title}</title>${text === '' ? '' : `<text>${text}</text>`}${entries}</section></component>`;
const sections = (...each: readonly string[]): string =>
  documentOf(`<structuredBody>${each.join('')}</structuredBody>`);

async function itemsOf(document: string | Uint8Array): Promise<ImportItem[]> {
  const init = { name: 'letter.xml', subject: 'Patient/1' };
  const { items } = await openRecords([Buffer.from(document)], init);
  const found: ImportItem[] = [];
  for await (const item of items) found.push(item);
  return found;
}

interface Shown {
  date?: string;
  context?: { period: { start: string } };
  content: { attachment: { contentType: string; data?: string; url?: string } }[];
}
const decoded = (data = ''): string => Buffer.from(data, 'base64').toString();

async function shownOf(document: string): Promise<Shown> {
  const [first] = await itemsOf(document);
  if (first?.kind !== 'record') throw new Error('no record');
  return first.resource as unknown as Shown;
}
const textOf = async (document: string): Promise<string> =>
  decoded((await shownOf(document)).content[0]?.attachment.data);
/** The text without the title and the patient. */
const bodyOf = async (...each: readonly string[]): Promise<string> =>
  (await textOf(sections(...each))).split('\n\n').slice(1).join('\n\n');

describe('a clinical document', () => {
  it('stores the document as one record with its text, plus an exact copy of the original', async () => {
    const document = sections(sectionOf('Allergies', 'No known allergies'));
    const items = await itemsOf(document);
    const resources = items.flatMap((item) => (item.kind === 'record' ? [item.resource] : []));
    expect(resources.map(({ resourceType }) => resourceType)).toEqual(['DocumentReference', 'Binary']);
    expect(decoded(String(resources[1]?.['data']))).toBe(document);
    expect(items.at(-1)).toMatchObject({ kind: 'reject', code: 'document-alone' });
    expect(await textOf(document)).toBe(
      'Discharge letter\nAna Lima, 1962-03-14\n\nAllergies\nNo known allergies',
    );
  });

  it('decodes the document in its declared encoding, and drops characters that XML forbids', async () => {
    const text = sections(sectionOf('Uczulenia', '\u000Bg\u00B1bka')).replace(
      '?>',
      ' encoding="ISO-8859-2"?>',
    );
    const [letter, original] = (await itemsOf(Buffer.from(text, 'latin1'))).flatMap((item) =>
      item.kind === 'record' ? [item.resource] : [],
    );
    expect(decoded((letter as unknown as Shown).content[0]?.attachment.data)).toMatch(/\ngąbka$/);
    expect(decoded(String(original?.['data']))).toMatch(/^<\?xml version="1.0" encoding="UTF-8"\?>.*gąbka/s);
  });

  it("identifies the document's patient, and flags a child's document that is imported into the mother's record", async () => {
    const items = await itemsOf(sections(sectionOf('Allergies', 'Peanut')));
    const [letter] = items.flatMap((item) => (item.kind === 'record' ? [item.resource] : []));
    const count = new ImportOverviewBuilder('Patient/1');
    for (const item of items) count.add(item);
    expect(count.view('cda').people).toEqual([
      { id: 'Ana Lima', name: 'Ana Lima', born: '1962-03-14', records: 1, isTaken: true },
    ]);
    const lineFor = (known: Resource): string => {
      const context = createRecordContext([letter], { nowMs: Date.parse('2026-12-18'), known });
      return renderDisplayLine(displayResource(letter, context), ENGLISH_DISPLAY_MESSAGES);
    };
    const owner = (given: string, birthDate: string): Resource => ({
      resourceType: 'Patient',
      name: [{ family: 'Lima', given: [given] }],
      birthDate,
    });
    expect(lineFor(owner('Inês', '1935-01-02'))).toMatch(/^Ana Lima: Discharge letter/);
    expect(lineFor(owner('Ana', '1962-03-14'))).toMatch(/^Discharge letter/);
  });

  it('is skipped, together with its original file, if its patient was not selected for import', async () => {
    const init = { name: 'letter.xml', subject: 'Patient/1', people: ['Rui Lima'] };
    const { items } = await openRecords([new TextEncoder().encode(documentOf('<structuredBody/>'))], init);
    const kinds: string[] = [];
    for await (const item of items) kinds.push(item.kind);
    expect(kinds).toEqual(['reject', 'reject', 'reject']);
  });

  it('creates no separate records from its entries', async () => {
    const entries = [
      '<act moodCode="EVN"><observation negationInd="true"><value displayName="Allergy to substance"/></observation></act>',
      '<substanceAdministration moodCode="INT"><doseQuantity value="81" unit="mg"/></substanceAdministration>',
      '<organizer><subject><relatedSubject><code code="FTH"/></relatedSubject></subject><observation><value displayName="Myocardial infarction"/></observation></organizer>',
    ].map((entry) => `<entry>${entry}</entry>`);
    const items = await itemsOf(sections(sectionOf('History', 'As told', entries.join(''))));
    expect(items.filter(({ kind }) => kind === 'record')).toHaveLength(2);
  });

  it('does not mix the text of coded entries into a results table', async () => {
    const entry =
      '<entry><observation><text>4-6 %</text><referenceRange><observationRange><text>60-90 mmHg</text></observationRange></referenceRange></observation></entry>';
    const table = '<table><tbody><tr><td>Troponin</td><td>0.01 ng/mL</td></tr></tbody></table>';
    expect(await bodyOf(sectionOf('Results', table, entry))).toBe('Results\n\n| Troponin | 0.01 ng/mL |');
  });

  it('notes when a section has coded entries but no narrative text', async () => {
    const negated = '<entry><observation negationInd="true"><text>Penicillin</text></observation></entry>';
    expect(await bodyOf(sectionOf('Allergies', '', negated), sectionOf('Medicines', 'None'))).toBe(
      'Allergies\n(This part has no text, but entries: 1. They are in the original.)\n\nMedicines\nNone',
    );
  });

  const row = (...cells: readonly string[]): string => `<tr>${cells.join('')}</tr>`;
  it.each([
    [
      'several lines in a cell',
      row('<td>Metoprolol<br/>Lisinopril</td>', '<td>50 mg<br/>10 mg</td>'),
      '| Metoprolol / Lisinopril | 50 mg / 10 mg |',
    ],
    ['an empty cell', row('<td/>', '<td>Resolved</td>'), '| – | Resolved |'],
    [
      'a cell over two rows',
      row('<td rowspan="2">Insulin</td>', '<td>4 units</td>') + row('<td>8 units</td>'),
      '| Insulin | 4 units |\n| ″ | 8 units |',
    ],
    [
      'a cell over two columns',
      row('<td colspan="2">Blood pressure</td>', '<td>132/86</td>'),
      '| Blood pressure | … | 132/86 |',
    ],
    [
      'a table in a cell, and a row without text',
      row(
        '<td>Fluoxetine</td>',
        `<td><table>${row('<td>Quantity: 5</td>', '<td>Refills: 0</td>')}</table>Active</td>`,
      ) + row('<td colspan="2"> </td>'),
      '| Fluoxetine | Quantity: 5; Refills: 0 / Active |',
    ],
    ['a raised exponent', row('<td>10<sup>3</sup>/uL</td>'), '| 10^3/uL |'],
    [
      'what was deleted',
      row('<td><content revised="delete">50 mg</content><content>25 mg</content></td>'),
      '| 25 mg |',
    ],
    ['contents without a space', row('<td><content>120</content><content>80</content></td>'), '| 120 80 |'],
    ['a CDATA section', row('<td><![CDATA[<60 mL/min]]></td>'), '| <60 mL/min |'],
  ])('reads %s', async (_, rows, lines) => {
    expect(await bodyOf(sectionOf('Table', `<table>${rows}</table>`))).toBe(`Table\n\n${lines}`);
  });

  it.each([
    ['20260313081000+0100', '2026-03-13T08:10:00+01:00', '2026-03'],
    ['202603130810-0500', '2026-03-13T08:10:00-05:00', '2026-03'],
    ['20260313081000', '2026-03-13', '2026-03'],
    ['202603', '2026-03', '2026-03'],
    ['2026', '2026', 'all'],
    ['20260231', undefined, 'all'],
    ['-08', undefined, 'all'],
  ])('keeps the precision of the time %s', async (made, time, month) => {
    const shown = await shownOf(documentOf('<structuredBody/>', made));
    expect(shown.date ?? shown.context?.period.start).toBe(time);
    expect(clinicalMonthOf(shown)).toBe(month);
  });

  it('extracts the file that a document wraps', async () => {
    const wrapped = (text: string): string => documentOf(`<nonXMLBody>${text}</nonXMLBody>`);
    const data = Buffer.from('%PDF-1.4').toString('base64');
    const pdf = (content: string): string =>
      wrapped(`<text mediaType="application/pdf" representation="B64">${content}</text>`);
    const { content } = await shownOf(pdf(`\n${data}\n`));
    expect(content.map(({ attachment }) => attachment.contentType)).toEqual([
      'text/plain',
      'application/pdf',
      'application/xml',
    ]);
    expect(content[1]?.attachment.data).toBe(data);
    expect(await textOf(pdf('%%%'))).toMatch(/damaged/);
    expect(await textOf(wrapped('<text>Seen today.\nAll well.</text>'))).toMatch(/Seen today\.\nAll well\.$/);
    expect(await textOf(wrapped('<text><reference value="scan.pdf"/></text>'))).toMatch(/scan\.pdf/);
  });

  it.each([
    ['breaks-off', sections(sectionOf('Plan', 'Rest')).slice(0, -40)],
    ['too-large', documentOf('<component>'.repeat(300) + '</component>'.repeat(300))],
  ])('rejects the whole document: %s', async (code, document) => {
    await expect(itemsOf(document)).rejects.toSatisfy(
      (error) => error instanceof RecordsError && error.code === code,
    );
  });
});
