/** Writing, correcting and erasing entries, by people and by a wearable. */
import { DOCTORS, FAMILY, PEOPLE, STAFF } from '../cast.ts';
import { must } from '../checks/failure.ts';
import { ENTRY_KINDS, SUMMARY_KINDS, type EntryKind } from '../entries.ts';
import { ERASURE_WAIT_DAYS, type Entry, type Model } from '../model.ts';
import type { World } from '../world.ts';
import type { Acts } from './act.ts';

const oldest = (model: Model, kind: string): Entry | undefined =>
  model.currentEntries.find((entry) => entry.kind === kind);

const mayErase = (model: Model, kind: string): unknown =>
  model.readsAll('pat') && !model.isBehind('pat') && oldest(model, kind);

const isByClinician = ({ writer, author = writer }: Entry): boolean =>
  [...DOCTORS, ...STAFF].includes(author!);

/** Whether a clinician may have saved a version, for example by changing a dose or refiling a document. */
const mayWait = (model: Model, entry: Entry): boolean =>
  model.rules >= 8 &&
  (!FAMILY.includes(entry.author ?? entry.writer!) ||
    entry.versionNumber !== undefined ||
    entry.kind === 'file');

/** A request can be completed for 30 days after its wait. */
const isDue = ({ day }: Model, { request, versionNumber }: Entry): boolean =>
  request !== undefined &&
  request.versionNumber === versionNumber &&
  day < request.day + ERASURE_WAIT_DAYS + 30;

function removeCorrections({ entries }: Model, { number }: Entry): void {
  for (const entry of entries) if (entry.corrects === number) entry.isGone = true;
}

/** Marks the oldest allergy, together with the corrections that stand beside it. */
function setWithheld(model: Model, by: Entry['withheldBy']): void {
  const { number } = oldest(model, 'allergy')!;
  for (const entry of model.entries)
    if (entry.number === number || entry.corrects === number) entry.withheldBy = by;
}

const mayWithhold = (model: Model, by: string): boolean =>
  model.rules >= 6 && model.readsAll(by) && !model.isBehind(by);

async function markOldest(world: World, model: Model, by: string, call: 'withhold' | 'stopWithholding') {
  for (const { recordId } of await recordsOf(world, by, oldest(model, 'allergy')!))
    await (await world.as(by)).chart({ patient: world.patient })[call](recordId);
}

const managesWearables = (model: Model, name: string): boolean =>
  model.readsAll(name) && (name === 'pat' || model.rules >= 5);

const isProgram = (model: Model, name: string): boolean =>
  [...model.teams.keys()].some((team) => model.jobOf(name, team) === 'program');

const openAlerts = (model: Model): Entry[] =>
  model.currentEntries.filter(({ kind, isAcknowledged }) => kind === 'urgent' && !isAcknowledged);

/** Finds the records with this token by searching as a user would. A retried write may have created two. */
async function recordsOf(world: World, by: string, { token }: Entry) {
  const client = await world.as(by);
  const { hits } = await world.read(client, { patient: world.patient, text: token });
  const records = hits.filter(({ compartment }) => compartment.category !== 'emergency');
  must(records.length > 0, 'a search for a word misses its entry', token);
  return records;
}

