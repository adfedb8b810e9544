/** A hospital's system writes an entry, a doctor changes it, and the system writes again. */
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { at, type Resource } from '#client/clinical';
import { FhirRouter, PersonAccount } from '#servers/fhir';
import { ClientError, type Chart, type ChartEntry, type PhrClient } from '#client/sdk';
import { World } from '../../../sim/lifetimes/world.ts';
import { releasedClient } from '../../../support/released-programs.ts';
import { openHospital, type Hospital } from '../../sdk/support/hospital.ts';
import { createTestRouter } from './router-fixture.ts';
import { createFhirClient, entryStatuses, postEntry, putEntry, type SentResource } from './ward.ts';

let world: World;
let hospital: Hospital;
let night: PhrClient;
let alice: Chart;
let serial = 0;

beforeAll(async () => {
  world = await World.open();
  await world.assign('alice');
  await world.refer('alice', 'ward');
  alice = (await world.as('alice')).chart({ patient: world.patient });
  night = await world.fresh('night');
  hospital = await openHospital(night, world.patient);
});
afterAll(async () => {
  await hospital[Symbol.asyncDispose]();
  world[Symbol.dispose]();
});

type Edit = (entry: ChartEntry, chart: Chart) => Promise<unknown>;
const dose = (text: string) => ({ dosage: [{ text }] });
const reaction = (text: string) => ({ reaction: [{ manifestation: [{ text }] }] });
const note = [{ text: 'Reconciled' }];
const edit =
  (change: object): Edit =>
  (entry, chart) =>
    chart.update(entry, { ...entry.resource, ...change });
const stop: Edit = (entry, chart) => chart.stopMedication(entry, { reason: 'Bleeding' });
const lower = edit(dose('2 mg'));
const newName = (): string =>
  `zq${(serial += 1).toString(26).replaceAll(/\d/g, (digit) => 'qrstuvwxyz'[Number(digit)]!)}x`;

const medicine = (id = newName()): SentResource => ({
  resourceType: 'MedicationStatement',
  id,
  identifier: [{ system: 'urn:east', value: id }],
  status: 'active',
  subject: hospital.subject,
  medicationCodeableConcept: { text: id },
  ...dose('5 mg'),
});
const allergy = (id = newName()): SentResource => ({
  resourceType: 'AllergyIntolerance',
  id,
  patient: hospital.subject,
  code: { text: id },
  ...reaction('Rash'),
});

const entriesOf = async (name = '', chart = alice): Promise<readonly ChartEntry[]> =>
  (await chart.search({ text: name, categories: ['allergy', 'medication'] })).entries;
const change = async (name: string | undefined, how: Edit, chart = alice): Promise<unknown> =>
  await how((await entriesOf(name, chart))[0]!, chart);
const stateOf = async (name: string | undefined): Promise<string[]> =>
  (await entriesOf(name))
    .map(({ resource }) =>
      [
        resource['status'] ?? at(resource, 'clinicalStatus', 'coding', 'code'),
        at(resource, 'dosage', 'text') ?? at(resource, 'reaction', 'manifestation', 'text'),
      ]
        .filter(Boolean)
        .join(' '),
    )
    .toSorted();

async function sendAndEdit(how: Edit, sent = medicine()) {
  const key = `${sent.resourceType}/${sent.id}`;
  const get = async () => (await hospital.get(key)).body as unknown as SentResource;
  const first = (await hospital.put(sent)).body as unknown as SentResource;
  await change(sent.id, how);
  const ifMatch = async () => ({ 'if-match': `W/"${String(at(await get(), 'meta', 'versionId'))}"` });
  const patch = (path: string, value: string) =>
    hospital.call('PATCH', key, { body: [{ op: 'replace', path, value }] });
  return { sent, first, key, get, ifMatch, patch };
}
type Scene = Awaited<ReturnType<typeof sendAndEdit>>;

it('does not let a conditional update restore a medicine that somebody else deleted', async () => {
  const { id, ...sent } = medicine();
  const address = `MedicationStatement?identifier=urn:east|${id}`;
  const send = (text: string) => hospital.put({ ...sent, ...dose(text) }, address);
  await send('1 mg');
  const { body } = await send('2 mg');
  const router = createTestRouter(await world.as('alice'));
  await createFhirClient(router).call('DELETE', address, { headers: { 'if-match': 'W/"2"' } });
  await router.close();
  expect((await send('2 mg')).body.status).toBe('entered-in-error');
  const key = `MedicationStatement/${body.id}`;
  expect((await send('3 mg')).text).toContain(`PUT ${key} with If-Match: W/"3"`);
  expect((await hospital.call('PUT', key, { body, headers: { 'if-match': 'W/"3"' } })).status).toBe(200);
});

