import { expect, it } from 'vitest';
import { toHex, utf8 } from '#crypto';
import type { Chart, ImportOptions, PhrClient } from '#client/sdk';
import { releasedClientOf } from '../../../support/released-programs.ts';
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
  expect(await store(DIARY, { ...inZone('west'), keepsEarlier: true })).toMatchObject({ stored: 4 });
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
