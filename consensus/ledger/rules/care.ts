/** Care periods. A team becomes a reader only by the act of a reader: the patient, her card, or a doctor who has her keys. */
import { equalBytes, type Scope } from '#crypto';
import {
  BARRED_TEAMS_MAX,
  CARE_LIFETIME_MS_MAX,
  CARE_PERIODS_MAX,
  INSTITUTION_PERIODS_MAX,
  TEAM_MEMBERS_MIN,
} from '../bounds.ts';
import {
  findMember,
  homeTeamDoctors,
  isSameId,
  openEmergencyOf,
  periodsOfCarer,
  runningPeriods,
} from '../carers.ts';
import { isMemberAt } from '../membership.ts';
import {
  CONSORTIUM,
  readCare,
  readCustodians,
  readRestartHeight,
  type Bodies,
  type CarePeriod,
  type Person,
  type Team,
} from '../schema/index.ts';
import {
  isOnPatientsSide,
  isPatientAsReader,
  requireOpenRecord,
  updateCare,
  useCardConsent,
} from './care-entry.ts';
import { completesJointAct } from './joint-act.ts';
import { storeLockedBoxes } from './locked-box.ts';
import {
  includesId,
  isNamedReader,
  refuse,
  require,
  requirePatient,
  type Outcome,
  type Rule,
  type Run,
} from './rule.ts';
import { hasEnoughKeyHolders, teamOf } from './team.ts';

/** Why a period may be opened. */
type Authority = Pick<CarePeriod, 'ground' | 'consentedAtMs' | 'referrers'> & { readonly latestMs: number };
type PeriodName = Bodies['care.extend'];

const openCare: Rule<'care.open'> = (run, transaction) => {
  const { state, sender, context } = run;
  const { body } = transaction;
  const { patient, scope, untilMs } = body;
  requirePatient(run, patient);
  requireOpenRecord(run, patient);
  const team = requireWorkingTeam(run, body.team, scope);
  const card = body.consent && useCardConsent(run, transaction, body.consent);
  const { latestMs, ...authority } = authorityOf(run, body, card !== null);
  const care = readCare(state.get, patient);
  require(!includesId(care.barred, team.id) || isOnPatientsSide(run, patient), 'team-barred');
  if (untilMs === null) requireHandover(run, body, card !== null);
  else
    require(context.timeMs < untilMs && untilMs <= latestMs, 'expiry-wrong', {
      after: context.timeMs,
      latest: latestMs,
    });
  // Care without keys would lock the ward out at night. After a scan, the ward gets them from the card's box.
  require(authority.ground === 'card' || body.locked.length > 0, 'readers-changed');
  require(body.locked.every(({ reader }) => equalBytes(reader, team.id)), 'readers-changed');

  const present = findPeriod(run, body);
  const opened = {
    ...authority,
    team: team.id,
    scope,
    openedBy: sender.id,
    card,
    sinceMs: present?.sinceMs ?? context.timeMs,
    height: context.height,
    untilMs,
  };
  // Opening never takes anything away; that is what `care.end` is for.
  require(present?.scope !== 'full' || scope === 'full', 'wrong-status', { status: 'full' });
  const isLonger =
    present !== undefined && present.scope === scope && (present.untilMs ?? Infinity) > (untilMs ?? Infinity);
  const others = runningPeriods(care, context.timeMs).filter(
    (one) => !equalBytes(one.team, team.id) && (untilMs !== null || one.untilMs !== null),
  );
  const atHome = others.filter((one) => equalBytes(teamOf(run, one.team).home, team.home));
  require(others.length < CARE_PERIODS_MAX && atHome.length < INSTITUTION_PERIODS_MAX, 'too-many-teams');
  updateCare(run, patient, {
    periods: [...others, isLonger ? { ...present, card: card ?? present.card } : opened],
    barred: care.barred.filter((one) => !equalBytes(one, team.id)),
    needsOutsideApproval:
      care.needsOutsideApproval && authority.ground !== 'card' && authority.ground !== 'patient',
  });
  storeLockedBoxes(run, body);
  return outcome(run, body, card && 'card');
};

function authorityOf(run: Run, body: Bodies['care.open'], hasCard: boolean): Authority {
  const { state, sender, context } = run;
  const { patient, team } = body;
  const consented = (ground: Authority['ground'], consentedAtMs = context.timeMs): Authority => ({
    ground,
    consentedAtMs,
    referrers: [],
    latestMs: consentedAtMs + CARE_LIFETIME_MS_MAX,
  });
  const isMember = findMember(state.get, team, sender.id) !== undefined;
  if (hasCard && isMember && body.untilMs !== null) return consented('card');
  if (isPatientAsReader(run, patient)) {
    // Whoever restarted her keys may not be the patient, so a team must meet her before it writes under them.
    require(readRestartHeight(state.get, patient) === 0 ||
      findPeriod(run, body) !== undefined, 'consent-needed');
    return consented('patient');
  }
  require(sender.role === 'doctor', 'not-permitted');
  if (includesId(readCustodians(state.get, patient), sender.id) && isNamedReader(run, patient, sender.id))
    return consented('referral');
  const consentOf = ({ untilMs, consentedAtMs }: CarePeriod): number =>
    untilMs === null ? context.timeMs : consentedAtMs;
  const [source] = periodsOfCarer(state.get, patient, sender.id, context.timeMs)
    .filter(({ scope }) => scope === 'full')
    .toSorted((a, b) => consentOf(b) - consentOf(a));
  if (source !== undefined) {
    const referrers = includesId(source.referrers, source.team)
      ? source.referrers
      : [...source.referrers, source.team];
    require(referrers.length <= CARE_PERIODS_MAX, 'too-many-teams');
    return { ...consented('referral', consentOf(source)), referrers: body.untilMs === null ? [] : referrers };
  }
  const emergency = openEmergencyOf(state.get, patient, sender.id, context.timeMs);
  require(emergency !== undefined && isMember, 'not-permitted');
  require(body.scope === 'summary', 'scope-too-wide');
  return { ...consented('emergency'), latestMs: emergency.expiresAtMs ?? 0 };
}