describe('the FHIR server', () => {
  const put = (body: SentResource) => hospital.put(body);
  const CASES: [string, Edit, (scene: Scene) => Promise<{ status: number }>, number, string][] = [
    ['the same bytes again', stop, ({ sent }) => put(sent), 200, 'stopped 5 mg'],
    ['the old content with a note', stop, ({ sent }) => put({ ...sent, note }), 409, 'stopped 5 mg'],
    [
      "the old content with the source's own version 2",
      stop,
      ({ sent }) => put({ ...sent, note, meta: { versionId: '2', lastUpdated: '2020-03-10T11:00:00Z' } }),
      409,
      'stopped 5 mg',
    ],
    [
      'a copy that was read before the stop',
      stop,
      ({ first }) => put({ ...first, note }),
      409,
      'stopped 5 mg',
    ],
    [
      "the same bytes after another app's note",
      stop,
      async ({ sent, get }) => await put({ ...(await get()), note }).then(() => put(sent)),
      200,
      'stopped 5 mg',
    ],
    [
      'read, change and write',
      lower,
      async ({ get }) => await put({ ...(await get()), ...dose('3 mg') }),
      200,
      'active 3 mg',
    ],
    [
      'read, change and write without meta',
      lower,
      async ({ get }) => await put({ ...(await get()), meta: undefined, note, ...dose('3 mg') }),
      200,
      'active 3 mg',
    ],
    [
      'read, and return to the earlier dose',
      lower,
      async ({ get }) => await put({ ...(await get()), ...dose('5 mg') }),
      200,
      'active 5 mg',
    ],
    [
      'the earlier content with If-Match',
      lower,
      async ({ sent, key, ifMatch }) =>
        await hospital.call('PUT', key, { body: sent, headers: await ifMatch() }),
      200,
      'active 5 mg',
    ],
    [
      'the earlier content with the current meta, and then as before',
      lower,
      async ({ sent, get }) =>
        await put({ ...sent, meta: (await get())['meta'] }).then(() => put({ ...sent, note })),
      200,
      'active 5 mg',
    ],
    [
      'a stop that has not seen the new dose',
      lower,
      ({ sent }) => put({ ...sent, status: 'stopped' }),
      200,
      'stopped 5 mg',
    ],
    [
      'a return to the first dose if nobody else wrote',
      async () => undefined,
      ({ sent }) => put({ ...sent, ...dose('3 mg') }).then(() => put(sent)),
      200,
      'active 5 mg',
    ],
    [
      'a conditional update',
      stop,
      ({ sent }) => hospital.put({ ...sent, note }, `MedicationStatement?identifier=urn:east|${sent.id}`),
      409,
      'stopped 5 mg',
    ],
    [
      'a transaction with the repeat',
      stop,
      ({ sent }) => hospital.transaction(putEntry(sent), postEntry(allergy())),
      200,
      'stopped 5 mg',
    ],
    ['a deletion', stop, ({ key }) => hospital.call('DELETE', key), 409, 'stopped 5 mg'],
    [
      'a deletion with If-Match',
      lower,
      async ({ key, ifMatch }) => await hospital.call('DELETE', key, { headers: await ifMatch() }),
      204,
      'entered-in-error 2 mg',
    ],
    ['a patch', lower, ({ patch }) => patch('/dosage/0/text', '5 mg'), 200, 'active 5 mg'],
    [
      'a patch that is sent again',
      async () => undefined,
      async ({ sent, patch }) => {
        await patch('/dosage/0/text', '3 mg');
        await change(sent.id, lower);
        return await patch('/dosage/0/text', '3 mg');
      },
      409,
      'active 2 mg',
    ],
  ];

  it.each(CASES)('answers %s', async (_, how, write, status, state) => {
    const scene = await sendAndEdit(how);
    expect([(await write(scene)).status, await stateOf(scene.sent.id)]).toEqual([status, [state]]);
  });

  it('refuses a reaction that brings back the old one, says how to proceed, and stores the rest of a batch', async () => {
    const { sent } = await sendAndEdit(edit(reaction('Anaphylaxis')), allergy());
    const next = { ...sent, reaction: [{ manifestation: [{ text: 'Rash' }], severity: 'mild' }] };
    expect(await hospital.put(next)).toMatchObject({
      status: 409,
      text: expect.stringContaining('If-Match'),
    });
    expect(entryStatuses(await hospital.batch(putEntry(next), putEntry(allergy())))).toEqual([409, 201]);
    expect(await stateOf(sent.id)).toEqual(['Anaphylaxis']);
  });

  it("keeps a change made with release 0.5.0, and one made under the server's own account", async () => {
    const installed = (await releasedClient('0.5.0', world, 'alice')).chart({ patient: world.patient });
    const { sent } = await sendAndEdit(async () => undefined);
    await change(sent.id, lower, installed);
    expect((await hospital.put({ ...sent, note })).status).toBe(409);

    const onFailure = (): void => undefined;
    const account = new PersonAccount(await world.fresh('alice'), onFailure);
    const router = new FhirRouter({ version: '1', account, onFailure });
    const [own, again] = [createFhirClient(router), medicine()];
    await own.put(again);
    await change(again.id, lower);
    expect([(await own.put(again)).status, await stateOf(again.id)]).toEqual([200, ['active 2 mg']]);
    await router.close();
  });

  it.each(['put', 'transaction', 'batch'] as const)(
    'says that a %s without an answer may be stored',
    async (way) => {
      const upload = vi.spyOn(night.records, 'upload').mockRejectedValueOnce(new ClientError('timed-out'));
      const answer = await (way === 'put' ? hospital.put(allergy()) : hospital[way](putEntry(allergy())));
      upload.mockRestore();
      expect(answer).toMatchObject({ status: 503, text: expect.stringContaining('may have been stored') });
    },
  );
});

