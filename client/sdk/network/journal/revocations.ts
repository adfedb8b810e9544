/**
 * The transactions that revoke access or raise an objection, and checks on proven state for whether each is
 * in force.
 */
import { equalBytes } from '#crypto';
import {
  findMember,
  findReceptionist,
  isClaimedByCard,
  isKnownTransaction,
  isPresent,
  isSameId,
  readAssignment,
  readAudit,
  readAuditCount,
  readCare,
  readCovers,
  readErasureRequests,
  readGuardianships,
  readJob,
  readPerson,
  readTeam,
  runningPeriods,
  STATE,
  stateKeys,
  wasGivenKeys,
  withholds,
  type Bodies,
  type Get,
  type Mark,
  type TeamJob,
  type TransactionKind,
} from '#consensus/ledger';
import type { Connection } from '../connection.ts';
import { CertifiedBlocks, decodeAnyCertified } from '../ledger/certified-blocks.ts';
import { followState } from '../ledger/follow-state.ts';
import { isLater } from '../ledger/position.ts';
import type { CallOptions } from '../transport/call-options.ts';
import type { JournalEntry } from './journal-entry.ts';
import { isJobChange, type RevocationKind } from './revocation-kinds.ts';
import { isWrittenSince } from '../ledger/written-since.ts';

const AUDIT_LINES_AT_ONCE = 256;

/**
 * The body to resend; `in-force` if nothing is left to revoke; `superseded` if somebody has made a newer
 * decision.
 */
type Verdict<Body> = Body | 'in-force' | 'superseded';

interface Inspection {
  readonly connection: Connection;
  /** The last block that the restart kept. Anything in a later block happened after the revocation. */
  readonly keptHeight: number;
  readonly options: CallOptions;
}

interface Revocation<Body> {
  /** Transaction kinds that grant the access that this one revokes. */
  readonly opposites: readonly TransactionKind[];
  /** Set if a later opposite starts something new, and does not bring back what this one ended. */
  readonly isFinal?: true;
  inspect(body: Body, inspection: Inspection): Promise<Verdict<Body>>;
}

/** @param heights the blocks in which the access to revoke was granted */
const verdictOn = <Body>(body: Body, heights: readonly number[], keptHeight: number): Verdict<Body> =>
  heights.length === 0 ? 'in-force' : heights.some((height) => height > keptHeight) ? 'superseded' : body;

