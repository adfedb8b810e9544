/** In a list of several patients, one patient's failure costs only her own row. Pat fails, and Dad does not. */
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { toHex } from '#crypto';
import { studyPurpose } from '#client/clinical';
import { getWorklist } from '../../../../dashboard/app/worker/alerts/worklist.ts';
import { exportStudy } from '../../../../dashboard/app/worker/researcher/export.ts';
import { getLatestObservations } from '../../../../dashboard/app/worker/team/latest-observations.ts';
import { getWardList } from '../../../../dashboard/app/worker/team/ward-list.ts';
import { CAST } from '../../../sim/lifetimes/cast.ts';
import { loadLists } from '../../../sim/lifetimes/checks/lists.ts';
import { World } from '../../../sim/lifetimes/world.ts';
import { until } from '../../../until.ts';
import { createRouterCaller, createTestRouter } from '../../servers/fhir/router-fixture.ts';
import { refusalResponse } from '../../sdk/support/fake-responses.ts';
import { fakeWorkerContext } from './helpers.ts';
import { eraseAccount } from '../../sdk/support/erasure.ts';

const STUDY = { protocol: 'HR-1', title: 'Pulse' };
let world: World;
let [pat, dad] = ['', ''];
let blocksOfPat: Set<string>;

/** Gives a patient an urgent pulse that her doctor Alice, the ward, Bob and Rosa can read. */
async function addPatient(name: string): Promise<string> {
  const [client, patient, alice] = [await world.as(name), await world.id(name), await world.id('alice')];
  await world.administrator(0).care.assign(patient, alice);
  await client.care.acceptAssignment(alice, { writeName: true });
  await client.carePeriods.open({ patient, team: await world.team('ward'), scope: 'full' });
  await world.write(name, 'urgent', `zq${name}`, { patient });
  await world.share('alice', 'bob', { patient });
  await world.share(name, 'rosa', { patient, purpose: studyPurpose(STUDY), includeNew: false });
  return toHex(patient);
}

beforeAll(async () => {
  world = await World.open();
  await world.as('pat');
  dad = await addPatient('dad');
  const others = new Set(world.network.blocks.keys());
  pat = await addPatient('pat');
  blocksOfPat = new Set(world.network.blocks.keys()).difference(others);
});
afterAll(() => world[Symbol.dispose]());

const contextOf = async (name: string) => fakeWorkerContext(await world.fresh(name), CAST[name]!.role);
const listsOf = async (name: string) => await loadLists(await world.fresh(name), CAST[name]!.role);
const including = (...rows: object[]) =>
  expect.arrayContaining(rows.map((row) => expect.objectContaining(row)));
const urgent = (patient: string) => ({ patient, alerts: [expect.anything()], isIncomplete: false });

/** Answers every request for one of these blocks with `fail`. Returns a function that ends the fault. */
function failBlocks(blocks: ReadonlySet<string>, fail: () => Promise<Response>): () => void {
  world.network.tampering = { isAtHand: (cid) => !blocks.has(cid) };
  world.wire.intercept = (path, send) => (blocks.has(path.slice('/store/'.length)) ? fail() : send());
  return () => {
    world.network.tampering = {};
    world.wire.intercept = undefined;
  };
}

const FAILURES = {
  unavailable: async () => refusalResponse(404, 'block-unavailable'),
  damaged: async () => new Response('damaged'),
};

