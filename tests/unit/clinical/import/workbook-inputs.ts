import { strToU8, zipSync } from 'fflate';
import { csvText, type ImportTestCase } from './table-inputs.ts';

/** A text, or a number with its display format from `FORMATS`. */
type Cell = string | readonly [number, keyof typeof FORMATS];
const FORMATS = { plain: 0, day: 14, moment: 22, clock: 20, percent: 9, own: 164 } as const;

const sheetOf = (rows: readonly (readonly Cell[])[], merged: string): string => {
  const cellOf = (cell: Cell, place: string): string => {
    if (typeof cell === 'string' && cell.startsWith('='))
      return `<c r="${place}"><f>${cell.slice(1)}</f><v></v></c>`;
    if (typeof cell === 'string') return `<c r="${place}" t="inlineStr"><is><t>${cell}</t></is></c>`;
    return `<c r="${place}" s="${Object.keys(FORMATS).indexOf(cell[1])}"><v>${cell[0]}</v></c>`;
  };
  const body = rows.map((row, i) => {
    const cells = row.map((cell, k) => (cell === '' ? '' : cellOf(cell, `${'ABCDEFGH'[k]}${i + 1}`)));
    return cells.join('') === '' ? '' : `<row r="${i + 1}">${cells.join('')}</row>`;
  });
  return `<worksheet><sheetData>${body.join('')}</sheetData>${merged && `<mergeCells><mergeCell ref="${merged}"/></mergeCells>`}</worksheet>`;
};

/** A minimal workbook in Excel's format. */
export function workbook(
  sheets: Readonly<Record<string, readonly (readonly Cell[])[]>>,
  settings = '',
  { hidden = '', merged = '' } = {},
): Uint8Array {
  const names = Object.keys(sheets);
  const formats = Object.values(FORMATS).map((id) => `<xf numFmtId="${id}"/>`);
  const list = names.map(
    (name, i) =>
      `<sheet name="${name}" sheetId="${i + 1}" state="${name === hidden ? 'hidden' : 'visible'}" r:id="r${i}"/>`,
  );
  const targets = names.map(
    (_, i) => `<Relationship Id="r${i}" Type="x/worksheet" Target="worksheets/sheet${i}.xml"/>`,
  );
  const parts = {
    '[Content_Types].xml': '<Types/>',
    'xl/workbook.xml': `<workbook xmlns:r="r"><workbookPr ${settings}/><sheets>${list.join('')}</sheets></workbook>`,
    'xl/_rels/workbook.xml.rels': `<Relationships>${targets.join('')}<Relationship Id="s" Type="x/styles" Target="/xl/styles.xml"/></Relationships>`,
    'xl/styles.xml': `<styleSheet><numFmts><numFmt numFmtId="164" formatCode="[$-407]dd/mm/yyyy\\ hh:mm;@"/></numFmts><cellStyleXfs><xf numFmtId="22"/></cellStyleXfs><cellXfs>${formats.join('')}</cellXfs></styleSheet>`,
    ...Object.fromEntries(
      names.map((name, i) => [`xl/worksheets/sheet${i}.xml`, sheetOf(sheets[name] ?? [], merged)]),
    ),
  };
  return zipSync(Object.fromEntries(Object.entries(parts).map(([name, text]) => [name, strToU8(text)])));
}

export const PULSE_WORKBOOK = workbook({
  Pulse: [
    ['Date', 'Pulse'],
    [
      [40094, 'day'],
      [62, 'plain'],
    ],
  ],
});

const ZONE = ['--zone', 'Europe/Berlin'] as const;

/** Workbooks, and tables whose dates a spreadsheet left as numbers. */
export const WORKBOOK_INPUTS: readonly ImportTestCase[] = [
  {
    name: 'an Excel workbook with every kind of date',
    file: 'diary.xlsx',
    content: workbook({
      Diary: [
        ['My values'],
        [],
        ['Date', 'SYS', 'DIA', 'SpO2', 'Weight (kg)', 'Steps'],
        [
          [40094.3, 'moment'],
          [118, 'plain'],
          [74, 'plain'],
          [0.96, 'percent'],
          [64.299999999999997, 'plain'],
          '',
        ],
        [[40095, 'own'], '', '', '', [64.125, 'plain'], [11204, 'plain']],
      ],
    }),
    answers: ZONE,
    stored: [
      'Blood pressure 118/74 mmHg 2009-10-08T07:12:00+02:00',
      'Oxygen saturation 96 %',
      'Body weight 64.3 kg',
      'Body weight 64.13 kg 2009-10-09T00:00:00+02:00',
      'Steps 11204 steps',
    ],
  },
  {
    name: 'day and clock apart, in a workbook that counts from 1904',
    file: 'mac.xlsx',
    content: workbook(
      {
        Notes: [['Ask the doctor about the new cuff']],
        Pulse: [
          ['Date', 'Time', 'Pulse'],
          [
            [38632, 'day'],
            [0.3, 'clock'],
            [62, 'plain'],
          ],
          [
            [38633, 'plain'],
            [0.5, 'clock'],
            [64, 'plain'],
          ],
        ],
      },
      'date1904="1"',
    ),
    answers: ZONE,
    stored: ['Heart rate 62 2009-10-08T07:12:00+02:00', 'Heart rate 64 2009-10-09T12:00:00+02:00'],
    leftOut: ['Notes file-unknown'],
  },
  {
    name: 'a workbook that was cut off',
    file: 'diary.xlsx',
    content: workbook({ Diary: [['Date', 'Pulse']] }).slice(0, -40),
    stored: [],
    leftOut: ['file-damaged'],
  },
  {
    name: 'days as the numbers of a spreadsheet',
    file: 'weight.csv',
    content: csvText('Date,Weight (kg)', '40094,64.3', '40095.3,64.1'),
    stored: [],
    leftOut: ['Date date-number', 'nothing-found'],
  },
  {
    name: 'days as numbers whose first the person names',
    file: 'weight.csv',
    content: csvText('Date,Weight (kg)', '40094,64.3', '40095.3,64.1'),
    answers: [...ZONE, '--days-since', '1904'],
    stored: ['Body weight 64.3 kg 2013-10-09', 'Body weight 64.1 kg 2013-10-10T07:12:00+02:00'],
  },
  {
    name: 'a day of Google Fit, which stands in the name of its file',
    file: '2026-02-03.csv',
    content: csvText(
      'Start time,End time,Average heart rate (bpm),Step count',
      '07:00:00.000+01:00,07:15:00.000+01:00,71.2,911',
    ),
    stored: ['Steps 911 steps 2026-02-03T07:00:00+01:00'],
    leftOut: ['End time column-unknown', 'Average heart rate (bpm) column-summary'],
  },
];
