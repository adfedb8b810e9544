/** Plays one seed: a writer commits some faults, a key holder may react, and somebody reads the chart. */
import { ClientError } from '#node/api';
import { type Entry, type Kind } from '../../unit/sdk/views/entries.ts';
import type { Reading } from '../../unit/sdk/views/readers.ts';
import { Tab } from '../../unit/sdk/views/tab.ts';
import { Random } from '../consensus/random.ts';
import { DAY_MS, reasonOf } from '../lifetimes/world.ts';
import { drawFault, type Effect, type Stage } from './faults.ts';
import { Forger } from './forge.ts';
import { openScene, SHARED, WRITERS } from './scene.ts';
import { VIEWS, type View } from './views.ts';
import { type Completeness, type Hit } from '#client/sdk';
import { eraseEntry } from '../../unit/sdk/support/erasure.ts';

/** Far more than a seed takes on a busy machine. */
const HANG_MS = 120_000;

export interface Outcome {
  /** What happened, step by step. */
  readonly story: readonly string[];
  readonly failure?: Error;
}

export async function play(seed: number): Promise<Outcome> {
  const story: string[] = [];
  const scene = await openScene();
  using world = scene.world;
  const random = new Random(seed);
  const writer = random.pick(WRITERS);
  const tell = (what: string): void => void story.push(`${story.pop()}, ${what}`);
  const hang = Promise.withResolvers<never>();
  const timer = setTimeout(() => hang.reject(new Error('hangs')), HANG_MS);
  try {
    const stage = { ...scene, writer, random, tell, forger: await Forger.of(world, writer) };
    await Promise.race([run(stage, (step) => story.push(step)), hang.promise]);
    return { story };
  } catch (error) {
    return { story, failure: error instanceof Error ? error : new Error(String(error)) };
  } finally {
    clearTimeout(timer);
  }
}

async function run(stage: Stage, begin: (step: string) => void): Promise<void> {
  const { world, writer, random } = stage;
  let effects: Effect[] = [];
  for (let left = random.between(1, 3); left > 0; left -= 1) {
    begin(`${writer} writes`);
    const fault = drawFault(stage);
    try {
      effects.push(await fault(stage));
    } catch (error) {
      if (!(error instanceof ClientError && error.api)) throw error;
      stage.tell(`refused (${reasonOf(error)})`);
    }
  }
  if (random.chance(0.25)) {
    const name = random.pick(Object.keys(REACTIONS));
    begin(name);
    effects = (await REACTIONS[name]!(stage, effects)) ?? effects;
  }
  const who = random.pick(Object.keys(VIEWS));
  await using tab = new Tab(world, who);
  const views = Object.entries(VIEWS[who]!);
  for (const [name, view] of new Set([random.pick(views)!, random.pick(views)!])) {
    begin(`${who} reads ${name}`);
    judge(stage, effects, view, await view.read(tab));
  }
}

/** Fails unless the view has each entry of the others, or an accepted reason to lack it. */
function judge({ entries, writer }: Stage, effects: readonly Effect[], view: View, reading: Reading): void {
  const hasGap = reading.gaps.some(Boolean);
  const isMisled = (kind: Kind): boolean =>
    effects.some(({ claims }) => claims && view.believes?.[claims]?.includes(kind));
  const isExcused = (entry: Entry): boolean =>
    reading.disputed?.includes(entry.word) === true ||
    reading.behind?.includes(entry.kind) === true ||
    isMisled(entry.kind) ||
    effects.some(({ target, replaces }) => target === entry && (hasGap || replaces));
  const lost = entries
    .filter(({ by, kind }) => by !== writer && view.shows.includes(kind))
    .find((entry) => !reading.shown.includes(entry.word) && !isExcused(entry));
  if (lost) throw new Error(`${lost.by}'s ${lost.kind} has vanished${hasGap ? '' : ' without a word'}`);
  const unread = effects.find(
    ({ unreadable: kind }) => kind && view.reports?.includes(kind) && !isMisled(kind),
  );
  if (unread && !hasGap) throw new Error(`nothing says that the ${unread.unreadable} cannot be read`);
}

const unreadableIn = ({ missing }: Completeness): readonly Hit[] =>
  missing.flatMap(({ reason, records }) => (reason === 'unreadable' ? records : []));

/** What a key holder does next. Each returns the effects that remain, if it ends any. */
const REACTIONS: Readonly<
  Record<string, (stage: Stage, effects: Effect[]) => Promise<Effect[] | undefined>>
> = {
  async 'gp writes an allergy'({ world }) {
    await using tab = new Tab(world, 'gp');
    await tab.chart.create({ resourceType: 'AllergyIntolerance', code: { text: 'Latex' } });
    await tab.client.emergencies.refresh(world.patient);
    return undefined;
  },

  async 'gp reads the whole chart, and writes a checkpoint'({ world }, effects) {
    await using tab = new Tab(world, 'gp');
    await tab.chart.keyInformation({ isWhole: true });
    await tab.chart.updateCheckpoint({ isForced: true });
    return effects;
  },

  async 'gp shares again'({ world }) {
    await using tab = new Tab(world, 'gp');
    const init = {
      delegate: world.person('bob').id,
      categories: SHARED,
      expiresAtMs: world.now + 60 * DAY_MS,
    };
    world.grants.set('bob', (await tab.chart.share(init)).grant);
    return undefined;
  },

  async 'gp sets aside what she cannot read'({ world }, effects) {
    await using tab = new Tab(world, 'gp');
    await tab.chart.setAside(unreadableIn(await tab.chart.search()));
    if (unreadableIn(await tab.chart.search()).length > 0) throw new Error('the warning stays');
    return effects.map((effect) => ({ ...effect, unreadable: undefined }));
  },

  async 'pat erases the new entries that she cannot read'({ world }, effects) {
    await using tab = new Tab(world, 'pat');
    const isNew = ({ previous }: Hit): boolean => previous === null;
    const before = world.now;
    for (const hit of unreadableIn(await tab.chart.search()).filter(isNew))
      await eraseEntry(world.network, tab.chart, hit);
    // A clinician's entry waits a week, which ends the emergency.
    if (world.now > before + DAY_MS) await world.emergency('erik');
    if (unreadableIn(await tab.chart.search()).some(isNew)) throw new Error('the warning stays');
    return effects.filter(({ unreadable }) => !unreadable);
  },
};
