import { expect, it } from 'vitest';
import { concatBytes, toHex } from '#crypto';
import { HELD_SERVERS_MAX } from '#node/api';
import { mayReportElsewhere } from '../../../node/services/held-reports.ts';
import { FakeHeldRoutes } from '../../../testing/fake-held.ts';
import { jobs } from '../ledger/care-teams.ts';
import { idOf, manyIds, sceneOf } from '../ledger/refusals/scene.ts';

function openPractice() {
  const s = sceneOf();
  const { chain, teams } = s;
  s.ok('gp', 'team.assign', jobs(chain, teams.practice, { clerk: 'receptionist' }));
  const routes = new FakeHeldRoutes(chain.get);
  const post = (by: string, audiences: Uint8Array[], server: Uint8Array = idOf(by)): boolean => {
    const reports = audiences.map((id) => ({ audience: toHex(id), keyNumber: 1, box: 'AAAA' }));
    return routes.answer('POST /held', { server: toHex(server), isStopping: false, reports }, idOf(by)).ok;
  };
  const count = async (reader: string): Promise<number> =>
    (await routes.answer('GET /held', {}, idOf(reader)).json()).reports.length;
  return { post, count, team: teams.practice };
}

it('takes reports only from a team’s members, and shows them to nobody else', async () => {
  const { post, count, team } = openPractice();
  expect([post('clerk', [team]), post('consultant', [team]), post('consultant', [idOf('gp')])]).toEqual([
    false,
    false,
    false,
  ]);
  expect([post('clerk', [idOf('clerk')]), post('gp', [team])]).toEqual([false, true]);
  expect([await count('gp'), await count('clerk'), await count('consultant')]).toEqual([1, 0, 0]);
});

it('refuses one server too many for a team, but keeps its other reports and lets the others go on', async () => {
  const { post, count, team } = openPractice();
  const [extra, ...servers] = manyIds(HELD_SERVERS_MAX + 1);
  for (const server of servers) post('gp', [team], server);
  expect([post('gp', [team, idOf('gp')], extra), post('gp', [team], servers[0])]).toEqual([false, true]);
  expect(await count('gp')).toBe(HELD_SERVERS_MAX + 1);
});

it('knows when another member’s servers may hold messages that were not reported here', () => {
  const [moved, left] = manyIds(2);
  const rows = { range: () => [[concatBytes(idOf('gp'), idOf('gp'), moved), new Uint8Array()]] };
  const stating = (...servers: Uint8Array[]): boolean =>
    mayReportElsewhere(rows, { secondFactor: false, hl7Servers: servers.map((id) => toHex(id)) });
  expect([stating(left), stating(moved, left), mayReportElsewhere(rows, undefined)]).toEqual([
    true,
    true,
    true,
  ]);
  expect([stating(moved), mayReportElsewhere(rows, { secondFactor: true })]).toEqual([false, false]);
});
