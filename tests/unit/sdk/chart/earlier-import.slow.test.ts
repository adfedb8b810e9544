import { inspect } from 'node:util';
import { describe, expect, it } from 'vitest';
import { DAY_MS } from '#base';
import { fromHex, toHex, utf8 } from '#crypto';
import { CATEGORIES, type AlikeRowsError } from '#client/clinical';
import type { Chart, ImportOptions, PhrClient } from '#client/sdk';
import { releasedClientOf } from '../../../support/released-programs.ts';
import { everyNth } from '../../../tier.ts';
import { openClinic } from '../support/clinic.ts';

const DIARY = utf8(
  'Date,Weight (kg),Beats\n2026-03-01 08:00,70,61\n2026-03-02 08:00,71,62\n2026-03-03 08:00,72,63\n2026-03-04 08:00,73,64\n',
);
const ZONES = { east: '+09:00', west: '-05:00' };
const inZone = (side: keyof typeof ZONES): ImportOptions => ({ zone: ZONES[side] });

async function readings(client: PhrClient, chart: Chart) {
  const { entries } = await chart.search({ type: 'Observation' });
  const { all } = await client.records.marks({ patient: client.keys.id });
  const listed = entries.map((entry) => {
    const { value } = entry.resource['valueQuantity'] as { value: number };
    const side = String(entry.resource['effectiveDateTime']).endsWith(ZONES.east) ? 'east' : 'west';
    return { entry, text: `${value} ${side}${all.has(toHex(entry.id)) ? ' withheld' : ''}` };
  });
  return listed.toSorted((a, b) => a.text.localeCompare(b.text));
}

/** Imports the diary in the wrong zone, erases its second weight and withholds its third. */
async function setUp() {
  const { maria } = await openClinic();
  const chart = maria.chart();
  await chart.import(DIARY, inZone('east'));
  const [, second, third] = await readings(maria, chart);
  await chart.erase(second.entry);
  await chart.withhold(third.entry);
  const texts = async (): Promise<string[]> => (await readings(maria, chart)).map(({ text }) => text);
  return { chart, texts };
}

it('stops a table that its last import read in another way, and stores nothing', async () => {
  const { chart, texts } = await setUp();
  await expect(chart.import(DIARY, inZone('west'))).rejects.toMatchObject({ code: 'read-differently' });
  expect(await texts()).toEqual(['70 east', '72 east withheld', '73 east']);
});

it('adds a column that is named later, which changes no earlier reading', async () => {
  const { chart } = await setUp();
  const report = await chart.import(DIARY, { ...inZone('east'), columns: { Beats: 'heart rate' } });
  expect(report).toMatchObject({ stored: 4, alreadyPresent: 4 });
});

it.each(['east', 'west'] as const)(
  'keeps an erasure and a withholding through an undo, and imports in the %s',
  async (side) => {
    const { chart, texts } = await setUp();
    const expected = [`70 ${side}`, `72 ${side} withheld`, `73 ${side}`];
    await chart.undoImport();
    await chart.import(DIARY, inZone(side));
    expect(await texts()).toEqual(expected);
    expect(await chart.import(DIARY, inZone(side))).toMatchObject({ stored: 0 });
    await chart.undoImport();
    await chart.import(DIARY, inZone(side));
    expect(await texts()).toEqual(expected);
  },
);

it('keeps them too if both readings of the table are wanted', async () => {
  const { chart, texts } = await setUp();
  const report = await chart.import(DIARY, { ...inZone('west'), keepsEarlier: true });
  expect(report.skipped).toContainEqual({ line: 3, code: 'erased-before' });
  expect((await texts()).filter((text) => text.includes('west'))).toEqual([
    '70 west',
    '72 west withheld',
    '73 west',
  ]);
});

it('leaves out every reading that may be the erased one if their number has changed, until told otherwise', async () => {
  const { chart, texts } = await setUp();
  const options = { ...inZone('west'), columns: { Beats: 'heart rate' } };
  await chart.undoImport();
  const report = await chart.import(DIARY, options);
  expect(report.stored + (report.rejectedByCode['erased-before'] ?? 0)).toBe(8);
  expect((await texts()).join()).not.toMatch(/71 west|72 west(?! withheld)/);
  await chart.import(DIARY, { ...options, isRestoring: true });
  expect(await texts()).toHaveLength(8);
});

