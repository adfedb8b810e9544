/** Reads from the ledger how long somebody goes on caring for a patient. */
import { equalBytes, fromHex, toHex } from '#crypto';
import {
  homeTeamDoctors,
  isPresent,
  peopleWith,
  readCare,
  readCustodians,
  readInstitution,
  readJob,
  readPerson,
  readTeam,
  runningPeriods,
  standingCovers,
  wasGivenKeys,
  type Get,
  type Moment,
  type TeamMember,
} from '#consensus/ledger';

/** A doctor in charge, or a team's clinician. Ids are hex. */
export interface Carer {
  readonly person: string;
  /** Kept so that one request proves the person and her institution. */
  readonly home: string;
  readonly team?: string;
}

interface CareQuery {
  readonly leaving?: Uint8Array;
  readonly needsKeys?: boolean;
}

/**
 * The time until which a doctor in charge or a team with the full record has the patient on a worklist: infinite if that
 * care has no end, and 0 if there is none. Cover and shares do not count, because they can end with the access of their giver.
 * A doctor without her keys counts by default, since proving them is costly and his worklist names her as not checked.
 */
export const caredUntilMs = (get: Get, patient: Uint8Array, moment: Moment, query?: CareQuery): number =>
  longestCare(get, patient, moment, query)?.untilMs ?? 0;

/** The care behind `caredUntilMs`, with one person who gives it. */
export function longestCare(
  get: Get,
  patient: Uint8Array,
  moment: Moment,
  { leaving, needsKeys = false }: CareQuery = {},
): { untilMs: number; carer?: Carer } | undefined {
  const stays = (id: Uint8Array): boolean => leaving === undefined || !equalBytes(id, leaving);
  const carerOf = (id: Uint8Array): Carer => ({
    person: toHex(id),
    home: toHex(readPerson(get, id)?.home ?? new Uint8Array()),
  });
  const periods = runningPeriods(readCare(get, patient), moment.timeMs);
  const doctor = readCustodians(get, patient).find(
    (id) =>
      stays(id) &&
      isWorking(get, id, moment) &&
      (!needsKeys || wasGivenKeys(get, patient, id, moment.timeMs)),
  );
  if (doctor) return { untilMs: Infinity, carer: carerOf(doctor) };
  return periods
    .filter(({ team, scope }) => scope === 'full' && stays(team))
    .flatMap(({ team, untilMs }) => {
      const members = readTeam(get, team)?.members;
      if (members === undefined) return { untilMs: untilMs ?? Infinity };
      const member = members.find(
        (one) =>
          isWorking(get, one.person, moment) &&
          isClinician(get, team, one) &&
          (!needsKeys || isPresent(get, one)),
      );
      return member
        ? { untilMs: untilMs ?? Infinity, carer: { ...carerOf(member.person), team: toHex(team) } }
        : [];
    })
    .toSorted((a, b) => b.untilMs - a.untilMs)[0];
}

/** Whether a carer is still at work. A suspension or a departure is in no patient's change list. */
export function isStillCaring(get: Get, { person, home, team }: Carer, moment: Moment): boolean {
  const id = fromHex(person);
  const isIn = (teamId: Uint8Array): boolean =>
    readTeam(get, teamId)?.members.some(
      (one) => equalBytes(one.person, id) && isClinician(get, teamId, one),
    ) ?? true;
  return (
    isMember(get, fromHex(home), moment) &&
    isWorking(get, id, moment) &&
    (team === undefined || isIn(fromHex(team)))
  );
}

/** Whether a clinician who is at work can open the whole record without a share. */
export const hasKeyHolder = (get: Get, patient: Uint8Array, moment: Moment): boolean =>
  caredUntilMs(get, patient, moment, { needsKeys: true }) > 0 || hasCover(get, patient, moment);

/** Whether a doctor in charge, a cover or a doctor of the home team is at work, and can read her messages. */
export const hasOwnDoctor = (get: Get, patient: Uint8Array, moment: Moment): boolean =>
  readCustodians(get, patient).some((id) => worksWithKeys(get, patient, id, moment)) ||
  homeTeamDoctors(get, patient, moment.timeMs).some((id) => isWorking(get, id, moment)) ||
  hasCover(get, patient, moment);

const hasCover = (get: Get, patient: Uint8Array, moment: Moment): boolean =>
  standingCovers(get, patient, moment.timeMs, (id) => readPerson(get, id)?.status === 'active').some(
    ({ doctor }) => worksWithKeys(get, patient, doctor, moment),
  );

const worksWithKeys = (get: Get, patient: Uint8Array, id: Uint8Array, moment: Moment): boolean =>
  isWorking(get, id, moment) && wasGivenKeys(get, patient, id, moment.timeMs);

export const hasOtherClinician = (get: Get, team: Uint8Array, me: Uint8Array, moment: Moment): boolean =>
  readTeam(get, team)?.members.some(
    (one) => !equalBytes(one.person, me) && isWorking(get, one.person, moment) && isClinician(get, team, one),
  ) ?? false;

/** Whether the patient is left without a carer if this doctor, cover or team goes. */
export function isLastCarer(get: Get, patient: Uint8Array, leaving: Uint8Array, moment: Moment): boolean {
  if (caredUntilMs(get, patient, moment, { leaving, needsKeys: true }) > 0) return false;
  if (caredUntilMs(get, patient, moment, { needsKeys: true }) > 0) return true;
  const [only, ...others] = peopleWith(get, patient, 'acknowledge', moment);
  return only !== undefined && equalBytes(only, leaving) && others.length === 0;
}

/** An entry that is not proven yet counts as working, so that `followState` proves one member instead of all. */
export function isWorking(get: Get, id: Uint8Array, moment: Moment): boolean {
  const person = readPerson(get, id);
  return person === undefined || (person.status === 'active' && isMember(get, person.home, moment));
}

const isMember = (get: Get, institution: Uint8Array, { height }: Moment): boolean =>
  height < (readInstitution(get, institution)?.untilHeight ?? Infinity);

const isClinician = (get: Get, team: Uint8Array, { person, role }: TeamMember): boolean =>
  role === 'doctor' || readJob(get, team, person) !== 'program';
