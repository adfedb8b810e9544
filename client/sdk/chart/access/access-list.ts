/** Lists who can read or write a patient's record, computed from the table of rights and the proven state. */
import { equalBytes, type Scope } from '#crypto';
import {
  duplicatesOf,
  emergencyPhase,
  openEmergencyOf,
  positionsInTeam,
  readAssignment,
  readCare,
  readCount,
  readCovers,
  readEmergency,
  readItem,
  readJob,
  readPerson,
  readReleasable,
  readSharing,
  rightOf,
  RULES,
  rulesAt,
  runningPeriods,
  standing,
  STATE,
  stateKeys,
  type CarePeriod,
  type Ground,
  type Position,
} from '#consensus/ledger';
import { listGuardianships, type ListedGuardianship } from '../../people/care/guardians.ts';
import { uniqueIds } from '../../network/collections.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import { mayErase, erasableFromMs } from '../erase/erase-person.ts';
import type { GivenShare } from '../../records/sharing/given-shares.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { patientToChange, type ChartContext } from '../../reading/entries/context.ts';
import { EndingRights, type AccessQuestion, type WhoCanEnd } from './ending-rights.ts';

/**
 * Why somebody who is listed cannot read now.
 *
 * - `not-started`: it still needs an acceptance, a second approval or the end of a waiting period.
 * - `no-keys`: the person was not given the keys, or has lost them in a change of her own keys.
 * - `suspended`, `left`: her account is suspended, or it is closed or its institution has left the network.
 * - `paused`: the person who named this cover has no access, or emergency access was turned off.
 */
export type AccessObstacle = 'not-started' | 'no-keys' | 'suspended' | 'left' | 'paused';

/** One person's access on one ground. A person with several grounds is listed once for each. */
export interface PersonAccess {
  readonly person: Uint8Array;
  /** The scope that the person can currently read on this ground. `full` also allows writing. */
  readonly reads: Scope | null;
  readonly obstacle: AccessObstacle | null;
}

/** An access that can be ended. */
export interface EndableAccess {
  readonly whoCanEnd: WhoCanEnd;
}

/** A team that cares for the patient. */
export interface CaringTeam extends CarePeriod, EndableAccess {
  /** Whether the caller may bar the team, which also ends its referrals and keeps it out. */
  readonly canBar: boolean;
  /** `staff` are nurses and anybody else whose job is not set to receptionist or program. */
  readonly members: readonly (PersonAccess & {
    readonly job: 'doctor' | 'staff' | 'program' | 'receptionist';
  })[];
}

/**
 * The result of `chart.accessList`. It lists current and upcoming access, and omits access that has ended.
 */
export interface AccessList {
  /** The doctors in charge, including requested and proposed ones. */
  readonly doctors: readonly (PersonAccess &
    EndableAccess & { readonly status: 'requested' | 'proposed' | 'active' })[];
  readonly covers: readonly (PersonAccess &
    EndableAccess & { readonly namedBy: readonly Uint8Array[]; readonly untilMs: number })[];
  readonly guardians: readonly (PersonAccess & EndableAccess & ListedGuardianship)[];
  readonly teams: readonly CaringTeam[];
  /**
   * Shares with doctors and studies. A delegate can read what `terms` specify, unless there is an obstacle.
   */
  readonly shares: readonly (GivenShare & EndableAccess & Pick<PersonAccess, 'obstacle'>)[];
  /** Waiting and open emergencies. Under a deposit, `summary` means only the stored emergency summary. */
  readonly emergencies: readonly (PersonAccess &
    EndableAccess & { readonly id: Uint8Array; readonly untilMs: number | null })[];
  /** `live` opens the summary scope to an emergency doctor, and `deposit` only the stored summary. */
  readonly emergencyAccess: EndableAccess & { readonly kind: 'off' | 'deposit' | 'live' };
  /** Devices can write, and never read. */
  readonly devices: readonly (EndableAccess & { readonly id: Uint8Array })[];
  /** Whether the patient has a card, which lets any team admit her. */
  readonly hasCard: boolean;
  /**
   * The team that enrolled the patient for a stay that has ended. It has no access, but two people can
   * restore it.
   */
  readonly dormantTeam: { readonly team: Uint8Array; readonly canBar: boolean } | null;
  readonly barredTeams: readonly Uint8Array[];
  /**
   * The duplicates that were merged into this record. They keep their entries, even those that were erased here, and
   * their own readers. `erasure.request` and then `erasure.erasePerson` erase one alone.
   */
  readonly duplicates: readonly (Omit<AccessList, 'duplicates' | 'erasure'> & {
    readonly patient: Uint8Array;
    /** When the caller can complete the erasure that she has requested. */
    readonly erasableFromMs: number | null;
  })[];
  /** Whether the caller can erase the account with `erasure.erasePerson` now, or after `erasure.request`. */
  readonly erasure: 'now' | 'after-request' | 'not-allowed';
}

