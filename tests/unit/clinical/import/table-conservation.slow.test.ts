/**
 * Tests that every cell of a table is accounted for: it is stored, it supplies the time, unit or name of a
 * stored value, or it is reported.
 */
import Papa from 'papaparse';
import { expect, it } from 'vitest';
import { Options } from '#cli';
import { RecordsError, type ImportAnswers, type ImportItem } from '#client/clinical';
import { importCsv } from './parsers.ts';
import { parseImportOptions } from '../../../../cli/commands/import/options.ts';
import { fc } from '../../../seeded.ts';
import { IMPORT_INPUTS } from './import-inputs.ts';

async function read(text: string, answers: ImportAnswers & { name?: string } = {}) {
  const items: ImportItem[] = [];
  let isRefused = false;
  try {
    for await (const item of importCsv([new TextEncoder().encode(text)], {
      subject: 'Patient/1',
      ...answers,
    }))
      items.push(item);
  } catch (error) {
    if (!(error instanceof RecordsError)) throw error;
    isRefused = true;
  }
  const records = items.filter((item) => item.kind === 'record');
  return { isRefused, items, records, rejects: items.filter((item) => item.kind === 'reject') };
}

/** Reasons that are reported once for all rows of a table, until an answer resolves them. */
const QUESTIONS = /^(?:zone-missing|date-order-missing|date-number|person-missing|other-person)$/;

/**
 * Finds lost cells: those that can be emptied without changing any record or count, and that no rejection
 * mentions.
 */
async function lostCells(
  rows: readonly string[][],
  delimiter: string,

  answers: Parameters<typeof read>[1],
) {
  const text = (table: readonly string[][]): string => Papa.unparse([...table], { delimiter, newline: '\n' });
  const outcome = ({ items }: Awaited<ReturnType<typeof read>>): string =>
    JSON.stringify(items.map((item) => ({ ...item, bytes: 0, bytesRead: 0, checkpoint: 0 })));
  const whole = await read(text(rows), answers);
  if (whole.isRefused || whole.rejects.some(({ code }) => QUESTIONS.test(code))) return [];
  const lost: string[] = [];
  for (const [i, row] of rows.entries())
    for (const [k, cell] of row.entries()) {
      // Skip text and time cells. They only name or date a value, so it is enough that the value is stored.
      if (i === 0 || !/^[<>]?\d[\d.,/]*$/.test(cell) || /[./].*[./]/.test(cell)) continue;
      const isReported = whole.rejects.some(
        ({ line, code }) =>
          line === i + 1 && /^(?:too-many-cells|bad-time|not-a-reading|no-heading)$/.test(code),
      );
      if (!isReported && outcome(await read(text(rows.with(i, row.with(k, ''))), answers)) === outcome(whole))
        lost.push(`${cell} in line ${i + 1}`);
    }
  return lost;
}

const SAMPLES = IMPORT_INPUTS.filter(
  ({ file, content }) => /\.[ct]sv$/i.test(file) && typeof content === 'string',
);

it('accounts for every number in the sample tables', async () => {
  expect(SAMPLES.length).toBeGreaterThan(100);
  for (const { name, file, content, answers = [] } of SAMPLES) {
    const said: Record<string, string | string[]> = {};
    for (let i = 0; i < answers.length; i += 2) {
      const [option = '', value = ''] = [answers[i]?.slice(2), answers[i + 1]];
      said[option] = /column|unit|about/.test(option) ? [said[option] ?? [], value].flat() : value;
    }
    const { data, meta } = Papa.parse<string[]>(String(content).trimEnd(), {
      delimitersToGuess: [';', '\t', ','],
    });
    // Samsung's extra numeric columns are the table version and the device type.
    if (file.startsWith('com.samsung')) continue;
    const options = { ...parseImportOptions(new Options(said, '/')), name: file };
    expect(await lostCells(data, meta.delimiter, options), name).toEqual([]);
  }
});

const HEADINGS =
  `Time|Date|Created at|Pulse|SYS|DIA|BP|Weight (kg)|Weight|Glucose (mg/dL)|Steps|Temperature (room)|Pulse (Maria)|Potassium (mmol/L)|Type|Test|Value|Unit|Range|Flag|Status|Notes|Reps|Avg HR|Zone|AM/PM|Mood`.split(
    '|',
  );
const CELLS = [
  '',
  '',
  '66',
  '121',
  '79',
  '121/79',
  '5.4',
  '<40',
  'Low',
  'E-3',
  'negative',
  'Potassium',
  'Pulse',
  'Systolic',
  'mmol/L',
  'kg',
  'PM',
  '08:10',
  '2026-03-14',
  '3.5-5.1',
];

