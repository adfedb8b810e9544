import { expect, it } from 'vitest';
import { toHex } from '#crypto';
import { COMMON_HANDLERS, loadStaffHandlers } from '../../../../dashboard/app/worker/calls.ts';
import { outcomeOf, World } from '../../../sim/lifetimes/world.ts';
import { allergy, drug, note as noteOf, openScene, reasonOf } from '../../sdk/treating/scene.ts';
import { ago } from '../../sdk/worklist/support.ts';
import { fakeWorkerContext } from './helpers.ts';
import { textOf } from '../../sdk/planted-words/open-everything.ts';

const handlers = new Map([...COMMON_HANDLERS, ...(await loadStaffHandlers())]);
const pagesOf =
  (client, role, chartRef = {}) =>
  (name, input = {}) =>
    handlers.get(name)(fakeWorkerContext(client, role), { ...chartRef, ...input });
const change = (action, { recordId }) => ({
  action,
  record: toHex(recordId),
  name: '',
  dose: '25 mg',
  reason: 'Dizzy',
  date: ago(0),
  wasUncorrected: true,
});
const ENTRY = { detail: '', severity: '', since: '', isOver: false, note: '', isNone: false };

it('a colleague treats a card patient with the usual forms, in one chart of his shares', async () => {
  using scene = await openScene({ hasCard: true });
  const { world, doctor } = scene;
  const patient = toHex(scene.patient);
  await world.admit('nurse', 'ward');
  const grant = toHex(await scene.share('bob', { categories: ['condition'] }));
  const bob = pagesOf(await world.as('bob'), 'doctor', { patient, grant });
  expect(await bob('doctor.getSharedGrant')).toMatchObject({
    mayTreat: false,
    others: [{ mayTreat: true }],
    treatment: { withheld: [] },
  });
  expect(await bob('entry.listAllergens')).toEqual({
    quoted: [],
    allergies: [],
    medicines: expect.arrayContaining([
      expect.objectContaining({ name: 'Apixaban', records: [toHex(scene.apixaban.recordId)] }),
    ]),
    isComplete: true,
  });
  await bob('entry.changeEntry', change('dose', scene.metoprolol));
  const entry = { ...ENTRY, kind: 'allergy', name: 'Penicillin' };
  const { id } = await bob('entry.saveEntry', { record: '', entry });
  await bob('entry.saveEntry', { record: id, entry: { ...entry, detail: 'Rash' } });
  expect(await reasonOf(bob('entry.saveEntry', { record: '', entry: { ...entry, kind: 'condition' } }))).toBe(
    'outside-share',
  );
  const readings = {
    readings: [{ code: '8867-4', value: 172 }],
    effective: ago(0),
    findings: ['alert', 'air'],
  };
  await bob('patient.addObservations', readings);
  expect(JSON.stringify(await bob('record.assessObservations', readings))).toContain('critical');
  const note = await bob('doctor.addNote', { title: 'Visit', text: 'Take half a tablet' });

  const gp = pagesOf(await world.as('gp'), 'doctor', { patient });
  for (const reader of [bob, gp])
    expect(textOf((await reader('record.recordView', { record: note.id })).attachments)).toContain(
      'Take half',
    );
  const { rows } = await gp('record.buildRecordList', { categories: ['document'], count: 20 });
  expect(rows.map(({ category, read }) => `${category} ${read.type}`).toSorted()).toEqual([
    'document Binary',
    'document DocumentReference',
    'document DocumentReference',
  ]);
  await bob('entry.markEnteredInError', { record: note.id });
  const [{ banner }] = await pagesOf(await world.as('nurse'), 'staff')('team.getWardList', {
    patients: [patient],
  });
  expect([JSON.stringify(banner.allergies), banner.gap]).toEqual([
    expect.stringContaining('Penicillin'),
    null,
  ]);

  expect((await bob('record.getKeyInformation')).banner.withheldOf).toBeUndefined();
  await doctor.withhold(await doctor.create(allergy('Abacavir')));
  expect((await bob('record.getKeyInformation')).banner.withheldOf).toBe(patient);
  expect((await bob('entry.listAllergens')).isComplete).toBe(false);
});

const attached = (contentType, text) => ({
  resourceType: 'DocumentReference',
  status: 'current',
  content: [{ attachment: { contentType, data: btoa(text) } }],
});

