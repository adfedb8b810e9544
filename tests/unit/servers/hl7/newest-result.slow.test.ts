/** The newest result is the newest specimen's, and says what it is. */
import { describe, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { ENGLISH_DISPLAY_MESSAGES, patientSummaryLines, resourceListLines } from '#client/clinical';
import { loincCodesOf } from '../../../../client/clinical/codes/standard-codes.ts';
import { releasedClient } from '../../../support/released-programs.ts';
import { openScene } from '../../sdk/withholding/scene.ts';
import { filed, type FiledChart } from './filed-chart.ts';
import { hl7Time, message, msh, obr, obx, pid, segment, type Fields } from './messages.ts';

const day = (n: number, hour = 8): string => hl7Time(Date.UTC(2026, 0, n, hour));
const report = (order: Fields, ...segments: string[]): string =>
  message(msh({ 10: order[3] ?? '1' }), pid(), obr(order), ...segments);
const platelets = (value: string, more: Fields = {}): string =>
  obx({ 3: '777-3^Platelets^LN', 5: value, 6: '10*9/L', ...more });
const text = (value: string, more: Fields = {}): string =>
  obx({ 2: 'ST', 3: 'RES^Result', 5: value, 6: '', ...more });
const listed = (chart: FiledChart): string =>
  resourceListLines(chart.context, ENGLISH_DISPLAY_MESSAGES).join('\n');
const TABLE = String.raw`\.ti12\1)\.sk4\2)\.br\Amoxicillin R\.sk5\S\.br\Gentamicin\.sk8\S`;

describe('a slow report', () => {
  const newer = report({ 3: 'B', 7: day(16) }, platelets('18'));
  const late = { 14: day(18) };
  it.each([
    ['at the time of its report', report({ 7: day(12), 22: day(18) }, platelets('210', late))],
    ['after its receipt', report({ 7: day(12), 14: day(12, 10) }, platelets('210', late))],
    [
      'after the receipt in SPM',
      report({ 7: day(12) }, platelets('210', late), segment('SPM', { 18: day(13) })),
    ],
    ['with only a day of collection', report({ 7: '20260112', 22: day(18) }, platelets('210', late))],
    [
      'with a time of analysis',
      report({ 7: day(12), 22: day(18) }, platelets('210', { ...late, 19: day(17) })),
    ],
  ])('does not displace a later specimen when it is timed %s', (_, older) => {
    for (const chart of [filed(older, newer), filed(newer, older)])
      expect(chart.latest).toEqual(['Platelets: 18 ×10⁹/L']);
  });

  it('keeps a time that may be a later collection under a standing order', () => {
    const standing = report({ 7: day(12), 22: day(18, 10) }, platelets('210', late));
    expect(filed(standing, newer).latest).toEqual(['Platelets: 210 ×10⁹/L']);
  });
});

describe('a result in words', () => {
  const CULTURE = { 2: 'ST', 3: '600-7^Bacteria identified in Blood by Culture^LN', 6: '' };
  const words = (value: string, more: Fields = {}): Fields => ({ 2: 'ST', 5: value, 6: '', ...more });
  const culture = (value: string, more: Fields = {}): Fields => ({ ...CULTURE, 5: value, ...more });
  const [AUREUS, STERILE] = [culture('Staphylococcus aureus', { 8: 'A' }), culture('No growth')];
  const coded = (value: string): Fields => culture(value, { 2: 'CWE' });
  /** Files one order for each result, this many hours after the one before. */
  const series = (hours: number, ...results: Fields[]): FiledChart =>
    filed(...results.map((one, i) => report({ 3: `S${i}`, 4: 'X^Sample', 7: day(2, i * hours) }, obx(one))));
  const summary = ({ context }: FiledChart): string =>
    patientSummaryLines(context, ENGLISH_DISPLAY_MESSAGES).join('\n');

  it.each([
    ['a second set', [AUREUS, STERILE], 'aureus'],
    ['a third set', [AUREUS, STERILE, STERILE], 'aureus'],
    ['a set that is not flagged', [culture('VRE'), STERILE], 'VRE'],
    ['a coded set', [coded('3092008^^SCT'), coded('264868006^^SCT')], '3092008'],
    ['a final set after a preliminary one', [{ ...AUREUS, 11: 'P' }, STERILE], 'aureus'],
    [
      'two preliminary sets',
      [
        { ...AUREUS, 11: 'P' },
        { ...STERILE, 11: 'P' },
      ],
      'aureus',
    ],
    ['a haemolysed sample', [{ 5: '6.8' }, words('Haemolysed')], '6.8'],
    ['two failed samples', [{ 5: '6.8' }, words('Clotted'), words('QNS')], '6.8'],
  ])('hides no other answer of the same days: %s', (_, results, answer) => {
    const chart = series(1, ...results);
    for (const shown of [chart.latest.join(), summary(chart)]) expect(shown).toContain(answer);
  });

  it.each([
    ['a number by a number', 1, [{ 5: '6.8' }, { 5: '4.4' }], '6.8'],
    ['a number by one that was sent as a text', 1, [{ 5: '6.8' }, words('4.4 mmol/L')], '6.8'],
    [
      'a number by the repeat before a failed sample',
      1,
      [{ 5: '6.8' }, { 5: '4.4' }, words('Clotted')],
      '6.8',
    ],
    ['a failed sample by its repeat', 1, [words('Haemolysed'), { 5: '4.4' }], 'Haemolysed'],
    ['an infection that has cleared', 96, [AUREUS, STERILE], 'aureus'],
    ['an old number by a denial', 96, [culture('2400000', { 2: 'NM' }), culture('Not detected')], '2400000'],
  ])('still replaces %s', (_, hours, results, answer) => {
    const chart = series(hours, ...results);
    for (const shown of [chart.latest.join(), summary(chart)]) expect(shown).not.toContain(answer);
  });

  it('is summarised once, after the finding and with the name of its report', () => {
    const lines = summary(series(1, AUREUS, STERILE, STERILE))
      .split('\n')
      .filter((line) => line.includes('Bacteria'));
    expect(lines).toEqual([
      expect.stringMatching(/Sample.*aureus/),
      expect.stringMatching(/Sample.*No growth/),
    ]);
  });

  it('leaves no older pregnancy test among the results', () => {
    const test = (value: string): Fields => words(value, { 3: '2106-3^Pregnancy test^LN' });
    expect(summary(series(21 * 24, test('Positive'), test('Negative')))).not.toContain('Positive');
  });
});

it('names a generic result by its report, and replaces it only by the same test', () => {
  const chart = filed(
    report({ 3: 'A', 4: 'CDT^C. difficile toxin', 7: day(16) }, text('Positive')),
    report({ 3: 'B', 4: 'NOR^Norovirus PCR', 7: day(14) }, text('Positive')),
    report({ 3: 'C', 4: 'NOR^Norovirus PCR', 7: day(18) }, text('Negative')),
    report({ 3: 'D', 4: 'X1^Anti-Xa', 7: day(18) }, text('0.4', { 2: 'NM' })),
    report({ 3: 'E', 4: 'X2^Tacrolimus', 7: day(19) }, text('8', { 2: 'NM' })),
    report({ 3: 'F', 4: 'U^Urinalysis', 7: day(18) }, text('Red', { 3: 'COL^Colour' })),
    report({ 3: 'G', 4: 'S^Semen analysis', 7: day(19) }, text('White', { 3: 'COL^Colour' })),
  );
  expect(chart.latest).toEqual([
    'Colour (Semen analysis): White',
    'Colour (urinalysis): Red',
    'Result (Anti-Xa): 0.4',
    'Result (C. difficile toxin): Positive',
    'Result (Norovirus PCR): Negative',
    'Result (Tacrolimus): 8',
  ]);
});

it.each([
  [
    'spaces',
    [text(String.raw`            1)    2)\.br\Amoxicillin R     S\.br\Gentamicin        S`, { 2: 'FT' })],
  ],
  ['formatting commands', [text(TABLE, { 2: 'FT' })]],
  [
    'notes',
    [
      text('Growth'),
      ...['            1)    2)', 'Amoxicillin R     S', 'Gentamicin        S'].map(
        (line) => `NTE|||${line}`,
      ),
    ],
  ],
])('keeps the columns of a table in %s', (_, segments) => {
  const lines = listed(filed(report({}, ...segments)))
    .split('\n')
    .slice(-12);
  const row = lines.findLastIndex((line) => line.includes('Gentamicin'));
  expect(lines[row].indexOf('S')).toBe(lines[row - 2].indexOf('2)'));
});

it.each([
  ['2823-3^Potassium', true],
  ['2823-3^Potassium [Moles/volume] in Serum or Plasma', true],
  ['777-3^Platelets [#/volume] in Blood by Automated count', true],
  ['K^K^L^2823-3^Potassium SerPl-sCnc', true],
  ['8867-4^Heart rate', true],
  ['2823-4^Potassium', false],
  ['2823-3^Sodium', false],
  ['2823-3^Urine potassium', false],
  ['2828-2^Potassium', false],
  ['2823-3', false],
  ['2823-3^Potassium^L', false],
])('takes %s for a LOINC code: %s', (code, isLoinc) => {
  const [result] = filed(report({}, obx({ 3: code }))).ofType('Observation');
  expect(loincCodesOf(result['code'])).toHaveLength(Number(isLoinc));
});

describe('messages that an earlier release stored', () => {
  /** Each result is urgent, and is read differently today. */
  const sent = (control: string, nowMs: number, value = '7.4'): string => {
    const [collected, reported] = [`${hl7Time(nowMs - 4 * 86_400_000)}+0000`, `${hl7Time(nowMs)}+0000`];
    return message(
      msh({ 7: reported, 10: control }),
      'PID|1||77^^^NORTH^MR||Example^pat||19610412|F',
      obr({ 7: collected, 22: reported }),
      platelets('8', { 14: reported }),
      obx({ 3: '2823-3^Potassium', 5: value }),
      text(TABLE, { 2: 'FT', 8: 'AA' }),
    );
  };

  it('add no result or alert after 0.5.0 imported them', async () => {
    using scene = await openScene();
    const { world, patient, alice, doctors } = scene;
    const nowMs = world.now;
    const state = async () => ({
      results: (await doctors.search({ type: 'Observation' })).entries.map(({ id }) => toHex(id)).toSorted(),
      alerts: (await alice.alerts.list({ patient })).alerts.flatMap(({ hits }) => hits).length,
    });
    await (
      await releasedClient('0.5.0', world, 'alice')
    )
      .chart({ patient })
      .import(Buffer.from(sent('1', nowMs)));
    const before = await state();
    expect(before.alerts).toBeGreaterThan(1);
    expect(await doctors.import(Buffer.from(sent('1', nowMs)))).toMatchObject({ stored: 0 });
    await doctors.import(Buffer.from(sent('2', nowMs)));
    expect(await state()).toEqual(before);
    expect(await doctors.import(Buffer.from(sent('3', nowMs, '7.9')))).toMatchObject({ urgent: 1 });
  });

  it('join the trend of a later result whose LOINC code is accepted', () => {
    const chart = filed(
      report({ 3: 'A', 7: day(10) }, obx({ 3: '2823-3^Potassium^L', 5: '5.0' })),
      report({ 3: 'B', 7: day(11) }, obx({ 3: '2823-3^Potassium' })),
    );
    expect(chart.latest).toEqual(['Potassium: 4.1 mmol/L']);
  });
});
