import { equalBytes, linkOf, type CID } from '#crypto';
import {
  approvalsNeeded,
  readMove,
  readPerson,
  STATE,
  stateKeys,
  type Move,
  type Person,
  type PersonRole,
} from '#consensus/ledger';
import { ClientError, type PersonEvent } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import {
  readCountedList,
  readListedEntries,
  type NewestItems,
  type NewestOptions,
} from '../../network/ledger/counted-list.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { completeProfile, profileBlock, type Profile, type ProfileInit } from './profile.ts';
import { Directory, type ListedPerson } from '../../network/directory/directory.ts';
import type { Submitted } from '../../network/ledger/submission.ts';
import { readProfileReaders } from '../../network/consortium/roster.ts';
import { storeSealedNote } from '../../keys/sealed-note.ts';
import { uniqueIds } from '../../network/collections.ts';
import { throwUnreachable } from '../../network/transport/on-demand.ts';
import type { PeopleClient } from '../people-client.ts';
import type { Findability } from './identity-matching.ts';
import type { AcceptedMove, AcceptOptions, MoveOptions } from './moves.ts';
import { readableProfile } from './readable-profile.ts';

const loadFindable = () => import('./findable.ts').catch(throwUnreachable);

/** The argument of `people.register`. */
export interface RegisterInit {
  readonly role: PersonRole;
  /** Institution (node) id. */
  readonly home: Uint8Array;
  /** The profile, encrypted for the home institution's administrators. A professional's name is visible across the network. */
  readonly profile?: Profile;
}

/** Registration, the decisions of the home institution's administrators, and moving to another one. */
export class People {
  readonly #connection: Connection;
  readonly #directory: Directory;
  readonly #client: () => PeopleClient;

  constructor(connection: Connection, client: () => PeopleClient) {
    this.#client = client;
    this.#connection = connection;
    this.#directory = new Directory(connection);
  }

  /** Lists the people who registered at some institutions, newest first. */
  async listed(...asked: Parameters<Directory['people']>): Promise<NewestItems<ListedPerson>> {
    return await this.#directory.people(...asked);
  }

  /** @internal */
  async listedIds(...asked: Parameters<Directory['ids']>): Promise<NewestItems<Uint8Array>> {
    return await this.#directory.ids(...asked);
  }

  /** @internal */
  async counts(...asked: Parameters<Directory['counts']>): Promise<number[]> {
    return await this.#directory.counts(...asked);
  }

  /** Lists the decisions that a person made and those that were made about her, newest first. */
  async acts(person: Uint8Array, options: NewestOptions = {}): Promise<NewestItems<PersonEvent>> {
    return await this.#directory.acts(person, options);
  }

