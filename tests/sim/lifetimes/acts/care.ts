/** Actions on a patient's care: registration, cards, care teams, and closing the record. */
import { equalBytes } from '#crypto';
import { CONSORTIUM } from '#consensus/ledger';
import { hasReason } from '#client/sdk';
import { CAST, DOCTORS, FAMILY, PEOPLE, TEAM_NAMES } from '../cast.ts';
import { must } from '../checks/failure.ts';
import { loadLists } from '../checks/lists.ts';
import { CARE_DAYS, ERASURE_WAIT_DAYS, isDoctor, type Model, type Period, type Scope } from '../model.ts';
import type { Acts } from './act.ts';

const SCOPES = ['full', 'full', 'summary'];

function enrol(model: Model, by: string): void {
  Object.assign(model, { patient: 'card-only', hasCard: true, emergencyAccess: 'box', summaryMayLag: true });
  model.registered.add(by);
  model.enrolledBy = by;
  model.home = CAST[by]!.home;
  // The front desk can read the key generation in which it wrote the patient's name. See "Who can read what"
  // in CARE-TEAMS.md.
  model.exposure.follow(by, 'full', model.day);
}

export const takesPatients = (model: Model, team: string): boolean =>
  !model.isClosed && model.hasTwoKeyHolders(team);

const isHomeTeam = (model: Model, team: string): boolean => model.periodOf(team)?.until === Infinity;

/**
 * Whether this doctor can decide on the patient's behalf, as is the case while the patient has no keys or is
 * suspended.
 */
const standsIn = (model: Model, name: string): boolean =>
  model.rules >= 5 && !model.isKeyHolder('pat') && model.isHerDoctor(name);

/** Whether opening this care period leaves the team's existing access intact. */
const widens = (model: Model, team: string, scope: string): boolean =>
  takesPatients(model, team) &&
  !isHomeTeam(model, team) &&
  (scope === 'full' || model.periodOf(team)?.scope !== 'full');

/** Opens a care period based on a new consent, unless `terms` say otherwise. */
export function openCare(model: Model, team: string, scope: string, terms: Partial<Period> = {}): void {
  const until = model.day + CARE_DAYS;
  model.periods.push({ team, scope: scope as Scope, until, consentStep: model.step, via: [], ...terms });
  // Before version 5 a team can have only one legal basis for its care.
  const strongest = model.periodOf(team);
  if (model.rules < 5) endCare(model, (period) => period.team === team && period !== strongest);
}

function endCare(model: Model, isEnded: (period: Period) => boolean): void {
  model.periods = model.periods.filter((period) => !isEnded(period));
}

function setHomeTeam(model: Model, team: string): void {
  endCare(model, (period) => period.team === team || isHomeTeam(model, period.team));
  model.dormantTeam = undefined;
  openCare(model, team, 'full', { until: Infinity });
}

/** From version 8, only the team of her first stay names a home team with her card alone. */
const needsApproval = (model: Model, by: string): boolean =>
  model.rules >= 8 &&
  model.dormantTeam !== undefined &&
  !(model.isInFirstStay && model.jobOf(by, model.dormantTeam));

/**
 * A team doctor's referral is based on her team's care period and inherits its end. Any other referral counts
 * as a new consent.
 */
export function referralBy(model: Model, by: string): Partial<Period> {
  const source = model.periodsOf(by).find(({ scope }) => scope === 'full');
  if (!source || (model.isKeyHolder(by) && model.roleOf(by) !== 'cover'))
    return { via: model.teamsBehind(by) };
  const { team, via, until, consentStep } = source;
  return { via: [...via, team], ...(until < Infinity && { until, consentStep }) };
}