it('a pull reports its conflicts, and stores the rest', async () => {
  const [changed, deleted, stopped, other] = [medicine(), allergy(), medicine(), medicine()];
  await hospital.pull([changed, deleted, stopped]);
  for (const { id } of [changed, stopped]) await change(id, lower);
  await change(deleted.id, edit(reaction('Anaphylaxis')));
  const result = await hospital.pull(
    [{ ...changed, ...dose('4 mg') }, { ...stopped, status: 'stopped' }, other],
    [`AllergyIntolerance/${deleted.id}`],
  );
  expect(result).toMatchObject({
    stored: 2,
    withdrawn: 0,
    problems: [{ reason: 'conflict' }, { reason: 'conflict' }],
  });
  expect(await Promise.all([changed, deleted, stopped, other].map(({ id }) => stateOf(id)))).toEqual([
    ['active 2 mg'],
    ['Anaphylaxis'],
    ['stopped 5 mg'],
    ['active 5 mg'],
  ]);
});

it("an HL7 allergy that would undo a doctor's change becomes a second entry", async () => {
  const name = newName();
  let sentMs = world.now - 3_600_000;
  const send = (segment: string): Promise<void> =>
    hospital.send('ADT^A08', new Date((sentMs += 60_000)).toISOString(), segment);
  await send(`AL1|1|DA|${name}||Rash`);
  await change(name, edit({ ...reaction('Anaphylaxis'), extension: undefined } satisfies Partial<Resource>));
  await send(`AL1|1|DA|${name}||Rash`);
  expect(await stateOf(name)).toEqual(['active Anaphylaxis']);
  await send(`AL1|1|DA|${name}||Itching`);
  await send(`AL1|1|DA|${name}||Hives`);
  expect(await stateOf(name)).toEqual(['active Anaphylaxis', 'active Hives']);
  await send(`IAM|1|DA|${name}||Hives|D`);
  expect(await stateOf(name)).toEqual(['active Anaphylaxis', 'inactive Hives']);
});

it('a second entry from HL7 keeps its own type and certainty', async () => {
  const name = newName();
  const send = (minutesAgo: number, segment: string): Promise<void> =>
    hospital.send('ADT^A08', new Date(world.now - minutesAgo * 60_000).toISOString(), segment);
  await send(30, `AL1|1|DA|${name}||Rash`);
  await change(name, edit(reaction('Anaphylaxis')));
  await send(10, `IAM|1|DA|${name}||Nausea|A|||IN||||||||U`);
  const own = (await entriesOf(name)).map(({ resource }) => resource);
  expect(own.filter(({ type }) => type === 'intolerance')).toMatchObject([
    {
      reaction: [{ manifestation: [{ text: 'Nausea' }] }],
      verificationStatus: { coding: [{ code: 'unconfirmed' }] },
    },
  ]);
  expect(await stateOf(name)).toEqual(['active Anaphylaxis', 'active Nausea']);
});

it("a repeat of an HL7 addition under another action does not undo a doctor's change", async () => {
  const name = newName();
  const send = (minutesAgo: number, segment: string): Promise<void> =>
    hospital.send('ADT^A08', new Date(world.now - minutesAgo * 60_000).toISOString(), segment);
  await send(9, `AL1|1|DA|${name}`);
  await send(8, `IAM|1|DA|${name}||Rash|A|7`);
  await change(name, edit(reaction('Anaphylaxis')));
  await send(7, `IAM|1|DA|${name}||Rash|X|7`);
  expect(await stateOf(name)).toEqual(['active Anaphylaxis']);
});
