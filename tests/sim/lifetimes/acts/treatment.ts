/** Changes of medicines, shares that let a colleague treat, and work that waits for a clinician. */
import type { Chart } from '#client/sdk';
import { DOCTORS, FAMILY, STAFF } from '../cast.ts';
import { must } from '../checks/failure.ts';
import { checkOpenWork } from '../checks/open-work.ts';
import { resourceOf, TREATING_CATEGORIES } from '../entries.ts';
import type { Entry, Model } from '../model.ts';
import { DAY_MS, type World } from '../world.ts';
import type { Acts } from './act.ts';
import { SHARE_DAYS, SHARING_ACTS } from './sharing.ts';

const COLLEAGUES = ['bob', 'carl'];
const TREATED_KINDS = ['allergy', 'medicine', 'pulse', 'urgent'] as const;
type TreatedKind = (typeof TREATED_KINDS)[number];

const currentMedicine = (model: Model): Entry | undefined =>
  model.currentEntries.find(({ kind, isStopped }) => kind === 'medicine' && !isStopped);

/** A colleague cannot repair keys, so he can rely on writing only while his share has the newest ones. */
const canTreat = (model: Model, name: string): boolean =>
  model.treats(name) && !model.sharesMayLag && model.shares.get(name)!.promised === Infinity;

const canPrescribe = (model: Model, name: string): boolean =>
  model.readsAll(name) ? !model.isBehind(name) : canTreat(model, name);

const nextDose = ({ entriesWritten }: Model): string => `${entriesWritten + 1} mg daily`;

async function chartOf(world: World, model: Model, name: string): Promise<Chart> {
  const client = await world.as(name);
  return client.chart(model.readsAll(name) ? { patient: world.patient } : { grant: world.grants.get(name)! });
}

export const TREATMENT_ACTS: Acts = {
  'share-to-treat': {
    weight: 6,
    args: [[...FAMILY, ...DOCTORS], COLLEAGUES],
    needs: ['treat', 'medicine'],
    afterRestart: 'lost',
    when: (model, by, to) =>
      model.rules >= 6 &&
      !model.isClosed &&
      !model.isBehind(by) &&
      SHARING_ACTS['share']!.when(model, by, to),
    apply(model, by, to) {
      SHARING_ACTS['share']!.apply(model, by, to);
      model.shares.get(to)!.mayTreat = true;
    },
    async run(world, model, by, to) {
      const chart = await chartOf(world, model, by);
      const { grant } = await chart.share({
        delegate: await world.id(to),
        categories: TREATING_CATEGORIES,
        expiresAtMs: world.now + SHARE_DAYS * DAY_MS,
        mayTreat: true,
      });
      world.grants.set(to, grant);
    },
  },

  treat: {
    weight: 8,
    args: [COLLEAGUES, TREATED_KINDS],
    needs: ['share-to-treat'],
    isFaultless: true,
    afterRestart: 'lost',
    when: (model, by) => canTreat(model, by) && !model.readsAll(by),
    apply(model, by, kind) {
      // Like a wearable, he holds no seed and renews no key.
      model.addEntry(kind as TreatedKind, undefined, by);
      model.entries.at(-1)!.author = by;
      model.summaryMayLag = true;
    },
    async run(world, model, by, kind) {
      const token = model.nextToken(kind as TreatedKind);
      const chart = await chartOf(world, model, by);
      world.written.set(token, await chart.create(resourceOf(kind as TreatedKind, token)));
    },
  },

  medicine: {
    weight: 6,
    args: [DOCTORS, ['dose', 'dose', 'stop']],
    isFaultless: true,
    afterRestart: 'lost',
    when: (model, by) => canPrescribe(model, by) && currentMedicine(model),
    apply(model, by, change) {
      const entry = currentMedicine(model)!;
      Object.assign(entry, change === 'stop' ? { isStopped: true } : { dose: nextDose(model) });
      model.archive(by, change === 'stop' ? entry.token : nextDose(model));
      if (model.readsAll(by)) model.keysRenewedBy(by);
      entry.versionNumber = ++model.entriesWritten;
      model.summaryMayLag = !model.readsAll(by);
    },
    async run(world, model, by, change) {
      const chart = await chartOf(world, model, by);
      const { token } = currentMedicine(model)!;
      const [entry] = (await chart.search({ type: 'MedicationStatement', text: token })).entries;
      must(entry, 'a search for a word misses its entry', token);
      await (change === 'stop'
        ? chart.stopMedication(entry.id)
        : chart.changeDose(entry.id, { dose: nextDose(model) }));
    },
  },

  message: {
    weight: 4,
    args: [],
    needs: ['check-work'],
    afterRestart: 'lost',
    when: (model) =>
      model.rules >= 6 &&
      !model.isClosed &&
      model.readsAll('pat') &&
      !model.isBehind('pat') &&
      DOCTORS.some((name) => model.answersMessages(name)),
    apply(model) {
      model.keysRenewedBy('pat');
      model.isMessageWaiting = true;
    },
    run: async (world, { step }) =>
      await (await world.as('pat')).messages.send({}, { text: `Question ${step}` }),
  },

  'no-reply': {
    weight: 1,
    args: [DOCTORS],
    needs: ['message'],
    when: (model, by) => model.isMessageWaiting && model.answersMessages(by) && !model.isBehind(by),
    apply: (model) => void (model.isMessageWaiting = false),
    run: async (world, _model, by) => await (await world.as(by)).messages.dismiss({ patient: world.patient }),
  },

  /** Listing work moves a team's mark on the ledger and fills caches, so it is an ordinary step. */
  'check-work': {
    weight: 4,
    args: [['warm', 'new']],
    isFaultless: true,
    afterRestart: 'lost',
    when: (model) => model.rules >= 4 && [...DOCTORS, ...STAFF].some((name) => model.isCarer(name)),
    apply: () => undefined,
    run: (world, model, device) => checkOpenWork(world, model, device),
  },
};
