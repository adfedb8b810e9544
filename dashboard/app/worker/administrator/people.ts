import { equalBytes, personIdOf, toHex } from '#crypto';
import {
  hasOnlyCard,
  decodeAnyTransaction,
  isCaredFor,
  PERSON_ROLES,
  readAssignment,
  readEpoch,
  readFormerNodeKeys,
  readIdentifiers,
  readPerson,
  RULES,
  rulesAt,
  STATE,
  stateKeys,
  type Get,
  type Person,
  type PersonRole,
  type TransactionKind,
} from '#consensus/ledger';
import {
  ClientError,
  followState,
  listedName,
  mapConcurrently,
  type CallOptions,
  type PhrClient,
} from '#client/sdk';
import type { PersonEvent } from '#node/api';
import {
  institutionDisplayName,
  lookUpPeople,
  ownPerson,
  parseHexId,
  type DirectoryPerson,
} from '../directory.ts';
import { recoveryKeyFingerprint } from '../account/recovery-fingerprint.ts';
import { callerOf, departure, transaction, type WorkerContext } from '../rpc/context.ts';
import { blockTimesAt } from '../block-times.ts';
import { requireOtherCarer, type DoctorDeparture } from '../team/ending-care.ts';
import { currentListedName } from './current-name.ts';
import {
  applicantRow,
  appliedAtMs,
  appointedAt,
  firstApplicants,
  peopleAt,
  personRow,
  type ApplicantRow,
  type PersonRow,
} from './person-rows.ts';
import { listChoices, type PeopleChoices } from '../people/choices.ts';
import { newestIds, PAGE_ENTRIES, unconfirmed, type Older } from '../people/lists.ts';
import { readPeople, scanPeople, type ScanResult } from '../people/scan.ts';
import { matchesName } from '../../i18n/name-match.ts';
import { teamRow } from '../team/teams.ts';

export interface DecisionResult {
  height: number;
  /** Number of further administrators who must vote. */
  remaining: number;
  state: string;
}

export interface AssignmentRow {
  patient: DirectoryPerson;
  doctor: DirectoryPerson;
  state: string;
  /** 0 if the block is unavailable. */
  createdMs: number;
  changedMs: number;
}

/** A team that a person belongs to. */
export interface MembershipRow {
  id: string;
  name: string;
  isOnlyLead: boolean;
  isOnlyDoctor: boolean;
}

/** A past decision about a person. */
export interface PastDecision {
  kind: TransactionKind | 'unknown';
  height: number;
  timeMs: number;
  transaction: string;
  by: DirectoryPerson;
}

export interface PersonDetail extends ApplicantRow {
  isSelf: boolean;
  /** Whether the user's institution has authority over this person. */
  isOurs: boolean;
  /** True for an active patient of the user's institution, and for a founding administrator's own entry. */
  mayCorrect: boolean;
  /** Whether this is a patient for whom others can currently act. */
  isInCare: boolean;
  /** Whether the patient has neither an account nor a guardian, so that nobody can accept a doctor. */
  hasOnlyCard: boolean;
  /** Under rules before version 5, nobody can write to a suspended patient's record or open it in an emergency. */
  suspensionStopsCare: boolean;
  /** Set if suspending this administrator would leave only one, who could not undo it alone. */
  leavesOneAdministrator?: true;
  care: AssignmentRow[];
  /** The number of assignments beyond the limit. */
  olderCare: number;
  teams: MembershipRow[];
  devices: number;
  /**
   * Whether the patient can be found only by card, because the identity tags are missing or belong to a lost
   * node key.
   */
  isUnfindable: boolean;
  /** Whether she has only aliases, as a namesake does. Saving her details then settles her match. */
  hasOnlyAliases: boolean;
  /** Decisions about or by this person, newest first. */
  history: PastDecision[];
  /** The decisions and assignments beyond the limit. */
  older: Older;
  recovery: { status: string; finishFromMs: number; fingerprint: string; isStartedByMe: boolean } | null;
}

/** The signed-in user's institution. */
export async function ownInstitution(
  client: PhrClient,
  options: CallOptions,
): Promise<{ id: Uint8Array; name: string }> {
  const { home } = await ownPerson(client, options);
  return { id: home, name: institutionDisplayName(client, home) };
}

/** Formats the name in the same way for everybody in a list. */
const listed = <T extends PersonRow>(row: T, name: string | undefined): T => (name ? { ...row, name } : row);

