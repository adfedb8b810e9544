/**
 * Notices for a home team about its patients who have no account, and so cannot check their own access
 * history.
 */
import { DAY_MS } from '#base';
import { equalBytes, toHex } from '#crypto';
import {
  emergencyPhase,
  findMember,
  homePeriods,
  isSameId,
  readAudit,
  readCare,
  readCount,
  readEmergency,
  readItem,
  runningPeriods,
  wasGivenKeys,
  type EmergencyPhase,
  type Get,
} from '#consensus/ledger';
import { uniqueIds } from '../../network/collections.ts';
import type { Connection } from '../../network/connection.ts';
import { readCountedList } from '../../network/ledger/counted-list.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { readCardStatus, type CardStatus } from './card-status.ts';

/** How long an admission or an emergency is listed. */
const NOTICE_LIFETIME_MS = 14 * DAY_MS;
/** Maximum number of emergencies listed per patient. */
const EMERGENCIES_MAX = 32;

interface Committed {
  readonly timeMs: number;
  readonly height: number;
}

export type HomeTeamNotice = { readonly patient: Uint8Array } & (
  | ({ readonly kind: 'card' } & CardStatus)
  | (Committed & {
      readonly kind: 'admission';
      readonly team: Uint8Array;
      readonly isByCard: boolean;
      /** Whether the caller made this referral. */
      readonly isOwnReferral: boolean;
      /** The team's access now. */
      readonly access: 'running' | 'ended' | 'barred';
    })
  | (Committed & {
      readonly kind: 'emergency';
      readonly emergency: Uint8Array;
      readonly doctor: Uint8Array;
      readonly phase: EmergencyPhase;
    })
);
type Admission = Extract<HomeTeamNotice, { kind: 'admission' }>;

export async function homeTeamNotices(
  connection: Connection,
  { patients: chosen, ...options }: CallOptions & { readonly patients?: readonly Uint8Array[] },
): Promise<HomeTeamNotice[]> {
  const { keys, state } = connection;
  const joined = uniqueIds(await readCountedList(connection, 'teams-of', keys.id, options));
  if (joined.length === 0) return [];
  const teams = await followState(
    state,
    (get) => joined.filter((team) => findMember(get, team, keys.id)),
    options,
  );
  const isMine = (team: Uint8Array): boolean => teams.some((one) => equalBytes(one, team));
  const lists = chosen
    ? [chosen]
    : await Promise.all(teams.map((team) => readCountedList(connection, 'team-patients', team, options)));
  const patients = uniqueIds(lists.flat());
  const notices = await followState(
    state,
    (get, { timeMs }) =>
      patients.flatMap((patient) => readHomeNotices(get, patient, { caller: keys.id, isMine, timeMs })),
    options,
  );
  const heightOf = (one: HomeTeamNotice): number => ('height' in one ? one.height : Number.MAX_SAFE_INTEGER);
  return notices.toSorted((a, b) => heightOf(b) - heightOf(a));
}

/** One patient's notices. `isMine` says whether the caller is a member of a team. */
export function readHomeNotices(
  get: Get,
  patient: Uint8Array,
  { caller, isMine, timeMs }: { caller: Uint8Array; isMine: (team: Uint8Array) => boolean; timeMs: number },
): HomeTeamNotice[] {
  const isAtHome = homePeriods(get, patient, timeMs).some(({ team }) => isMine(team));
  if (!isAtHome || !hasNoAccount(get, patient, timeMs)) return [];
  return [
    ...cardNotice(get, patient, timeMs),
    ...admissions(get, patient, caller, timeMs).filter(({ team }) => !isMine(team)),
    ...emergencies(get, patient, timeMs),
  ];
}

const hasNoAccount = (get: Get, patient: Uint8Array, timeMs: number): boolean =>
  readCare(get, patient).enrolment !== null || !wasGivenKeys(get, patient, patient, timeMs);

function cardNotice(get: Get, patient: Uint8Array, timeMs: number): HomeTeamNotice[] {
  const { card, consentCount } = readCare(get, patient);
  // Most patients still have their enrolment card and have never used it for consent. Such a card cannot be
  // on hold.
  if (isSameId(card, patient) && consentCount === 0) return [];
  const status = readCardStatus(get, patient, timeMs);
  return status.state === 'unsealed' || status.state === 'held' ? [{ kind: 'card', patient, ...status }] : [];
}

/** The latest admission by each team. Uses of the card come from the audit list, so a quick discharge does not hide one. */
function admissions(get: Get, patient: Uint8Array, caller: Uint8Array, nowMs: number): Admission[] {
  const care = readCare(get, patient);
  const periods = runningPeriods(care, nowMs);
  const found = periods
    .filter(({ ground }) => ground === 'referral' || ground === 'emergency')
    .map(({ team, sinceMs, height, ground, openedBy }) => ({
      team,
      timeMs: sinceMs,
      height,
      isByCard: false,
      isOwnReferral: ground === 'referral' && equalBytes(openedBy, caller),
    }));
  for (const position of care.cardUses.toReversed()) {
    const line = readAudit(get, patient, position);
    if (line === undefined || line.timeMs < nowMs - NOTICE_LIFETIME_MS) break;
    const { kind, subject: team, timeMs, height } = line;
    if (kind === 'care.open' && team !== null)
      found.push({ team, timeMs, height, isByCard: true, isOwnReferral: false });
  }
  const recent = found
    .filter(({ timeMs }) => timeMs >= nowMs - NOTICE_LIFETIME_MS)
    .toSorted((a, b) => a.height - b.height);
  return [...new Map(recent.map((one) => [toHex(one.team), one])).values()].map((one) => {
    const isTeam = (id: Uint8Array): boolean => equalBytes(id, one.team);
    const access = periods.some(({ team }) => isTeam(team)) ? 'running' : 'ended';
    return { kind: 'admission', patient, ...one, access: care.barred.some(isTeam) ? 'barred' : access };
  });
}

function emergencies(get: Get, patient: Uint8Array, nowMs: number): HomeTeamNotice[] {
  const count = readCount(get, 'emergencies-of', patient);
  return Array.from({ length: Math.min(count, EMERGENCIES_MAX) }, (_, i) => count - 1 - i).flatMap(
    (position) => {
      const id = readItem(get, 'emergencies-of', patient, position);
      const found = id && readEmergency(get, id);
      if (!found || found.timeMs < nowMs - NOTICE_LIFETIME_MS) return [];
      const { doctor, timeMs, height } = found;
      const phase = emergencyPhase(found, nowMs);
      return { kind: 'emergency', patient, emergency: found.id, doctor, phase, timeMs, height };
    },
  );
}