/** See `Chart.accessList`. */
export async function readAccessList(context: ChartContext, options: CallOptions): Promise<AccessList> {
  const { client } = context;
  const patient = await patientToChange(context, options);
  const caller = client.keys.id;
  const listOf = async (id: Uint8Array): Promise<Omit<AccessList, 'duplicates'>> => {
    const shares = await client.sharing.given(id, options);
    return await followState(
      client,
      (get, moment) => accessListAt({ get, patient: id, caller, moment }, shares),
      options,
    );
  };
  const [own, merged] = await Promise.all([
    listOf(patient),
    followState(
      client,
      (get, { timeMs }) =>
        duplicatesOf(get, patient).map((id) => ({
          patient: id,
          erasableFromMs: erasableFromMs(get, id, caller, timeMs),
        })),
      options,
    ),
  ]);
  const duplicates = merged.map(async (one) => {
    const { erasure: _, ...list } = await listOf(one.patient);
    return { ...list, ...one };
  });
  return { ...own, duplicates: await Promise.all(duplicates) };
}

function accessListAt(
  question: AccessQuestion,
  shares: readonly GivenShare[],
): Omit<AccessList, 'duplicates'> {
  const { get, patient, moment } = question;
  const ending = new EndingRights(question);
  const care = readCare(get, patient);
  const periods = runningPeriods(care, moment.timeMs);
  const dormant = STATE.dormantTeam.read(get, patient);
  const isDormant = dormant && !periods.some(({ team }) => equalBytes(team, dormant));
  const hasDeposit = readSharing(get, patient)?.endedHeight === null;
  return {
    doctors: doctorsOf(question, ending),
    covers: coversOf(question, ending),
    guardians: listGuardianships(get, patient, moment.timeMs)
      .filter(({ status, untilMs }) => status !== 'ended' && moment.timeMs < untilMs)
      .map((one) => ({
        ...one,
        ...appointeeAccess(question, one.guardian, 'guardian', 'not-started'),
        whoCanEnd: ending.guardianship(one),
      })),
    teams: periods.map((period) => ({
      ...period,
      members: positionsInTeam(get, patient, period, moment.timeMs).map((position) =>
        memberAccess(question, period.team, position),
      ),
      whoCanEnd: ending.period(period),
      canBar: ending.canBar(period.team),
    })),
    shares: shares
      .filter(({ state }) => state === 'running' || state === 'keys-changed')
      .map((share) => ({
        ...share,
        obstacle: inactivityOf(question, share.delegate) ?? (share.state === 'running' ? null : 'no-keys'),
        whoCanEnd: ending.by('share', share.issuer),
      })),
    emergencies: emergenciesOf(question, ending),
    emergencyAccess: {
      kind: hasDeposit ? 'deposit' : care.emergency === null ? 'off' : 'live',
      whoCanEnd: ending.emergencyAccess(),
    },
    devices: itemsOf(question, 'devices-of')
      .filter((id) => readPerson(get, id)?.status === 'active')
      .map((id) => ({ id, whoCanEnd: ending.by('devices') })),
    hasCard: care.card !== null,
    dormantTeam: isDormant ? { team: dormant, canBar: ending.canBar(dormant) } : null,
    barredTeams: care.barred,
    erasure: erasureOf(question),
  };
}

function itemsOf(
  { get, patient }: AccessQuestion,
  list: 'assignments-of' | 'devices-of' | 'emergencies-of',
): Uint8Array[] {
  const positions = Array.from({ length: readCount(get, list, patient) }, (_, i) => i);
  return uniqueIds(positions.flatMap((i) => readItem(get, list, patient, i) ?? []));
}