/** The pending applications at the user's institution, oldest first. */
export async function listApplications(
  context: WorkerContext,
  { limit } = { limit: PAGE_ENTRIES },
): Promise<{ institution: string; people: ApplicantRow[]; more: number }> {
  const { client, options } = callerOf(context);
  const home = await ownInstitution(client, options);
  const { people: waiting, more } = await firstApplicants(client, home.id, { ...options, limit });
  const people = await mapConcurrently(waiting, async (person) => {
    const timeMs = await appliedAtMs(client, person, options);
    const row = await applicantRow(client, { ...person, timeMs }, options);
    return listed(row, row.profile ? listedName(row.profile) : undefined);
  });
  return {
    institution: home.name,
    people: people.toSorted((a, b) => a.registeredHeight - b.registeredHeight),
    more,
  };
}

/**
 * The newest people of the user's institution, of one role or all, whatever the outcome of their application.
 */
export async function listPeople(
  context: WorkerContext,
  { role, limit }: { role: PersonRole | ''; limit: number },
): Promise<{ institution: string; people: PersonRow[]; older: Older }> {
  const { client, options } = callerOf(context);
  const home = await ownInstitution(client, options);
  const roles = role === '' ? PERSON_ROLES : [role];
  const { people: ours, older } = await peopleAt(client, [home.id], roles, { ...options, limit });
  const rows = await Promise.all(
    ours.map(async (one) => {
      const [row, name] = await Promise.all([
        personRow(client, one, options),
        currentListedName(client, one, options),
      ]);
      return listed(row, name);
    }),
  );
  return { institution: home.name, people: rows, older };
}

interface PeopleQuery {
  role: PersonRole | '';
  /** Empty for any status. */
  state: string;
  /** Words of a name, or the start of an account number. A whole number is looked up directly. */
  text: string;
  skip?: number;
}

export async function searchPeople(
  context: WorkerContext,
  { role, state, text, skip = 0 }: PeopleQuery,
): Promise<ScanResult<PersonRow>> {
  const caller = callerOf(context);
  const { client, options } = caller;
  const { id: home } = await ownInstitution(client, options);
  const roles = role === '' ? PERSON_ROLES : [role];
  const match = async (person: Person): Promise<PersonRow | undefined> => {
    const isListed = equalBytes(person.home, home) && roles.some((one) => one === person.role);
    if (!isListed || (state !== '' && person.status !== state)) return undefined;
    const name = await currentListedName(client, person, options);
    const isNumber = toHex(person.id).startsWith(text.toLowerCase());
    if (!isNumber && !(name && matchesName(name, text))) return undefined;
    const timeMs = await appliedAtMs(client, person, options);
    return listed(await personRow(client, { ...person, timeMs }, options), name);
  };
  const matchesAmong = async (ids: readonly Uint8Array[]): Promise<PersonRow[]> =>
    (await Promise.all((await readPeople(caller, ids)).map(match))).filter((row) => row !== undefined);
  if (/^[0-9a-f]{64}$/.test(text))
    return { people: await matchesAmong([parseHexId(text)]), next: 0, older: 0 };
  const inRoster = appointedAt(client, home);
  const matchOthers = async (person: Person): Promise<PersonRow | undefined> =>
    inRoster.some((id) => equalBytes(id, person.id)) ? undefined : await match(person);
  const [found, appointed] = await Promise.all([
    scanPeople(caller, { homes: [home], roles, skip, match: matchOthers }),
    matchesAmong(skip === 0 ? inRoster : []),
  ]);
  return { ...found, people: [...found.people, ...appointed] };
}

const TAGGING_KINDS = new Set<PersonEvent['kind']>(['person.approve', 'person.enrol', 'person.receive']);

/** Whether a patient's newest events prove that her identity tags were made before `lossHeight`. */
export async function areTagsOlder(
  client: PhrClient,
  { entries, older }: { entries: readonly PersonEvent[]; older: Older },
  lossHeight: number,
  options: CallOptions,
): Promise<boolean> {
  if (lossHeight === 0) return false;
  for (const event of entries) {
    if (event.height < lossHeight) return true;
    if (await isTagging(client, event, options)) return false;
  }
  return older === 0;
}

async function isTagging(client: PhrClient, event: PersonEvent, options: CallOptions): Promise<boolean> {
  if (event.kind !== 'person.correct') return TAGGING_KINDS.has(event.kind);
  // A correction can keep the old tags, as the one that follows a recovery does.
  const { transactions } = await client.chain.block(event.height, options);
  return transactions.some((wire) => {
    const { hash, transaction: sent } = decodeAnyTransaction(wire);
    return (
      equalBytes(hash, event.transaction) && sent.kind === 'person.correct' && sent.body.identifiers !== null
    );
  });
}

