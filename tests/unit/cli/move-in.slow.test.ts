/** `phr import --team`, and `--patient` with the practice's own number. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { HOUR_MS } from '#base';
import { Options } from '#cli';
import { fromHex, toHex } from '#crypto';
import { errorFor } from '#node/api';
import { importCommand } from '../../../cli/commands/import/command.ts';
import { reuseSignIn } from '../../../cli/connect.ts';
import { withAccountNumber } from '../../../cli/patient-option.ts';
import { Scene } from '../sdk/moves/scene.ts';
import { chartAt, identityAt, patientAt, writeBundle } from './practice-export.ts';

const cwd = mkdtempSync(join(tmpdir(), 'phr-move-in-'));
let s: Scene;
beforeAll(async () => {
  s = await Scene.open();
});
afterEach(() => vi.restoreAllMocks());
afterAll(() => rmSync(cwd, { recursive: true }));

function argsOf(values: Options['values'], positionals: string[] = []) {
  const printed = { out: '', err: '' };
  const io = {
    cwd,
    signal: new AbortController().signal,
    out: (text: string) => void (printed.out += text),
    err: (text: string) => void (printed.err += text),
  };
  return { options: reuseSignIn(new Options(values, cwd), s.north.doctor), positionals, io, printed };
}

async function moveIn(folder: string, values: Options['values'] = {}) {
  const args = argsOf({ team: 'team 0', json: true, patience: '0', ...values }, [folder]);
  const exit = await importCommand.run!(args);
  const report = JSON.parse(args.printed.out);
  const outcomes = Object.fromEntries(
    report.charts.map((row) => [row.file, row.reason ?? row.failure ?? row.outcome]),
  );
  return { exit, report, outcomes };
}

const write = (name: string, resources: object[]): void => writeBundle(join(cwd, name), resources);
const listed = async (query = '') => (await s.north.doctor.roster.list(s.north.team, { query })).entries;

function enrol(i: number, number: string, { doctor, team } = s.north) {
  const { givenNames: given, familyName: family, birthDate } = identityAt(i);
  return doctor.cards.enrol({ profile: { given, family, birthDate, number }, team, emergency: true });
}

it('stores each chart for the right patient, and nothing of a doubtful one', async () => {
  await enrol(1, 'p-1');
  await enrol(20, 'P-2');
  await enrol(3, 'X-3');
  await enrol(4, 'E-4', s.east);
  for (const i of [0, 1, 2, 3, 4]) write(`all/${i}.json`, chartAt(i));
  write('all/5.json', chartAt(5, { identifier: [] }));
  write(
    'all/6.json',
    chartAt(6, { identifier: ['a', 'b'].map((value) => ({ system: `urn:${value}`, value })) }),
  );
  write('all/7.json', chartAt(7, { deceasedBoolean: true }));
  write('all/8.json', [...chartAt(8), ...chartAt(9)]);
  write('all/9.json', chartAt(9, { identifier: patientAt(0).identifier }));
  write('all/a/chart.json', chartAt(10));
  writeFileSync(join(cwd, 'all/a/letter.txt'), 'Dear colleague');
  for (const i of [11, 12]) write(`all/b/${i}.json`, chartAt(i, i === 12 ? { birthDate: undefined } : {}));
  write('all/list.json', [patientAt(13), patientAt(1)]);
  writeFileSync(join(cwd, 'all/empty.json'), '');
  const expected = {
    '0.json': 'enrolled',
    '1.json': 'matched',
    '2.json': 'details-differ',
    '3.json': 'other-number',
    '4.json': 'registered',
    '5.json': 'no-number',
    '6.json': 'number-unclear',
    '7.json': 'not-active',
    '8.json': 'several-people',
    '9.json': 'details-differ',
    a: 'enrolled',
    'b/11.json': 'enrolled',
    'b/12.json': 'details-missing',
    'empty.json': 'unreadable',
    'list.json #1': 'enrolled',
    'list.json #2': 'matched',
  };
  const [{ height }, files] = [s.network, readdirSync(join(cwd, 'all'))];
  expect((await moveIn('all', { 'dry-run': true })).outcomes).toEqual({ ...expected, '4.json': 'enrolled' });
  expect([s.network.height, readdirSync(join(cwd, 'all'))]).toEqual([height, files]);

  const { exit, outcomes, report } = await moveIn('all');
  expect([exit, outcomes, report.records.stored]).toEqual([3, expected, 17]);
  const patient = fromHex(report.charts[0].patient);
  expect(await s.read(s.north.partner, patient)).toEqual(['Penicillin']);
  expect((await s.west.doctor.identities.find(identityAt(0))).matches).toMatchObject([{ person: patient }]);
  expect(await s.north.doctor.cards.status(patient)).toMatchObject({ state: 'none' });
  expect(await s.read(s.north.partner, (await listed('P-2'))[0].patient)).toEqual([]);

  const { length: asked } = s.network.identity.asked;
  expect((await moveIn('all')).report).toMatchObject({ enrolled: 0, unchanged: 4, records: { stored: 0 } });
  expect(s.network.identity.asked).toHaveLength(asked);
  rmSync(join(cwd, 'all/.move-in.phr-checkpoint'));
  expect((await moveIn('all')).report).toMatchObject({ enrolled: 0, records: { stored: 0 } });
  expect(await listed()).toHaveLength(7);
});

it('reads whose a CDA document is, and takes no referred patient’s number for its own', async () => {
  const { card } = await enrol(60, 'P-61', s.east);
  await s.north.doctor.carePeriods.admit({ card, team: s.north.team });
  write('more/61/chart.json', chartAt(61));
  writeFileSync(join(cwd, 'more/61/glucose.csv'), 'Date,Glucose\n01/02/2025,7\n');
  writeFileSync(join(cwd, 'more/Thumbs.db'), '');
  const ids = '<id root="2.16.840.1.113883.4.1" extension="111-22-3333"/><id root="1.2.3" extension="77"/>';
  const name = '<name><given>Jörg</given><family>Meier</family></name><birthTime value="19500203"/>';
  writeFileSync(
    join(cwd, 'more/summary.xml'),
    `<ClinicalDocument xmlns="urn:hl7-org:v3"><recordTarget><patientRole>${ids}<patient>${name}</patient></patientRole></recordTarget></ClinicalDocument>`,
  );
  expect((await moveIn('more')).report.charts).toMatchObject([
    { outcome: 'enrolled', stored: 4, failure: '61/glucose.csv: The file has no usable entries.' },
    { outcome: 'enrolled', stored: 2, rejected: 0 },
  ]);
  expect(await listed('Meier')).toMatchObject([{ given: 'Jörg', birthDate: '1950-02-03', number: '77' }]);
});

it('waits for the next hour when the checks are used up, and stores known patients meanwhile', async () => {
  await enrol(71, 'P-71');
  for (const i of [70, 71]) write(`later/${i}.json`, chartAt(i));
  const facts = { code: 'limit-reached', limit: 'institution', max: 210, untilMs: Date.now() + HOUR_MS };
  const check = vi.spyOn(s.north.doctor.identities, 'check');
  check.mockRejectedValueOnce(errorFor('own-tags-unavailable', facts));
  const [{ patient }] = await listed('P-71');
  const meanwhile: string[][] = [];
  const plain = setTimeout;
  vi.spyOn(globalThis, 'setTimeout').mockImplementation((run, ms = 0, ...rest) => {
    if (ms < HOUR_MS / 2 || ms > HOUR_MS) return plain(run, ms, ...rest);
    return plain(() => {
      void s
        .read(s.north.partner, patient)
        .then((entries) => meanwhile.push(entries))
        .finally(run);
    });
  });
  const { outcomes } = await moveIn('later', { patience: undefined });
  expect(outcomes).toEqual({ '70.json': 'enrolled', '71.json': 'matched' });
  expect(meanwhile).toEqual([['Penicillin']]);
  expect(check.mock.calls.map(([, , options]) => options.bulk)).toEqual([true, true]);
});

it('matches a chart under a former surname, and keeps the present one', async () => {
  const { patient } = await enrol(25, 'P-25');
  await s.north.doctor.details.change(patient, { family: 'Ekman' });
  write('former/25.json', chartAt(25));
  expect(await moveIn('former')).toMatchObject({ exit: 0, outcomes: { '25.json': 'matched' } });
  expect(await s.read(s.north.partner, patient)).toEqual(['Penicillin']);
  expect(await listed('P-25')).toMatchObject([{ family: 'Ekman' }]);
});

it('finishes an enrolment that was cut off, and keeps no card', async () => {
  write('cut/30.json', chartAt(30));
  vi.spyOn(s.north.doctor.cards, 'block').mockRejectedValueOnce(new Error('killed'));
  await expect(moveIn('cut')).rejects.toThrow('killed');
  expect(await moveIn('cut')).toMatchObject({ exit: 0, outcomes: { '30.json': 'enrolled' } });
  const [only, ...others] = await listed('P-30');
  expect([others, await s.north.doctor.cards.status(only.patient)]).toMatchObject([[], { state: 'none' }]);
  expect(readFileSync(join(cwd, 'cut/.move-in.phr-checkpoint'), 'utf8')).not.toContain('cardRoot');
});

it('enrols nobody while a member cannot be asked, unless told to', async () => {
  for (const i of [40, 41]) write(`away/${i}.json`, chartAt(i));
  s.network.identity.away = [3];
  expect(await moveIn('away')).toMatchObject({ exit: 3, report: { waiting: 2 } });
  expect(await moveIn('away', { anyway: true })).toMatchObject({ exit: 0, report: { enrolled: 2 } });
  s.network.identity.away = [];
});

it('takes the practice’s number for --patient, but not a shared one or another institution’s', async () => {
  const resolve = async (patient: string) =>
    (await withAccountNumber(importCommand, argsOf({ patient, node: 'signed in' }))).text('patient');
  expect(await resolve('P-50').catch(String)).toContain('none of');
  const { patient } = await enrol(50, 'P-50');
  expect(await resolve('p-50')).toBe(toHex(patient));
  await enrol(51, 'P-50');
  await expect(resolve('P-50')).rejects.toThrow('several of');
  const { card } = await enrol(52, 'E-52', s.east);
  await s.north.doctor.carePeriods.admit({ card, team: s.north.team });
  await expect(resolve('E-52')).rejects.toThrow('none of');
});

it('asks a doctor who names no patient for --patient or --team', async () => {
  write('alone.json', chartAt(60));
  await expect(importCommand.run!(argsOf({}, ['alone.json']))).rejects.toThrow(/--patient.*--team/);
});
