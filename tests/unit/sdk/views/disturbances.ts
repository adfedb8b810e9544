/** The ways in which an act is carried out. Each returns the states in which it may leave the chart. */
import { outcomeOf } from '../../../sim/lifetimes/world.ts';
import { releasedClient } from '../../../support/released-programs.ts';
import type { Clinic } from './clinic.ts';
import type { Excuse } from './compare.ts';
import { newEntry, newWord, type Entry } from './entries.ts';
import { rivalOf, type Event, type Submission } from './events.ts';
import type { StoredEntry } from './reference.ts';

export interface Outcome {
  /** The reference must give one of these. */
  readonly allowed: readonly (readonly Entry[])[];
  /** Default: nothing, unless the actor lacks the patient's keys. */
  readonly excused?: Excuse;
  /** Set by a disturbance that goes through an act's transactions: whether it met the one that it was given. */
  readonly hasStep?: boolean;
}

/** @param step the last transaction that arrives before the connection is cut, from 1 */
type Disturbance = (
  clinic: Clinic,
  event: Event,
  before: StoredEntry | undefined,
  step: number,
) => Promise<Outcome>;

function submit(
  clinic: Clinic,
  { kind, by, editor = by }: Event,
  before: StoredEntry | undefined,
): Submission {
  const date = new Date(clinic.world.now).toISOString();
  const next = { ...(before ? { ...before, by: editor, word: newWord() } : newEntry(kind, editor)), date };
  clinic.written.set(next.word, next);
  return { before, next, date, key: next.word };
}

function apply(entries: readonly Entry[], { effect }: Event, submission: Submission): Entry[] {
  const isSame = ({ name }: Entry): boolean => name === submission.next.name;
  const after = effect(entries.find(isSame), submission);
  return [...entries.filter((entry) => !isSame(entry)), ...(after ? [after] : [])];
}

export const undisturbed: Disturbance = async (clinic, event, before) => {
  const submission = submit(clinic, event, before);
  await using tab = await clinic.openTab(event);
  await event.act(tab, submission);
  await clinic.pass();
  return { allowed: [apply(clinic.entries, event, submission)] };
};

/** The act comes in the next month and under new keys, so the versions of an entry are filed apart. */
const later: Disturbance = async (clinic, ...rest) => {
  const { world } = clinic;
  world.wait(12);
  const pat = await world.fresh('pat');
  await pat.chart().revoke(await world.share('pat', 'locum'));
  await world.emergency('erik');
  return await undisturbed(clinic, ...rest);
};

/** Release 0.5.0 then writes the checkpoint, without the latest values that it listed. */
const rewritten: Disturbance = async (clinic, ...rest) => {
  const { world } = clinic;
  const outcome = await undisturbed(clinic, ...rest);
  const chart = (await releasedClient('0.5.0', world, 'alice')).chart({ patient: world.patient });
  if (!(await chart.updateCheckpoint({ isForced: true }))) throw new Error('No checkpoint was written');
  return outcome;
};

const cutOff: Disturbance = async (clinic, event, before, step) => {
  const submission = submit(clinic, event, before);
  await using tab = await clinic.openTab(event);
  tab.cutBefore = step + 1;
  const told = await outcomeOf(event.act(tab, submission));
  await clinic.pass();
  const after = apply(clinic.entries, event, submission);
  return {
    allowed: told === 'ok' ? [after] : [clinic.entries, after],
    excused: 'any gap',
    hasStep: tab.isCut,
  };
};

const repeated =
  (isReloaded: boolean): Disturbance =>
  async (clinic, event, before, step) => {
    const submission = submit(clinic, event, before);
    const allowed = [apply(clinic.entries, event, submission)];
    await using first = await clinic.openTab(event);
    first.cutAfter = step;
    // Nobody repeats an act that succeeded, and what follows its answer is covered by `cutOff`.
    if ((await outcomeOf(event.act(first, submission))) === 'ok') return { allowed, hasStep: false };
    if (isReloaded) await first.client.stop();
    first.isCut = isReloaded;
    await using second = isReloaded ? await clinic.openTab(event, first) : undefined;
    await event.act(second ?? first, submission);
    await clinic.pass();
    return { allowed, excused: 'copy is behind', hasStep: true };
  };

/** The chart must end as if the acts that succeeded had happened one after the other. */
const raced: Disturbance = async (clinic, event, before) => {
  const [{ network }, rival] = [clinic.world, rivalOf(event)];
  await using first = await clinic.openTab(event);
  await using second = await clinic.openTab(rival);
  const acts = [
    { one: event, tab: first, submission: submit(clinic, event, before) },
    { one: rival, tab: second, submission: submit(clinic, rival, before) },
  ];
  // Both have read the chart, so that neither is slowed by getting its keys.
  for (const { tab } of acts) await tab.call('record.getKeyInformation');
  network.conditions = { roundTripMs: 50 };
  const told = await Promise.all(acts.map(({ one, tab, submission }) => outcomeOf(one.act(tab, submission))));
  await clinic.pass();
  network.conditions = {};
  const done = acts.filter((_, i) => told[i] === 'ok');
  if (done.length < (before ? 1 : 2)) throw new Error(`The two were told: ${told.join(', ')}`);
  return {
    allowed: [done, done.toReversed()].map((order) =>
      order.reduce<readonly Entry[]>(
        (now, { one, submission }) => apply(now, one, submission),
        clinic.entries,
      ),
    ),
  };
};

export const DISTURBANCES = {
  undisturbed,
  'in the next month': later,
  'before a checkpoint of 0.5.0': rewritten,
  'cut off': cutOff,
  repeated: repeated(false),
  'repeated after a reload': repeated(true),
  raced,
};