/** The height at which an institution last replaced a lost node key; 0 if it never did. */
async function keyLossHeight(
  client: PhrClient,
  get: Get,
  home: Uint8Array,
  options: CallOptions,
): Promise<number> {
  const lost = readFormerNodeKeys(get).findLast((key) => key.isLost && equalBytes(key.institution, home));
  if (lost === undefined) return 0;
  return (
    readEpoch((await client.read([stateKeys.epoch(lost.epoch)], options)).get, lost.epoch)?.fromHeight ?? 0
  );
}

/** @throws ClientError `not-found` */
export async function getPerson(
  context: WorkerContext,
  { id: text, limit = PAGE_ENTRIES }: { id: string; limit?: number },
): Promise<PersonDetail> {
  const { client, options } = callerOf(context);
  const id = parseHexId(text);
  const found = await client.people.find(id, options);
  if (found === undefined || found.role === 'device') throw new ClientError('not-found', { what: 'person' });
  const [home, timeMs, { entries, older }, care, teams, isCardOnly] = await Promise.all([
    ownInstitution(client, options),
    appliedAtMs(client, found, options),
    client.people.acts(id, { ...options, limit }).catch(unconfirmed),
    careOf(client, found, limit, options),
    teamsOf(client, found, options),
    found.role === 'patient' && followState(client, (state, block) => hasOnlyCard(state, id, block), options),
  ]);
  const [recovery, { get, height: headHeight }] = await Promise.all([
    client.recoveries.find(id, options),
    client.read(
      [stateKeys.identifiersOf(id), STATE.details.key(id), stateKeys.formerNodeKeys(), stateKeys.rules()],
      options,
    ),
  ]);
  const rules = rulesAt(get, headHeight + 1);
  const isInCare = found.role === 'patient' && isCaredFor(found, rules);
  const hasOnlyAliases =
    readIdentifiers(get, id).length === 0 && Boolean(STATE.details.read(get, id)?.tags.length);
  const senders = entries.map(({ sender }) => sender);
  const who = await lookUpPeople(client, senders, options);
  return {
    ...(await applicantRow(client, { ...found, timeMs }, options)),
    isSelf: equalBytes(id, client.keys.id),
    isOurs: equalBytes(found.home, home.id),
    mayCorrect: equalBytes(id, client.keys.id)
      ? found.approvals.length === 0
      : isInCare && equalBytes(found.home, home.id),
    isInCare,
    hasOnlyCard: isCardOnly,
    suspensionStopsCare: rules < RULES.suspendedPatients,
    ...((await isOneOfTwo(client, found, options)) && { leavesOneAdministrator: true }),
    care: care.rows,
    olderCare: care.older,
    teams,
    older: older === null ? null : older + care.older,
    devices: found.role === 'patient' ? (await client.care.devices(id, options)).length : 0,
    hasOnlyAliases,
    isUnfindable:
      isInCare &&
      !hasOnlyAliases &&
      (readIdentifiers(get, id).length === 0 ||
        (await areTagsOlder(
          client,
          { entries, older },
          await keyLossHeight(client, get, found.home, options),
          options,
        ))),
    history: entries.map(({ kind, height, timeMs: atMs, transaction, sender }) => ({
      kind,
      height,
      timeMs: atMs,
      transaction: toHex(transaction),
      by: who(sender),
    })),
    recovery:
      recovery === undefined
        ? null
        : {
            status: recovery.status,
            finishFromMs: recovery.finishFromMs,
            fingerprint: recoveryKeyFingerprint(personIdOf(recovery.keys)),
            isStartedByMe: equalBytes(recovery.startedBy, client.keys.id),
          },
  };
}

async function isOneOfTwo(
  client: PhrClient,
  { role, status, home }: Person,
  options: CallOptions,
): Promise<boolean> {
  if (role !== 'administrator' || status !== 'active') return false;
  const member = (await client.consortium.roster(options)).find(({ id }) => equalBytes(id, home));
  return member !== undefined && member.activeAdministrators.length <= 2;
}

