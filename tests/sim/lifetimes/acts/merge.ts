/** The steps of a merge. The practice enrols the patient a second time, and a ward may admit that duplicate. */
import { releasedClient } from '../../../support/released-programs.ts';
import { DOCTORS } from '../cast.ts';
import { must } from '../checks/failure.ts';
import { CARE_DAYS, type Model } from '../model.ts';
import { DAY_MS, outcomeOf, type World } from '../world.ts';
import type { Acts } from './act.ts';
import { openCare, referralBy, takesPatients } from './care.ts';

/** The acts that may happen while a closed duplicate has uncopied entries. None of them changes who cares for her. */
export const ACTS_DURING_MERGE =
  'merge write-duplicate write correct measure acknowledge sign-in new-device check'.split(' ');

const newestName = (model: Model): string => model.duplicates.at(-1)!;
const idOf = (world: World, model: Model): Uint8Array => world.person(newestName(model)).id;
const nextName = (model: Model): string => `duplicate ${model.duplicates.length}`;
const nextToken = (model: Model): string => `zqcopy${model.step}`;

const hasBoth = (model: Model, by: string): boolean =>
  takesPatients(model, 'practice') &&
  model.jobOf(by, 'practice') === 'clinician' &&
  model.readsAll(by) &&
  !model.isBehind(by);

const isOnWard = ({ merge, day }: Model): boolean => merge!.wardUntil > day;

/** The model leaves out a team that has different care for the two records. */
const canMove = (model: Model, team: string): boolean =>
  takesPatients(model, team) && !model.periodOf(team) && !model.barred.has(team);

export const MERGE_ACTS: Acts = {
  duplicate: {
    weight: 1,
    args: [],
    needs: ['found', 'refer-duplicate', 'write-duplicate', 'close-duplicate', 'merge'],
    isFaultless: true,
    when: (model) =>
      takesPatients(model, 'practice') && model.isActive('desk') && model.merge?.stage !== 'open',
    apply(model) {
      model.registered.add('desk');
      model.duplicates.push(nextName(model));
      model.merge = { stage: 'open', uncopied: [], wardUntil: 0 };
    },
    run: (world, model) => world.enrol(nextName(model)),
  },

  'refer-duplicate': {
    weight: 6,
    args: [DOCTORS],
    isFaultless: true,
    when: (model, by) => model.merge?.stage === 'open' && hasBoth(model, by) && canMove(model, 'ward'),
    apply: (model) => void (model.merge!.wardUntil = model.day + CARE_DAYS / 2),
    async run(world, model, by) {
      const terms = { team: await world.team('ward'), untilMs: world.now + (CARE_DAYS / 2) * DAY_MS };
      await (await world.as(by)).carePeriods.open({ patient: idOf(world, model), ...terms });
    },
  },

  /** After the closure, only a program of an earlier release still writes there. */
  'write-duplicate': {
    weight: 6,
    args: [DOCTORS],
    isFaultless: true,
    when: (model, by) => model.merge && hasBoth(model, by),
    apply: (model) => void model.merge!.uncopied.push(nextToken(model)),
    async run(world, model, by) {
      const [token, target] = [nextToken(model), { patient: idOf(world, model) }];
      const isOpen = model.merge!.stage === 'open';
      const outcome = await outcomeOf(world.write(by, 'allergy', token, target));
      must(
        outcome === (isOpen ? 'ok' : 'no-access: record merged'),
        'a write to a duplicate ends wrongly',
        outcome,
      );
      if (!isOpen) await world.write(await releasedClient('0.4.0', world, by), 'allergy', token, target);
      world.written.delete(token);
    },
  },

  'close-duplicate': {
    weight: 8,
    args: [DOCTORS],
    isFaultless: true,
    when: (model, by) =>
      model.merge?.stage === 'open' &&
      hasBoth(model, by) &&
      (model.rules >= 5 || model.roleOf(by) !== 'cover') &&
      (model.periodOf('practice')?.scope === 'full' || canMove(model, 'practice')) &&
      (!isOnWard(model) || canMove(model, 'ward')),
    apply(model, by) {
      Object.assign(model.merge!, { stage: 'closed', isLinked: model.rules >= 5 });
      model.keysRenewedBy(by);
    },
    run: (world, model, by) =>
      world.close(by, { reason: 'duplicate', survivor: world.patient }, newestName(model)),
  },

  merge: {
    weight: 12,
    args: [DOCTORS],
    when: (model, by) =>
      model.isMerging &&
      hasBoth(model, by) &&
      (model.rules >= 5 || model.roleOf(by) !== 'cover' || model.merge!.stage === 'merged'),
    apply(model, by) {
      const merge = model.merge!;
      if (merge.stage === 'closed') {
        const terms = referralBy(model, by);
        if (!model.periodOf('practice')) openCare(model, 'practice', 'full', terms);
        if (isOnWard(model))
          openCare(model, 'ward', 'full', {
            ...terms,
            until: Math.min(terms.until ?? Infinity, merge.wardUntil),
          });
      }
      model.keysRenewedBy(by);
      for (const token of merge.uncopied.splice(0)) {
        model.addEntry('allergy', by, null);
        Object.assign(model.entries.at(-1)!, { token });
      }
      merge.stage = 'merged';
    },
    run: async (world, model, by) => await (await world.as(by)).cards.merge(idOf(world, model)),
  },
};
