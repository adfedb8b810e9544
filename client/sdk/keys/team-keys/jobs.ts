/** Jobs in a team: choosing them, and giving receptionists the keys of the roster. */
import { equalBytes, sealRosterKeys, type CID } from '#crypto';
import {
  findMember,
  findReceptionist,
  isPresent,
  readFormerKeys,
  readJob,
  readPerson,
  readReceptionists,
  readTeam,
  RULES,
  rulesAt,
  standing,
  TEAM_JOBS,
  TEAM_MEMBERS_MAX,
  type Get,
  type Person,
  type Team,
  type TeamJob,
  type TeamMember,
} from '#consensus/ledger';
import { ClientError, errorFor, isLedgerRefusal } from '#node/api';
import { chunks } from '../../network/collections.ts';
import type { Connection } from '../../network/connection.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { retryOnRefusal } from '../../network/transport/retry.ts';
import { RosterKeyring } from './roster-keys.ts';
import type { TeamKeys } from './team-keys.ts';

const ATTEMPTS_MAX = 3;

/**
 * A doctor is always a clinician. Staff have no job until a lead chooses one, and have a clinician's rights
 * until then.
 */
export const jobOf = (get: Get, team: Uint8Array, { person, role }: TeamMember): TeamJob | null =>
  role === 'doctor' ? 'clinician' : (readJob(get, team, person) ?? null);

export const presentReceptionists = (get: Get, team: Uint8Array): Uint8Array[] =>
  readReceptionists(get, team).flatMap((one) => (isPresent(get, one) ? [one.person] : []));

/** Whether a receptionist who has the newest roster key was suspended or recovered since, or has replaced her keys. */
export function isRosterKeyExposed(get: Get, { id, keyNumber }: Team): boolean {
  const holders = readReceptionists(get, id).filter((one) => one.keyNumber === keyNumber);
  // Use `filter` instead of `some`, so that everybody is read in one step of `followState`.
  const exposed = holders.filter(({ person, sinceHeight }) => {
    const keysChanged = readFormerKeys(get, person).at(-1)?.untilHeight ?? -1;
    return readPerson(get, person)?.status !== 'active' || keysChanged >= sinceHeight;
  });
  return exposed.length > 0;
}

/** The active receptionists who lack the newest roster key. */
export const receptionistsWithoutKey = (get: Get, { id, keyNumber }: Team): Person[] =>
  readReceptionists(get, id).flatMap((one) => {
    if (one.keyNumber === keyNumber && one.rosterBox !== null) return [];
    const person = readPerson(get, one.person);
    return isPresent(get, one) && person?.status === 'active' ? person : [];
  });

/**
 * Replaces the ledger's refusal to close an alert with a clearer error if the sender's job is the cause.
 * Otherwise returns `error` unchanged.
 */
export async function explainByJob(
  { keys, state }: Connection,
  patient: Uint8Array,
  error: unknown,
  options: CallOptions,
): Promise<unknown> {
  if (!isLedgerRefusal(error, 'not-permitted')) return error;
  const { grounds } = await followState(
    state,
    (get, block) => standing(get, patient, keys.id, block),
    options,
  );
  if (grounds.includes('program')) return errorFor('not-a-clinician', {}, { cause: error });
  return grounds.includes('reception') ? errorFor('receptionist', {}, { cause: error }) : error;
}

export class TeamJobs {
  readonly #connection: Connection;
  readonly #rosterKeys: RosterKeyring;

  constructor(connection: Connection, teamKeys: TeamKeys) {
    this.#connection = connection;
    this.#rosterKeys = new RosterKeyring(connection, teamKeys);
  }

  /**
   * Rejects a job assignment that could not be completed, before any part of it is sent.
   * @throws ClientError
   */
  async check(
    team: Uint8Array,
    people: readonly Uint8Array[],
    { job, isLead = false }: { readonly job: TeamJob; readonly isLead?: boolean | undefined },
    options: CallOptions,
  ): Promise<void> {
    const { keys, state } = this.#connection;
    if (!TEAM_JOBS.includes(job)) throw new ClientError('input-invalid', { what: 'job' });
    const found = await followState(
      state,
      (get, { height }) => ({
        hasJobs: rulesAt(get, height + 1) >= RULES.teamJobs,
        hasTeam: readTeam(get, team) !== undefined,
        mayChoose: findMember(get, team, keys.id)?.isLead === true,
        roles: people.map((id) => readPerson(get, id)?.role),
      }),
      options,
    );
    if (!found.hasJobs) throw errorFor('jobs-need-vote');
    if (!found.hasTeam) throw new ClientError('not-found', { what: 'team' });
    if (found.roles.includes(undefined)) throw new ClientError('not-found', { what: 'person' });
    if (!found.mayChoose) throw errorFor('not-a-lead');
    if (job !== 'clinician' && found.roles.includes('doctor')) throw errorFor('doctor-is-clinician');
    // A lead who gave up the team's key could not renew it afterwards.
    if (job === 'receptionist' && (isLead || people.some((id) => equalBytes(id, keys.id))))
      throw errorFor('lead-is-member');
  }