/** Assignments of a patient, or of a doctor; newest first. */
async function careOf(
  client: PhrClient,
  { id, role }: Person,
  limit: number,
  options: CallOptions,
): Promise<{ rows: AssignmentRow[]; older: number }> {
  if (role !== 'patient' && role !== 'doctor') return { rows: [], older: 0 };
  const { assignments, older } = await followState(
    client,
    (get) => {
      const others = newestIds(get, role === 'doctor' ? 'patients-of' : 'assignments-of', id, limit);
      const read = (other: Uint8Array) =>
        role === 'doctor' ? readAssignment(get, other, id) : readAssignment(get, id, other);
      return { assignments: others.ids.flatMap((other) => read(other) ?? []), older: others.older };
    },
    options,
  );
  const ids = assignments.flatMap(({ patient, doctor }) => [patient, doctor]);
  const who = await lookUpPeople(client, ids, options);
  const heights = assignments.flatMap(({ createdHeight, changedHeight }) => [createdHeight, changedHeight]);
  const timeOf = await blockTimesAt(client, heights, options);
  const newest = assignments.toSorted((a, b) => b.changedHeight - a.changedHeight);
  const rows = newest.map(({ patient, doctor, status, createdHeight, changedHeight }) => ({
    patient: who(patient),
    doctor: who(doctor),
    state: status,
    createdMs: timeOf(createdHeight),
    changedMs: timeOf(changedHeight),
  }));
  return { rows, older };
}

async function teamsOf(
  client: PhrClient,
  { id, role }: Person,
  options: CallOptions,
): Promise<MembershipRow[]> {
  if (role !== 'doctor' && role !== 'staff') return [];
  const isSelf = (person: Uint8Array): boolean => equalBytes(person, id);
  const joined = await followState(client, (get) => newestIds(get, 'teams-of', id, Infinity).ids, options);
  const teams = (await client.teams.find(joined, options)).filter(
    ({ members, receptionists }) =>
      members.some(({ person }) => isSelf(person)) || receptionists.some(isSelf),
  );
  return await followState(
    client,
    (get) =>
      teams.map((team) => {
        const active = team.members.filter(({ person }) => readPerson(get, person)?.status === 'active');
        const isOnly = (some: typeof active): boolean =>
          some.length > 0 && some.every(({ person }) => isSelf(person));
        return {
          id: toHex(team.id),
          name: teamRow(client, team).name,
          isOnlyLead: isOnly(active.filter(({ isLead }) => isLead)),
          isOnlyDoctor: isOnly(active.filter((member) => member.role === 'doctor')),
        };
      }),
    options,
  );
}

export type AccountDecision = 'approve' | 'refuse' | 'suspend' | 'reinstate';

/**
 * Casts one administrator's vote; the reason is encrypted for the person concerned. The `identifiers` from
 * `findIdentityMatches` let a repeat application by an approved patient be recognised.
 */
export async function voteOnAccount(
  { signedIn, signal }: WorkerContext,
  {
    id: text,
    decision,
    reason,
    identifiers,
  }: { id: string; decision: AccountDecision; reason: string; identifiers?: Uint8Array[] },
): Promise<DecisionResult> {
  const { client } = signedIn();
  const id = parseHexId(text);
  const statedReason = reason.trim() === '' ? undefined : reason.trim();
  const { height } =
    decision === 'approve'
      ? await client.people.approve(id, { signal, ...(identifiers === undefined ? {} : { identifiers }) })
      : await client.people[decision](id, statedReason, { signal });
  const after = await client.people.find(id, { signal });
  const needsMore = after !== undefined && after.status !== 'active' && after.role !== 'device';
  const row = needsMore ? await applicantRow(client, { ...after, timeMs: 0 }, { signal }) : undefined;
  const isGiving = decision === 'approve' || decision === 'reinstate';
  const remaining = isGiving && row !== undefined ? row.needed - row.approvals : 0;
  return { height, remaining, state: after?.status ?? 'unknown' };
}

/** Corrects a patient's details. `identifiers` come from `findIdentityMatches`. */
export const correctDetails = transaction(
  (
    { client, options },
    {
      id,
      profile,
      ...tags
    }: { id: string; profile: Parameters<PhrClient['people']['correct']>[1]; identifiers?: Uint8Array[] },
  ) => client.people.correct(parseHexId(id), profile, { ...options, ...tags }),
);

/** Doctors of all institutions who may be assigned. */
export const listAssignableDoctors = (context: WorkerContext): Promise<PeopleChoices> =>
  listChoices(callerOf(context), { roles: ['doctor'] });

/** Proposes a doctor. Nothing changes until the patient accepts and encrypts the keys for the doctor. */
export const proposeDoctor = transaction(({ client, options }, input: { patient: string; doctor: string }) =>
  client.care.assign(parseHexId(input.patient), parseHexId(input.doctor), options),
);

export const endAssignment = departure(async ({ client, options }, input: DoctorDeparture) => {
  await requireOtherCarer({ client, options }, input);
  return await client.care.endAssignment(parseHexId(input.patient), parseHexId(input.doctor), options);
});