const tables = fc
  .uniqueArray(fc.constantFrom(...HEADINGS), { minLength: 1, maxLength: 6 })
  .chain((headings) => {
    const row = fc.array(fc.constantFrom(...CELLS), {
      minLength: headings.length,
      maxLength: headings.length + 1,
    });
    return fc
      .array(row, { minLength: 1, maxLength: 3 })
      .map((rows) => [
        ['Timestamp', 'Heart rate', ...headings],
        ...rows.map((cells, i) => [`2026-03-1${i}T07:00:00Z`, `6${i}`, ...cells]),
      ]);
  });

it('accounts for every cell of a generated table', async () => {
  await fc.assert(
    fc.property(tables, async ([headings = [], ...rows]) => {
      const run = (table: readonly string[][]) =>
        read(Papa.unparse([headings, ...table], { newline: '\n' }), { zone: 'UTC' });
      const whole = await run(rows);
      // A table that stops at a question loses nothing.
      if (whole.isRefused && whole.records.length === 0 && whole.rejects.length > 0) return;
      const stored = (outcome: typeof whole): string =>
        JSON.stringify(
          outcome.items
            .filter(({ kind }) => kind !== 'reject')
            .map((item) => item.kind === 'record' && [item.resource, item.unread]),
        );
      for (const [i, row] of rows.entries())
        for (const [k, cell] of row.entries()) {
          if (cell === '') continue;
          const heading = headings[k] ?? `#${k + 1}`;
          // A cell counts as reported if a reason names its column, its row or the value that it describes.
          const isReported = whole.rejects.some(
            ({ line, code, about }) =>
              about?.column?.split(' + ').includes(heading) === true ||
              (line === i + 2 && /too-many-cells|bad-time|not-a-reading/.test(code)) ||
              (/^(?:Type|Test|Value|Unit)$/.test(heading) && !code.startsWith('column-')),
          );
          const isTimeOrUnit =
            /^(?:Timestamp|Date|Time|Unit|AM\/PM)$/.test(heading) &&
            whole.records.some(({ line }) => line === i + 2);
          if (isReported || isTimeOrUnit) continue;
          expect(stored(await run(rows.with(i, row.with(k, '')))), `"${cell}" under "${heading}"`).not.toBe(
            stored(whole),
          );
        }
    }),
    { numRuns: 150 },
  );
});

it('keeps the name, value, unit, range and flag of a laboratory result as written', async () => {
  const { records } = await read(
    'Date,Test,Result,Unit,Range,Flag,Comment\n2026-03-13,K,2.9,mmol/l,3.5 - 5.1,LL,haemolysed\n2026-03-13,CRP,<5,mg/L,<10,,\n2026-03-13,ANA,1:160,,,,\n2026-03-13,Urine potassium,40,mmol/L,,,\n',
  );
  expect(records.map(({ resource }) => resource)).toMatchObject([
    {
      category: [{ coding: [{ code: 'laboratory' }] }],
      code: { coding: [{ code: '2823-3' }], text: 'K' },
      valueQuantity: { value: 2.9, unit: 'mmol/l' },
      referenceRange: [{ low: { value: 3.5 }, high: { value: 5.1 }, text: '3.5 - 5.1' }],
      interpretation: [{ coding: [{ code: 'LL' }] }],
      note: [{ text: 'haemolysed' }],
    },
    { valueQuantity: { value: 5, comparator: '<' }, referenceRange: [{ high: { value: 10 }, text: '<10' }] },
    { valueString: '1:160' },
    { valueQuantity: { value: 40 } },
  ]);
  expect(records[3]?.resource['code']).toEqual({ text: 'Urine potassium' });
});

it('does not guess whether the separator in a laboratory value is a decimal separator', async () => {
  const table = 'Date,Test,Result,Unit\n2026-03-13,Platelets,"250,000",/uL\n';
  expect(await read(table)).toMatchObject({ isRefused: true, items: [{ code: 'decimal-unclear' }] });
  const { records } = await read(table, { decimalMark: '.' });
  expect(records[0]?.resource['valueQuantity']).toMatchObject({ value: 250_000 });
});

it('gives a reading the same id as earlier releases did', async () => {
  const { records } = await read('Date,Parameter,Value (mmol/L)\n2026-03-13,Glucose,5.4\n');
  expect(records[0]?.resource['id']).toBe('r-1a6d88da83c5e6ad');
});

it('names the limit for a table with too many columns', async () => {
  const wide = new TextEncoder().encode(`Date,Pulse${',x'.repeat(1100)}\n`);
  await expect(importCsv([wide], { subject: 'Patient/1' }).next()).rejects.toMatchObject({
    code: 'too-large',
    facts: { columnsMax: 1024 },
  });
});
