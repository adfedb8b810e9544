/**
 * The chart into which a faulty program writes. Its writers are a device (`sensor`), the patient (`pat`) and a treating
 * colleague (`carl`). Its other readers are her doctor (`gp`), her guardian (`dad`), a colleague who was not given documents
 * (`bob`), a study (`rosa`) and an emergency doctor (`erik`).
 */
import { monthAt, PERIOD_ALL } from '#client/clinical';
import { deviceAnswer, resourceRecord, SUMMARY_KEYWORD } from '#client/sdk';
import type { CID } from '#crypto';
import { newEntry, resourceOf, type Entry, type Kind } from '../../unit/sdk/views/entries.ts';
import { DAY_MS, World } from '../lifetimes/world.ts';
import { findExtracts } from '../../../client/sdk/reading/extracts/find-extracts.ts';

export const SHARED = ['allergy', 'medication', 'condition', 'vital-signs', 'laboratory'];
export const DEVICE_CATEGORIES = ['vital-signs', 'laboratory', 'allergy'];

export const WRITERS = ['sensor', 'pat', 'carl'] as const;
export type Writer = (typeof WRITERS)[number];

export interface Stored {
  readonly recordId: Uint8Array;
  readonly header: CID;
}

export interface Scene {
  readonly world: World;
  /** What was written honestly. `by` is the writer's name. */
  readonly entries: readonly (Entry & Stored)[];
  /** A record of another patient. */
  readonly foreign: Stored;
  /** The letter's extract, and the emergency summary. */
  readonly extract: Stored;
  readonly summary: Stored;
}

const FIRST_ENTRIES: Readonly<Record<string, readonly Kind[]>> = {
  gp: ['allergy', 'medicine', 'result', 'structured letter'],
  pat: ['condition'],
  sensor: ['pulse'],
};

async function build(): Promise<Scene> {
  using world = await World.open();
  await world.assign('gp');
  await world.appoint('dad');
  const [pat, gp, { patient }] = [await world.as('pat'), await world.as('gp'), world];
  const { backend, chainId } = world.network;
  const keys = world.network.person('sensor');
  await pat.care.enrolDevice({
    ...deviceAnswer(backend, { chainId, patient }, keys),
    categories: DEVICE_CATEGORIES,
    months: [monthAt(world.now), PERIOD_ALL],
  });
  world.people.set('sensor', { id: keys.id, home: 0, keys, client: world.clientOf(keys, 0) });

  const entries = [];
  for (const [by, kinds] of Object.entries(FIRST_ENTRIES)) {
    const own = kinds.map((kind) => newEntry(kind, by));
    const records = own.map((one) =>
      resourceRecord(resourceOf(one, patient, new Date(world.now).toISOString())),
    );
    const stored = await (await world.as(by)).records.upload({ patient, records });
    entries.push(...own.map((one, i) => ({ ...one, ...stored[i]! })));
  }
  const shares = {
    bob: { categories: SHARED },
    carl: { categories: [...SHARED, 'document'], mayTreat: true },
    rosa: { categories: SHARED, purpose: 'HRESCH', includeNew: true },
  };
  for (const [to, terms] of Object.entries(shares)) {
    const init = { ...terms, delegate: await world.id(to), expiresAtMs: world.now + 60 * DAY_MS };
    world.grants.set(to, (await (to === 'rosa' ? pat : gp).chart({ patient }).share(init)).grant);
  }
  await pat.emergencies.allow(patient);
  await world.emergency('erik');
  const foreign = await (
    await world.as('dad')
  )
    .chart()
    .create({ resourceType: 'Condition', code: { text: 'Gout' } });
  const chart = gp.chart({ patient });
  await chart.keyInformation();
  const [extract] = await findExtracts(chart.records, {});
  const [summary] = (await chart.records.find({ keywords: [SUMMARY_KEYWORD] })).hits;
  return { world, entries, foreign, extract: extract!, summary: summary! };
}

let built: Promise<Scene> | undefined;

/** Returns a copy of the scene, which is built once. Dispose of its world. */
export async function openScene(): Promise<Scene> {
  const scene = await (built ??= build());
  const { network, people, grants, emergencies } = scene.world;
  const [world, saved] = [await World.open(), network.save()];
  world.network.load({ ...saved, chain: [...saved.chain], heads: [...saved.heads] });
  for (const [name, { id, home, keys }] of people)
    world.people.set(name, { id, home, keys: keys!, client: world.clientOf(keys!, home) });
  return {
    ...scene,
    world: Object.assign(world, { grants: new Map(grants), emergencies: new Map(emergencies) }),
  };
}
