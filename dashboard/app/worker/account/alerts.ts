/** Alerts: recoveries, guardianships, erasure requests and suspensions that concern the user or somebody in their care. */
import { equalBytes, personIdOf, toHex } from '#crypto';
import {
  homeTeamDoctors,
  inChargeKeys,
  OBJECTION_WINDOW_MS,
  objectorsOf,
  readCustodians,
  readDismissed,
  readErasureRequests,
  readerKeys,
  readGuardianships,
  readGuardianshipsAt,
  readPerson,
  readRecoveredHeight,
  readRecovery,
  readRecoveryDispute,
  RULES,
  rulesAt,
  stateKeys,
  wasGivenKeys,
  type Get,
} from '#consensus/ledger';
import { recoveryKeyFingerprint } from './recovery-request.ts';
import { blockTimesAt } from '../block-times.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { erasureWindowMs, followState } from '#client/sdk';
import { currentInstitutions } from '../institutions.ts';

/** Ids and keys are hex. `person` is whom the alert is about. */
export type Alert = { person: string } & (
  | {
      kind: 'recovery';
      /** The new signing key. */
      key: string;
      fingerprint: string;
      fromMs: number;
      state: 'open' | 'disputed' | 'endorsed';
      /** `hold`: the user is suspended or dismissed, so an objection only holds the recovery for somebody else's decision. */
      objection: 'stop' | 'hold' | 'none';
      mayEndorse: boolean;
    }
  | {
      kind: 'guardianship';
      guardian: string;
      /** `active`: it has started, and the guardian has no keys. */
      state: 'proposed' | 'waiting' | 'active';
      fromMs: number;
      mayObject: boolean;
      mayAccept: boolean;
    }
  | {
      kind: 'erasure';
      by: string;
      /** Null for the whole account. */
      records: string[] | null;
      fromMs: number;
      mayComplete: boolean;
    }
  | { kind: 'suspension'; height: number }
);

/** The proven state about one person, and what the user is to that person. */
interface Subject {
  get: Get;
  nowMs: number;
  id: Uint8Array;
  me: Uint8Array;
  isSelf: boolean;
  amActive: boolean;
  /** The user is active, assigned to the person and a reader. */
  amTrustedDoctor: boolean;
  hasObjections: boolean;
}

const has = (ids: readonly Uint8Array[], id: Uint8Array): boolean => ids.some((one) => equalBytes(one, id));

export async function alertsOf(context: WorkerContext): Promise<Alert[]> {
  const alerts = (await subjectsOf(context)).flatMap((subject) => [
    ...recoveryAlert(subject),
    ...erasureAlerts(subject),
    ...guardianshipAlerts(subject),
    ...suspensionAlert(subject),
  ]);
  const heights = alerts.flatMap((alert) => (alert.kind === 'suspension' ? alert.height : []));
  const timeOf = await blockTimesAt(context.signedIn().client, heights, { signal: context.signal });
  // A suspension can last for years; it is urgent only while it is new.
  return alerts.filter(
    (alert) => alert.kind !== 'suspension' || Date.now() < timeOf(alert.height) + OBJECTION_WINDOW_MS,
  );
}

/** The user's own erasure request is not urgent until it can be completed. */
export async function pendingAlertKinds(context: WorkerContext): Promise<Alert['kind'][]> {
  const { id } = context.signedIn().person;
  const alerts = await alertsOf(context);
  return alerts
    .filter((alert) => alert.kind !== 'erasure' || alert.by !== id || alert.mayComplete)
    .map(({ kind }) => kind);
}

/** The user, and everybody for whom the user is or was a doctor or guardian. */
async function peopleAround({ signedIn, signal }: WorkerContext): Promise<Uint8Array[]> {
  const { client, person } = signedIn();
  const { id } = client.keys;
  if (person.role === 'patient') return [id, ...(await client.guardians.wards(id, { signal }))];
  if (person.role !== 'doctor') return [id];
  const [assigned, teams] = await Promise.all([
    client.care.patientIds(id, { signal }),
    client.teams.mine({ signal }),
  ]);
  if (teams.length === 0) return [id, ...assigned];
  // A practice has thousands of patients, so look only at people for whom a recovery or a guardianship was begun.
  const homes = currentInstitutions(client).map((home) => home.id);
  const { entries } = await client.people.listed(homes, ['recovery', 'guardianship'], { signal });
  return [id, ...assigned, ...entries.map((entry) => entry.person.id)];
}