function inactivityOf({ get, patient, moment }: AccessQuestion, person: Uint8Array): AccessObstacle | null {
  if (standing(get, patient, person, moment).isActive) return null;
  return readPerson(get, person)?.status === 'suspended' ? 'suspended' : 'left';
}

/**
 * Describes the access of a doctor in charge, a covering doctor or a guardian. `without` is the obstacle to
 * report if `ground` does not currently apply.
 */
function appointeeAccess(
  question: AccessQuestion,
  person: Uint8Array,
  ground: Ground,
  without: AccessObstacle,
): PersonAccess {
  const { grounds, hasKeys } = standing(question.get, question.patient, person, question.moment);
  const obstacle = grounds.includes(ground)
    ? (inactivityOf(question, person) ?? (hasKeys ? null : 'no-keys'))
    : without;
  return { person, reads: obstacle === null ? 'full' : null, obstacle };
}

function doctorsOf(question: AccessQuestion, ending: EndingRights): AccessList['doctors'] {
  return itemsOf(question, 'assignments-of').flatMap((doctor) => {
    const status = readAssignment(question.get, question.patient, doctor)?.status;
    if (status === undefined || status === 'ended') return [];
    const access = appointeeAccess(question, doctor, 'doctor', 'not-started');
    return { ...access, status, whoCanEnd: ending.by('manage', doctor) };
  });
}

function coversOf(question: AccessQuestion, ending: EndingRights): AccessList['covers'] {
  const { get, patient, moment } = question;
  const running = readCovers(get, patient).filter(({ untilMs }) => moment.timeMs < untilMs);
  return uniqueIds(running.map(({ doctor }) => doctor)).map((doctor) => {
    const hers = running.filter((cover) => equalBytes(cover.doctor, doctor));
    const namedBy = hers.map(({ by }) => by);
    return {
      ...appointeeAccess(question, doctor, 'cover', 'paused'),
      namedBy,
      untilMs: Math.max(...hers.map(({ untilMs }) => untilMs)),
      whoCanEnd: ending.cover(doctor, namedBy),
    };
  });
}

function memberAccess(
  question: AccessQuestion,
  team: Uint8Array,
  { person, ground }: Position,
): CaringTeam['members'][number] {
  const { get } = question;
  const obstacle = inactivityOf(question, person);
  const scope = rightOf(ground, 'read') ? 'full' : ground === 'summary-team' ? 'summary' : null;
  const job = readJob(get, team, person);
  const staffJob = job === 'program' || job === 'receptionist' ? job : 'staff';
  return {
    person,
    job: ground !== 'reception' && readPerson(get, person)?.role === 'doctor' ? 'doctor' : staffJob,
    reads: obstacle === null ? scope : null,
    obstacle,
  };
}

function emergenciesOf(question: AccessQuestion, ending: EndingRights): AccessList['emergencies'] {
  const { get, patient, moment } = question;
  return itemsOf(question, 'emergencies-of').flatMap((id) => {
    const emergency = readEmergency(get, id);
    const phase = emergency && emergencyPhase(emergency, moment.timeMs);
    if (emergency === undefined || (phase !== 'waiting' && phase !== 'open')) return [];
    const { doctor, expiresAtMs } = emergency;
    // `readReleasable` throws while the schedule is not proven yet.
    const opens =
      openEmergencyOf(get, patient, doctor, moment.timeMs) ??
      (get(stateKeys.schedule()) && readReleasable(get, id, moment));
    const obstacle =
      phase === 'waiting' ? 'not-started' : (inactivityOf(question, doctor) ?? (opens ? null : 'paused'));
    return {
      id,
      person: doctor,
      reads: obstacle === null ? 'summary' : null,
      obstacle,
      untilMs: expiresAtMs,
      whoCanEnd: ending.by('share', doctor),
    };
  });
}

function erasureOf({ get, patient, caller, moment }: AccessQuestion): AccessList['erasure'] {
  if (!standing(get, patient, caller, moment).acts.has('request')) return 'not-allowed';
  const hasWait = rulesAt(get, moment.height + 1) >= RULES.objections;
  return hasWait && !mayErase(get, patient, caller, moment) ? 'after-request' : 'now';
}
