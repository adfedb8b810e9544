/** Actions on accounts and their keys: signing in, suspension, replacement, recovery, claiming and moving. */
import { GUARDIANS, homeOfTeam, PEOPLE } from '../cast.ts';
import { isDoctor, type Model } from '../model.ts';
import { outcomeOf } from '../world.ts';
import type { Acts } from './act.ts';
import { leaveTeam } from './teams.ts';

const RECOVERY_DAYS = 8;

const hasAccount = (model: Model, name: string): boolean =>
  model.registered.has(name) && model.isActive(name);

/** Whether administrators can act on the account. Nobody can once its institution has left. */
const hasOffice = (model: Model, name: string): boolean => name !== 'mum' || model.consortium !== 'left';

function givesKeys(model: Model, by: string, to: string): boolean {
  if (model.isKeyHolder(by)) return true;
  if (model.rules >= 5) return model.isHomeDoctor(by) || (to === 'pat' && isDoctor(by) && model.readsAll(by));
  return model.isHomeDoctor(by) && (to === 'pat' || model.roleOf(to) === 'guardian');
}

function recover(model: Model, name: string): void {
  model.day += RECOVERY_DAYS;
  model.personalKeysChanged(name);
  // A request from before a recovery does not count.
  if (name === 'pat') for (const entry of model.entries) entry.request = undefined;
}

