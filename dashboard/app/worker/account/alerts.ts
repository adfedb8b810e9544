/** Alerts: recoveries, guardianships, erasure requests and suspensions that concern the user or somebody in their care. */
import { equalBytes, personIdOf, toHex } from '#crypto';
import {
  ERASURE_REQUEST_LIFETIME_MS,
  inChargeKeys,
  isCaredFor,
  isHersAlone,
  OBJECTION_WINDOW_MS,
  readErasureRequests,
  readerKeys,
  readGuardianships,
  readPerson,
  readRecoveredHeight,
  readRecovery,
  readRecoveryDispute,
  RULES,
  rulesAt,
  standing,
  stateKeys,
  type Act,
  type Get,
  type Moment,
} from '#consensus/ledger';
import { recoveryKeyFingerprint } from './recovery-fingerprint.ts';
import { blockTimesAt } from '../block-times.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { erasureWindowMs, followState, listGuardianships } from '#client/sdk';
import { isRenewalDue } from '../guardianships.ts';

/** Ids and keys are hex. `person` is the subject of the alert. */
export type Alert = { person: string } & (
  | {
      kind: 'recovery';
      /** The new signing key. */
      key: string;
      fingerprint: string;
      fromMs: number;
      state: 'open' | 'disputed' | 'endorsed';
      /**
       * `hold` means that the user is suspended or dismissed, so an objection only pauses the recovery until
       * somebody else decides.
       */
      objection: 'stop' | 'hold' | 'none';
      mayEndorse: boolean;
    }
  | {
      kind: 'guardianship';
      guardian: string;
      /** `active` means that the guardianship has started but the guardian has no keys. */
      state: 'proposed' | 'waiting' | 'active';
      fromMs: number;
      mayObject: boolean;
      mayAccept: boolean;
    }
  | {
      kind: 'renewal';
      guardian: string;
      /** `due`: the guardianship ends soon, and administrators have not confirmed a renewal. */
      state: 'due' | 'confirmed';
      /** The current end time if renewal is due, and otherwise the new end time. */
      untilMs: number;
      mayAccept: boolean;
    }
  | {
      kind: 'erasure';
      by: string;
      /** Null for the whole account. */
      records: string[] | null;
      fromMs: number;
      /** When the request expires. */
      untilMs: number;
      /** Whether the patient asked, and nobody else can cancel it. */
      isHersAlone: boolean;
      mayComplete: boolean;
    }
  | { kind: 'suspension'; height: number }
);

/** The verified state of one person, and the user's relationship to that person. */
interface Subject {
  get: Get;
  now: Moment;
  id: Uint8Array;
  me: Uint8Array;
  isSelf: boolean;
  amActive: boolean;
  amGuardian: boolean;
  acts: ReadonlySet<Act>;
  rules: number;
}

/** The alerts about the user and these people. */
export async function alertsAmong(context: WorkerContext, people: readonly Uint8Array[]): Promise<Alert[]> {
  const alerts = await findAlerts(context, people);
  const heights = alerts.flatMap((alert) => (alert.kind === 'suspension' ? alert.height : []));
  const timeOf = await blockTimesAt(context.signedIn().client, heights, { signal: context.signal });
  // A suspension can last for years; it is urgent only while it is new. One whose block is unavailable may be new.
  const isOld = (timeMs: number): boolean => timeMs > 0 && Date.now() >= timeMs + OBJECTION_WINDOW_MS;
  return alerts.filter((alert) => alert.kind !== 'suspension' || !isOld(timeOf(alert.height)));
}

export function isSuspendedOrErasing(get: Get, id: Uint8Array): boolean {
  // Read both entries before deciding, so that `followState` proves them in one request.
  const [person, requests] = [readPerson(get, id), get(stateKeys.erasureRequests(id))];
  return person?.status === 'suspended' || requests !== undefined;
}

/** Finds the alerts about these people. A cheap first read filters out those who have none. */
async function findAlerts(context: WorkerContext, around: readonly Uint8Array[]): Promise<Alert[]> {
  const { client } = context.signedIn();
  const [me, options] = [client.keys.id, { signal: context.signal }];
  const people = [...new Map([me, ...around].map((id) => [toHex(id), id])).values()];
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
      isSuspendedOrErasing(first.get, id) ||
      readRecovery(first.get, id)?.status === 'open' ||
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
  // Use the later of the block time and the clock: an idle network produces no blocks, and the next one will
  // have the current time.
  const now = { timeMs: Math.max(from.header?.time ?? 0, Date.now()), height: from.height };
  const rules = rulesAt(from.get, now.height + 1);
  const alertsAbout = (get: Get, id: Uint8Array): Alert[] => {
    const { acts, grounds, isActive: amActive } = standing(get, id, me, now);
    if (readPerson(get, id)?.status === 'revoked' || !acts.has('object')) return [];
    const [isSelf, amGuardian] = [equalBytes(id, me), grounds.includes('guardian')];
    const subject = { get, now, id, me, isSelf, amActive, amGuardian, acts, rules };
    return [recoveryAlert, erasureAlerts, guardianshipAlerts, renewalAlerts, suspensionAlert].flatMap(
      (find) => find(subject),
    );
  };
  return await followState(client, (get) => flagged.flatMap((id) => alertsAbout(get, id)), {
    ...options,
    from,
  });
}

