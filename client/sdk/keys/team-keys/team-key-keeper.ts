/** Gives a team's key to its members, renews it, and keeps every earlier key reachable from the newest. */
import { MINUTE_MS } from '#base';
import { deriveTeamKeys, equalBytes, linkOf, sealTeamSecret, toggleTeamBackLink, toHex } from '#crypto';
import { RULES, rulesAt, type Team } from '#consensus/ledger';
import { ClientError, errorFor } from '#node/api';
import { uniqueIds } from '../../network/collections.ts';
import type { Connection } from '../../network/connection.ts';
import { reachOf } from '../keyring/holders.ts';
import { readCountedList } from '../../network/ledger/counted-list.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { retryOnRefusal } from '../../network/transport/retry.ts';
import { receptionistsWithoutKey, TeamJobs } from './jobs.ts';
import {
  keysReached,
  NO_BACK_LINK,
  readTeamChain,
  verifyTeamChain,
  type ChainedKey,
  type VerifiedChain,
} from './team-chain.ts';
import { isOpen, type TeamKeys } from './team-keys.ts';
import { readTeamRoster, type TeamRoster } from './team-roster.ts';

export interface TeamChange {
  /** People to add, or whose `isLead` to set. If empty, the change only repairs keys. */
  readonly added: readonly Uint8Array[];
  readonly isLead?: boolean | undefined;
  /** Makes a new key even if the current one does not open. */
  readonly isReset?: boolean;
}

export interface TeamKeyStatus {
  /** Whether `teams.renewKey` is due. */
  readonly isDue: boolean;
  /** The active members who were given the current key. */
  readonly holders: Uint8Array[];
  /** Present if the current key does not lead to an earlier one. These members hold it, and their `renewKey` links it. */
  readonly earlierKeyHolders?: Uint8Array[];
}

interface Roster extends TeamRoster {
  /** Whether the rules in force let any member repair the team's keys, not only a lead. */
  readonly hasRepairs: boolean;
  /** An active receptionist lacks the newest key of the roster. */
  readonly lacksRosterKey: boolean;
}

const ATTEMPTS_MAX = 3;
/** Backoff after a failed repair, so that it is not retried before every write. */
const RETRY_AFTER_MS = 10 * MINUTE_MS;

const includes = (ids: readonly Uint8Array[], id: Uint8Array): boolean =>
  ids.some((one) => equalBytes(one, id));

export class TeamKeyKeeper {
  readonly jobs: TeamJobs;
  readonly #keys: TeamKeys;
  readonly #connection: Connection;
  /** The key number and revision at which this member last found nothing to link, by hex team id. */
  readonly #linked = new Map<string, string>();
  /** When `repairQuietly` last made no progress, by hex team id. */
  readonly #failedAtMs = new Map<string, number>();

  constructor(connection: Connection, keys: TeamKeys) {
    this.#connection = connection;
    this.#keys = keys;
    this.jobs = new TeamJobs(connection, keys);
  }

  /** Applies the change, and repairs what this member can. Returns whether anybody got a key. */
  async change(team: Uint8Array, change: TeamChange, options: CallOptions): Promise<boolean> {
    return await retryOnRefusal(['readers-changed', 'team-key-outdated'], ATTEMPTS_MAX, async () => {
      const before = await this.#roster(team, change.added, options);
      const isChanged = await this.#distributeKey(before, change, options);
      await this.#linkEarlierKeys(isChanged ? await this.#roster(team, [], options) : before, options);
      await this.jobs.giveRosterKeys(team, options);
      return isChanged;
    });
  }

