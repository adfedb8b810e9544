/**
 * Events against readers. After each event, every reader shows what a plain reading of the whole chart gives within her
 * rights. `Excuse` says when she may state a gap instead, which a key holder's started client must then close.
 */
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { byTier } from '../../../tier.ts';
import { Clinic, type Fault } from './clinic.ts';
import { DISTURBANCES, undisturbed } from './disturbances.ts';
import { labelOf, type Entry } from './entries.ts';
import { EVENTS, type Event } from './events.ts';
import type { StoredEntry } from './reference.ts';
import { holdsKeys, type Scene } from './scenes.ts';

/** The rows that run are chosen by their names, such as `FHIR stops medicine, raced, short chart`. */
const CHOSEN = byTier(
  [
    /^an import adds CDA letter, repeated after a reload, short/,
    /^the patient ends another share, cut off, short/,
    /^an import corrects result, undisturbed, short/,
    /^the doctor enters earlier rounds after pulse, undisturbed, short/,
    /^the patient adds damaged allergy, undisturbed, short/,
  ],
  [
    /undisturbed, short/,
    /^(?:the doctor corrects medicine|the colleague stops medicine|FHIR stops condition), in the next month, short/,
    /^an import (?:corrects result|corrects medicine|stops medicine), in the next month, short/,
    /^the colleague (?:adds allergy|adds structured letter|stops medicine), undisturbed, long/,
    /^the patient erases allergy, undisturbed, long/,
    /^(?:the doctor corrects|an import redates|the patient erases) result, (?:undisturbed|before a checkpoint of 0.5.0), long/,
    /^the doctor (?:corrects medicine|adds plain letter), cut off, short/,
    /^an import (?:adds CDA|corrects structured) letter, (?:cut off|repeated after a reload), short/,
    /^the patient (?:withholds CDA letter|erases allergy|ends another share), cut off, short/,
    /^the patient (?:withholds medicine|erases medicine|adds allergy), repeated after a reload, short/,
    /^(?:the doctor corrects result|the colleague stops medicine|FHIR adds result), repeated after a reload, short/,
    /^(?:the doctor stops medicine|the colleague adds result|an import adds plain letter|FHIR corrects allergy), repeated, short/,
    /^(?:the doctor adds structured letter|the colleague stops medicine|the patient corrects allergy|FHIR adds allergy), raced, short/,
    /^the patient (?:withholds|erases) medicine, raced, short/,
  ],
);
/** The number of an act's transactions at which it is interrupted. */
const STEPS_MAX = byTier(1, Infinity);

const ALL_ROWS = (['short', 'long'] as const).flatMap((scene) =>
  Object.entries(DISTURBANCES).flatMap(([how, disturb]) =>
    EVENTS.map((event) => ({
      title: `${event.by} ${event.does}, ${how}, ${scene} chart`,
      scene,
      event,
      disturb,
    })),
  ),
);
const ROWS = ALL_ROWS.filter(({ title }) => CHOSEN.some((rows) => rows.test(title)));

/** The clinic of the last row, unless that had a fault. */
let shared: Clinic | undefined;

async function closeClinic(): Promise<void> {
  await shared?.[Symbol.asyncDispose]();
  shared = undefined;
}

async function clinicFor(scene: Scene): Promise<Clinic> {
  // A long chart's checkpoint is about to be outdated only at first.
  if (scene === 'long' || shared?.scene !== scene || !shared.isReusable) await closeClinic();
  return (shared ??= await Clinic.open(scene));
}

/** Finds the entry that an event changes, or else adds it. */
async function prepare(
  clinic: Clinic,
  { prepare: arrange, follows }: Event,
): Promise<StoredEntry | undefined> {
  await arrange?.(clinic.world);
  if (follows === undefined) return undefined;
  const isFit = ({ by, kind, isEnded }: Entry): boolean =>
    by === follows.by && kind === follows.kind && !isEnded;
  if (clinic.entries.some(isFit)) return clinic.entries.findLast(isFit);
  await undisturbed(clinic, follows, undefined, 0);
  clinic.askAgain();
  return (await clinic.readReference()).find(isFit)!;
}

const describeChart = (entries: readonly Entry[]): string =>
  entries
    .map((entry) => `${entry.kind} ${labelOf(entry)}${entry.isWithheld ? ' (withheld)' : ''}`)
    .toSorted()
    .join(', ');

beforeAll(() => {
  // The world moves `Date.now`, but the pages also call `new Date()`.
  const construct = (target: DateConstructor, args: [number] | []) =>
    Reflect.construct(target, args.length === 0 ? [Date.now()] : args) as Date;
  vi.stubGlobal('Date', new Proxy(Date, { construct }));
});
afterAll(closeClinic);

it('has a row for every pattern', () => {
  expect(CHOSEN.filter((rows) => !ALL_ROWS.some(({ title }) => rows.test(title)))).toEqual([]);
});

it.each(ROWS.map((row) => [row.title, row] as const))('%s', async (_, { scene, event, disturb }) => {
  const faults: (Fault & { step: number })[] = [];
  for (let step = 1, hasStep = true; hasStep && step <= STEPS_MAX; step += 1) {
    const clinic = await clinicFor(scene);
    // It is shared again only if this step ends well.
    shared = undefined;
    try {
      const before = await prepare(clinic, event);
      await clinic.expect(event);
      const outcome = await disturb(clinic, event, before, step);
      hasStep = outcome.hasStep === true;
      expect([step, outcome.hasStep], 'the act cannot be interrupted').not.toEqual([1, false]);
      // Past the last step, the act is an undisturbed one.
      if (outcome.hasStep === false) clinic.skipReaders();
      expect(outcome.allowed.map(describeChart), `the reference, at step ${step}`).toContain(
        describeChart(await clinic.readReference()),
      );
      const { excused = holdsKeys(event.who) ? 'nothing' : 'copy is behind' } = outcome;
      const found = [...(await clinic.checkBeforeUpkeep(excused)), ...(await clinic.checkUpkeep())];
      // A damaged record that was set aside still counts among the changes that the news cannot show.
      const isCounted = ({ problem }: Fault): boolean =>
        event.does.startsWith('sets aside') && problem === 'states a gap: omitted';
      faults.push(...found.filter((fault) => !isCounted(fault)).map((fault) => ({ ...fault, step })));
      if (found.length === 0) shared = clinic;
    } finally {
      if (shared === undefined) await clinic[Symbol.asyncDispose]();
    }
  }
  expect(faults.map((one) => `${one.reader} (${one.when}, step ${one.step}) ${one.problem}`)).toEqual([]);
});