export const CARE_ACTS: Acts = {
  register: {
    weight: 100,
    args: [],
    isGeneral: true,
    isFaultless: true,
    when: (model) => model.patient === 'unknown',
    apply(model) {
      Object.assign(model, { patient: 'account', patientHasKeys: true }).registered.add('pat');
    },
    run: (world) => world.as('pat'),
  },

  enrol: {
    weight: 100,
    args: [],
    needs: ['found'],
    isGeneral: true,
    isFaultless: true,
    when: (model) =>
      model.patient === 'unknown' && takesPatients(model, 'practice') && model.isActive('desk'),
    apply(model) {
      enrol(model, 'desk');
      openCare(model, 'practice', 'full', { until: Infinity });
    },
    run: (world) => world.enrol(),
  },

  'enrol-stay': {
    weight: 100,
    args: [['chief', 'nurse', 'trainee']],
    needs: ['found', 'admit'],
    isGeneral: true,
    isFaultless: true,
    when: (model, by) =>
      model.rules >= 5 &&
      model.patient === 'unknown' &&
      takesPatients(model, 'ward') &&
      model.jobOf(by, 'ward'),
    apply(model, by) {
      enrol(model, by);
      Object.assign(model, { dormantTeam: 'ward', isInFirstStay: true });
      openCare(model, 'ward', 'full');
    },
    run: (world, _model, by) => world.enrol('pat', { by, team: 'ward', stay: true }),
  },

  /**
   * The patient's card is lost or her death has cancelled it, so another institution lets the enrolling team
   * read again.
   */
  wake: {
    weight: 6,
    args: [DOCTORS],
    needs: ['block-card', 'discharge'],
    isFaultless: true,
    when: (model, by) =>
      model.dormantTeam &&
      model.jobOf(by, model.dormantTeam) === 'clinician' &&
      model.cliniciansOf(model.dormantTeam).length >= 2 &&
      (!model.isClosed || model.rules >= 6) &&
      !model.periodOf(model.dormantTeam) &&
      !model.hasCard,
    apply: (model) => openCare(model, model.dormantTeam!, 'full'),
    async run(world, _model, by) {
      await (await world.as(by)).cards.wake(world.patient);
      await world.approvePending(world.outsideAdministrator, CONSORTIUM);
    },
  },

  card: {
    weight: 3,
    args: [[...FAMILY, ...DOCTORS]],
    isFaultless: true,
    when: (model, by) =>
      model.rules >= 4 &&
      !model.isClosed &&
      !model.isBehind(by) &&
      (model.isHerSide(by) || (model.patient === 'card-only' && model.isHomeDoctor(by))),
    apply: (model) => void (model.hasCard = true),
    async run(world, model, by) {
      if (!model.isHerSide(by)) await world.replaceCard(by);
      else world.card = (await (await world.as(by)).cards.issue(world.patient)).card;
    },
  },

  'block-card': {
    weight: 1,
    args: [],
    needs: ['card', 'wake'],
    afterRestart: 'repeated',
    when: (model) => model.hasCard,
    apply: (model) => void (model.hasCard = false),
    run: (world) => world.administratorOf('pat').cards.block(world.patient),
  },

  admit: {
    weight: 5,
    args: [PEOPLE, TEAM_NAMES, SCOPES],
    needs: ['found', 'card'],
    afterRestart: 'lost',
    when: (model, by, team, scope) =>
      model.hasCard && model.jobOf(by, team) && widens(model, team, scope) && !model.barred.has(team),
    apply: (model, _by, team, scope) => openCare(model, team, scope),
    run: (world, _model, by, team, scope) => world.admit(by, team, scope as Scope),
  },

  refer: {
    weight: 5,
    args: [[...FAMILY, ...DOCTORS], TEAM_NAMES, SCOPES],
    needs: ['found'],
    afterRestart: 'lost',
    when: (model, by, team, scope) =>
      model.readsAll(by) &&
      widens(model, team, scope) &&
      !model.jobOf(by, team) &&
      (model.rules >= 5 || model.roleOf(by) !== 'cover') &&
      (model.isHerSide(by) || !model.barred.has(team)),
    apply(model, by, team, scope) {
      openCare(model, team, scope, referralBy(model, by));
      model.barred.delete(team);
    },
    run: (world, _model, by, team, scope) => world.refer(by, team, scope as Scope),
  },

  'home-team': {
    weight: 2,
    args: [[...FAMILY, ...DOCTORS], TEAM_NAMES],
    needs: ['found'],
    when: (model, by, team) =>
      widens(model, team, 'full') &&
      !model.barred.has(team) &&
      (model.isHerSide(by) ||
        (model.hasCard &&
          !needsApproval(model, by) &&
          (model.dormantTeam ? isDoctor(by) && model.readsAll(by) : model.isHomeDoctor(by)))),
    apply: (model, _by, team) => setHomeTeam(model, team),
    async run(world, _model, by, team) {
      const terms = { team: await world.team(team), ...(isDoctor(by) && { card: world.card }) };
      await (await world.as(by)).carePeriods.setHomeTeam({ patient: world.patient, ...terms });
    },
  },

  /** A team asks to become the home team of a patient who was enrolled for one stay. Without an approval, it has only admitted her. */
  'ask-home-team': {
    weight: 6,
    args: [DOCTORS, TEAM_NAMES, ['approved', 'ignored']],
    needs: ['found'],
    isFaultless: true,
    when: (model, by, team) =>
      needsApproval(model, by) &&
      model.hasCard &&
      model.jobOf(by, team) &&
      widens(model, team, 'full') &&
      !model.barred.has(team),
    apply: (model, _by, team, answer) =>
      answer === 'approved' ? setHomeTeam(model, team) : openCare(model, team, 'full'),
    async run(world, _model, by, name, answer) {
      const [team, office] = [await world.team(name), world.administratorOf('pat')];
      const terms = { patient: world.patient, team, card: world.card };
      must(
        (await (await world.as(by)).carePeriods.setHomeTeam(terms)).awaitsApproval,
        'a card alone makes a home team',
      );
      if (answer !== 'approved') return;
      const acts = await office.teams.pending(office.nodeId);
      await office.teams.approve(
        acts.find(({ kind, body }) => kind === 'care.home' && equalBytes(body.team, team))!,
      );
    },
  },

  /** The home team closes, and hands over to its successor without her card. The model leaves out her duplicates. */
  'hand-over': {
    weight: 3,
    args: [DOCTORS, TEAM_NAMES],
    needs: ['found', 'office-move'],
    isFaultless: true,
    when: (model, by, team) =>
      model.homeTeam !== undefined &&
      model.homeTeam !== team &&
      model.jobOf(by, model.homeTeam) === 'clinician' &&
      [...model.teams.get(model.homeTeam)!.leads].every((name) => model.isActive(name)) &&
      model.hasTwoKeyHolders(team) &&
      !model.barred.has(team) &&
      model.duplicates.length === 0 &&
      (!model.isClosed || model.rules >= 7),
    apply: (model, _by, team) => setHomeTeam(model, team),
    async run(world, model, by, team) {
      const closing = model.homeTeam!;
      await world.setLeads(closing, [...model.teams.get(closing)!.leads], await world.team(team));
      const { manual } = await (await world.as(by)).teams.handOver(await world.team(closing));
      if (manual[0]) throw manual[0].error ?? new Error(manual[0].reason);
    },
  },

  discharge: {
    weight: 3,
    args: [PEOPLE, TEAM_NAMES],
    afterRestart: 'repeated',
    when: (model, by, team) =>
      model.periodOf(team) &&
      !isHomeTeam(model, team) &&
      (model.jobOf(by, team) || model.isHerSide(by) || standsIn(model, by)),
    apply: (model, _by, team) => endCare(model, (period) => period.team === team),
    run: async (world, model, by, team) => {
      // Without her card, the ward of a single stay must confirm that only it can open her record again.
      const options = team === model.dormantTeam && !model.hasCard ? { allowKeyLoss: true } : {};
      return await (await world.as(by)).carePeriods.end(world.patient, await world.team(team), options);
    },
  },

  bar: {
    weight: 2,
    args: [[...FAMILY, ...DOCTORS], TEAM_NAMES],
    when: (model, by, team) =>
      (model.isHerSide(by) ||
        (standsIn(model, by) && team !== model.dormantTeam && !model.jobOf(by, team))) &&
      model.teams.has(team) &&
      !model.barred.has(team) &&
      !isHomeTeam(model, team),
    apply(model, _by, team) {
      const carers = PEOPLE.filter((name) => model.scopeOf(name));
      endCare(model, (period) => period.team === team || period.via.includes(team));
      model.barred.add(team);
      if (model.dormantTeam === team) model.dormantTeam = undefined;
      for (const share of model.shares.values()) if (share.via.includes(team)) share.isRevoked = true;
      for (const name of carers) model.exposure.hasten(name, model.day);
    },
    run: async (world, _model, by, team) =>
      await (await world.as(by)).carePeriods.bar(world.patient, await world.team(team)),
  },

  death: {
    weight: 0.5,
    args: [DOCTORS],
    needs: ['reopen'],
    isFaultless: true,
    when: (model, by) => model.rules >= 4 && model.readsAll(by) && !model.isClosed,
    apply(model) {
      Object.assign(model, { isClosed: true, hasCard: false });
      // Before version 5, an emergency deposit stays usable after the patient's death
      // (consensus/ledger/spec/VERSIONS.md).
      if (model.rules < 5 && model.emergencyAccess === 'deposit') return;
      Object.assign(model, { emergencyAccess: 'off', emergency: undefined });
    },
    run: (world, _model, by) => world.close(by, { reason: 'death', survivor: null }),
  },

  reopen: {
    weight: 6,
    args: [[...FAMILY, ...DOCTORS]],
    isFaultless: true,
    when: (model, by) =>
      model.isClosed && (isDoctor(by) ? model.readsAll(by) : model.rules >= 7 && model.isHerSide(by)),
    apply: (model) => void (model.isClosed = false),
    run: (world, _model, by) => world.close(by, null),
  },

  'erase-person': {
    weight: 0.3,
    args: [],
    isFaultless: true,
    when: (model) => model.readsAll('pat') && model.entries.length >= 1,
    apply(model) {
      model.patient = 'erased';
      if (model.rules >= 8) model.day += ERASURE_WAIT_DAYS;
    },
    async run(world, model) {
      const { erasure } = await world.as('pat');
      if (model.rules >= 8) {
        const outcome = await erasure.erasePerson(world.patient).catch((error: unknown) => error);
        must(hasReason(outcome, 'duplicates-waiting'), 'her account does not wait');
        world.wait(ERASURE_WAIT_DAYS);
      }
      await erasure.erasePerson(world.patient);
      await loadLists(world.administratorOf('pat'), 'administrator');
    },
  },
};
