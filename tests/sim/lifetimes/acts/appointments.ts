/** Actions that appoint and remove doctors in charge, covering doctors and guardians. */
import { DOCTORS, FAMILY, GUARDIANS, PEOPLE } from '../cast.ts';
import type { Model } from '../model.ts';
import { DAY_MS } from '../world.ts';
import type { Acts } from './act.ts';

const COVER_DAYS = 30;
const GUARDIAN_DAYS = 700;

const canBeAppointed = (model: Model, name: string): boolean =>
  !model.isClosed && model.isActive(name) && (model.appointments.get(name)?.until ?? 0) <= model.day;

const canBeRenewed = (model: Model, guardian: string): boolean =>
  model.rules >= 5 && !model.isClosed && model.isKeyHolder(guardian);

export const APPOINTMENT_ACTS: Acts = {
  assign: {
    weight: 5,
    args: [FAMILY, ['alice', 'carl', 'gp', 'erik']],
    afterRestart: 'lost',
    when: (model, by, doctor) => model.isHerSide(by) && canBeAppointed(model, doctor),
    apply(model, by, doctor) {
      model.endLapsedCovers(by);
      model.appointments.set(doctor, { role: 'doctor', until: Infinity, hasKeys: true });
    },
    run: (world, _model, by, doctor) => world.assign(doctor, by),
  },

  unassign: {
    weight: 3,
    args: [[...FAMILY, ...DOCTORS, 'office'], DOCTORS],
    needs: ['assign'],
    afterRestart: 'repeated',
    when: (model, by, doctor) =>
      model.roleOf(doctor) === 'doctor' &&
      (by === 'office' || model.isHerSide(by) || (by === doctor && model.isActive(by))),
    apply: (model, _by, doctor) => model.appointments.delete(doctor),
    async run(world, _model, by, doctor) {
      const client = by === 'office' ? world.administratorOf('pat') : await world.as(by);
      await client.care.endAssignment(world.patient, await world.id(doctor));
    },
  },

  cover: {
    weight: 3,
    args: [
      [...FAMILY, ...DOCTORS],
      ['carl', 'locum', 'bob'],
    ],
    afterRestart: 'lost',
    when: (model, by, doctor) =>
      by !== doctor &&
      canBeAppointed(model, doctor) &&
      ((model.isKeyHolder(by) && model.roleOf(by) !== 'cover') ||
        (model.rules >= 5 && model.isHomeDoctor(by))),
    apply: (model, by, doctor) =>
      model.appointments.set(doctor, {
        role: 'cover',
        until: model.day + COVER_DAYS,
        hasKeys: true,
        namedBy: by,
        step: model.step,
      }),
    async run(world, _model, by, doctor) {
      const terms = { doctors: [await world.id(doctor)], untilMs: world.now + COVER_DAYS * DAY_MS };
      await (await world.as(by)).guardians.cover({ patient: world.patient, ...terms });
    },
  },

  'end-cover': {
    weight: 1,
    args: [PEOPLE, DOCTORS],
    needs: ['cover'],
    afterRestart: 'repeated',
    when: (model, by, doctor) =>
      model.roleOf(doctor) === 'cover' &&
      model.isActive(by) &&
      (model.isHerSide(by) || [doctor, model.appointments.get(doctor)!.namedBy].includes(by)),
    apply: (model, _by, doctor) => model.appointments.delete(doctor),
    run: async (world, _model, by, doctor) =>
      await (await world.as(by)).guardians.endCover(world.patient, await world.id(doctor)),
  },

  /** Appoints a guardian, or renews a guardianship that is running. */
  guardian: {
    weight: 2,
    args: [['pat', ...DOCTORS], GUARDIANS],
    afterRestart: 'lost',
    when: (model, by, guardian) =>
      (canBeAppointed(model, guardian) || canBeRenewed(model, guardian)) &&
      (model.consortium !== 'left' || model.registered.has(guardian) || guardian !== 'mum') &&
      (by === 'pat' ? model.isKeyHolder(by) : model.isHerDoctor(by)),
    apply(model, by, guardian) {
      model.endLapsedCovers(by);
      model.appointments.set(guardian, { role: 'guardian', until: model.day + GUARDIAN_DAYS, hasKeys: true });
    },
    run: (world, _model, by, guardian) => world.appoint(guardian, by, GUARDIAN_DAYS),
  },

  'end-guardian': {
    weight: 1,
    args: [GUARDIANS],
    needs: ['guardian'],
    afterRestart: 'repeated',
    when: (model, guardian) => model.roleOf(guardian),
    apply: (model, guardian) => model.appointments.delete(guardian),
    run: async (world, _model, guardian) =>
      await world.administratorOf('pat').guardians.end(world.patient, await world.id(guardian)),
  },
};