const REVOCATIONS: { readonly [K in RevocationKind]: Revocation<Bodies[K]> } & {
  readonly [K in TransactionKind]?: Revocation<Bodies[K]>;
} = {
  'grant.revoke': {
    opposites: ['grant.create', 'grant.treat'],
    isFinal: true,
    async inspect(body, { connection: { state }, options }) {
      const grant = await state.entry(STATE.grant, body.grant, options);
      return grant?.revokedHeight === null ? body : 'in-force';
    },
  },
  'assignment.end': {
    opposites: ['assignment.create', 'assignment.accept'],
    async inspect(body, { connection: { state }, keptHeight, options }) {
      const { get } = await state.read([stateKeys.assignment(body.patient, body.doctor)], options);
      const found = readAssignment(get, body.patient, body.doctor);
      return verdictOn(body, found && found.status !== 'ended' ? [found.changedHeight] : [], keptHeight);
    },
  },
  'cover.end': {
    opposites: ['cover.create'],
    async inspect(body, { connection: { state }, keptHeight, options }) {
      const { get, header } = await state.read([stateKeys.covers(body.patient)], options);
      const heights = readCovers(get, body.patient)
        .filter(({ doctor, untilMs }) => equalBytes(doctor, body.doctor) && untilMs > (header?.time ?? 0))
        .map(({ height }) => height);
      return verdictOn(body, heights, keptHeight);
    },
  },
  'guardianship.end': {
    opposites: ['guardianship.create', 'guardianship.confirm', 'guardianship.accept'],
    async inspect(body, { connection: { state }, keptHeight, options }) {
      const { get } = await state.read([stateKeys.guardians(body.patient)], options);
      const heights = readGuardianships(get, body.patient)
        .filter(({ guardian, status }) => equalBytes(guardian, body.guardian) && status !== 'ended')
        .map(({ changedHeight }) => changedHeight);
      return verdictOn(body, heights, keptHeight);
    },
  },
  'device.revoke': {
    opposites: ['device.enrol', 'device.enrol-for'],
    async inspect(body, { connection: { state }, options }) {
      return (await state.entry(STATE.person, body.device, options))?.status === 'active' ? body : 'in-force';
    },
  },
  'person.suspend': {
    opposites: ['person.approve', 'person.reinstate'],
    async inspect({ person }, { connection: { state }, keptHeight, options }) {
      const found = await state.entry(STATE.person, person, options);
      const heights = found?.status === 'active' ? [found.decidedHeight ?? 0] : [];
      // Resend without a reason, because the encrypted reason was lost in the rollback.
      return verdictOn({ person, reason: null }, heights, keptHeight);
    },
  },
  'team.remove': {
    opposites: ['team.change', 'team.assign'],
    async inspect(body, { connection: { state }, keptHeight, options }) {
      const { members = [] } = (await state.entry(STATE.team, body.team, options)) ?? {};
      const { staff = [] } = (await state.entry(STATE.teamStaff, body.team, options)) ?? {};
      // A receptionist's height changes with each roster key, so it does not show whether a lead has added
      // the person again.
      const receptionists = staff.flatMap((one) =>
        one.job === 'receptionist' ? { ...one, sinceHeight: 0 } : [],
      );
      const heights = [...members, ...receptionists].flatMap(({ person, sinceHeight }) =>
        equalBytes(person, body.person) ? sinceHeight : [],
      );
      return verdictOn(body, heights, keptHeight);
    },
  },
  'team.assign': {
    opposites: ['team.assign'],
    async inspect(body, { connection: { state }, keptHeight, options }) {
      const change = body as unknown as JobChange;
      return await followState(state, (get) => inspectJobChange(get, change, keptHeight), options);
    },
  },
  'care.end': {
    opposites: ['care.open'],
    async inspect(body, { connection: { state }, keptHeight, options }) {
      const { get, header } = await state.read([stateKeys.care(body.patient)], options);
      const care = readCare(get, body.patient);
      const period = runningPeriods(care, header?.time ?? 0).find(({ team }) => equalBytes(team, body.team));
      if (!body.bar) return verdictOn(body, period ? [period.height] : [], keptHeight);
      if (care.barred.some((team) => equalBytes(team, body.team))) return 'in-force';
      // Only the patient's own consent lifts a bar, so care that began by card or referral does not supersede
      // it.
      return period?.ground === 'patient' && period.height > keptHeight ? 'superseded' : body;
    },
  },
  'card.block': {
    opposites: [],
    async inspect(body, { connection: { state, keys }, options }) {
      const { patient, card } = body;
      // If the restart also undid her `claimKeys`, the patient needs the card to open her record again.
      const isNeeded = (get: Get): boolean =>
        equalBytes(patient, keys.id) &&
        isClaimedByCard(get, patient) &&
        !wasGivenKeys(get, patient, patient, 0);
      if (!isSameId((await state.entry(STATE.care, patient, options))?.card, card)) return 'in-force';
      return (await followState(state, isNeeded, options)) ? 'superseded' : body;
    },
  },
  'emergency.unshare': {
    opposites: ['emergency.share', 'emergency.allow'],
    async inspect(body, { connection, keptHeight, options }) {
      const care = await connection.state.entry(STATE.care, body.patient, options);
      if (care?.emergency) return verdictOn(body, [care.emergencyHeight], keptHeight);
      const deposit = await connection.state.entry(STATE.sharing, body.patient, options);
      if (deposit?.endedHeight !== null) return 'in-force';
      if (deposit.height <= keptHeight) return body;
      // Clients renew a deposit automatically, so a renewal does not count as a new decision.
      const { transactions } = await new CertifiedBlocks(connection).block(deposit.height, options);
      const isRenewal = transactions
        .map((wire) => decodeAnyCertified(wire))
        .filter(isKnownTransaction)
        .map(({ transaction }) => transaction.body)
        .some((sent) => 'renewsFor' in sent && equalBytes(sent.patient, body.patient));
      return isRenewal ? body : 'superseded';
    },
  },
  'emergency.end': {
    opposites: ['emergency.request', 'emergency.countersign'],
    async inspect(body, { connection: { state, clock }, options }) {
      const found = await state.entry(STATE.emergency, body.emergency, options);
      const isRunning = found?.endedHeight === null && (found.expiresAtMs ?? Infinity) > clock.now();
      return isRunning ? body : 'in-force';
    },
  },
  'recovery.unshare': {
    opposites: ['recovery.share'],
    async inspect(body, { connection: { state, keys }, keptHeight, options }) {
      const deposit = await state.entry(STATE.recoverySharing, keys.id, options);
      return verdictOn(body, deposit?.endedHeight === null ? [deposit.height] : [], keptHeight);
    },
  },
  'recovery.veto': {
    opposites: ['recovery.start'],
    isFinal: true,
    async inspect(body, { connection: { state }, keptHeight, options }) {
      const found = await state.entry(STATE.recovery, body.person, options);
      if (found?.status === 'finished') return 'superseded';
      return verdictOn(body, found?.status === 'open' ? [found.startedHeight] : [], keptHeight);
    },
  },
  'alert.consent': {
    opposites: ['alert.consent'],
    async inspect(body, inspection) {
      const { connection, options } = inspection;
      if ((await connection.state.entry(STATE.notices, body.patient, options))?.isOn !== true)
        return 'in-force';
      return (await isAuditedSince('alert.consent', body.patient, inspection)) ? 'superseded' : body;
    },
  },
  'erasure.cancel': {
    opposites: ['erasure.request'],
    isFinal: true,
    async inspect(body, { connection: { state }, keptHeight, options }) {
      const { get, header } = await state.read([stateKeys.erasureRequests(body.patient)], options);
      const heights = readErasureRequests(get, body.patient, header?.time ?? 0).map(({ height }) => height);
      return verdictOn(body, heights, keptHeight);
    },
  },
  'record.erase': {
    opposites: [],
    async inspect({ patient, records }, { connection: { state }, keptHeight, options }) {
      const found = await state.entries(STATE.record, records, options);
      const left = found.filter(({ erasedHeight }) => erasedHeight === null);
      // Erase only records from before the restart. A record that was imported again afterwards has the same
      // id, and must stay.
      const kept = left.filter(({ height }) => height <= keptHeight).map(({ id }) => id);
      if (kept.length > 0) return { patient, records: kept };
      return left.length > 0 ? 'superseded' : 'in-force';
    },
  },
  'record.withhold': {
    opposites: ['record.withhold'],
    async inspect(body, { connection: { state }, keptHeight, options }) {
      return await followState(state, (get) => inspectMarks(get, body, keptHeight), options);
    },
  },
  'person.erase': {
    opposites: [],
    async inspect(body, { connection, keptHeight, options }) {
      const person = await connection.state.entry(STATE.person, body.patient, options);
      if (person === undefined || person.status === 'revoked') return 'in-force';
      // Do not repeat the erasure if records were written since the restart, because nobody has agreed to
      // erase those.
      return (await isWrittenSince(connection, body.patient, keptHeight + 1, options)) ? 'superseded' : body;
    },
  },
};