it.each([
  ['a withheld allergy', async ({ doctor }) => doctor.withhold(await doctor.create(allergy('Abacavir')))],
  ['a letter that names one', ({ doctor }) => doctor.create(attached('text/plain', 'Allergic to abacavir'))],
  [
    'a withheld picture',
    async ({ doctor }) => doctor.withhold(await doctor.create(attached('image/png', 'x'))),
  ],
])('tells an unread picture, which holds up no change of dose, from %s', async (_, add) => {
  using scene = await openScene();
  const { world, doctor } = scene;
  const bob = pagesOf(await world.as('bob'), 'doctor', {
    patient: toHex(scene.patient),
    grant: toHex(scene.grant),
  });
  await doctor.create(attached('image/png', 'picture'));
  await doctor.keepUp();
  expect(await bob('entry.listAllergens')).toMatchObject({ isComplete: false, lacksOnlyPictures: true });
  await add(scene);
  const { isComplete, lacksOnlyPictures } = await bob('entry.listAllergens');
  expect([isComplete, lacksOnlyPictures]).toEqual([false, undefined]);
});

it('the patient and her doctor learn what the colleague changed and wrote', async () => {
  using scene = await openScene();
  const { world } = scene;
  const readers = [await world.as('pat'), await world.as('alice')];
  for (const { news } of readers) await news.markSeen(await news.list());
  world.wait(1);
  const bob = pagesOf(await world.as('bob'), 'doctor', {
    patient: toHex(scene.patient),
    grant: toHex(scene.grant),
  });
  await bob('entry.changeEntry', change('dose', scene.metoprolol));
  await bob('doctor.addNote', { title: 'About your pulse', text: 'Take half a tablet' });
  for (const { news } of readers) {
    const told = JSON.stringify(await news.list());
    expect(['Metoprolol', 'About your pulse'].filter((text) => !told.includes(text))).toEqual([]);
  }
});

it('the colleague learns what changed within his share, until it ends', async () => {
  using scene = await openScene();
  const { world, doctor, grant } = scene;
  const { news } = await world.as('bob');
  await news.markSeen(await news.list());
  world.wait(1);
  await doctor.create(allergy('Penicillin'));
  await doctor.create(noteOf('zqprivate'));
  const told = [{ grant, items: [{ text: expect.stringContaining('Penicillin') }] }];
  for (let i = 0; i < 2; i++) expect((await news.list()).charts).toMatchObject(told);
  await doctor.revoke(grant);
  expect((await news.list()).charts).toEqual([]);
});

it('refuses a change whose form did not show the patient’s correction', async () => {
  using world = await World.open();
  await world.assign('alice');
  const [client, own] = [await world.as('alice'), (await world.as('pat')).chart()];
  const alice = pagesOf(client, 'doctor', { patient: toHex(world.patient) });
  for (const [action, resource] of Object.entries({
    stop: drug('Warfarin', '5 mg'),
    dose: drug('Ramipril', '5 mg'),
    refute: allergy('Latex'),
  })) {
    const entry = await client.createResource(resource, { patient: world.patient });
    await own.update(entry, { ...resource, note: [{ text: 'It is worse than that' }] });
    const save = (wasUncorrected) =>
      outcomeOf(alice('entry.changeEntry', { ...change(action, entry), wasUncorrected }));
    expect([await save(true), await save(false)]).toEqual(['previous-amended', 'ok']);
  }
});

it('the desk asks to wake the team of a patient who died, and another institution is asked to approve', async () => {
  using world = await World.open();
  const { patient } = await world.enrol('pat', { by: 'nurse', team: 'ward', stay: true });
  await world.close('chief', { reason: 'death', survivor: null });
  world.wait(93);
  const chief = pagesOf(await world.as('chief'), 'doctor', { patient: toHex(patient) });
  expect(await chief('desk.getRegistration')).toMatchObject({
    wakingNeedsRules: null,
    stay: { canWake: true },
  });
  await chief('desk.wakeDormantTeam');
  const pendingAt = (node) => pagesOf(world.administrator(node), 'administrator')('team.listPendingActs');
  expect([await pendingAt(1), await pendingAt(2)]).toMatchObject([
    [],
    [{ kind: 'wake-closed', canApprove: true }],
  ]);
});