export const ACCOUNT_ACTS: Acts = {
  'sign-in': {
    weight: 4,
    args: [PEOPLE],
    isGeneral: true,
    afterRestart: 'lost',
    when: hasAccount,
    apply(model, name) {
      for (const team of model.teams.keys()) model.teamKeyCheckedBy(name, team);
      if (model.isLiving && model.isKeyHolder(name) && model.roleOf(name) !== 'cover')
        model.keysRenewedBy(name);
    },
    run: (world, _model, name) => world.signIn(name),
  },

  'new-device': {
    weight: 2,
    args: [PEOPLE],
    isGeneral: true,
    isFaultless: true,
    when: hasAccount,
    apply: () => undefined,
    run: (world, _model, name) => world.changeDevice(name),
  },

  suspend: {
    weight: 3,
    args: [PEOPLE],
    needs: ['reinstate'],
    isGeneral: true,
    afterRestart: 'repeated',
    when: (model, name) =>
      hasAccount(model, name) &&
      hasOffice(model, name) &&
      model.suspended.size < 2 &&
      // Before version 5, suspending the patient stops her care (consensus/ledger/spec/VERSIONS.md).
      (name !== 'pat' || model.rules >= 5),
    apply: (model, name) => model.suspended.add(name),
    run: (world, _model, name) => world.suspend(name),
  },

  reinstate: {
    weight: 6,
    args: [PEOPLE],
    isGeneral: true,
    when: (model, name) => model.suspended.has(name) && hasOffice(model, name),
    apply: (model, name) => model.suspended.delete(name),
    run: (world, _model, name) => world.reinstate(name),
  },

  'replace-keys': {
    weight: 4,
    args: [PEOPLE],
    isGeneral: true,
    when: (model, name) => hasAccount(model, name) && (name !== 'pat' || model.readsAll(name)),
    apply(model, name) {
      model.personalKeysChanged(name);
      for (const team of model.teams.keys()) model.teamKeyRenewedBy(name, team);
    },
    run: (world, _model, name) => world.replaceKeys(name),
  },

  'replace-office-keys': {
    weight: 0.5,
    args: [],
    isFaultless: true,
    when: () => true,
    apply: () => undefined,
    run: (world) => world.replaceAdministratorKeys(world.person('pat').home, 0),
  },

  /** The former keys are lost, so somebody must give the person the patient's keys again. */
  recover: {
    weight: 2,
    args: [PEOPLE],
    needs: ['give-keys'],
    isGeneral: true,
    isFaultless: true,
    when: (model, name) => hasAccount(model, name) && hasOffice(model, name),
    apply(model, name) {
      recover(model, name);
      if (name === 'pat') model.patientHasKeys = false;
      const appointment = model.appointments.get(name);
      if (appointment) appointment.hasKeys = false;
      for (const team of model.teams.keys()) leaveTeam(model, team, name);
    },
    run: (world, _model, name) => world.recover(name),
  },

  'give-keys': {
    weight: 12,
    args: [PEOPLE, PEOPLE],
    when: (model, by, to) =>
      model.isActive(to) &&
      (to === 'pat' || model.roleOf(to)) &&
      !model.isKeyHolder(to) &&
      givesKeys(model, by, to),
    apply(model, _by, to) {
      if (to === 'pat') model.patientHasKeys = true;
      else model.appointments.get(to)!.hasKeys = true;
    },
    run: async (world, _model, by, to) =>
      await (await world.as(by)).care.giveKeys(world.patient, await world.id(to)),
  },

  'store-recovery-key': {
    weight: 2,
    args: [],
    when: (model) => model.readsAll('pat') && !model.hasRecoveryDeposit && !model.isClosed,
    apply: (model) => void (model.hasRecoveryDeposit = true),
    run: async (world) => await (await world.as('pat')).recoveries.deposit({ passphrase: null }),
  },

  /**
   * The patient's account is recovered, and she restores her record without help. With `sheets`, she tries
   * her oldest code first.
   */
  regain: {
    weight: 2,
    args: [['deposit', 'sheet', 'sheets']],
    isFaultless: true,
    when: (model, way) => model.readsAll('pat') && (way !== 'deposit' || model.hasRecoveryDeposit),
    apply(model, way) {
      recover(model, 'pat');
      model.hasRecoveryDeposit = way === 'deposit';
    },
    async run(world, _model, way) {
      const roots = [...world.person('pat').roots];
      const { recoveries } = await world.recover('pat');
      if (way === 'sheets' && roots.length > 1) await outcomeOf(recoveries.regainWith(roots[0]!));
      await (way === 'deposit' ? recoveries.regain(null) : recoveries.regainWith(roots.at(-1)!));
    },
  },

  claim: {
    weight: 2,
    args: [PEOPLE],
    isFaultless: true,
    when(model, by) {
      const isThere = model.rules >= 5 ? model.isInHomeTeam(by) : model.isHomeDoctor(by);
      return model.patient === 'card-only' && model.hasCard && isThere;
    },
    apply(model) {
      model.day += RECOVERY_DAYS;
      Object.assign(model, {
        patient: 'account',
        patientHasKeys: true,
        dormantTeam: undefined,
      }).registered.add('pat');
    },
    run: (world, _model, by) => world.claim(by),
  },

  move: {
    weight: 1,
    args: [],
    isFaultless: true,
    when: (model) => model.readsAll('pat') && model.home !== 2,
    apply(model) {
      Object.assign(model, { home: 2, moves: model.moves + 1, day: model.day + 4 }).personalKeysChanged(
        'pat',
      );
    },
    run: (world) => world.move('pat', 2),
  },

  /** Administrators move a patient who has only a card to the institution of her home team. */
  'office-move': {
    weight: 8,
    args: [],
    needs: ['hand-over'],
    isFaultless: true,
    when: (model) =>
      model.rules >= 7 &&
      model.patient === 'card-only' &&
      !model.suspended.has('pat') &&
      !GUARDIANS.some(
        (name) =>
          model.roleOf(name) === 'guardian' && (model.rules < 8 || model.appointments.get(name)!.hasKeys),
      ) &&
      model.homeTeam !== undefined &&
      homeOfTeam(model.homeTeam) !== model.home &&
      // Each receipt uses one of the six identity checks that a patient has.
      model.moves < 6,
    apply(model) {
      Object.assign(model, { home: homeOfTeam(model.homeTeam!), moves: model.moves + 1, day: model.day + 4 });
    },
    run: (world, model) => world.moveByOffice(homeOfTeam(model.homeTeam!)),
  },
};