function recoveryAlert({ get, id, acts, rules }: Subject): Alert[] {
  const recovery = readRecovery(get, id);
  if (recovery?.status !== 'open') return [];
  const dispute = readRecoveryDispute(get, id);
  const state = dispute === undefined ? 'open' : dispute.endorsedBy === null ? 'disputed' : 'endorsed';
  const mayHold = rules >= RULES.objections && state === 'open';
  return [
    {
      kind: 'recovery',
      person: toHex(id),
      key: toHex(recovery.keys.sign),
      fingerprint: recoveryKeyFingerprint(personIdOf(recovery.keys)),
      fromMs: recovery.finishFromMs,
      state,
      objection: acts.has('veto') ? 'stop' : mayHold ? 'hold' : 'none',
      mayEndorse: state === 'disputed' && acts.has('vouch'),
    },
  ];
}

/**
 * Whether the user can accept a guardian proposed for themselves, or vouch for one proposed for somebody
 * else.
 */
function mayAgree({ get, id, isSelf, acts, rules }: Subject): boolean {
  const person = readPerson(get, id);
  return person !== undefined && isCaredFor(person, rules) && acts.has(isSelf ? 'read' : 'vouch');
}

function guardianshipAlerts(subject: Subject): Alert[] {
  const { get, now, id, me, isSelf, amActive, acts, rules } = subject;
  return listGuardianships(get, id, now.timeMs).flatMap(({ guardian, status, fromMs, untilMs, agreedBy }) => {
    if (status === 'ended' || now.timeMs >= untilMs || equalBytes(guardian, me)) return [];
    if (status === 'active' && standing(get, id, guardian, now).hasKeys) return [];
    // Mirrors `mayObject` in the ledger's rules.
    const isHerChoice = agreedBy !== null && equalBytes(agreedBy, id);
    const mayEnd = isSelf
      ? agreedBy === null || (isHerChoice && amActive)
      : !isHerChoice && acts.has('vouch');
    const mayObject =
      rules >= RULES.objections ? status !== 'active' || mayEnd : isSelf && amActive && status === 'proposed';
    const mayAccept = mayAgree(subject) && status !== 'proposed';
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

/** The family is reminded before a guardianship ends. A doctor is told once there is a renewal to approve. */
function renewalAlerts(subject: Subject): Alert[] {
  const { get, now, id, me, isSelf, amGuardian, rules } = subject;
  if (rules < RULES.oneModelOfCare) return [];
  return listGuardianships(get, id, now.timeMs).flatMap((one): Alert[] => {
    const about = { kind: 'renewal', person: toHex(id), guardian: toHex(one.guardian) } as const;
    const isConcerned = isSelf || (amGuardian && equalBytes(one.guardian, me));
    const mayAccept = mayAgree(subject);
    if (typeof one.renewal?.confirmedHeight === 'number')
      return isConcerned || mayAccept
        ? [{ ...about, state: 'confirmed', untilMs: one.renewal.untilMs, mayAccept }]
        : [];
    return isConcerned && isRenewalDue(one, now.timeMs)
      ? [{ ...about, state: 'due', untilMs: one.untilMs, mayAccept: false }]
      : [];
  });
}

function erasureAlerts({ get, now, id, me, amActive }: Subject): Alert[] {
  const { timeMs: nowMs } = now;
  return readErasureRequests(get, id, nowMs).map(({ by, records, height, timeMs }) => {
    const fromMs = timeMs + erasureWindowMs(get, id);
    const isMine = equalBytes(by, me) && height > readRecoveredHeight(get, me);
    return {
      kind: 'erasure',
      person: toHex(id),
      by: toHex(by),
      records: records?.map(toHex) ?? null,
      fromMs,
      untilMs: timeMs + ERASURE_REQUEST_LIFETIME_MS,
      isHersAlone: isHersAlone(get, id, { by, height }, now),
      mayComplete: isMine && amActive && nowMs >= fromMs,
    };
  });
}

/**
 * Suspension alerts are only about other people. A suspended user already sees a page that explains the
 * suspension.
 */
function suspensionAlert({ get, id, isSelf }: Subject): Alert[] {
  const person = readPerson(get, id);
  if (isSelf || person?.status !== 'suspended') return [];
  return [{ kind: 'suspension', person: toHex(id), height: person.decidedHeight ?? 0 }];
}