describe.each(Object.entries(FAILURES))('while one patient’s blocks are %s', (_kind, fail) => {
  beforeEach(() => failBlocks(blocksOfPat, fail));
  const worklist = () => ({ charts: including(urgent(dad), { patient: pat, isIncomplete: true }) });

  it('marks her in the lists of her doctor', async () => {
    expect(await listsOf('alice')).toMatchObject({
      'alerts.getWorklist': worklist(),
      'news.list': { charts: including({ patient: pat, gap: expect.any(String) }) },
      'doctor.listDelegations': including({ patient: dad }, { patient: pat, state: 'running' }),
      'contact.listContacts': including({ id: pat, isIncomplete: true }),
    });
  });

  it('marks her in the lists of a colleague', async () => {
    expect(await listsOf('bob')).toMatchObject({
      'alerts.getWorklist': worklist(),
      'doctor.listSharedWithMe': including(
        { patient: dad, gap: undefined },
        { patient: pat, gap: 'unreadable' },
      ),
    });
  });

  it('marks her in the lists of a ward', async () => {
    expect(await listsOf('chief')).toMatchObject({ 'alerts.getWorklist': worklist() });
    expect(await getWardList(await contextOf('nurse'), { patients: [pat, dad] })).toMatchObject([
      { banner: { gap: 'unread' } },
      { banner: { gap: null } },
    ]);
  });

  it('exports the other participants of a study, and counts her share', async () => {
    expect(await exportStudy(await contextOf('rosa'), STUDY)).toMatchObject({
      patients: 1,
      written: 1,
      unread: 1,
    });
  });

  it('serves the other patients over FHIR, marked as incomplete', async () => {
    const router = createTestRouter(await world.fresh('alice'));
    const call = createRouterCaller(router);
    for (const path of ['Patient', 'Observation', 'Observation/_history', 'Patient/$everything']) {
      const { body } = await call('GET', path);
      expect(JSON.stringify(body), path).toContain(dad);
      expect(body.meta.tag, path).toMatchObject([{ code: 'incomplete' }]);
    }
    await expect(call('GET', `Observation?patient=${pat}`)).rejects.toThrow(/block/);
    const { headers } = await call('GET', 'Patient/$export', { headers: { prefer: 'respond-async' } });
    const manifest = await until(async () =>
      JSON.parse((await call('GET', headers['content-location']!)).text),
    );
    expect(manifest).toMatchObject({
      output: including({ type: 'Observation', count: 1 }),
      error: [{ count: 1 }],
    });
    await router.close();
  });
});

describe('while one patient’s record is damaged', () => {
  beforeEach(() => failBlocks(new Set([String(world.written.get('zqpat')!.header)]), FAILURES.damaged));

  it('shows the latest observations of the rest of the ward', async () => {
    const latest = await getLatestObservations(await contextOf('nurse'), { patients: [pat, dad] });
    expect(latest).toEqual({ [pat]: 'unread', [dad]: expect.any(Object) });
  });

  it('exports the other participants of a study, and counts her share', async () => {
    expect(await exportStudy(await contextOf('rosa'), STUDY)).toMatchObject({
      patients: 1,
      written: 1,
      unread: 1,
    });
  });
});

describe('after one patient has erased her account', () => {
  let signedIn: Awaited<ReturnType<typeof contextOf>>;
  beforeAll(async () => {
    signedIn = await contextOf('bob');
    expect((await getWorklist(signedIn)).charts).toEqual(including(urgent(dad), urgent(pat)));
    await eraseAccount(world.network, await world.as('pat'));
  });

  it('ends her share, in a new session and in an open one, without asking for her blocks', async () => {
    const asked = vi.fn(FAILURES.unavailable);
    onTestFinished(failBlocks(blocksOfPat, asked));
    for (const client of [await world.fresh('bob'), signedIn.signedIn().client])
      expect(await loadLists(client, 'doctor')).toMatchObject({
        'alerts.getWorklist': { charts: [urgent(dad)] },
        'doctor.getDoctorHome': { shared: 1 },
        'doctor.listSharedWithMe': including({ patient: pat, state: 'revoked', gap: 'erased' }),
      });
    expect(asked).not.toHaveBeenCalled();
  });

  it('refuses her share without blaming the network', async () => {
    await expect(world.read('bob', { grant: world.grants.get('bob') })).rejects.toMatchObject({
      code: 'no-access',
    });
  });

  it('exports the other participants of a study', async () => {
    expect(await exportStudy(await contextOf('rosa'), STUDY)).toMatchObject({
      patients: 1,
      written: 1,
      unread: 0,
    });
  });

  it.each(['alice', 'chief'])('keeps only the other patient in the lists of %s', async (name) => {
    const lists = await listsOf(name);
    expect(lists).toMatchObject({
      'alerts.getWorklist': { charts: [urgent(dad)] },
      'doctor.getDoctorHome': { patients: 1 },
    });
    expect(lists['doctor.listDelegations']).not.toEqual(including({ patient: pat }));
  });
});
