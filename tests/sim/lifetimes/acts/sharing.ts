/** Actions on shares and emergencies. */
import { DOCTORS, FAMILY } from '../cast.ts';
import { must } from '../checks/failure.ts';
import type { Model } from '../model.ts';
import { DAY_MS } from '../world.ts';
import type { Acts } from './act.ts';

export const SHARE_DAYS = 60;
const DELEGATES = ['bob', 'carl', 'rosa'];
/** A researcher gets only existing records, while a doctor also gets later ones. */
const STUDY = { purpose: 'HRESCH', includeNew: false };
const INVITATION = {
  protocol: 'HR-1',
  title: 'Heart rate',
  summary: 'How the pulse changes with age.',
  categories: ['allergy', 'vital-signs'],
};

export const SHARING_ACTS: Acts = {
  share: {
    weight: 5,
    args: [[...FAMILY, ...DOCTORS], DELEGATES],
    afterRestart: 'lost',
    when: (model, by, to) =>
      model.readsAll(by) &&
      by !== to &&
      model.isActive(to) &&
      !model.runningShareOf(to) &&
      // A withdrawal from a study binds her doctors.
      (to !== 'rosa' || FAMILY.includes(by) || !model.shares.get(to)?.isRevoked),
    apply(model, by, to) {
      const until = model.day + SHARE_DAYS;
      const lastDay = to === 'rosa' ? model.day : until;
      const isRunning = to !== 'rosa' && model.rules >= 4;
      const promised = model.isBehind(by) ? 0 : isRunning ? Infinity : model.entriesWritten;
      const omitsLetter = model.rules < 6 && model.currentEntries.some(({ kind }) => kind === 'file');
      model.shares.set(to, { by, until, lastDay, promised, omitsLetter, via: model.teamsBehind(by) });
    },
    run: (world, _model, by, to) => world.share(by, to, to === 'rosa' ? STUDY : {}),
  },

  /** Rosa invites the patient, who takes part herself or through somebody else. `revoke` withdraws her. */
  study: {
    weight: 3,
    args: [[...FAMILY, ...DOCTORS], ['rosa']],
    isFaultless: true,
    when: (model, by, to) =>
      model.rules >= 5 &&
      !model.isClosed &&
      !model.isBehind(by) &&
      (model.isHerSide(by) || model.isHerDoctor(by)) &&
      SHARING_ACTS['share']!.when(model, by, to),
    apply(model, by, to) {
      const until = model.day + SHARE_DAYS;
      model.shares.set(to, { by, until, lastDay: until, promised: Infinity, via: model.teamsBehind(by) });
    },
    async run(world, _model, by, to) {
      const [researcher, { studies }, { patient }] = [await world.as(to), await world.as(by), world];
      const study = { ...INVITATION, endsAtMs: world.now + SHARE_DAYS * DAY_MS };
      const { request } = await researcher.studies.invite({ patient, to: await world.id(by), study });
      await studies.accept(request, { basis: 'written' });
      world.grants.set(to, (await studies.joined(patient))[0]!.shares[0]!.grant);
      const { key } = await researcher.studies.export(study.protocol, { zip: () => undefined });
      must(key === (world.studyKey ??= key), "a participant's code has changed");
    },
  },

  revoke: {
    weight: 4,
    args: [[...FAMILY, ...DOCTORS], DELEGATES],
    needs: ['share'],
    afterRestart: 'repeated',
    when: (model, by, to) => model.readsAll(by) && model.runningShareOf(to),
    apply: (model, _by, to) => void (model.runningShareOf(to)!.isRevoked = true),
    run: async (world, _model, by, to) => await (await world.as(by)).sharing.revoke(world.grants.get(to)!),
  },

  'emergency-access': {
    weight: 3,
    args: [FAMILY, ['deposit', 'box', 'off']],
    when: (model, by, mode) =>
      model.isHerSide(by) &&
      !model.isBehind(by) &&
      !model.isClosed &&
      !model.emergencyDoctor &&
      mode !== model.emergencyAccess &&
      (mode !== 'box' || model.rules >= 4),
    apply(model, _by, mode) {
      model.emergencyAccess = mode as Model['emergencyAccess'];
      model.summaryMayLag = false;
    },
    async run(world, _model, by, mode) {
      const [{ emergencies }, { patient }] = [await world.as(by), world];
      if (mode === 'box') await emergencies.allow(patient);
      else await (mode === 'off' ? emergencies.unshare(patient) : emergencies.optIn({ patient }));
    },
  },

  emergency: {
    weight: 3,
    args: [['erik', 'carl', 'chief']],
    needs: ['emergency-access'],
    isFaultless: true,
    afterRestart: 'lost',
    when: (model, doctor) =>
      model.emergencyAccess !== 'off' &&
      !model.isClosed &&
      model.isActive(doctor) &&
      !model.readsAll(doctor) &&
      !model.emergencyDoctor,
    apply: (model, doctor) => void (model.emergency = { doctor, until: model.day + 1 }),
    run: (world, _model, doctor) => world.emergency(doctor),
  },
};
