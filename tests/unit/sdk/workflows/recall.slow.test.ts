/** A practice's recall list, over charts that were written by every route. */
import { afterEach, expect, it, vi } from 'vitest';
import { DAY_MS } from '#base';
import { encode, toHex } from '#crypto';
import { listCountKey, listItemKey } from '#consensus/ledger';
import { blobSource } from '#client/sdk';
import { FIRST_PATIENTS_MAX } from '../../../../client/sdk/teamwork/recall/first-patients.ts';
import { World } from '../../../sim/lifetimes/world.ts';
import { coded, observation, part, snomed } from '../../clinical/results.ts';
import { hl7Time, openHospital } from '../support/hospital.ts';
import { letter } from '../withholding/letters.ts';

const QUERY = { condition: 'diabetes', test: 'HbA1c', above: 64, unit: 'mmol/mol', olderThanMonths: 6 };
const icd = (code: string) => coded('http://hl7.org/fhir/sid/icd-10', code);
const condition = (code: object) => ({ resourceType: 'Condition', code });

afterEach(() => void vi.useRealTimers());

it('lists who is due in any spelling, names what it could not check, and opens only what changed', async () => {
  const world = await World.open();
  vi.setSystemTime(world.now);
  const gp = await world.as('gp');
  const team = await world.team('practice');
  const ago = (days: number): string => new Date(world.now - days * DAY_MS).toISOString();
  const a1c = (test: string | object, value: number, unit: string, days = 30) =>
    observation(part(test, [value, unit]), { effectiveDateTime: ago(days) });
  const enrol = async (family: string, ...resources: object[]) => {
    const profile = { given: 'pat', family, birthDate: '1961-04-12', contact: '555 0100' };
    const { patient } = await gp.cards.enrol({ profile, team, emergency: false });
    const chart = gp.chart({ patient });
    if (resources.length > 0)
      await chart.import(
        blobSource(new File([resources.map((one) => JSON.stringify(one)).join('\n')], 'a.ndjson')),
      );
    return { patient, chart };
  };
  const older = [400, 500, 600, 700, 800, 900].map((days) => a1c('4548-4', 6, '%', days));
  const subcode = await enrol('Subcode', condition(icd('E11.9')), a1c('17856-6', 8.5, '%'), ...older);
  await enrol(
    'Abbreviated',
    condition({ text: 'T2DM' }),
    a1c(snomed('1003671000000109'), 50, 'mmol/mol', 200),
  );
  await enrol('=Never', condition(snomed('46635009')));
  const fine = await enrol(
    'Fine',
    condition({ text: 'Diabetes' }),
    a1c('4548-4', 9, '%', 90),
    a1c('59261-8', 48, 'mmol/mol'),
  );
  const insipidus = await enrol(
    'Insipidus',
    condition({ text: 'Diabetes insipidus' }),
    a1c('4548-4', 9, '%'),
  );
  const table = await enrol('Table', condition(icd('E10')));
  await table.chart.import(blobSource(new File([`Date,HbA1c (%)\n${ago(9).slice(0, 10)},9.1\n`], 'a.csv')));
  const quoted = await enrol('Letter');
  await quoted.chart.import(
    letter(new Date(world.now).getUTCFullYear(), { Problems: '<list><item>Type 2 diabetes</item></list>' }),
  );
  const dead = await enrol('Dead', condition(icd('E11')));
  const [details] = (await dead.chart.search({ type: 'Patient' })).entries;
  await dead.chart.update(details, { ...details.resource, deceasedBoolean: true });
  const local = await enrol('Example', condition(icd('E11')));
  await using hospital = await openHospital(gp, local.patient);
  await hospital.send(
    'ORU^R01',
    ago(2),
    `OBR|||A1|P^Panel|||${hl7Time(ago(2))}`,
    'OBX|1|NM|GHB^HbA1c^L||80|mmol/mol|20-42||||F',
  );

  const partner = await world.fresh('partner');
  const progress: number[] = [];
  const first = await partner.recall(QUERY, { onPartial: ({ done }) => progress.push(done) });
  const lines = ({ rows }: typeof first) =>
    rows.map(({ person, reasons, result, other, condition: { doubt }, isDoubtful }) =>
      [person.name, ...reasons, result?.value ?? other?.value, doubt, other?.doubt, isDoubtful && '?']
        .filter(Boolean)
        .join(' '),
    );
  expect(lines(first)).toEqual([
    '=NEVER, pat no-result',
    'ABBREVIATED, pat old 50',
    'EXAMPLE, pat above 80 test ?',
    'LETTER, pat no-result letter ?',
    'SUBCODE, pat above 69.4',
    'TABLE, pat above 76',
  ]);
  expect([progress, first.total, first.opened, first.complete]).toEqual([[8], 9, 9, true]);
  expect(first.csv).toContain(`Due,"'=NEVER, pat",1961-04-12,,"555 0100",`);

  const reportsOf = async (patient: Uint8Array) =>
    (await gp.audit.newest(patient, { limit: 100 })).entries
      .filter(({ kind, actor }) => kind === 'access.report' && toHex(actor) === toHex(partner.keys.id))
      .map(({ action, records }) => [action, records.length]);
  // Her details and her diagnosis, but no result.
  expect(await reportsOf(insipidus.patient)).toEqual([['search', 2]]);
  expect(await reportsOf(subcode.patient)).toEqual([['search', 6]]);

  await fine.chart.create(a1c('59261-8', 70, 'mmol/mol', 1));
  const second = await partner.recall(QUERY);
  expect([second.opened, lines(second)]).toEqual([
    1,
    expect.arrayContaining([...lines(first), 'FINE, pat above 70']),
  ]);
  expect((await partner.recall({ ...QUERY, above: 75 })).opened).toBe(0);
  expect(await reportsOf(insipidus.patient)).toHaveLength(1);

  expect(await subcode.chart.latest('hba1c')).toMatchObject({
    result: { value: 8.5, unit: '%' },
    others: [],
    complete: true,
  });
  expect((await subcode.chart.search({ text: 'icd-10:E11' })).entries).toHaveLength(1);
  expect((await subcode.chart.search({ text: 'icd-10:E10' })).entries).toHaveLength(0);
  expect((await partner.patients()).map(({ person }) => person.name)).toHaveLength(9);
  for (const wrong of [
    { test: 'HbA1x' },
    { unit: undefined },
    { unit: 'kg' },
    { condition: ' ' },
    { olderThanMonths: 0.5 },
  ])
    await expect(partner.recall({ ...QUERY, ...wrong })).rejects.toMatchObject({ code: 'input-invalid' });

  world.people.set('pat', { id: subcode.patient, home: 0 });
  await world.refer('gp', 'ward', 'summary');
  expect(await (await world.as('nurse')).recall(QUERY)).toMatchObject({
    rows: [],
    unchecked: [{ person: { name: 'SUBCODE, pat' }, reason: 'no-keys' }],
    complete: false,
  });
});

