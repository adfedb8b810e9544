import { describe, expect, it } from 'vitest';
import { toHex, utf8, type Backend } from '#crypto';
import { createClient, resourceRecord, type Completeness, type PhrClient } from '#client/sdk';
import { environments } from '../../../../client/sdk/network/environment.ts';
import { setAsideNote } from '../../../../client/sdk/reading/entries/unreadable-records.ts';
import { Forger } from '../../../sim/faulty-writer/forge.ts';
import { openScene, type Scene, type Stored } from '../../../sim/faulty-writer/scene.ts';
import { outcomeOf, World } from '../../../sim/lifetimes/world.ts';
import { Tab } from '../views/tab.ts';
import { newEntry, resourceOf } from '../views/entries.ts';

const allergy = (text: string) => ({ resourceType: 'AllergyIntolerance', code: { text } });

const FAULTS = {
  'does not decrypt': { ciphertext: (bytes: Uint8Array) => bytes.with(0, bytes[0]! ^ 1) },
  'is no JSON': undefined,
};

async function damage(
  world: World,
  writer: string,
  fault: keyof typeof FAULTS,
  amends?: Stored,
): Promise<Stored> {
  const record = {
    ...resourceRecord(allergy('Latex')),
    nonce: world.network.backend.random(32),
    ...(amends && { amends }),
  };
  const forger = await Forger.of(world, writer);
  return await forger.write(FAULTS[fault] ? record : { ...record, resource: utf8('{') }, FAULTS[fault]);
}

const unreadableIn = ({ missing }: Completeness): string[] =>
  missing.flatMap(({ reason, records }) =>
    reason === 'unreadable' ? records.map((hit) => toHex(hit.recordId)) : [],
  );

async function allergiesOf(world: World, name: string): Promise<{ lines: string; unreadable: string[] }> {
  await using tab = new Tab(world, name);
  const information = await tab.chart.keyInformation();
  const lines = information.sections.find(({ id }) => id === 'allergies')!.lines.join();
  return { lines, unreadable: unreadableIn(information) };
}

async function emergencyOf(world: World) {
  const opened = await (await world.fresh('erik')).emergencies.open(world.emergencies.get('erik')!);
  return { ...opened, text: opened.records.map(({ resource }) => new TextDecoder().decode(resource)).join() };
}

const served = async ({ fhir }: Tab, path: string): Promise<string> => JSON.stringify(await fhir.get(path));

const penicillinOf = ({ entries }: Scene) => entries.find(({ kind }) => kind === 'allergy')!;

describe.each(Object.keys(FAULTS) as (keyof typeof FAULTS)[])('an allergy that %s', (fault) => {
  it('is reported to every reader until a doctor sets it aside', async () => {
    const scene = await openScene();
    using world = scene.world;
    const { patient } = world;
    const { recordId } = await damage(world, 'carl', fault);
    const lines = expect.stringContaining(penicillinOf(scene).word);
    for (const name of ['pat', 'dad', 'gp', 'bob'])
      expect(await allergiesOf(world, name)).toEqual({ lines, unreadable: [toHex(recordId)] });
    expect(await emergencyOf(world)).toMatchObject({ text: lines, hasUnreadable: true, complete: false });

    await using gp = new Tab(world, 'gp');
    const search = async (): Promise<string> =>
      await served(gp, `AllergyIntolerance?patient=${toHex(patient)}`);
    expect(await search()).toContain('cannot be read');
    expect(await served(gp, `Patient/${toHex(patient)}/$summary`)).toContain('cannot be read');
    const { proof } = await gp.call('record.getKeyInformation');
    expect((await gp.call('record.listUnreadableEntries', { ids: proof!.unreadable })).entries).toEqual([
      {
        id: toHex(recordId),
        category: 'allergy',
        author: expect.objectContaining({ kind: 'doctor' }),
        timeMs: expect.any(Number),
      },
    ]);

    for (const name of ['pat', 'carl']) {
      await using tab = new Tab(world, name);
      expect(await outcomeOf(tab.chart.setAside(recordId))).toMatch(/^no-access/);
    }
    expect(await outcomeOf(gp.chart.setAside(penicillinOf(scene)))).toMatch(/^input-invalid/);
    await gp.chart.setAside(recordId);
    const { height } = world.network;
    await gp.chart.setAside(recordId);
    expect(world.network.height).toBe(height);
    for (const name of ['pat', 'gp', 'bob'])
      expect(await allergiesOf(world, name)).toEqual({ lines, unreadable: [] });
    expect(await emergencyOf(world)).toMatchObject({ text: lines, hasUnreadable: false, complete: true });
    expect(await search()).not.toContain('cannot be read');
    expect((await gp.call('record.buildRecordList', { count: 50 })).setAside).toEqual([toHex(recordId)]);
  });
});