it('applies no decision to another file that takes the place of an undone one', async () => {
  const { maria } = await openClinic();
  const chart = maria.chart();
  const lines: string[] = [];
  const journal = { read: () => lines, append: (more: readonly string[]) => void lines.push(...more) };
  await chart.import(DIARY, { ...inZone('west'), journal });
  await chart.erase((await readings(maria, chart))[0].entry);
  await chart.undoImport({ journal });
  const other = utf8('Date,Pulse\n2026-04-01,60\n2026-04-02,61\n');
  expect(await chart.import(other, { journal })).toMatchObject({ stored: 2 });
});

it('replaces what release 0.10.0 misread, without the result that the patient has erased', async () => {
  const { network, maria } = await openClinic();
  const table = utf8(
    'Date,Test,Result (old),Value,Unit\n2026-03-01,Sodium,130,140,mmol/L\n2026-03-01,Potassium,3,4,mmol/L\n',
  );
  const lines: string[] = [];
  const journal = { read: () => lines, append: (more: readonly string[]) => void lines.push(...more) };
  await (await releasedClientOf('0.10.0', network, maria.keys)).chart().import(table, { journal });
  const chart = maria.chart();
  const values = async (): Promise<number[]> =>
    (await readings(maria, chart)).map(({ text }) => Number.parseInt(text));
  expect(await values()).toEqual([130, 3]);
  await chart.erase((await readings(maria, chart))[0].entry);

  await expect(chart.import(table, { journal })).rejects.toMatchObject({ code: 'table-unclear' });
  const options = { journal, columns: { 'Result (old)': 'ignore', Value: 'value' } };
  await expect(chart.import(table, options)).rejects.toMatchObject({ code: 'read-differently' });
  await chart.undoImport({ journal });
  await chart.import(table, options);
  expect(await values()).toEqual([4]);
});

const newJournal = () => {
  const lines: string[] = [];
  return { read: () => lines, append: (more: readonly string[]) => void lines.push(...more) };
};
const EDITED = utf8(new TextDecoder().decode(DIARY).replace('Beats', 'Remark'));

it('stops an edited table too, and keeps its decisions through the undo', async () => {
  const { maria } = await openClinic();
  const [chart, journal] = [maria.chart(), newJournal()];
  await chart.import(DIARY, { ...inZone('east'), journal });
  await chart.erase((await readings(maria, chart))[1].entry);
  const again = () => chart.import(EDITED, { ...inZone('west'), columns: { Remark: 'ignore' }, journal });
  await expect(again()).rejects.toMatchObject({ code: 'read-differently' });
  expect(await chart.undoImport({ journal })).toMatchObject({ erased: 3, earlierImports: 0 });
  await again();
  expect((await readings(maria, chart)).map(({ text }) => text)).toEqual(['70 west', '72 west', '73 west']);
});

it('stops a table whose earlier import has another journal, but no other day’s or device’s readings', async () => {
  const { chart } = await setUp();
  const store = (table: Uint8Array, more: ImportOptions) =>
    chart.import(table, { ...more, journal: newJournal() });
  await expect(store(DIARY, inZone('west'))).rejects.toMatchObject({ code: 'resembles-stored' });
  for (const rows of [
    '2026-03-01 08:00,69.5\n2026-03-04 08:00,72.5',
    '2026-03-05 08:00,70\n2026-03-06 08:00,73',
  ])
    expect(await store(utf8(`Date,Weight (kg)\n${rows}\n`), inZone('east'))).toMatchObject({ stored: 2 });
  expect(await store(DIARY, { ...inZone('west'), keepsEarlier: true })).toMatchObject({
    stored: 3,
    rejectedByCode: { 'erased-before': 1 },
  });
});

it('stops a renamed table whose values end in a zero', async () => {
  const chart = (await openClinic()).maria.chart();
  const table = utf8('Date,Weight (kg)\n2026-03-01 08:00,70.0\n2026-03-02 08:00,71.0\n');
  await chart.import(table, { ...inZone('east'), journal: newJournal() });
  await expect(chart.import(table, { ...inZone('west'), journal: newJournal() })).rejects.toMatchObject({
    code: 'resembles-stored',
  });
});

it('stops a table in a folder with documents', async () => {
  const chart = (await openClinic()).maria.chart();
  const files = [new File([DIARY], 'diary.csv'), new File([new Uint8Array(9)], 'scan.bin')];
  const folder = { files: files.map((file) => ({ path: file.name, file })) };
  await chart.import(folder, inZone('east'));
  await expect(chart.import(folder, inZone('west'))).rejects.toMatchObject({ code: 'read-differently' });
  expect(await chart.import(folder, { ...inZone('east'), columns: { Beats: 'heart rate' } })).toMatchObject({
    stored: 4,
  });
});

