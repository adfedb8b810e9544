import { deriveCardKeys, derivePersonKeys, encodeCard, equalBytes, recordIdOf } from '#crypto';
import { isEnrolling, isFullCarer, isSameId, readWriters, STATE, type Bodies } from '#consensus/ledger';
import { resourceRecord } from '../records/resource-record.ts';
import { ClientError, errorFor } from '#node/api';
import type { PhrClient } from '../client.ts';
import { resumeOrLeaveToSignIn } from '../key-rotation/key-change.ts';
import type { Connection } from '../connection.ts';
import type { Keyrings } from '../keyring/keyring.ts';
import type { Submitted } from '../ledger/submission.ts';
import { OWNER_RECORD, ownerResource } from '../people/owner-resource.ts';
import { completeProfile, profileBlock, type Profile, type ProfileInit } from '../people/profile.ts';
import type { Records } from '../records/records.ts';
import type { CallOptions } from '../transport/call-options.ts';
import type { Files } from '../files/files.ts';
import { followState } from '../ledger/follow-state.ts';
import { copyDuplicate, type CopiedRecords } from './copy-duplicate.ts';
import { setDuplicateFlag } from './duplicate-flag.ts';
import { scanCard, withConsent } from './scanned-card.ts';
import { readProfileReaders } from '../consortium/roster.ts';

export interface EnrolInit {
  readonly profile: ProfileInit;
  /** Her home team, at the sender's institution. */
  readonly team: Uint8Array;
  /** Whether she agrees to emergency access, see `emergencies.allow`. */
  readonly emergency: boolean;
  /** From `identities.check` with the sender's own id, so that a second enrolment is detected. */
  readonly identifiers?: readonly Uint8Array[];
  /** 32 random bytes. Pass the same again to finish an enrolment that was interrupted, without creating a second patient. */
  readonly cardRoot?: Uint8Array;
}

/** Patients' cards, and the procedures for patients who never sign in. The text of a card is shown once and stored nowhere. */
export class Cards {
  readonly #connection: Connection;
  readonly #keyrings: Keyrings;
  readonly #records: Records;
  readonly #files: Files;
  readonly #client: () => PhrClient;

  constructor(
    connection: Connection,
    keyrings: Keyrings,
    records: Records,
    files: Files,
    client: () => PhrClient,
  ) {
    this.#client = client;
    this.#connection = connection;
    this.#keyrings = keyrings;
    this.#records = records;
    this.#files = files;
  }