it('says in the stored summary that an entry cannot be read, until the patient erases it', async () => {
  const scene = await openScene();
  using world = scene.world;
  const bad = await damage(world, 'pat', 'does not decrypt');
  await (await world.fresh('gp')).emergencies.refresh(world.patient);
  const notice = 'an entry of the record cannot be read';
  expect(await emergencyOf(world)).toMatchObject({
    summary: 'current',
    text: expect.stringContaining(notice),
  });
  const rescuer = (await world.fresh('erik')).chart({
    emergency: world.emergencies.get('erik'),
  });
  expect((await rescuer.keyInformation()).sections.flatMap(({ lines }) => lines).join()).toContain(notice);
  await (await world.fresh('pat')).chart().erase(bad);
  expect(await emergencyOf(world)).toMatchObject({
    complete: true,
    text: expect.not.stringContaining(notice),
  });
});

it('enters again the allergy that a damaged version replaced, when a doctor marks that version as entered in error', async () => {
  const scene = await openScene();
  using world = scene.world;
  const penicillin = penicillinOf(scene);
  const bad = await damage(world, 'carl', 'does not decrypt', penicillin);
  await using gp = new Tab(world, 'gp');
  const { proof } = await gp.call('record.getKeyInformation');
  const { entries } = await gp.call('record.listUnreadableEntries', { ids: proof!.unreadable });
  expect(JSON.stringify(entries[0]!.replaced)).toContain(penicillin.word);
  const path = `AllergyIntolerance/${toHex(penicillin.recordId)}`;
  for (const one of [path, `${path}/_history`]) expect(await served(gp, one)).toContain('cannot be read');
  expect(await outcomeOf(gp.chart.update(bad, allergy('Latex')))).toMatch(/^record-invalid/);
  const retract = () => gp.chart.update(bad, { ...allergy('Latex'), status: 'entered-in-error' });
  await retract();
  await expect(retract()).rejects.toMatchObject({ reason: 'entry-outdated' });
  const lines = expect.stringContaining(penicillin.word);
  for (const name of ['gp', 'bob']) expect(await allergiesOf(world, name)).toEqual({ lines, unreadable: [] });
  expect(await emergencyOf(world)).toMatchObject({ text: lines, complete: true });
});

it('hides nothing from the others when a doctor’s own program is at fault, and she sets the entry aside', async () => {
  const scene = await openScene();
  using world = scene.world;
  const { patient } = world;
  const { backend } = world.network;
  const chunkCipher: NonNullable<Backend['bodies']>['chunkCipher'] = async (key) => {
    const cipher = await backend.bodies!.chunkCipher(key);
    return {
      seal: (...args) => cipher.seal(...args),
      async open(...args) {
        const plain = await cipher.open(...args);
        if (new TextDecoder().decode(plain).includes('"code":{"text":"Peanuts"}')) throw new Error('faulty');
        return plain;
      },
    };
  };
  const faulty = createClient({
    ...environments.get(await world.fresh('gp'))!,
    backend: { ...backend, bodies: { ...backend.bodies!, chunkCipher } },
  });
  const carl = (await world.fresh('carl')).chart({ grant: world.grants.get('carl') });
  const chart = faulty.chart({ patient });
  await chart.setAside(await carl.create(allergy('Peanuts')));
  expect(await chart.updateCheckpoint({ isForced: true })).toBe(true);
  expect(await chart.keyInformation()).toMatchObject({ complete: true });
  expect(await faulty.emergencies.summaryStatus(patient)).toBe('current');

  const lines = expect.stringContaining('Peanuts');
  expect(await emergencyOf(world)).toMatchObject({ text: lines });
  for (const name of ['bob', 'dad'])
    expect(await allergiesOf(world, name)).toEqual({ lines, unreadable: [] });
});

/** A person's program that flips a bit of each record that contains `text`. */
async function damaging(world: World, name: string, text: string): Promise<PhrClient> {
  const { backend } = world.network;
  const chunkCipher: NonNullable<Backend['bodies']>['chunkCipher'] = async (key) => {
    const cipher = await backend.bodies!.chunkCipher(key);
    return {
      open: (...args) => cipher.open(...args),
      async seal(...args) {
        const isHit = args.some((one) => one instanceof Uint8Array && Buffer.from(one).includes(text));
        const sealed = await cipher.seal(...args);
        if (isHit) sealed[0]! ^= 1;
        return sealed;
      },
    };
  };
  return createClient({
    ...environments.get(await world.fresh(name))!,
    backend: { ...backend, bodies: { ...backend.bodies!, chunkCipher } },
  });
}

it.each<[string, (world: World) => Promise<Stored>]>([
  [
    'message',
    async (world) =>
      await (await damaging(world, 'pat', 'chest pain')).messages.send({}, { text: 'chest pain' }),
  ],
  [
    'appointment',
    async (world) =>
      await (await damaging(world, 'gp', 'Appointment')).chart({ patient: world.patient }).create({
        resourceType: 'Appointment',
        status: 'booked',
        start: new Date(world.now + 3_600_000).toISOString(),
      }),
  ],
])('does not call the worklist complete until a damaged %s is set aside', async (_, write) => {
  using world = await World.open();
  await world.assign('gp');
  const bad = await write(world);
  await using gp = new Tab(world, 'gp');
  expect(await gp.client.worklist.list()).toMatchObject({
    complete: false,
    unchecked: [{ reason: 'failed' }],
  });
  await gp.chart.setAside(bad);
  expect(await gp.client.worklist.list()).toMatchObject({ complete: true, unchecked: [] });
});