it('does not stop the second sample of a day', async () => {
  const chart = (await openClinic()).maria.chart();
  const sample = (potassium: number, sodium: number): Uint8Array =>
    utf8(
      `Date,Test,Result,Unit\n2026-03-01,Potassium,${potassium},mmol/L\n2026-03-01,Sodium,${sodium},mmol/L\n`,
    );
  await chart.import(sample(4.6, 139));
  expect(await chart.import(sample(7.1, 134))).toMatchObject({ stored: 2 });
});

describe('a misread table that comes back under another name, with another journal', () => {
  const rows = (head: string, ...lines: string[]): string => [head, ...lines].join('\n');
  const weights = (head: string, dateOf: (day: number) => string): string =>
    rows(head, ...[1, 2, 3].map((day) => `${dateOf(day)},${100 + day}`));
  const timed = weights('Date,Weight (kg)', (day) => `2026-03-0${day} 08:00`);
  const open = weights('Date,Weight (kg)', (day) => `0${day}/04/2026`);
  const bare = weights('Date,Weight', (day) => `2026-03-0${day}`);
  const results = (...values: string[]): string[] =>
    ['HIV', 'Lipase', 'TSH'].map((test, i) => `2026-03-01,${test},${values[i]}`);
  const two = rows('Date,Test,Result (old),Value', ...results('reactive,pending', '30,31', '3,4'));
  const words = results('reactive', '30', '3');
  const marked = rows('Date,Test,Result', ...results('"1,125"', '"2,250"', '"3,500"'));

  const MISREADINGS: [string, string, ImportOptions, string, ImportOptions][] = [
    ['zone', timed, inZone('east'), timed, inZone('west')],
    ['unit', bare, { units: [{ unit: 'kg' }] }, bare.replace('Weight', 'Weight (lb)'), {}],
    ['decimal mark', marked, { decimalMark: '.' }, marked, { decimalMark: ',' }],
    [
      'specimen',
      rows('Date,Test,Result', ...words),
      {},
      rows('Date,Test,Result,Specimen', ...words.map((line) => `${line},CSF`)),
      {},
    ],
    [
      'column',
      two,
      { columns: { 'Result (old)': 'value', Value: 'ignore' } },
      two,
      { columns: { 'Result (old)': 'ignore', Value: 'value' } },
    ],
  ];

  const yearless = weights('Date,Weight (kg)', (day) => `${day} March`);
  const plain = weights('Date,Weight (kg)', (day) => `2026-03-0${day}`);
  const unnamed = plain.replace('Weight (kg)', 'Reading');
  const twoDates = weights('Date,Seen,Weight (kg)', (day) => `2026-03-0${day},2${day}/05/2026 09:00`);
  const serial = weights('Date,Seen,Weight (kg)', (day) => `4400${day},4410${day}`);
  const twoDays = weights('Date,Seen,Weight (kg)', (day) => `${day} March,2${day} May`);
  const bySeen = { columns: { Date: 'ignore', Seen: 'time' } };
  const byDate = { columns: { Seen: 'ignore' } };
  const named = rows('Date,Test,Result', ...words);
  /** These may also be chance. The last member says whether the earlier rows stop the import while they are stored. */
  const DOUBTFUL: [string, string, ImportOptions, string, ImportOptions, boolean][] = [
    [
      'order of dates',
      open,
      { dateOrder: 'mdy' },
      weights('Day,Weight (kg)', (d) => `2026-04-0${d}`),
      {},
      true,
    ],
    [
      'measure',
      timed.replace('Weight (kg)', 'Reading'),
      { zone: 'UTC', columns: { Reading: 'heart rate' } },
      timed,
      { zone: 'UTC' },
      true,
    ],
    ['year', yearless, { year: 2025 }, yearless, { year: 2026 }, false],
    ['year, which the file now states', yearless, { year: 2025 }, plain, {}, false],
    ['epoch', serial, { ...byDate, daysSince: 1904 }, serial, { ...byDate, daysSince: 1900 }, false],
    ['column of dates', twoDates, { ...bySeen, zone: 'UTC' }, twoDates, byDate, false],
    [
      'column of serial dates',
      serial,
      { ...bySeen, daysSince: 1900 },
      serial,
      { ...byDate, daysSince: 1900 },
      false,
    ],
    [
      'column of dates without years',
      twoDays,
      { ...bySeen, year: 2026 },
      twoDays,
      { ...byDate, year: 2026 },
      false,
    ],
    ['measure, without a time', unnamed, { columns: { Reading: 'heart rate' } }, plain, {}, false],
    [
      'measure and unit',
      plain.replace('kg', 'lb'),
      {},
      unnamed,
      { columns: { Reading: 'heart rate' } },
      false,
    ],
    ['test', named, {}, named.replaceAll(/HIV|Lipase|TSH/g, 'Other $&'), {}, false],
  ];

  /** Imports a table of three readings, erases the first and withholds the second. */
  async function misread(table: string, answers: ImportOptions, way?: '0.10.0' | 'later') {
    const { network, maria, bob } = await openClinic();
    const [chart, journal] = [maria.chart(), newJournal()];
    const importer = way === '0.10.0' ? (await releasedClientOf(way, network, maria.keys)).chart() : chart;
    await importer.import(new File([table], 'first.csv'), { ...answers, journal });
    const listed = async (reader: Chart): Promise<string[]> =>
      (await reader.search({ type: 'Observation' })).entries.map(({ id }) => toHex(id));
    const stored = await listed(chart);
    const [first, second] = journal.read().filter((line) => stored.includes(line));
    if (way === 'later') await maria.erasure.erase(maria.keys.id, [fromHex(first)], { summary: way });
    else await chart.erase(fromHex(first));
    await chart.withhold(fromHex(second));
    const terms = { delegate: bob.keys.id, categories: CATEGORIES, expiresAtMs: network.timeMs + DAY_MS };
    const share = () => network.client(maria.keys).chart().share(terms);
    return {
      undo: () => chart.undoImport({ journal }),
      again: (edited: string, options: ImportOptions) =>
        network
          .client(maria.keys)
          .chart()
          .import(new File([edited], 'second.csv'), { ...options, journal: newJournal() }),
      counts: async () => ({
        own: (await listed(network.client(maria.keys).chart())).length,
        shared: (await listed(network.client(bob.keys).chart({ grant: (await share()).grant }))).length,
      }),
    };
  }

  it.each(everyNth(3, MISREADINGS))(
    'is stopped, and keeps its decisions through the undo, if it had the wrong %s',
    async (_, table, wrong, edited, right) => {
      const { undo, again, counts } = await misread(table, wrong);
      await expect(again(edited, right)).rejects.toMatchObject({ code: 'resembles-stored' });
      await undo();
      const { skipped } = await again(edited, right);
      expect(skipped.filter(({ code }) => code === 'erased-before')).toMatchObject([{ line: 2 }]);
      expect(await counts()).toEqual({ own: 2, shared: 1 });
      expect(await again(edited, right)).toMatchObject({ stored: 0 });
      await again(edited, { ...right, isRestoring: true });
      expect(await counts()).toEqual({ own: 3, shared: 2 });
    },
  );

  it.each(everyNth(4, DOUBTFUL))(
    'asks, and then keeps its decisions, if it had the wrong %s',
    async (_, table, wrong, edited, right, isStopped) => {
      const { undo, again, counts } = await misread(table, wrong);
      const question = { code: 'resembles-removed', facts: { lines: '2, 3' } };
      await expect(again(edited, right)).rejects.toMatchObject(
        isStopped ? { code: 'resembles-stored' } : question,
      );
      await undo();
      await expect(again(edited, right)).rejects.toMatchObject(question);
      const { skipped } = await again(edited, { ...right, alikeRows: 'same' });
      expect(skipped.filter(({ code }) => code === 'erased-before')).toMatchObject([{ line: 2 }]);
      expect(await counts()).toEqual({ own: 2, shared: 1 });
      expect(await again(edited, right)).toMatchObject({ stored: 0 });
      await again(edited, { ...right, isRestoring: true });
      expect(await counts()).toEqual({ own: 3, shared: 2 });
    },
  );

  it('stores and shares such rows if they are new readings, and does not ask again', async () => {
    const { again, counts } = await misread(yearless, { year: 2025 });
    expect(await again(plain, { alikeRows: 'new' })).toMatchObject({ stored: 3 });
    expect(await again(plain, {})).toMatchObject({ stored: 0 });
    expect(await counts()).toEqual({ own: 5, shared: 4 });
  });

  it('asks nothing about readings that were taken after the decided ones were stored', async () => {
    const december = (year: number): string => weights('Date,Weight (kg)', (day) => `${year}-12-0${day}`);
    const { again } = await misread(december(2025), {});
    expect(await again(december(2026), {})).toMatchObject({ stored: 3 });
    await expect(again(december(2024), {})).rejects.toMatchObject({ code: 'resembles-removed' });
  });

  it('asks if a file without years is now given a year after that', async () => {
    const december = yearless.replaceAll('March', 'December');
    const { again } = await misread(december, { year: 2025 });
    await expect(again(december, { year: 2026 })).rejects.toMatchObject({ code: 'resembles-removed' });
  });

  const panel = rows(
    'Date,Test,Result',
    ...['HIV', 'HBs', 'Syphilis'].map((test) => `2026-03-01,${test},negative`),
  );

  it('asks about a renamed test, although the file still has another withheld one with its result', async () => {
    const chart = (await openClinic()).maria.chart();
    await chart.import(new File([panel], 'first.csv'), { journal: newJournal() });
    for (const entry of (await chart.search({ type: 'Observation' })).entries) await chart.withhold(entry);
    const edited = new File([panel.replace('HBs', 'Hepatitis B')], 'second.csv');
    await expect(chart.import(edited, { journal: newJournal() })).rejects.toMatchObject({
      facts: { lines: '3' },
    });
  });

  it('asks nothing about equal results if the journal tells them apart', async () => {
    const chart = (await openClinic()).maria.chart();
    await chart.import(utf8(panel));
    await chart.erase((await chart.search({ type: 'Observation' })).entries[0]);
    await chart.undoImport();
    expect(await chart.import(utf8(panel))).toMatchObject({ stored: 2 });
  });

  it('lists the doubtful rows of the whole file at once', async () => {
    const { again } = await misread(yearless, { year: 2025 });
    const others = Array.from({ length: 300 }, (_, i) => `2026-02-01,${40 + i / 10}`);
    const table = rows('Date,Weight (kg)', '2026-03-01,101', ...others, '2026-03-02,102');
    await expect(again(table, { repeats: 'keep' })).rejects.toMatchObject({ facts: { lines: '2, 303' } });
  });

  it("names the files of a folder's doubtful rows", async () => {
    const chart = (await openClinic()).maria.chart();
    await chart.import(utf8(yearless), { year: 2025 });
    await chart.erase((await chart.search({ type: 'Observation' })).entries[0]);
    const files = Object.entries({ 'a.csv': 'Date,Pulse\n2026-01-05,60', 'b.csv': plain }).map(
      ([path, text]) => ({ path, file: new File([text], path) }),
    );
    const error = (await chart.import({ files }).catch((thrown: unknown) => thrown)) as AlikeRowsError;
    expect(error.places()).toMatch(/^\d \(b\.csv\)$/);
    expect(inspect(error)).not.toContain('b.csv');
  });

  it('keeps out a row that a program erased without waiting for the summary', async () => {
    const { undo, again, counts } = await misread(timed, inZone('east'), 'later');
    await undo();
    await again(timed, inZone('west'));
    expect(await counts()).toEqual({ own: 2, shared: 1 });
  });

  it('keeps them if both readings are wanted, and if 0.10.0 made the first', async () => {
    const { again, counts } = await misread(timed, inZone('east'), '0.10.0');
    await again(timed, { ...inZone('west'), keepsEarlier: true });
    expect(await counts()).toEqual({ own: 4, shared: 2 });
  });

  it('is stopped if only one of many rows was misread', async () => {
    const chart = (await openClinic()).maria.chart();
    const others = Array.from({ length: 140 }, (_, i) => `2026-03-01,Test ${i},${i}`);
    const table = utf8(rows('Date,Test,Result', ...others.toSpliced(70, 0, '2026-03-01,TSH,"1,125"')));
    await chart.import(table, { decimalMark: '.', journal: newJournal() });
    await expect(chart.import(table, { decimalMark: ',', journal: newJournal() })).rejects.toMatchObject({
      code: 'resembles-stored',
    });
  });

  it('takes no other reading for the erased or the withheld one', async () => {
    const diary = rows('Date,Weight (kg)', '2026-03-04,70', '2026-03-05,71', '2026-03-06,72');
    const { again, counts } = await misread(diary, {});
    // The same values on days that could be exchanged, another value of one day, and another measure.
    expect(await again(rows(diary, '2026-04-03,70', '2026-05-03,71'), {})).toMatchObject({ stored: 2 });
    const other = 'Date,Weight (kg),Pulse\n2026-03-04,70.5,70';
    await expect(again(other, {})).rejects.toMatchObject({ code: 'resembles-removed' });
    expect(await again(other, { alikeRows: 'new' })).toMatchObject({ stored: 2 });
    expect(await counts()).toEqual({ own: 6, shared: 5 });
  });
});