  /**
   * Enrols a patient at the desk, as a doctor or a member of staff, and returns the text for her card's QR code.
   *
   * @example
   * const { patient, card } = await receptionist.cards.enrol({ profile, team: practice, emergency: true });
   * @throws ClientError `no-access` if an interrupted enrolment can now be finished only by a member of her team
   */
  async enrol(init: EnrolInit, options: CallOptions = {}): Promise<{ patient: Uint8Array; card: string }> {
    const { backend, blocks, chainId, state, submission } = this.#connection;
    const { team, emergency, identifiers = [], cardRoot = backend.random(32) } = init;
    if (cardRoot.length !== 32) throw new ClientError('input-invalid', { what: 'cardRoot' });
    if (typeof emergency !== 'boolean')
      throw new ClientError('input-invalid', { what: 'emergency must be true or false' });
    const profile = completeProfile(init.profile);
    const { id: patient, publicKeys: card } = deriveCardKeys(backend, cardRoot);
    if ((await state.entry(STATE.person, patient, options)) === undefined) {
      const { publicKeys: standIn } = derivePersonKeys(backend, backend.random(32));
      const home = (await state.entry(STATE.team, team, options))?.home;
      const administrators = home && (await readProfileReaders(this.#connection, home, options));
      if (administrators === undefined) throw new ClientError('not-found', { what: 'team' });
      const block = profileBlock(this.#connection, {
        role: 'patient',
        administrators,
        profile,
        about: { id: patient, keys: standIn },
      });
      await submission.submit(
        'person.enrol',
        {
          patient,
          card,
          seal: standIn.seal,
          profile: await blocks.putRaw(block, options),
          identifiers,
          team,
          emergency,
        },
        options,
      );
    }
    await this.#writeName(patient, profile, options);
    return { patient, card: encodeCard(chainId, patient, cardRoot) };
  }

  /** Starts her first generation and writes her name under it, unless an earlier attempt did. */
  async #writeName(patient: Uint8Array, profile: Profile, options: CallOptions): Promise<void> {
    const { keys, state } = this.#connection;
    const { hasWritten, isCarer, isDesk } = await followState(
      state,
      (get, { timeMs }) => ({
        hasWritten: readWriters(get, patient).some((id) => equalBytes(id, keys.id)),
        isCarer: isFullCarer(get, patient, keys.id, timeMs),
        isDesk: isEnrolling(get, patient, keys.id, timeMs),
      }),
      options,
    );
    // A desk outside the team cannot look for the name, but writes nothing else.
    if (hasWritten && !isCarer) return;
    if (!(isCarer || isDesk) || (await this.#keyrings.loadToSeal(patient, options)).seeds.length === 0)
      throw errorFor('enrolment-unfinished');
    const { hit, nonce } = await this.#records.named({ patient, ...OWNER_RECORD }, options);
    const [own] = await this.#records.anchored([recordIdOf(patient, keys.id, nonce)], options);
    if (hit === undefined && own === undefined)
      await this.#records.upload(
        { patient, records: [{ ...resourceRecord(ownerResource(patient, profile)), nonce }] },
        options,
      );
  }

  /** Returns the id of the card's patient, without giving access to her record. @throws ClientError as `carePeriods.admit` */
  async patientOf(card: string, options: CallOptions = {}): Promise<Uint8Array> {
    return (await scanCard(this.#connection, card, options)).patient;
  }

  /**
   * Issues a card that replaces the current one. It works at once if the patient or her guardian issues it. For an unclaimed
   * patient an administrator of her institution calls this, and the card works once a doctor of her home team has called
   * `approve`.
   */
  async issue(patient: Uint8Array, options: CallOptions = {}): Promise<{ card: string; isActive: boolean }> {
    const { backend, chainId } = this.#connection;
    const root = backend.random(32);
    const { id, publicKeys: card } = deriveCardKeys(backend, root);
    await this.approve({ patient, card }, options);
    const care = await this.#connection.state.entry(STATE.care, patient, options);
    return { card: encodeCard(chainId, patient, root), isActive: isSameId(care?.card, id) };
  }

  /** Approves the card of a pending `card.set`, and seals the patient's keys to it. Approve only a card that she holds. */
  async approve(body: Bodies['card.set'], options: CallOptions = {}): Promise<Submitted> {
    await this.#keyrings.load(body.patient, options);
    // The present card's boxes may be the only way to a missing generation. Blocking it first gives them up on purpose.
    if (
      this.#keyrings.status(body.patient).hasGap &&
      (await this.#connection.state.entry(STATE.care, body.patient, options))?.card
    )
      throw new ClientError('no-access', { what: 'keys missing' });
    const submitted = await this.#connection.submission.submit('card.set', body, options);
    await this.#keyrings.loadToSeal(body.patient, options);
    return submitted;
  }

  /**
   * Blocks a lost card. Care periods that it started continue; see `carePeriods.of`. The patient's keys change before the
   * next write.
   */
  async block(patient: Uint8Array, options: CallOptions = {}): Promise<Submitted> {
    const { state, submission } = this.#connection;
    const card = (await state.entry(STATE.care, patient, options))?.card;
    if (!card) throw new ClientError('not-found', { what: 'card' });
    return await submission.submit('card.block', { patient, card }, options);
  }

  /**
   * Records consent to a claim of an unclaimed patient's account, or to a guardian for her, as an administrator. `subject` is
   * the signing key of the recovery, or the guardian's id. Without her card, the sender must be of another institution.
   */
  async consent(
    init: { readonly patient: Uint8Array; readonly subject: Uint8Array; readonly card?: string },
    options: CallOptions = {},
  ): Promise<Submitted> {
    const { patient, subject } = init;
    const card = init.card === undefined ? undefined : await scanCard(this.#connection, init.card, options);
    if (card && !equalBytes(card.patient, patient)) throw errorFor('card-of-another-patient');
    return await this.#connection.submission.submit(
      'card.consent',
      withConsent(this.#connection, card, 'card.consent', { patient, subject }),
      options,
    );
  }

  /** Opens the record with the card that consented to the claim, as the patient, once her recovery is finished. */
  async claimKeys(text: string, options: CallOptions = {}): Promise<Submitted> {
    const card = await scanCard(this.#connection, text, options);
    if (!equalBytes(card.patient, this.#connection.keys.id)) throw errorFor('card-of-another-patient');
    const submitted = await this.#keyrings.unlocker.withCard(card.keys, () =>
      this.#keyrings.keepUnlocked(options),
    );
    await resumeOrLeaveToSignIn(this.#client(), options);
    return submitted;
  }

  /**
   * Closes a record after a death or as a duplicate, or reopens it with null. A doctor who cares for the patient and an
   * administrator of her institution must both send it, see `teams.pending`. Nothing is erased. The doctor's call also
   * puts an alert in a duplicate's surviving record, which stays until `copyDuplicate` has copied everything.
   */
  async close(
    patient: Uint8Array,
    closure: Bodies['person.close']['closure'],
    options: CallOptions = {},
  ): Promise<Submitted> {
    const { keys, state, submission } = this.#connection;
    const submitted = await submission.submit('person.close', { patient, closure }, options);
    const survivor = closure?.survivor;
    if (survivor && (await state.entry(STATE.person, keys.id, options))?.role === 'doctor')
      await setDuplicateFlag(this.#records, { duplicate: patient, survivor, isActive: true }, options);
    return submitted;
  }

  /**
   * Copies the newest version of each record of a closed duplicate, with its attached file, to the surviving record. The caller
   * needs full access to both and signs the copies. Any such person can call it again, to resume it or to bring over late
   * results and corrections. The survivor keeps its own personal details and alert limits, and study labels are not copied.
   * @throws ClientError `input-invalid` unless the record is closed as a duplicate; `no-access`
   */
  async copyDuplicate(duplicate: Uint8Array, options: CallOptions = {}): Promise<CopiedRecords> {
    const client = {
      connection: this.#connection,
      keyrings: this.#keyrings,
      records: this.#records,
      files: this.#files,
    };
    return await copyDuplicate(client, duplicate, options);
  }
}
