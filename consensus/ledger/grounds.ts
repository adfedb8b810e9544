/**
 * Finds the people who have a ground for accessing a patient's record. `standing.ts` decides whether they are
 * active and what they may do.
 */
import { equalBytes } from '#crypto';
import {
  homePeriods,
  isEnrolling,
  isPresent,
  openEmergencyOf,
  readJob,
  readReceptionists,
  runningPeriods,
} from './carers.ts';
import { standingCovers } from './readers.ts';
import type { Ground } from './rights.ts';
import {
  readCare,
  readCustodians,
  readDismissed,
  readEmergency,
  readFormerDoctors,
  readGuardians,
  readRunningEmergencies,
  readTeam,
  type CarePeriod,
  type Get,
  type TeamMember,
} from './schema/index.ts';

export interface Position {
  readonly person: Uint8Array;
  readonly ground: Ground;
}

/** Narrows the search. Clients prove every entry that is read, so nothing is read for other people or grounds. */
export interface PositionQuery {
  readonly timeMs: number;
  readonly person?: Uint8Array;
  readonly isWanted?: (ground: Ground) => boolean;
  /** Whether cover that this person appointed is still valid. */
  readonly backsCover?: (id: Uint8Array) => boolean;
}

/** Returns one entry for each person and ground, and for each team that confers that ground. */
export function positionsOf(get: Get, patient: Uint8Array, query: PositionQuery): Position[] {
  const { timeMs, person, backsCover } = query;
  const holders = (ground: Ground, find: () => readonly Uint8Array[]): Position[] =>
    holdersOf(query, ground, find);
  const self = holders('patient', () => [patient]);
  if (person && equalBytes(person, patient)) return self;
  const care = readCare(get, patient);
  const home = homePeriods(get, patient, timeMs);
  return [
    ...self,
    ...holders('guardian', () => readGuardians(get, patient, timeMs)),
    ...holders('doctor', () => readCustodians(get, patient)),
    ...holders('cover', () => standingCovers(get, patient, timeMs, backsCover).map(({ doctor }) => doctor)),
    ...runningPeriods(care, timeMs).flatMap((period) => {
      const isHome = home.some(({ team }) => equalBytes(team, period.team));
      return teamPositions(get, period, isHome, query);
    }),
    ...holders('emergency', () =>
      (person ? [person] : emergencyDoctors(get, patient)).filter((doctor) =>
        openEmergencyOf(get, patient, doctor, timeMs),
      ),
    ),
    ...holders('enrolment', () =>
      care.enrolment && isEnrolling(get, patient, care.enrolment.by, timeMs) ? [care.enrolment.by] : [],
    ),
    ...holders('former-doctor', () =>
      [
        ...readDismissed(get, patient, timeMs),
        ...home.flatMap(({ team }) => readFormerDoctors(get, team, timeMs)),
      ].map(({ doctor }) => doctor),
    ),
  ];
}

/** The members and receptionists of a running period's team, each with the ground that the team confers. */
export function positionsInTeam(
  get: Get,
  patient: Uint8Array,
  period: CarePeriod,
  timeMs: number,
): Position[] {
  const isHome = homePeriods(get, patient, timeMs).some(({ team }) => equalBytes(team, period.team));
  return teamPositions(get, period, isHome, { timeMs });
}

function holdersOf(
  { person, isWanted }: PositionQuery,
  ground: Ground,
  find: () => readonly Uint8Array[],
): Position[] {
  if (isWanted?.(ground) === false) return [];
  return find().flatMap((id) => (!person || equalBytes(id, person) ? { person: id, ground } : []));
}

function teamPositions(get: Get, period: CarePeriod, isHome: boolean, query: PositionQuery): Position[] {
  const { team, scope } = period;
  const isAsked = ({ person }: { person: Uint8Array }): boolean =>
    !query.person || equalBytes(person, query.person);
  const groundOf = ({ person, role }: TeamMember): Ground => {
    if (scope === 'summary') return 'summary-team';
    if (role === 'doctor') return isHome ? 'home-doctor' : 'team-doctor';
    return readJob(get, team, person) === 'program' ? 'program' : 'nurse';
  };
  const members = (readTeam(get, team)?.members ?? []).filter(isAsked);
  return [
    ...members.flatMap((member) =>
      holdersOf(query, groundOf(member), () => (isPresent(get, member) ? [member.person] : [])),
    ),
    ...holdersOf(query, 'reception', () =>
      readReceptionists(get, team).flatMap((one) =>
        isAsked(one) && isPresent(get, one) ? [one.person] : [],
      ),
    ),
  ];
}

const emergencyDoctors = (get: Get, patient: Uint8Array): Uint8Array[] =>
  (readRunningEmergencies(get, patient)?.ids ?? []).flatMap((id) => {
    const emergency = readEmergency(get, id);
    return emergency ? [emergency.doctor] : [];
  });
