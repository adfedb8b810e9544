import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { Options } from '#cli';
import { CodedError } from '#base';
import { importFilesAs } from '../../../cli/commands/import/import-files.ts';
import { listImportInputs } from '../../../cli/commands/import/input-files.ts';
import { parseImportOptions } from '../../../cli/commands/import/options.ts';
import { optionFor } from '../../../cli/commands/import/questions.ts';
import { openClinic, registerAndApprove } from '../sdk/support/clinic.ts';

type Flags = Record<string, string | string[] | boolean>;

const csv = (...rows: string[]): string => `${rows.join('\n')}\n`;

async function setUp() {
  const cwd = mkdtempSync(join(tmpdir(), 'phr-mapping-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const { network } = await openClinic();
  const profile = { given: 'Maria', family: 'Rossi', birthDate: '1961-04-12' };
  const maria = await registerAndApprove(network, 'rossi', 'patient', 0, profile);
  const write = (name: string, content: string | Uint8Array): void => {
    mkdirSync(dirname(join(cwd, name)), { recursive: true });
    writeFileSync(join(cwd, name), content);
  };
  /** Runs `phr import`, at a terminal if there are replies. Enter answers any further question. */
  const run = async (name: string, { replies, ...flags }: Flags & { replies?: string[] } = {}) => {
    let text = '';
    const print = (more: string): void => void (text += more);
    const ask = (prompt: string): Promise<string> => {
      print(`${prompt}\n`);
      return Promise.resolve(replies?.shift() ?? '');
    };
    const { signal } = new AbortController();
    const io = { out: print, err: print, cwd, stateDir: join(cwd, 'state'), signal, ...(replies && { ask }) };
    const options = new Options(flags, cwd);
    const files = await listImportInputs(cwd, [name]);
    const outcome = await importFilesAs(
      { options, positionals: [name], io },
      maria,
      files,
      parseImportOptions(options),
    ).catch((error: unknown) => (error instanceof CodedError ? String(error.code) : Promise.reject(error)));
    return { outcome, text };
  };
  const values = async (): Promise<number[]> => {
    const { entries } = await maria.chart().search({ type: 'Observation' });
    const quantities = entries.map(({ resource }) => resource['valueQuantity'] as { value: number });
    return quantities.map(({ value }) => value).toSorted((a, b) => a - b);
  };
  return { maria, write, run, values };
}

it('shows the cells of a table without headings, and takes its columns and unit', async () => {
  const { write, run, values } = await setUp();
  write('scale.csv', csv('2026-03-01,70.5', '2026-03-02,71.5'));
  const { outcome, text } = await run('scale.csv', { replies: ['1=time, 2=weight', 'kg'] });
  expect(text).toMatch(/2 +#2 +70\.5 \| 71\.5/);
  expect([outcome, await values()]).toEqual([0, [70.5, 71.5]]);
});

it('asks for an encoding and a year, with proposals', async () => {
  const { write, run, values } = await setUp();
  write('tag.csv', Buffer.from(csv('Datum;Körpergewicht (kg)', '28.03.;70,5'), 'latin1'));
  const { text } = await run('tag.csv', { replies: ['', '2025'] });
  expect(text).toContain('Enter for windows-1252');
  expect(text).toContain('2025-03-28');
  expect(await values()).toEqual([70.5]);
});

it('names a further column at the confirmation', async () => {
  const { write, run, values } = await setUp();
  write('a.csv', csv('Date,Weight (kg),Beats', '2026-03-01,70,61'));
  await run('a.csv', { replies: ['c', '3=heart rate'] });
  expect(await values()).toEqual([61, 70]);
});

it('keeps a table as a document, which can be undone', async () => {
  const { maria, write, run } = await setUp();
  const documents = async () => (await maria.chart().search({ type: 'DocumentReference' })).entries;
  write('list.csv', csv('2026-03-01,70.5', '2026-03-02,71.5'));
  await run('list.csv', { replies: ['document'] });
  expect(await documents()).toHaveLength(1);
  await run('list.csv', { undo: true });
  expect(await documents()).toEqual([]);
});

it('names the file of a nightly folder that has open questions, imports the others, and fails', async () => {
  const { write, run, values } = await setUp();
  write('in/a.csv', csv('Date,Pulse,Weight', '2026-03-01,61,70'));
  write('in/b.csv', csv('2026-03-01,99', '2026-03-02,98'));
  write('in/c.csv', csv('Date,Pulse', '2026-03-05,65'));
  const { outcome, text } = await run('in');
  expect([outcome, await values()]).toEqual([1, [61, 65]]);
  expect(text).toMatch(/in\/a\.csv has open questions[^]*--unit "Weight=kg" or --unit "Weight=lb"/);
  expect(text).toMatch(/in\/b\.csv has open questions[^]*--column "#1=time"/);
  expect(text).not.toContain('c.csv has open');
});

it('remembers answers for the same headings, unless it is told to ask again', async () => {
  const { write, run, values } = await setUp();
  write('march.csv', csv('Date,Weight,Beats', '2026-03-01,70,61'));
  await run('march.csv', { unit: ['Weight=kg'], column: ['Beats=heart rate'] });
  write('april.csv', csv('Date,Weight,Beats', '2026-04-01,71,62'));
  expect((await run('april.csv', { 'ask-again': true })).outcome).not.toBe(0);
  const { outcome, text } = await run('april.csv');
  expect(text).toContain('remembered answers --column "Beats=heart rate" --unit "Weight=kg"');
  expect([outcome, await values()]).toEqual([0, [61, 62, 70, 71]]);
  write('other.csv', csv('Date,Weight', '2026-05-01,150'));
  expect((await run('other.csv')).outcome).toBe('nothing-found');
});

it('does not take the pulses of one file for the weights of another if their headings say neither', async () => {
  const { write, run, values } = await setUp();
  write('scale-1.csv', csv('2026-03-01,70', '2026-03-02,71'));
  await run('scale-1.csv', { column: ['#1=time', '#2=weight'], unit: ['kg'] });
  write('watch.csv', csv('2026-03-03,61', '2026-03-04,62'));
  write('scale-2.csv', csv('2026-03-03,72', '2026-03-04,73'));
  await run('watch.csv');
  await run('scale-2.csv');
  expect(await values()).toEqual([70, 71, 72, 73]);
});

it('judges a name that only an answer reveals, and never remembers whose a file is', async () => {
  const { write, run, values } = await setUp();
  const his = (day: string, pulse: number) =>
    csv('Patient,Date,Beats', `Paolo Conti,2026-03-${day},${pulse}`);
  write('a.csv', his('01', 61));
  const { text } = await run('a.csv', { replies: ['3=heart rate', 'n'] });
  expect(text).toContain('Paolo Conti, who is not the patient');
  expect(await values()).toEqual([]);
  await run('a.csv', { column: ['Beats=heart rate'], about: ['Paolo Conti'] });
  write('b.csv', his('02', 62));
  expect((await run('b.csv')).outcome).toBe('somebody-else');
  expect(await values()).toEqual([61]);
});

it('preselects the patient in a table that she shares with her husband', async () => {
  const { write, run, values } = await setUp();
  write('cuff.csv', csv('Name,Date,Pulse', 'Paolo Rossi,2026-03-01,80', 'Maria Rossi,2026-03-01,61'));
  const { text } = await run('cuff.csv', { replies: [] });
  expect(text).toContain('Paolo Rossi (somebody else)');
  expect(await values()).toEqual([61]);
});

it('offers to undo an import that an answer shows to be wrong, and tells a script how', async () => {
  const { write, run, values } = await setUp();
  write('a.csv', csv('Date,Weight', '2026-03-01,70'));
  await run('a.csv', { unit: ['lb'] });
  expect((await run('a.csv', { unit: ['kg'] })).outcome).toBe('read-differently');
  await run('a.csv', { unit: ['kg'], replies: ['', 'y'] });
  expect(await values()).toEqual([70]);
});

it.each<[string, Flags, number[]]>([
  ['the same, at a terminal', { replies: ['', 'same'] }, [62]],
  ['the same, in a script', { 'alike-rows': 'same' }, [62]],
  ['new', { 'alike-rows': 'new' }, [61, 62]],
])('stops at a row that may be an erased one, until it is said to be %s', async (_, answer, expected) => {
  const { maria, write, run, values } = await setUp();
  const chart = maria.chart();
  await chart.import(new File([csv('Date,Pulse', '1 March,61')], 'old.csv'), { year: 2025 });
  await chart.erase((await chart.search({ type: 'Observation' })).entries[0]);
  write('a.csv', csv('Date,Pulse', '2026-03-01,61', '2026-03-02,62'));
  expect((await run('a.csv')).outcome).toBe('resembles-removed');
  const declined = await run('a.csv', { replies: [] });
  expect(declined).toEqual({ outcome: 'resembles-removed', text: expect.stringContaining('numbers: 2.') });
  expect(await values()).toEqual([]);
  await run('a.csv', answer);
  expect(await values()).toEqual(expected);
});

it.each([0, 300])(
  'does not advise the same command again if it stops for that after %i rows',
  async (count) => {
    const { maria, write, run } = await setUp();
    const chart = maria.chart();
    await chart.import(new File([csv('Date,Pulse', '1 March,61')], 'old.csv'), { year: 2025 });
    await chart.erase((await chart.search({ type: 'Observation' })).entries[0]);
    const days = Array.from({ length: count }, (_, i) =>
      new Date(Date.UTC(2024, 0, 1 + i)).toISOString().slice(0, 10),
    );
    write('a.csv', csv('Date,Pulse', ...days.map((day) => `${day},70`), '2026-03-01,61'));
    const { outcome, text } = await run('a.csv');
    expect(outcome).toBe('resembles-removed');
    expect(text).toMatch(count === 0 ? /^$/ : /Uploaded records are kept\.\n$/);
  },
);

it('keeps a heading from running as a command when its option is pasted', () => {
  expect(optionFor({ answer: 'columns', key: `$(id) it's` }, 'ignore')).toBe(
    String.raw`--column '$(id) it'\''s=ignore'`,
  );
});

it('forgets a file’s answers once it has asked again', async () => {
  const { write, run, values } = await setUp();
  const month = (n: number): void => write('a.csv', csv('Date,Pulse,Score', `2026-0${n}-01,6${n},9${n}.5`));
  month(3);
  await run('a.csv', { column: ['Score=weight'], unit: ['kg'] });
  month(4);
  await run('a.csv', { 'ask-again': true });
  month(5);
  await run('a.csv');
  expect(await values()).toEqual([63, 64, 65, 93.5]);
});

it('keeps the units of two scales with the same headings apart, and asks about a third', async () => {
  const { write, run, values } = await setUp();
  write('in/home.csv', csv('Date,Weight', '2026-03-01,70'));
  write('in/gym.csv', csv('Date,Weight', '2026-03-02,154'));
  await run('in/home.csv', { unit: ['kg'] });
  await run('in/gym.csv', { unit: ['lb'] });
  write('in/home.csv', csv('Date,Weight', '2026-03-01,70', '2026-03-03,71'));
  write('in/hotel.csv', csv('Date,Weight', '2026-03-04,72'));
  expect((await run('in')).text).toContain('hotel.csv has open questions');
  expect((await values()).map(Math.round)).toEqual([70, 70, 71]);
});

it('asks again whether a line names the specimen, if it was ignored in an earlier report', async () => {
  const { write, run, values } = await setUp();
  const report = (month: number, potassium: number): string =>
    csv(
      'Date,Test,Result,Unit',
      `2026-0${month}-01,Sodium,140,mmol/L`,
      'Urinalysis',
      `2026-0${month}-01,Potassium,${potassium},mmol/L`,
    );
  write('a.csv', report(3, 4));
  await run('a.csv', { line: ['Urinalysis=ignore'] });
  write('a.csv', report(4, 45));
  expect((await run('a.csv')).outcome).toBe('table-unclear');
  expect(await values()).toEqual([4, 140]);
});