it('begins with the newest patients while a new device lacks a long list, and checks nobody twice', async () => {
  using world = await World.open();
  const gp = await world.as('gp');
  const team = await world.team('practice');
  const patients = [];
  for (const name of ['old', 'new', 'pat']) {
    const { patient } = await world.enrol(name, { by: 'gp' });
    await gp.chart({ patient }).create(condition(icd('E11')));
    patients.push(patient);
  }
  await world.refer('gp', 'ward');
  await (await world.as('chief')).carePeriods.end(world.patient, await world.team('ward'));
  // Repeats of the last two patients stand in for a long list.
  const lengthen = (owner: Uint8Array, listed: number) => {
    const items = Array.from({ length: 2 * FIRST_PATIENTS_MAX }, (_, i) => [
      listItemKey('team-patients', owner, listed + i),
      patients[1 + (i % 2)],
    ]);
    const count = [listCountKey('team-patients', owner), encode([listed + items.length])];
    world.network.state = world.network.state.with([count, ...items]);
    world.network.commit([]);
  };
  lengthen(team, 3);
  lengthen(await world.team('ward'), 1);
  const recall = async (client) => {
    const parts = [];
    const list = await client.recall(QUERY, {
      onPartial: ({ rows, total }) => parts.push([rows.length, total]),
    });
    return { parts, rows: list.rows.length, total: list.total, opened: list.opened, complete: list.complete };
  };

  const partner = await world.fresh('partner');
  const whole = { rows: 3, total: 3, complete: true };
  expect(await recall(partner)).toEqual({ ...whole, parts: [[2, undefined]], opened: 3 });
  expect(await recall(partner)).toEqual({ ...whole, parts: [], opened: 0 });
  // The ward has discharged one of them, and never had the other.
  expect(await recall(await world.fresh('chief'))).toMatchObject({ parts: [], rows: 0, total: 0 });
});