/** Only the patient's side chooses a home team. Her present one hands over with her card, or to its named successor. */
function requireHandover(run: Run, { patient, team, scope }: Bodies['care.open'], hasCard: boolean): void {
  const { state, sender } = run;
  require(scope === 'full', 'home-team-needed');
  if (isPatientAsReader(run, patient)) return;
  const home = readCare(state.get, patient).periods.find(({ untilMs }) => untilMs === null);
  require(home !== undefined && includesId(homeTeamDoctors(state.get, patient), sender.id), 'not-permitted');
  require(hasCard || isSameId(teamOf(run, home.team).successor, team), 'consent-needed');
}

/** For a patient who can neither show her card nor sign in. An institution can approve this only once by itself. */
const extendCare: Rule<'care.extend'> = (run, transaction) => {
  const { state, context } = run;
  const { body } = transaction;
  requireOpenRecord(run, body.patient);
  const period = findPeriod(run, body) ?? refuse('not-in-care');
  require(period.untilMs !== null && period.ground !== 'emergency', 'not-permitted');
  const { home } = teamOf(run, body.team);
  const { periods, needsOutsideApproval } = readCare(state.get, body.patient);
  const isDoctor = ({ id }: Person): boolean => findMember(state.get, body.team, id)?.role === 'doctor';
  const isApprover = (person: Person): boolean =>
    person.role === 'administrator' && equalBytes(person.home, home) !== needsOutsideApproval;
  if (!completesJointAct(run, transaction, needsOutsideApproval ? CONSORTIUM : home, [isDoctor, isApprover]))
    return { patient: body.patient, audit: null };
  const extended = {
    ...period,
    consentedAtMs: context.timeMs,
    untilMs: context.timeMs + CARE_LIFETIME_MS_MAX,
  };
  updateCare(run, body.patient, {
    periods: periods.map((one) => (equalBytes(one.team, body.team) ? extended : one)),
    needsOutsideApproval: true,
  });
  return outcome(run, body);
};

/** A team can be barred whether or not it has a period. */
const endCare: Rule<'care.end'> = (run, { body }) => {
  const { state, sender } = run;
  const { patient, team, bar } = body;
  const care = readCare(state.get, patient);
  const period = findPeriod(run, body);
  require(bar || period !== undefined, 'not-in-care');
  const isReferrer =
    period?.ground === 'referral' && period.untilMs !== null && equalBytes(period.openedBy, sender.id);
  const mayEnd = !bar && (isReferrer || findMember(state.get, team, sender.id) !== undefined);
  require(mayEnd || isOnPatientsSide(run, patient), 'not-permitted');
  require(period?.untilMs !== null || isNamedReader(run, patient, patient), 'home-team-needed');
  const barred = bar && !includesId(care.barred, team) ? [...care.barred, team] : care.barred;
  require(barred.length <= BARRED_TEAMS_MAX, 'too-many-teams');
  const periods = care.periods.filter(
    (one) => !equalBytes(one.team, team) && !(bar && includesId(one.referrers, team)),
  );
  updateCare(run, patient, { periods, barred, ...(bar && { starts: { count: 0, sinceMs: 0 } }) });
  return outcome(run, body, bar ? 'bar' : null);
};

/** A team that can take on a patient in this scope. @throws Refused */
export function requireWorkingTeam(run: Run, id: Uint8Array, scope: Scope): Team {
  const team = teamOf(run, id);
  require(isMemberAt(run.state.get, run.context.height, team.home), 'institution-not-member');
  require(hasEnoughKeyHolders(run, team), 'team-too-small', { least: TEAM_MEMBERS_MIN });
  require(team.scope === 'full' || scope === 'summary', 'scope-too-wide');
  return team;
}

const findPeriod = ({ state, context }: Run, { patient, team }: PeriodName): CarePeriod | undefined =>
  runningPeriods(readCare(state.get, patient), context.timeMs).find((one) => equalBytes(one.team, team));

const outcome = (run: Run, { patient, team }: PeriodName, action: 'card' | 'bar' | null = null): Outcome => ({
  patient,
  persons: teamOf(run, team).members.map(({ person }) => person),
  audit: { subject: team, action },
});

export const CARE_RULES = {
  'care.open': openCare,
  'care.extend': extendCare,
  'care.end': endCare,
};
