/**
 * The charts on which the events happen. The patient `pat` has two doctors in charge (`gp`, `alice`), a ward (`chief`,
 * `nurse`, `night`), two treating colleagues (`bob` without documents, `carl` with them) and an open emergency (`erik`).
 */
import { readCheckpoint, readRecordCounts } from '#consensus/ledger';
import { checkpointKeys, resourceRecord } from '#client/sdk';
import { NEW_RECORDS_MAX } from '../../../../client/sdk/reading/checkpoint/thresholds.ts';
import { DAY_MS, World } from '../../../sim/lifetimes/world.ts';
import { newEntry, resourceOf, type Entry } from './entries.ts';
import { Tab } from './tab.ts';

export const SHARED = ['allergy', 'medication', 'condition', 'vital-signs', 'laboratory'] as const;
/** The people who hold the patient's keys, and so can repair her chart. */
export const holdsKeys = (name: string): boolean => !['bob', 'carl', 'erik'].includes(name);

/** What every chart has before the first event. No event may cost a reader one of these. */
export const FIRST_ENTRIES: readonly Entry[] = [
  ...(['allergy', 'medicine', 'condition', 'result'] as const).map((kind) => newEntry(kind, 'the scene')),
  { ...newEntry('result', 'the scene'), isOld: true },
];

export type Scene = keyof typeof SCENES;

const SCENES = {
  async short(): Promise<World> {
    const world = await World.open();
    for (const doctor of ['gp', 'alice']) await world.assign(doctor);
    const [pat, { patient }] = [await world.as('pat'), world];
    await pat.emergencies.allow(patient);
    await world.refer('pat', 'ward');
    const dateOf = ({ isOld }: Entry): string =>
      new Date(world.now - (isOld ? 400 * DAY_MS : 0)).toISOString();
    const records = FIRST_ENTRIES.map((entry) => resourceRecord(resourceOf(entry, patient, dateOf(entry))));
    await (await world.as('alice')).records.upload({ patient, records });
    await share(world, 'bob', SHARED);
    await share(world, 'carl', [...SHARED, 'document']);
    await world.emergency('erik');
    return world;
  },

  /** It has a checkpoint that lists the latest values, and which the next record outdates. */
  async long(): Promise<World> {
    const world = await openScene('short');
    const [alice, { patient }] = [await world.fresh('alice'), world];
    const weigh = async (length: number, fromMs: number): Promise<unknown> =>
      await alice.records.upload({
        patient,
        records: Array.from({ length }, (_, i) => resourceRecord(weight(fromMs - i * 60_000))),
      });
    await weigh(95, world.now - 200 * DAY_MS);
    await using page = new Tab(world, 'alice');
    await page.call('record.getLatestMeasurements');
    const { get } = await alice.read(checkpointKeys(patient));
    const since = readRecordCounts(get, patient)!.byPeople - readCheckpoint(get, patient)!.byPeople;
    await weigh(NEW_RECORDS_MAX - 1 - since, world.now - 100 * DAY_MS);
    return world;
  },
};

const weight = (timeMs: number) => ({
  resourceType: 'Observation',
  status: 'final',
  code: { coding: [{ system: 'http://loinc.org', code: '29463-7' }] },
  valueQuantity: { value: 70, unit: 'kg' },
  effectiveDateTime: new Date(timeMs).toISOString(),
});

async function share(world: World, to: string, categories: readonly string[]): Promise<void> {
  const terms = {
    delegate: await world.id(to),
    categories,
    mayTreat: true,
    expiresAtMs: world.now + 60 * DAY_MS,
  };
  const { grant } = await (await world.as('gp')).chart({ patient: world.patient }).share(terms);
  world.grants.set(to, grant);
}

/** The world in which each scene was built. Nothing happens in it afterwards. */
const originals = new Map<Scene, World>();

/** Returns a copy of the scene, which is built once. */
export async function openScene(scene: Scene): Promise<World> {
  if (!originals.has(scene)) {
    using built = await SCENES[scene]();
    originals.set(scene, built);
  }
  const { network, people, teams, grants, emergencies } = originals.get(scene)!;
  const [world, saved] = [await World.open(), network.save()];
  world.network.load({ ...saved, chain: [...saved.chain], heads: [...saved.heads] });
  for (const [name, one] of people)
    world.people.set(name, { ...one, client: world.clientOf(one.keys!, one.home) });
  for (const [name, id] of teams) world.teams.set(name, id);
  return Object.assign(world, { grants: new Map(grants), emergencies: new Map(emergencies) });
}
