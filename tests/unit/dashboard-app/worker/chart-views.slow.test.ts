import { expect, it } from 'vitest';
import { sleep } from '#base';
import { toHex } from '#crypto';
import { loadAuditEntries } from '../../../../dashboard/app/worker/patient/audit-entries.ts';
import { auditorCalls } from '../../../../dashboard/app/worker/auditor/calls.ts';
import { listReaders } from '../../../../dashboard/app/worker/patient/audit-log.ts';
import { groupIntoVisits, leadOf } from '../../../../dashboard/app/worker/patient/visits.ts';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import { ownChartAccess } from '../../../../dashboard/app/worker/record/chart-access.ts';
import { benchWorkerContext as pageOf } from '../../../bench/dashboard/worker-context.ts';
import { World } from '../../../sim/lifetimes/world.ts';

it('says that a person looked only if her page reported it, as a key holder or through a share', async () => {
  using world = await World.open();
  const pat = await world.as('pat');
  await world.assign('alice');
  await world.write('pat', 'allergy', 'zqlatex');
  const [patient, grant] = [world.patient, await world.share('pat', 'bob')];
  const viewers = async () => {
    const { rows } = await loadAuditEntries(ownChartAccess(pageOf(pat, 'patient')), 100);
    return rows.flatMap(({ isView, actor }) => (isView ? actor : []));
  };
  const readers = [
    ['alice', { patient }, { patient: toHex(patient) }],
    ['bob', { grant }, { patient: '', grant: toHex(grant) }],
  ];
  for (const [name, target] of readers) {
    const client = await world.as(name);
    expect((await client.chart(target).search({ type: 'AllergyIntolerance' })).entries).toHaveLength(1);
    await client.worklist.list();
  }
  expect(await viewers()).toEqual([]);

  for (const [name, , chartRef] of readers) {
    const page = pageOf(await world.as(name));
    await recordCalls['record.getKeyInformation'](page, chartRef);
    for (let i = 0; i < 2; i++) await recordCalls['record.reportViewed'](page, chartRef);
  }
  expect(await viewers()).toEqual([toHex(await world.id('bob')), toHex(await world.id('alice'))]);
});

it('reports the view of a share whose first record opens after the page is shown', async () => {
  using world = await World.open();
  await world.write('pat', 'allergy', 'zqlatex');
  const chartRef = { patient: '', grant: toHex(await world.share('pat', 'bob')) };
  const page = pageOf(await world.as('bob'));
  const reporting = recordCalls['record.reportViewed'](page, chartRef);
  await sleep(100);
  await recordCalls['record.getKeyInformation'](page, chartRef);
  await reporting;
  const { rows } = await loadAuditEntries(ownChartAccess(pageOf(await world.as('pat'), 'patient')), 100);
  expect(rows.filter(({ isView }) => isView)).toHaveLength(1);
});

it('says what each reader was shown, in one line for a visit, and lists the readers for her and an auditor', async () => {
  using world = await World.open();
  const pat = await world.as('pat');
  const patient = toHex(world.patient);
  await world.assign('alice');
  const { recordId } = await world.write('pat', 'allergy', 'zqlatex');
  await pat.emergencies.allow(world.patient);
  await world.refer('alice', 'ward');
  const report = async (name: string, part?: string) =>
    await recordCalls['record.reportViewed'](pageOf(await world.as(name)), { patient, part });
  await world.readEmergency('erik', await world.emergency('erik'));
  await report('erik', 'emergency');
  await world.read('nurse');
  await report('nurse', 'list');
  await world.read('night');
  for (const part of ['list', undefined, 'messages']) await report('alice', part);
  await (
    await world.as('chief')
  ).submit('access.report', { patient: world.patient, records: [recordId], action: 'search' });

  const page = pageOf(pat, 'patient');
  const nameOf = (id: string) => [...world.people].find(([, person]) => toHex(person.id) === id)[0];
  const said = ({ actor, part, isView }) => `${nameOf(actor)} ${part ?? (isView ? 'record' : 'app')}`;
  const { rows } = await loadAuditEntries(ownChartAccess(page), 100);
  const visits = groupIntoVisits(rows.filter(({ kind }) => /^(access|key)\./.test(kind))).map(leadOf);
  const expected = ['alice record', 'chief recall', 'erik emergency', 'night app', 'nurse list'];
  expect(visits.map(said).toSorted()).toEqual(expected);
  expect(visits.map(({ recipient }) => recipient)).toEqual(expected.map(() => null));

  const readers = await listReaders(page, {});
  expect(readers.map(({ row, visits: count }) => `${said(row)} ${count}`)).toEqual([
    'alice messages 1',
    'erik emergency 1',
    'chief recall 0',
    'night app 0',
    'nurse list 0',
  ]);
  const auditor = pageOf(await world.as('audrey'), 'auditor');
  const audited = await auditorCalls['auditor.listReaders'](auditor, { account: patient });
  expect(audited.map(({ person, visits: count }) => [person.id, count])).toEqual(
    readers.map(({ row, visits: count }) => [row.actor, count]),
  );
  const filter = { groups: ['access'], concerning: patient, institution: '', fromMs: null, toMs: null };
  const events = await auditorCalls['auditor.getEventPage'](auditor, { filter, shown: 50 });
  expect([events.rows.filter(({ isView }) => isView).length, events.rows[0].isRecall]).toEqual([3, true]);
});

it('keeps hours of automatic checks out of the visit in their middle', () => {
  const rows = [0, 20, 40, 59, 60, 80, 100, 120]
    .map((minute) => ({
      position: minute,
      timeMs: minute * 60_000,
      actor: 'bob',
      kind: 'access.report',
      action: 'open',
      isView: minute === 60,
    }))
    .toReversed();
  expect(groupIntoVisits(rows).map((visit) => visit.map(({ position }) => position))).toEqual([
    [120, 100],
    [80, 60, 59],
    [40, 20, 0],
  ]);
});