/** Whether the patient's audit log has a line of this kind after the last block that was kept. */
async function isAuditedSince(
  kind: TransactionKind,
  patient: Uint8Array,
  { connection: { state }, keptHeight, options }: Inspection,
): Promise<boolean> {
  const counted = await state.read([stateKeys.auditCount(patient)], options);
  for (let end = readAuditCount(counted.get, patient); end > 0; end -= AUDIT_LINES_AT_ONCE) {
    const positions = Array.from({ length: Math.min(end, AUDIT_LINES_AT_ONCE) }, (_, i) => end - 1 - i);
    const { get } = await state.read(
      positions.map((i) => stateKeys.audit(patient, i)),
      options,
    );
    const found = positions
      .flatMap((i) => readAudit(get, patient, i) ?? [])
      .find((line) => line.height <= keptHeight || line.kind === kind);
    if (found) return found.height > keptHeight;
  }
  return false;
}

/** Also marks the corrections that were written since the restart, and the lost records that an import may store again. */
function inspectMarks(
  get: Get,
  body: Bodies['record.withhold'],
  keptHeight: number,
): Verdict<Bodies['record.withhold']> {
  const { patient, grant, automatic } = body;
  const isMissing = (mark: Mark | undefined): boolean =>
    grant !== null ? !withholds(mark) : automatic ? mark === undefined : mark !== 'chosen';
  const versions = [...body.records];
  for (const id of versions) {
    const next = STATE.record.read(get, id)?.amendedBy;
    if (next && !versions.some((one) => equalBytes(one, next))) versions.push(next);
  }
  const open = versions
    .map((id) => ({ id, ...STATE.mark.read(get, patient, grant ?? patient, id) }))
    .filter(({ id, mark }) => !STATE.record.read(get, id)?.erasedHeight && isMissing(mark));
  const decided = open.map(({ mark, height = 0 }) => (mark === 'lifted' ? height : 0));
  return verdictOn({ ...body, records: open.map(({ id }) => id) }, decided, keptHeight);
}