export const RECORD_ACTS: Acts = {
  write: {
    weight: 12,
    args: [PEOPLE, ENTRY_KINDS],
    afterRestart: 'lost',
    when: (model, by, kind) =>
      model.readsAll(by) || (model.scopeOf(by) === 'summary' && SUMMARY_KINDS.includes(kind as EntryKind)),
    apply: (model, by, kind) => model.addEntry(kind as EntryKind, by),
    run: (world, model, by, kind) => world.write(by, kind as EntryKind, model.nextToken(kind as EntryKind)),
  },

  correct: {
    weight: 2,
    args: [PEOPLE, ['allergy', 'condition', 'lab']],
    afterRestart: 'lost',
    when: (model, by, kind) => model.readsAll(by) && !model.isBehind(by) && oldest(model, kind),
    apply(model, by, kind) {
      const entry = oldest(model, kind)!;
      // A patient's or guardian's version is attached to a clinician's entry, and replaces only an earlier
      // correction.
      const standsBeside = FAMILY.includes(by) && !FAMILY.includes(entry.author ?? entry.writer!);
      removeCorrections(model, entry);
      entry.isGone = !standsBeside;
      model.addEntry(kind as EntryKind, by);
      model.entries.at(-1)!.withheldBy = entry.withheldBy;
      if (standsBeside) model.entries.at(-1)!.corrects = entry.number;
    },
    async run(world, model, by, kind) {
      const token = model.nextToken(kind as EntryKind);
      for (const amends of await recordsOf(world, by, oldest(model, kind)!))
        await world.write(by, kind as EntryKind, token, { amends });
    },
  },

  /** She asks to erase a clinician's entry, and a week passes. The entry stays until she erases it. */
  'ask-erase': {
    weight: 2,
    args: [ENTRY_KINDS],
    needs: ['erase'],
    isFaultless: true,
    when: (model, kind) =>
      mayErase(model, kind) && mayWait(model, oldest(model, kind)!) && !isDue(model, oldest(model, kind)!),
    apply(model, kind) {
      const entry = oldest(model, kind)!;
      entry.request = { day: model.day, versionNumber: entry.versionNumber };
      model.day += ERASURE_WAIT_DAYS;
    },
    async run(world, model, kind) {
      const [pat, entry] = [await world.as('pat'), oldest(model, kind)!];
      for (const { recordId } of await recordsOf(world, 'pat', entry)) {
        const { erased } = await pat.chart().erase(recordId, { dryRun: true });
        must(
          erased.length === 0 || !isByClinician(entry),
          'a clinician’s entry is erased at once',
          entry.token,
        );
        if (erased.length === 0) await pat.chart().erase(recordId);
        else
          await pat.erasure.request(
            world.patient,
            erased.map(({ id }) => id),
          );
      }
      world.wait(ERASURE_WAIT_DAYS);
    },
  },

  erase: {
    weight: 3,
    args: [ENTRY_KINDS],
    needs: ['ask-erase'],
    when: (model, kind) =>
      mayErase(model, kind) && (!mayWait(model, oldest(model, kind)!) || isDue(model, oldest(model, kind)!)),
    apply(model, kind) {
      const entry = oldest(model, kind)!;
      removeCorrections(model, entry);
      entry.isGone = true;
    },
    async run(world, model, kind) {
      for (const { recordId } of await recordsOf(world, 'pat', oldest(model, kind)!))
        await (await world.as('pat')).chart().erase(recordId);
    },
  },

  withhold: {
    weight: 4,
    args: [[...FAMILY, ...DOCTORS]],
    needs: ['share'],
    afterRestart: 'repeated',
    when(model, by) {
      // The model repeats the act by its name, so it must mean the same entry after a restart.
      const [entry, saved] = [model, model.backup?.model ?? model].map((one) => oldest(one, 'allergy'));
      return mayWithhold(model, by) && entry && !entry.withheldBy && entry.number === saved?.number;
    },
    apply: (model, by) => setWithheld(model, FAMILY.includes(by) ? 'family' : 'doctor'),
    run: (world, model, by) => markOldest(world, model, by, 'withhold'),
  },

  'stop-withholding': {
    weight: 2,
    args: [[...FAMILY, ...DOCTORS]],
    needs: ['withhold'],
    when(model, by) {
      const marker = oldest(model, 'allergy')?.withheldBy;
      return mayWithhold(model, by) && marker && (marker === 'doctor' || FAMILY.includes(by));
    },
    apply: (model) => setWithheld(model, undefined),
    run: (world, model, by) => markOldest(world, model, by, 'stopWithholding'),
  },

  checkpoint: {
    weight: 6,
    args: [PEOPLE],
    when: (model, by) => model.rules >= 5 && model.scopeOf(by) && !model.isBehind(by),
    apply: () => undefined,
    async run(world, _model, by) {
      await (await world.as(by)).chart({ patient: world.patient }).updateCheckpoint({ isForced: true });
    },
  },

  acknowledge: {
    weight: 2,
    args: [[...DOCTORS, ...STAFF]],
    when: (model, by) =>
      model.rules >= 4 &&
      model.readsAll(by) &&
      !isProgram(model, by) &&
      !model.isBehind(by) &&
      openAlerts(model).length > 0,
    apply: (model) => openAlerts(model).forEach((entry) => (entry.isAcknowledged = true)),
    async run(world, _model, by) {
      const { alerts } = await world.as(by);
      const listed = (await alerts.list({ patient: world.patient })).alerts;
      const records = listed.flatMap(({ hits }) => hits.map(({ recordId }) => recordId));
      await alerts.acknowledge(world.patient, records);
    },
  },

  wearable: {
    weight: 6,
    args: [[...FAMILY, ...DOCTORS]],
    needs: ['measure'],
    isFaultless: true,
    when: (model, by) => managesWearables(model, by) && !model.isClosed && model.wearableUntil <= model.day,
    apply: (model) => void (model.wearableUntil = model.day + 360),
    run: (world, _model, by) => world.device(by),
  },

  measure: {
    weight: 8,
    args: [['pulse', 'urgent']],
    needs: ['wearable'],
    afterRestart: 'lost',
    when: (model) => model.wearableUntil > model.day && !model.isClosed,
    apply: (model, kind) => model.addEntry(kind as EntryKind),
    run: (world, model, kind) =>
      world.write(world.wearable, kind as EntryKind, model.nextToken(kind as EntryKind)),
  },

  'revoke-wearable': {
    weight: 1,
    args: [[...FAMILY, ...DOCTORS]],
    needs: ['wearable'],
    afterRestart: 'repeated',
    when: (model, by) => managesWearables(model, by) && model.wearableUntil > model.day,
    apply: (model) => void (model.wearableUntil = 0),
    run: async (world, _model, by) =>
      await (await world.as(by)).care.revokeDevice(await world.id(world.wearable)),
  },
};