  /** Like `change` without people, but ignores client errors, so that the caller's own work continues. */
  async repairQuietly(team: Uint8Array, options: CallOptions): Promise<boolean> {
    const nowMs = this.#connection.clock.now();
    if (nowMs < (this.#failedAtMs.get(toHex(team)) ?? -Infinity) + RETRY_AFTER_MS) return false;
    const isChanged = await this.change(team, { added: [] }, options).catch((error: unknown) => {
      if (!(error instanceof ClientError) || error.code === 'aborted') throw error;
      return false;
    });
    if (!isChanged) this.#failedAtMs.set(toHex(team), nowMs);
    return isChanged;
  }

  /** See `Teams.keyStatus`. */
  async status(team: Uint8Array, options: CallOptions): Promise<TeamKeyStatus> {
    const { id: self } = this.#connection.keys;
    const roster = await this.#roster(team, [], options);
    const { chain, opened, isFinal } = await this.#chain(roster, options);
    const active = roster.people.filter(({ status }) => status === 'active');
    const given = active.filter(({ hasBox }) => hasBox).map(({ id }) => id);
    const isDue = roster.needsNewKey || given.length < active.length || roster.lacksRosterKey;
    // The caller's box may be invalid, or sealed to keys that the caller no longer has.
    const isLockedOut = isDue && isFinal && !opened.has(roster.team.keyNumber);
    const linked = keysReached(chain, (key) => key === chain[0]);
    const earlier = uniqueIds(chain.flatMap(({ number, holders }) => (linked.has(number) ? [] : holders)));
    return {
      isDue,
      holders: given.filter((id) => !(isLockedOut && equalBytes(id, self))),
      ...(earlier.length > 0 && { earlierKeyHolders: earlier }),
    };
  }

  /**
   * Whether the team would lose part of a patient's record if this member left, because nobody else holds an
   * earlier key. If the member is the caller, those keys are linked first. `canHandOver` means that the
   * caller is in the team and the holder can sign in.
   */
  async prepareRemoval(
    team: Uint8Array,
    person: Uint8Array,
    options: CallOptions,
  ): Promise<{ isLastHolder: boolean; canHandOver: boolean }> {
    const { id: self } = this.#connection.keys;
    const roster = await this.#roster(team, [], options);
    // Linking before somebody else's removal would give that person the earlier keys.
    if (equalBytes(person, self)) await this.#linkEarlierKeys(roster, options);
    const { chain } = await this.#chain(roster, options);
    const staying = ({ holders }: ChainedKey): boolean => holders.some((id) => !equalBytes(id, person));
    const [before, after] = [
      keysReached(chain, ({ holders }) => holders.length > 0),
      keysReached(chain, staying),
    ];
    const isActive = (id: Uint8Array): boolean =>
      roster.people.some((one) => equalBytes(one.id, id) && one.status === 'active');
    return {
      isLastHolder: after.size < before.size && (await this.#losesRecords(team, before, after, options)),
      canHandOver: isActive(self) && isActive(person),
    };
  }

  async #losesRecords(
    team: Uint8Array,
    before: Set<number>,
    after: Set<number>,
    options: CallOptions,
  ): Promise<boolean> {
    const patients = uniqueIds(await readCountedList(this.#connection, 'team-patients', team, options));
    const losing = await followState(
      this.#connection.state,
      (get) =>
        patients.filter((patient) => {
          const sizeWith = (keyNumbers: Set<number>): number =>
            reachOf(get, patient, [{ kind: 'team', id: team, keyNumbers }]).size;
          return sizeWith(after) < sizeWith(before);
        }),
      options,
    );
    return losing.length > 0;
  }

  async #roster(id: Uint8Array, added: readonly Uint8Array[], options: CallOptions): Promise<Roster> {
    const roster = await followState(
      this.#connection.state,
      (get, { height }) => {
        const hasRepairs = rulesAt(get, height + 1) >= RULES.teamJobs;
        const found = readTeamRoster(get, id, added);
        return (
          found && {
            ...found,
            hasRepairs,
            lacksRosterKey: receptionistsWithoutKey(get, found.team).length > 0,
          }
        );
      },
      options,
    );
    if (roster === undefined) throw new ClientError('not-found', { what: 'team' });
    return roster;
  }

  async #chain({ team, members }: Roster, options: CallOptions): Promise<VerifiedChain> {
    const { keys, state } = this.#connection;
    // Cache this response, because the walk below reads each key again.
    const cached = { ...options, known: new Map() };
    const chain = await followState(state, (get) => readTeamChain(get, { ...team, members }), cached);
    return members.some(({ person }) => equalBytes(person, keys.id))
      ? await verifyTeamChain(this.#keys, chain, cached)
      : { chain, opened: new Map(), isFinal: true };
  }

  /** Seals to the newest key every earlier one that this member can open and a new member could not. */
  async #linkEarlierKeys(roster: Roster, options: CallOptions): Promise<void> {
    const { backend, blocks, keys, submission } = this.#connection;
    const { team, members, needsNewKey, hasRepairs } = roster;
    const isMember = members.some(({ person }) => equalBytes(person, keys.id));
    // Somebody who may no longer have the newest key must not gain earlier ones through it.
    if (!hasRepairs || !isMember || needsNewKey || team.keyNumber < 2) return;
    const mark = `${team.keyNumber}/${team.revision}`;
    if (this.#linked.get(toHex(team.id)) === mark) return;
    const { chain, opened, isFinal } = await this.#chain(roster, options);
    const [newest] = chain;
    if (newest === undefined) return;
    const starts = new Set([newest.number]);
    for (const key of chain) {
      const secret = opened.get(key.number)?.secret;
      if (secret === undefined || keysReached(chain, ({ number }) => starts.has(number)).has(key.number))
        continue;
      const box = await blocks.putRaw(
        sealTeamSecret(backend, key, secret, { id: team.id, seal: newest.seal }),
        options,
      );
      await submission.submit(
        'team.link',
        { team: team.id, number: key.number, keyNumber: newest.number, box },
        options,
      );
      starts.add(key.number);
    }
    if (isFinal) this.#linked.set(toHex(team.id), mark);
  }

  /** A lead adds people and renews the key. Any other member only passes it on to members who lack it. */
  async #distributeKey(roster: Roster, change: TeamChange, options: CallOptions): Promise<boolean> {
    const { backend, blocks, keys, submission } = this.#connection;
    const { team, members, people, needsNewKey, hasRepairs } = roster;
    const { added, isLead, isReset = false } = change;
    const memberOf = (one: Uint8Array): Team['members'][number] | undefined =>
      members.find(({ person }) => equalBytes(person, one));
    if (people.filter((one) => includes(added, one.id)).length < added.length)
      throw new ClientError('not-found', { what: 'person' });
    const isByLead = memberOf(keys.id)?.isLead === true;
    if (!isByLead && added.length > 0) throw errorFor('not-a-lead');
    const holders = people.filter(({ hasBox }) => hasBox).map(({ id }) => id);
    if (!isByLead && !(hasRepairs && includes(holders, keys.id))) return false;
    // A lead who was never given the current key can still add members, because its holders link it later.
    const skipsKey = hasRepairs && added.length > 0 && holders.length > 0 && !includes(holders, keys.id);
    const isRenewed = isByLead && (needsNewKey || isReset || skipsKey);
    const recipients = people.filter(
      (one) => includes(added, one.id) || (one.status === 'active' && (isRenewed || !one.hasBox)),
    );
    if (recipients.length === 0) return false;

    const current = await this.#keys.open(team.id, team.keyNumber, options);
    const previous = isOpen(current) ? current.secret : undefined;
    if (previous === undefined && !(team.keyNumber === 0 || isReset || skipsKey))
      throw current instanceof ClientError ? current : errorFor('team-key');
    const secret = isRenewed || previous === undefined ? backend.random(32) : previous;
    const name = { team: team.id, number: team.keyNumber + Number(isRenewed) };
    const seal = deriveTeamKeys(name, secret).publicKey;
    const sealed = recipients.map((person) => ({
      person,
      bytes: sealTeamSecret(backend, { ...name, seal }, secret, { id: person.id, seal: person.keys.seal }),
    }));
    await blocks.put(
      sealed.map(({ bytes }) => ({ codec: 'raw', bytes })),
      options,
    );
    const backLink = previous ? toggleTeamBackLink(name, secret, previous) : NO_BACK_LINK;
    await submission.submit(
      'team.change',
      {
        team: team.id,
        revision: team.revision,
        keyNumber: name.number,
        key: isRenewed ? { seal, backLink } : null,
        members: sealed.map(({ person, bytes }) => ({
          person: person.id,
          signKey: person.keys.sign,
          isLead: (includes(added, person.id) ? isLead : undefined) ?? memberOf(person.id)?.isLead ?? false,
          box: linkOf('raw', bytes),
        })),
      },
      { ...options, isUpkeep: added.length === 0 && !isReset },
    );
    return true;
  }
}