/** The journalled fields of `team.assign`. */
interface JobChange {
  readonly team: Uint8Array;
  readonly members: readonly Uint8Array[];
  readonly job: TeamJob;
}

/**
 * Repeats a job change only for members, who lose rights by it. Anybody else would gain rights, which is the
 * lead's decision.
 */
function inspectJobChange(
  get: Get,
  { team, members, job }: JobChange,
  keptHeight: number,
): Verdict<Bodies['team.assign']> {
  const lacking = members.filter((id) =>
    job === 'receptionist'
      ? findReceptionist(get, team, id) === undefined
      : readJob(get, team, id) !== job || findMember(get, team, id) === undefined,
  );
  if (lacking.length === 0) return 'in-force';
  const { staff = [] } = STATE.teamStaff.read(get, team) ?? {};
  const people = lacking.flatMap((id) => {
    const [member, person] = [findMember(get, team, id), readPerson(get, id)];
    if (member === undefined || person?.status !== 'active' || !isPresent(get, member)) return [];
    const chosen = staff.find((one) => one.job === 'clinician' && equalBytes(one.person, id));
    if (Math.max(member.sinceHeight, chosen?.sinceHeight ?? 0) > keptHeight) return [];
    return { person: id, signKey: person.keys.sign, job, rosterBox: null };
  });
  return people.length === 0 ? 'superseded' : { team, revision: readTeam(get, team)?.revision ?? 0, people };
}

/** Whether the entry sets marks in a scope of their own, as a withheld line does beside its marks for all shares. */
export const isScopedMark = ({ kind, body }: JournalEntry): boolean =>
  kind === 'record.withhold' && body['grant'] instanceof Uint8Array;

export async function inspectRevocation(
  { kind, body }: JournalEntry,
  inspection: Inspection,
): Promise<Verdict<object>> {
  return await (REVOCATIONS[kind] as Revocation<object>).inspect(body, inspection);
}

/** Whether `change` grants exactly the access that `revocation` revokes. */
export function isOpposite(revocation: JournalEntry, change: JournalEntry): boolean {
  if (REVOCATIONS[revocation.kind]?.opposites.includes(change.kind) !== true) return false;
  if (REVOCATIONS[revocation.kind]?.isFinal && isLater(change, revocation)) return false;
  if (isJobChange(revocation) && revocation.body['job'] === change.body['job']) return false;
  if (isScopedMark(revocation) !== isScopedMark(change)) return false;
  const idsIn = (values: unknown[]): Uint8Array[] => values.flat().filter((one) => one instanceof Uint8Array);
  // An emergency has the id of the transaction that created it.
  const named = idsIn([change.id, ...Object.values(change.body)]);
  return idsIn(Object.values(revocation.body)).every((id) => named.some((one) => equalBytes(one, id)));
}