  /**
   * Registers the client's keys at an institution and signs in. The account is pending until it is approved.
   * `createAccount` does this too, and also creates the keys and credentials.
   */
  async register(init: RegisterInit, options: CallOptions = {}): Promise<Submitted & { person: Person }> {
    const { keys, submission, session } = this.#connection;
    const { role, home } = init;
    const profile = init.profile && completeProfile(init.profile);
    const administrators = profile ? await this.#administratorsOf(home, options) : [];
    const block = profile && profileBlock(this.#connection, { role, administrators, profile });
    const body = { role, home, keys: keys.publicKeys, profile: block ? linkOf('raw', block) : null };
    const submitted = await submission.register(body, block, options);
    await session.signIn(options);
    const person = await this.find(keys.id, options);
    if (!person) throw new ClientError('proof-invalid', { what: 'the registration is not in the state' });
    return { ...submitted, person };
  }

  /**
   * The administrators to whom a profile is sealed.
   * @throws ClientError `input-invalid` if `home` is not a member
   */
  async #administratorsOf(home: Uint8Array, options: CallOptions): Promise<Pick<Person, 'id' | 'keys'>[]> {
    const administrators = await readProfileReaders(this.#connection, home, options);
    if (administrators === undefined) throw new ClientError('input-invalid', { what: 'home' });
    return administrators;
  }

  /**
   * Returns the signed-in person's entry, or undefined if she is not registered. Its `status` shows whether she is
   * approved.
   */
  async myself(options: CallOptions = {}): Promise<Person | undefined> {
    return await this.find(this.#connection.keys.id, options);
  }

  /** Returns the entry of a person or a device, or undefined if the ledger proves that there is none. */
  async find(id: Uint8Array, options: CallOptions = {}): Promise<Person | undefined> {
    return await this.#connection.state.entry(STATE.person, id, options);
  }

  /**
   * Lists the applications that await a decision at an institution.
   *
   * @example
   * for (const person of await admin.people.waiting(admin.nodeId)) show(await admin.profiles.of(person));
   */
  async waiting(home: Uint8Array, options: CallOptions = {}): Promise<Person[]> {
    return await readListedEntries(this.#connection, STATE.person, 'pending-at', home, options);
  }

  /**
   * Requests a move to another institution, with a profile for its administrators. Naming the current institution
   * cancels the request. It can be accepted after three days, or at once if the current institution has left the
   * network. A guardian passes `patient` to move her ward.
   *
   * An administrator passes `patient` for somebody who has only a card; see `moveOptions`. Her details are then sent by
   * default, if he can read them. Nothing notifies her, so write to her.
   * @throws ClientError `input-invalid` (`moves-need-vote`) for an administrator before rules version 7
   */
  async move(
    init: { readonly home: Uint8Array; readonly profile?: Profile; readonly patient?: Uint8Array },
    options: CallOptions = {},
  ): Promise<Submitted> {
    const { keys, submission, blocks } = this.#connection;
    const { home, patient = keys.id } = init;
    let { profile } = init;
    if (!equalBytes(patient, keys.id)) {
      const { profileToSend } = await import('./moves.ts').catch(throwUnreachable);
      profile = await profileToSend(this.#client(), { patient, home, profile }, options);
    }
    let link: CID | null = null;
    if (profile !== undefined) {
      const administrators = await this.#administratorsOf(home, options);
      const about = equalBytes(patient, keys.id) ? undefined : await this.find(patient, options);
      const bytes = profileBlock(this.#connection, {
        role: 'patient',
        administrators,
        profile,
        ...(about && { about }),
      });
      link = await blocks.putRaw(bytes, options);
    }
    return await submission.submit('person.move', { patient, home, profile: link }, options);
  }

  /**
   * Returns where the signed-in administrator can ask to move a patient who has only a card, or why he cannot. Her own
   * institution asks for that of her home team. Once hers has left, any member asks but the receiver.
   *
   * @example
   * const { destinations: [home] } = await admin.people.moveOptions(patient);
   * if (home) await admin.people.move({ patient, home });
   * @throws ClientError `not-found`
   */
  async moveOptions(patient: Uint8Array, options: CallOptions = {}): Promise<MoveOptions> {
    const { findMoveOptions } = await import('./moves.ts').catch(throwUnreachable);
    return await findMoveOptions(this.#client(), patient, options);
  }

  /** Returns a patient's open request to move, or undefined if the ledger proves that there is none. */
  async moveOf(person: Uint8Array, options: CallOptions = {}): Promise<Move | undefined> {
    return await this.#connection.state.entry(STATE.move, person, options);
  }

  /** Lists the patients who have asked to move to an institution, each with the profile that she sent it. */
  async moving(home: Uint8Array, options: CallOptions = {}): Promise<(Move & { patient: Person })[]> {
    const ids = await readCountedList(this.#connection, 'moves-to', home, options);
    const distinct = uniqueIds(ids);
    const proven = await this.#connection.state.read(
      distinct.flatMap((id) => [stateKeys.move(id), stateKeys.person(id)]),
      options,
    );
    return distinct.flatMap((id) => {
      const [move, patient] = [readMove(proven.get, id), readPerson(proven.get, id)];
      if (move === undefined || patient === undefined || !equalBytes(move.home, home)) return [];
      return [{ ...move, patient: { ...patient, profile: move.profile } }];
    });
  }

  /**
   * Receives a patient, as an administrator of the new institution, so that she is found by name. It runs
   * `identities.check` with her details, and stops if somebody else has them, unless `allowMatches` is set.
   * @throws ClientError `not-found` without a request to move here; `refused` (`move-not-due`, `move-stopped`);
   * `input-invalid` (`move-details-needed`) if `profile` is required; `no-access` as `identities.check`
   */
  async accept(patient: Uint8Array, options: AcceptOptions = {}): Promise<AcceptedMove> {
    const { acceptMove } = await import('./moves.ts').catch(throwUnreachable);
    return await acceptMove(this.#client(), this.#connection, patient, options);
  }

  /**
   * Like `accept`, but never stops for a match or a failed check. `identifiers` from `identities.check` replace the check.
   * @throws ClientError `input-invalid` (`move-details-needed`) without `profile`, if her details were corrected after the request
   */
  async receive(
    person: Uint8Array,
    options: CallOptions & {
      readonly identifiers?: readonly Uint8Array[];
      readonly profile?: ProfileInit;
    } = {},
  ): Promise<Submitted & Findability> {
    const { receiveMove } = await import('./moves.ts').catch(throwUnreachable);
    return await receiveMove(this.#client(), this.#connection, person, options);
  }

  /**
   * Approves an application, as an administrator of its institution. Doctors, staff and administrators need two
   * administrators and everybody else needs one; `remaining` is the number still missing. A patient is made findable by
   * name. To see her `matches` before you approve, call `identities.check` and pass its `identifiers`.
   *
   * @example
   * const { remaining } = await admin.people.approve(applicant.id);
   */
  async approve(
    person: Uint8Array,
    options: CallOptions & { readonly identifiers?: readonly Uint8Array[] } = {},
  ): Promise<Submitted & Findability & { remaining: number }> {
    const { identifiers } = options;
    const submit = (tags: readonly Uint8Array[]): Promise<Submitted> => {
      const body = { person, reason: null, ...(tags.length > 0 && { identifiers: tags }) };
      return this.#connection.submission.submit('person.approve', body, options);
    };
    const applicant = await this.find(person, options);
    const isPatient = applicant?.role === 'patient' && applicant.status === 'pending';
    const profile = isPatient ? await readableProfile(this.#client(), applicant, options) : null;
    const { registerFindable } = await loadFindable();
    const registration = { patient: person, profile, identifiers };
    const submitted = await registerFindable(this.#connection, registration, submit, options);
    const after = await this.find(person, options);
    if (!after) throw new ClientError('proof-invalid', { what: 'the person is not in the state' });
    const remaining = after.status === 'active' ? 0 : approvalsNeeded(after.role) - after.approvals.length;
    return { ...submitted, remaining };
  }

  /**
   * Replaces the whole profile of a patient, as an administrator of her institution. A founding administrator can also set
   * her own. Needs rules version 4. A changed name or birth date is checked as in `approve`, and a former surname keeps
   * finding her. `identifiers` from `identities.check` replace the check, and are needed to keep a lifelong number's tags.
   * @throws ClientError `refused` (`move-waiting`) while a request to move has a copy of the old details
   */
  async correct(
    id: Uint8Array,
    details: ProfileInit,
    options: CallOptions & { readonly identifiers?: readonly Uint8Array[] | null } = {},
  ): Promise<Submitted & Findability> {
    const { keys, blocks, state, submission } = this.#connection;
    const profile = completeProfile(details);
    const { get } = await state.read([stateKeys.person(id), STATE.move.key(id)], options);
    const person = readPerson(get, id);
    const isOwn = equalBytes(id, keys.id);
    if (person?.role !== (isOwn ? 'administrator' : 'patient'))
      throw new ClientError('not-found', { what: 'patient' });
    if (readMove(get, id)?.profile) {
      const { requireSameDetails } = await import('./moves.ts').catch(throwUnreachable);
      await requireSameDetails(this.#client(), person, profile, options);
    }
    const administrators = await this.#administratorsOf(person.home, options);
    const whose = isOwn
      ? ({ role: 'administrator' } as const)
      : ({ role: 'patient', about: person } as const);
    const link = await blocks.putRaw(
      profileBlock(this.#connection, { ...whose, administrators, profile }),
      options,
    );
    const submit = (identifiers: readonly Uint8Array[] | null): Promise<Submitted> =>
      submission.submit('person.correct', { person: id, profile: link, identifiers }, options);
    const { correctFindable } = await loadFindable();
    // Null keeps her tags, as unchanged details do.
    const isKept = isOwn || options.identifiers === null;
    const before = isKept ? profile : await readableProfile(this.#client(), person, options);
    const correction = { patient: id, profile, before, identifiers: options.identifiers ?? undefined };
    return await correctFindable(this.#connection, this.#client().details, correction, submit, options);
  }

  /** Refuses an application; the reason is sealed to the applicant. */
  async refuse(person: Uint8Array, reason?: string, options: CallOptions = {}): Promise<Submitted> {
    return await this.#decide('person.refuse', person, reason, options);
  }

  /**
   * Suspends an account, as an administrator of its institution. Only its owner can read the reason. From
   * rules version 5 on, a suspended patient's care continues. Before that, nobody can write to her record or
   * open it in an emergency.
   */
  async suspend(person: Uint8Array, reason?: string, options: CallOptions = {}): Promise<Submitted> {
    return await this.#decide('person.suspend', person, reason, options);
  }

  /** Lifts a suspension. It needs as many administrators as an approval does. */
  async reinstate(person: Uint8Array, reason?: string, options: CallOptions = {}): Promise<Submitted> {
    return await this.#decide('person.reinstate', person, reason, options);
  }

  /** Why the caller's own application was declined, or her account suspended; undefined if no reason can be read. @internal */
  async decisionReason(options: CallOptions = {}): Promise<string | undefined> {
    const { readDecisionReason } = await import('./decision-reason.ts').catch(throwUnreachable);
    return await readDecisionReason(this.#connection, options);
  }

  async #decide(
    kind: 'person.refuse' | 'person.suspend' | 'person.reinstate',
    person: Uint8Array,
    reason: string | undefined,
    options: CallOptions,
  ): Promise<Submitted> {
    let link: CID | null = null;
    if (reason !== undefined) {
      const recipient = await this.find(person, options);
      if (!recipient) throw new ClientError('not-found', { what: 'person' });
      link = await storeSealedNote(this.#connection, reason, recipient, options);
    }
    return await this.#connection.submission.submit(kind, { person, reason: link }, options);
  }
}