/** A doctor has hundreds of patients and this runs after every block, so a first, small read sorts out the quiet ones. */
async function subjectsOf(context: WorkerContext): Promise<Subject[]> {
  const { client } = context.signedIn();
  const [me, options] = [client.keys.id, { signal: context.signal }];
  const people = [...new Map((await peopleAround(context)).map((id) => [toHex(id), id])).values()];
  const keysOf = (id: Uint8Array): Uint8Array[] => [
    stateKeys.person(id),
    stateKeys.recovery(id),
    stateKeys.erasureRequests(id),
    stateKeys.guardians(id),
  ];
  const first = await client.read(people.flatMap(keysOf), options);
  const guardiansOf = (id: Uint8Array): Uint8Array[] =>
    readGuardianships(first.get, id).flatMap(({ status, guardian }) =>
      status === 'ended' ? [] : [guardian],
    );
  const flagged = people.filter(
    (id) =>
      readPerson(first.get, id)?.status === 'suspended' ||
      readRecovery(first.get, id)?.status === 'open' ||
      first.get(stateKeys.erasureRequests(id)) !== undefined ||
      guardiansOf(id).length > 0,
  );
  if (flagged.length === 0) return [];
  const details = flagged.flatMap((id) => [
    ...keysOf(id),
    stateKeys.care(id),
    stateKeys.dismissed(id),
    ...inChargeKeys(id),
    stateKeys.recoveryDispute(id),
    ...[id, me, ...guardiansOf(id)].flatMap((holder) => readerKeys(id, holder)),
  ]);
  const from = await client.read([stateKeys.rules(), stateKeys.person(me), ...details], options);
  const { height, header } = from;
  // An idle network makes no blocks, and the next one will carry the time of the clocks.
  const nowMs = Math.max(header?.time ?? 0, Date.now());
  const amActive = readPerson(from.get, me)?.status === 'active';
  const hasObjections = rulesAt(from.get, height + 1) >= RULES.objections;
  const subjects = (get: Get): Subject[] =>
    flagged
      .filter((id) => readPerson(get, id)?.status !== 'revoked' && has(objectorsOf(get, id, nowMs), me))
      .map((id) => ({
        get: from.get,
        nowMs,
        id,
        me,
        amActive,
        hasObjections,
        isSelf: equalBytes(id, me),
        amTrustedDoctor:
          amActive &&
          (has(homeTeamDoctors(get, id, nowMs), me) ||
            (has(readCustodians(get, id), me) && wasGivenKeys(get, id, me, nowMs))),
      }));
  return await followState(client, subjects, { ...options, from });
}

function recoveryAlert({ get, nowMs, id, me, amActive, amTrustedDoctor, hasObjections }: Subject): Alert[] {
  const recovery = readRecovery(get, id);
  if (recovery?.status !== 'open') return [];
  const dispute = readRecoveryDispute(get, id);
  const state = dispute === undefined ? 'open' : dispute.endorsedBy === null ? 'disputed' : 'endorsed';
  const amDismissed =
    !has(readCustodians(get, id), me) &&
    readDismissed(get, id, nowMs).some(({ doctor }) => equalBytes(doctor, me));
  const mayHold = hasObjections && state === 'open';
  return [
    {
      kind: 'recovery',
      person: toHex(id),
      key: toHex(recovery.keys.sign),
      fingerprint: recoveryKeyFingerprint(personIdOf(recovery.keys)),
      fromMs: recovery.finishFromMs,
      state,
      objection: amActive && !amDismissed ? 'stop' : mayHold ? 'hold' : 'none',
      mayEndorse: state === 'disputed' && amTrustedDoctor,
    },
  ];
}

function guardianshipAlerts(subject: Subject): Alert[] {
  const { get, nowMs, id, me, isSelf, amActive, amTrustedDoctor, hasObjections } = subject;
  const mayGive =
    readPerson(get, id)?.status === 'active' && (isSelf ? wasGivenKeys(get, id, id, nowMs) : amTrustedDoctor);
  return readGuardianshipsAt(get, id, nowMs).flatMap(({ guardian, status, fromMs, untilMs, agreedBy }) => {
    if (status === 'ended' || nowMs >= untilMs || equalBytes(guardian, me)) return [];
    if (status === 'active' && wasGivenKeys(get, id, guardian, nowMs)) return [];
    // As `mayObject` in the ledger's rules.
    const isHerChoice = agreedBy !== null && equalBytes(agreedBy, id);
    const mayEnd = isSelf ? agreedBy === null || (isHerChoice && amActive) : !isHerChoice && amTrustedDoctor;
    const mayObject = hasObjections
      ? status !== 'active' || mayEnd
      : isSelf && amActive && status === 'proposed';
    const mayAccept = mayGive && status !== 'proposed';
    if (status === 'active' && !isSelf && !mayObject && !mayAccept) return [];
    return {
      kind: 'guardianship',
      person: toHex(id),
      guardian: toHex(guardian),
      state: status,
      fromMs,
      mayObject,
      mayAccept,
    };
  });
}

function erasureAlerts({ get, nowMs, id, me, amActive }: Subject): Alert[] {
  return readErasureRequests(get, id, nowMs).map(({ by, records, height, timeMs }) => {
    const fromMs = timeMs + erasureWindowMs(get, id);
    const isMine = equalBytes(by, me) && height > readRecoveredHeight(get, me);
    return {
      kind: 'erasure',
      person: toHex(id),
      by: toHex(by),
      records: records?.map(toHex) ?? null,
      fromMs,
      mayComplete: isMine && amActive && nowMs >= fromMs,
    };
  });
}

/** Of somebody else: a suspended user sees nothing but the page that says so. */
function suspensionAlert({ get, id, isSelf }: Subject): Alert[] {
  const person = readPerson(get, id);
  if (isSelf || person?.status !== 'suspended') return [];
  return [{ kind: 'suspension', person: toHex(id), height: person.decidedHeight ?? 0 }];
}
