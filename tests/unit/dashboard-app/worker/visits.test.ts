import { expect, it } from 'vitest';
import { loadAuditEntries } from '../../../../dashboard/app/worker/patient/audit-entries.ts';
import {
  automaticChecks,
  groupIntoVisits,
  summarizeVisit,
} from '../../../../dashboard/app/worker/patient/visits.ts';
import { ownChartAccess } from '../../../../dashboard/app/worker/record/chart-access.ts';
import { benchWorkerContext } from '../../../bench/dashboard/worker-context.ts';
import { openClinic, selectAllRecords, wearableReadings } from '../../sdk/support/clinic.ts';

it('the list counts each record of a visit once', async () => {
  const { maria, alice } = await openClinic();
  const patient = maria.keys.id;
  await maria.records.upload({ patient, records: wearableReadings(5) });
  const { hits } = await alice.records.search({ ...selectAllRecords(patient), keywords: '*' });
  for (const some of [hits.slice(0, 3), hits.slice(2)]) {
    await alice.records.openAll(some);
    await alice.records.flushReports();
  }
  const context = benchWorkerContext(maria, 'patient');
  const isOpening = ({ action }: { action: string }) => action === 'open';

  const { rows } = await loadAuditEntries(ownChartAccess(context), 50);
  const [visit, ...others] = groupIntoVisits(rows.filter(isOpening));
  expect([visit?.length, summarizeVisit(visit!).records.length, others]).toEqual([2, 5, []]);
});

it('groups a team’s automatic key checks into one row, but lists a read with its own key request', () => {
  const check = { kind: 'key.request', action: '', subject: 'ward', team: { name: 'Ward' } };
  const reading = { kind: 'access.report', action: 'open', subject: '', team: null };
  const rows = [
    { ...check, actor: 'nurse' },
    { ...check, actor: 'doctor' },
    { ...check, actor: 'locum' },
    { ...reading, actor: 'locum' },
    { ...check, actor: 'rescuer', team: null },
    { ...check, actor: 'clerk', action: 'card' },
    { ...check, actor: 'locum' },
    { ...check, actor: 'nurse' },
  ]
    .map((row, position) => ({ ...row, position, timeMs: position * 60_000 }))
    .toReversed();
  const checks = automaticChecks(rows);
  expect([...checks]).toEqual([7, 6, 1, 0]);
  const groups = groupIntoVisits(rows, checks).map((group) => group.map(({ position }) => position));
  expect(groups).toEqual([[7, 6], [5], [4], [3, 2], [1, 0]]);
});

it('one visit has a reader’s searches and openings under every share, and no other act, reader or recipient', () => {
  const bob = { actor: 'bob', action: '', grant: 'first', recipient: null, records: [] };
  const rows = [
    { ...bob, kind: 'access.request', records: ['yesterday'], timeMs: -86_400_000 },
    { ...bob, kind: 'access.search' },
    { ...bob, kind: 'access.search', grant: 'second' },
    { ...bob, kind: 'access.request', records: ['a', 'b'] },
    { ...bob, kind: 'access.report', action: 'print' },
    { ...bob, kind: 'access.report', action: 'export', records: ['a'] },
    { ...bob, kind: 'access.request', records: ['a'], actor: 'rita' },
    { ...bob, kind: 'access.report', action: 'open', records: ['d'], recipient: { user: 'pharmacy' } },
    { ...bob, kind: 'access.request', records: ['b', 'c'], grant: 'second' },
  ]
    .map((row, position) => ({ timeMs: position * 60_000, ...row, position }))
    .toReversed();
  const visits = groupIntoVisits(rows);
  expect(visits.map((visit) => visit.map(({ position }) => position))).toEqual([
    [8, 3, 2, 1],
    [7],
    [6],
    [5],
    [4],
    [0],
  ]);
  expect(summarizeVisit(visits[0]!)).toEqual({ records: ['b', 'c', 'a'], hasSearch: true });
});