  /** Refuses new staff without a job, who would get a clinician's keys. @throws ClientError `input-invalid` */
  async requireNoneNeeded(
    team: Uint8Array,
    people: readonly Uint8Array[],
    options: CallOptions,
  ): Promise<void> {
    if (people.length === 0) return;
    const isMissing = await followState(
      this.#connection.state,
      (get, { height }) => {
        const needing = people.filter(
          (id) => readPerson(get, id)?.role === 'staff' && findMember(get, team, id) === undefined,
        );
        return rulesAt(get, height + 1) >= RULES.teamJobs && needing.length > 0;
      },
      options,
    );
    if (isMissing) throw errorFor('job-missing');
  }

  /** Records the job of those staff who do not have it yet. */
  async assign(
    id: Uint8Array,
    people: readonly Uint8Array[],
    job: TeamJob,
    options: CallOptions,
  ): Promise<void> {
    const hasJob = (get: Get, person: Uint8Array): boolean =>
      job === 'receptionist'
        ? findReceptionist(get, id, person) !== undefined
        : readJob(get, id, person) === job;
    await this.#submit(
      id,
      job,
      (get) =>
        people
          .flatMap((one) => readPerson(get, one) ?? [])
          .filter((person) => person.role !== 'doctor' && !hasJob(get, person.id)),
      options,
    );
  }

  /** Gives the newest roster key to the receptionists who lack it. It does nothing for anybody but a lead. */
  async giveRosterKeys(id: Uint8Array, options: CallOptions): Promise<void> {
    await this.#submit(id, 'receptionist', receptionistsWithoutKey, options);
  }

  async #submit(
    id: Uint8Array,
    job: TeamJob,
    select: (get: Get, team: Team) => Person[],
    options: CallOptions,
  ): Promise<void> {
    const { keys, state, submission } = this.#connection;
    /** Returns how many people are left for another transaction. */
    const sendNext = async (): Promise<number> => {
      const { team, selected } = await followState(
        state,
        (get) => {
          const found = readTeam(get, id);
          const isLead = findMember(get, id, keys.id)?.isLead === true;
          return { team: found, selected: found && isLead ? select(get, found) : [] };
        },
        options,
      );
      const [named] = chunks(selected, TEAM_MEMBERS_MAX);
      if (team === undefined || named === undefined) return 0;
      const boxes = job === 'receptionist' ? await this.#storeBoxes(team, named, options) : [];
      const people = named.map((person, i) => ({
        person: person.id,
        signKey: person.keys.sign,
        job,
        rosterBox: boxes[i] ?? null,
      }));
      await submission.submit('team.assign', { team: id, revision: team.revision, people }, options);
      return selected.length - named.length;
    };
    while ((await retryOnRefusal(['readers-changed'], ATTEMPTS_MAX, sendNext)) > 0);
  }

  async #storeBoxes(
    { id: team, keyNumber: number }: Team,
    receptionists: readonly Person[],
    options: CallOptions,
  ): Promise<CID[]> {
    const { backend, blocks, chainId } = this.#connection;
    const numbers = Array.from({ length: number }, (_, i) => i + 1);
    const earlier = new Map(await this.#rosterKeys.open(team, numbers, undefined, options));
    const key = earlier.get(number);
    if (key === undefined) throw errorFor('team-key');
    earlier.delete(number);
    const boxes = receptionists.map(({ id, keys: { seal } }) =>
      sealRosterKeys(backend, { chainId, team, number }, { key, earlier }, { id, seal }),
    );
    return await blocks.put(
      boxes.map((bytes) => ({ codec: 'raw', bytes })),
      options,
    );
  }
}