it('lets only a clinician set an entry aside, and only one of this chart that she cannot read', async () => {
  using world = await World.open();
  await world.assign('gp');
  const { patient } = world;
  const pat = await world.as('pat');
  const bad = await (await damaging(world, 'pat', 'Procedure')).chart().create({ resourceType: 'Procedure' });
  const good = await pat.chart().create(allergy('Latex'));
  const chart = async () => (await world.fresh('gp')).chart({ patient });
  const unreadable = async () => (await (await chart()).search()).missing.flatMap(({ records }) => records);
  const [hit] = await unreadable();

  await expect(pat.chart().setAside(bad)).rejects.toMatchObject({ reason: 'not-permitted' });
  await pat.records.upload({ patient, records: [setAsideNote(hit!.compartment, [bad])] });
  expect(await unreadable()).toHaveLength(1);
  await expect((await chart()).setAside(patient)).rejects.toMatchObject({ code: 'not-found' });
  await expect((await chart()).setAside(good)).rejects.toThrow('only an entry that cannot be read');
  await (await chart()).setAside(bad);
  expect(await unreadable()).toEqual([]);
});

it('names a damaged result among those to review, so that a doctor can take it off her list', async () => {
  using world = await World.open();
  await world.assign('gp');
  const result = resourceOf(newEntry('result', 'pat'), world.patient, new Date(world.now).toISOString());
  const id = toHex((await (await damaging(world, 'pat', 'Observation')).chart().create(result)).recordId);
  await using gp = new Tab(world, 'gp');
  expect(await gp.call('doctor.openResultsToReview', { records: [id] })).toMatchObject({
    unreadable: [id],
    left: 0,
  });
});

it('takes damaged limits neither for the defaults, nor away from the devices that have them', async () => {
  using world = await World.open();
  await world.assign('gp');
  const { patient } = world;
  const watch = await world.device();
  const limits = { '8867-4': { low: 55, high: 90 } };
  await (await damaging(world, 'gp', 'resourceType')).alerts.setLimits(patient, { limits });
  await using gp = new Tab(world, 'gp');
  expect(await gp.call('alerts.areLimitsMissing')).toBe(true);
  const second = await world.id(await world.device());
  expect(await (await world.fresh(watch)).alerts.writerLimits(patient)).toMatchObject({ limits });
  expect(await gp.client.alerts.limits(patient)).toMatchObject({ isUnreadable: true, unreached: [second] });
});

it('keeps the limits for her age when a new version of her details is damaged', async () => {
  using world = await World.open();
  await world.assign('gp');
  const { patient } = world;
  const chart = (await damaging(world, 'gp', 'Elm Street')).chart({ patient });
  const [details] = (await chart.search({ type: 'Patient' })).entries;
  await chart.update(details!, { ...details!.resource, address: [{ text: 'Elm Street' }] });
  for (const name of ['pat', 'gp'])
    expect((await (await world.fresh(name)).alerts.writerLimits(patient)).birthDate).toBe('1961-04-12');
});

it('erases the extract of a damaged letter with it', async () => {
  const scene = await openScene();
  using world = scene.world;
  const { patient } = world;
  const letter = resourceOf(newEntry('structured letter', 'gp'), patient, new Date(world.now).toISOString());
  const bad = await (await damaging(world, 'gp', 'type:composition')).chart({ patient }).create(letter);
  const { waiting } = await (await world.fresh('pat')).chart().erase(bad, { dryRun: true });
  expect(waiting.map(({ kind }) => kind)).toContain('extract');
});

it('lets no nurse bring back a medicine whose stop was damaged', async () => {
  using world = await World.open();
  const { patient } = await world.enrol();
  await world.refer('gp', 'ward');
  const chart = (await damaging(world, 'gp', 'stopped')).chart({ patient });
  const medicine = resourceOf(newEntry('medicine', 'gp'), patient, new Date(world.now).toISOString());
  const bad = await chart.update(await chart.create(medicine), { ...medicine, status: 'stopped' });
  const setAside = async (name: string): Promise<string> =>
    await outcomeOf((await world.fresh(name)).chart({ patient }).setAside(bad));
  expect([await setAside('nurse'), await setAside('gp')]).toEqual([
    expect.stringMatching(/^no-access/),
    'ok',
  ]);
});

it('does not say that no appointment is planned while one cannot be read', async () => {
  using world = await World.open();
  await world.assign('gp');
  const start = new Date(world.now + 3_600_000).toISOString();
  const writer = (await damaging(world, 'gp', 'Appointment')).chart({ patient: world.patient });
  const { recordId } = await writer.create({ resourceType: 'Appointment', status: 'booked', start });
  await using gp = new Tab(world, 'gp');
  expect(await gp.call('contact.listUpcomingAppointments')).toEqual([
    { id: toHex(recordId), isUnavailable: true },
  ]);
});
