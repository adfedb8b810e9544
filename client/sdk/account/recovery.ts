import { derivePersonKeys, equalBytes, type PersonKeys, type PublicKeys } from '#crypto';
import {
  hasBoxSince,
  hasNeverHadKeys,
  KEYRING_PLACES,
  needsGift,
  readCustodians,
  readerKeys,
  readFormerKeys,
  readKeyring,
  readKeyringEntries,
  readRestartHeight,
  recoveredKeys,
  RULES,
  rulesAt,
  signKeyChange,
  STATE,
  stateKeys,
  type Recovery,
} from '#consensus/ledger';
import { ClientError, errorFor, isLedgerRefusal } from '#node/api';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';
import type { Keyrings } from '../keyring/keyring.ts';
import { readKeyringRecipients } from '../keyring/recipients.ts';
import { followState } from '../ledger/follow-state.ts';
import { createRecoveryDeposit, hasUsableDeposit, recoverRoot } from './recovery-deposit.ts';
import type { FalseRelease } from '../threshold/collect-releases.ts';
import { keysUnderId } from '../key-rotation/former-keys.ts';
import type { Submitted } from '../ledger/submission.ts';

/** What was sealed to new keys, and the block in which that was agreed: null when there was nothing. */
export interface Resealed {
  readonly categories: readonly string[];
  readonly height: number | null;
}

/** New keys for who lost the old ones: two administrators of the home, and seven days in which it can be stopped. */
export class Recoveries {
  readonly #connection: Connection;
  readonly #keyrings: Keyrings;

  constructor(connection: Connection, keyrings: Keyrings) {
    this.#connection = connection;
    this.#keyrings = keyrings;
  }

  /**
   * Splits the caller's root key among the institutions, replacing any earlier deposit. After a recovery that nobody
   * vetoed, `threshold` of them release it to the new keys. With a passphrase, only its owner can open the result. With
   * null, two administrators of her institution can obtain the key by waiting out the seven days.
   */
  async deposit(
    init: { readonly passphrase: string | null; readonly threshold?: number },
    options: CallOptions = {},
  ): Promise<Submitted> {
    const body = await createRecoveryDeposit(this.#connection, init, options);
    return await this.#connection.submission.submit('recovery.share', body, options);
  }

  /** Whether a person has a recovery deposit of her present keys, or one that `regain` can use after her latest recovery. */
  async isDeposited(person: Uint8Array, options: CallOptions = {}): Promise<boolean> {
    return await followState(this.#connection.state, (get) => hasUsableDeposit(get, person), options);
  }

  /** Withdraws the caller's recovery deposit. */
  async withdrawDeposit(options: CallOptions = {}): Promise<Submitted> {
    return await this.#connection.submission.submit('recovery.unshare', {}, options);
  }

  /**
   * Restores access from the deposit after a completed recovery. It seals the patient's keyring to the new keys and
   * starts a new generation, since somebody else may have the old device. It also returns the former keys, for grants
   * made to them. A patient's deposit is replaced by one of her new keys, under the same passphrase.
   * @throws ClientError as `recoverRoot` and `regainWith` do
   */
  async regain(
    passphrase: string | null,
    { startAnew = false, ...options }: CallOptions & { readonly startAnew?: boolean } = {},
  ): Promise<Resealed & { readonly former: PersonKeys; readonly liars: readonly FalseRelease[] }> {
    const { keys, state } = this.#connection;
    const { keys: former, liars } = await recoverRoot(this.#connection, passphrase, options);
    await this.#prove(former, options);
    if ((await state.entry(STATE.person, keys.id, options))?.role !== 'patient')
      return { former, categories: [], height: null, liars };
    const { isWhole, ...resealed } = await this.#sealAnew(former, startAnew, options);
    const threshold = isWhole ? await this.#formerDepositThreshold(options) : undefined;
    if (threshold !== undefined) {
      await this.deposit({ passphrase, threshold }, options).catch(async (error: unknown) => {
        // The members have changed, and the old deposit has not been re-shared yet.
        if (!isLedgerRefusal(error, 'threshold-wrong')) throw error;
        await this.deposit({ passphrase }, options);
      });
    }
    return { former, ...resealed, liars };
  }

  /**
   * Like `regain`, for a patient who has her former root key, for example from an old recovery code. It withdraws a deposit
   * of former keys.
   *
   * A key that is older than the one that the recovery replaced is refused. With `startAnew: true` it starts a new record
   * instead, as `startAnew` does, and keeps only the records that this key opens. That cannot be undone.
   * @throws ClientError `record-invalid` if the account never had this key (`former-keys`), or it is too old (`keys-outdated`)
   */
  async regainWith(
    root: Uint8Array,
    { startAnew = false, ...options }: CallOptions & { readonly startAnew?: boolean } = {},
  ): Promise<Resealed> {
    const { backend, keys, state } = this.#connection;
    const former = keysUnderId(derivePersonKeys(backend, root), keys.id);
    const { get } = await state.read([stateKeys.keyHistory(keys.id)], options);
    const isKnown = readFormerKeys(get, keys.id).some(({ sign }) => equalBytes(sign, former.publicKeys.sign));
    if (!isKnown) throw errorFor('former-keys');
    await this.#prove(former, options);
    const { isWhole, ...resealed } = await this.#sealAnew(former, startAnew, options);
    if (isWhole && (await this.#formerDepositThreshold(options)) !== undefined)
      await this.withdrawDeposit(options);
    return resealed;
  }

  /** The threshold of the caller's deposit, if it holds a former root. */
  async #formerDepositThreshold(options: CallOptions): Promise<number | undefined> {
    const { keys, state } = this.#connection;
    const { get } = await state.read(
      [stateKeys.recoverySharing(keys.id), stateKeys.keyHistory(keys.id)],
      options,
    );
    const deposit = STATE.recoverySharing.read(get, keys.id);
    const changedHeight = readFormerKeys(get, keys.id).at(-1)?.untilHeight ?? 0;
    return deposit?.endedHeight === null && deposit.height <= changedHeight ? deposit.threshold : undefined;
  }

  /** Has the keys that the latest recovery replaced vouch for the present ones, which makes these a reader's again. */
  async #prove(former: PersonKeys, options: CallOptions): Promise<void> {
    const { backend, chainId, keys, state, submission } = this.#connection;
    const { get } = await state.read(recoveredKeys(keys.id), options);
    const recovered = STATE.recovered.read(get, keys.id);
    const replaced = readFormerKeys(get, keys.id).at(-1);
    if (!recovered || recovered.height === recovered.previous) return;
    if (!replaced || !equalBytes(replaced.sign, former.publicKeys.sign)) return;
    const signature = signKeyChange(backend, chainId, keys.id, keys.publicKeys, former.sign.secretKey);
    await submission.submit('recovery.prove', { signature }, options);
  }

  /**
   * Seals what the former keys open, and a new generation, to the patient's readers. `isWhole` is false if a box was
   * unavailable, so that the former keys may be needed again.
   */
  async #sealAnew(
    former: PersonKeys,
    startAnew: boolean,
    options: CallOptions,
  ): Promise<Resealed & { isWhole: boolean }> {
    const { keys, state } = this.#connection;
    const { id } = keys;
    const { isRestart, isAbandoned, ownSerial } = await followState(
      state,
      (get, { timeMs, height }) => ({
        isRestart:
          rulesAt(get, height + 1) >= RULES.readers &&
          needsGift(get, id, id, timeMs) &&
          !hasNeverHadKeys(get, id),
        isAbandoned: readFormerKeys(get, id).some(
          ({ sign, untilHeight }) =>
            equalBytes(sign, former.publicKeys.sign) && untilHeight < readRestartHeight(get, id),
        ),
        ownSerial: readKeyring(get, id, id, 'own')?.kitSerial ?? 0,
      }),
      options,
    );
    const outdated = errorFor('keys-outdated');
    if (isAbandoned) throw errorFor('keyring-shut');
    if (isRestart && !startAnew) throw outdated;
    if (startAnew) await this.#requireNoHelpers(options);

    const seal = { ...former.seal, former: [keys.seal, ...(keys.seal.former ?? [])] };
    const { seeds } = await this.#keyrings.load(id, options, seal);
    const { serial, outage } = this.#keyrings.status(id);
    // Sealing replaces her own box, which may be the only way to the generations that these keys did not open.
    if (serial < ownSerial && (outage || !startAnew)) {
      this.#keyrings.forget(id);
      throw outage ?? outdated;
    }
    const categories = [...new Set(seeds.map(({ category }) => category))];
    const isWhole = outage === undefined;
    if (categories.length === 0) return { categories, height: null, isWhole };
    const { height } = await (isRestart
      ? this.#keyrings.publish(id, { renewed: true, isRestart }, options)
      : this.#keyrings.startGeneration(id, [], options));
    return { categories, height, isWhole };
  }

  /**
   * Says for each pair whether the patient's keys are still sealed to the holder's former keys. If so, somebody who has
   * them must give them again.
   */
  async outdated(
    pairs: readonly { readonly patient: Uint8Array; readonly holder: Uint8Array }[],
    options: CallOptions = {},
  ): Promise<boolean[]> {
    const { get } = await this.#connection.state.read(
      pairs.flatMap(({ patient, holder }) => [
        ...keyringEntryKeys(patient, holder),
        stateKeys.keyHistory(holder),
      ]),
      options,
    );
    return pairs.map(({ patient, holder }) => {
      const entries = readKeyringEntries(get, patient, holder);
      const changedHeight = readFormerKeys(get, holder).at(-1)?.untilHeight;
      return (
        entries.length > 0 &&
        changedHeight !== undefined &&
        entries.every(({ height }) => height < changedHeight)
      );
    });
  }

  /** Lists the doctors, guardians and cover who hold a patient's keys and can give them back to her. */
  async helpers(patient: Uint8Array, options: CallOptions = {}): Promise<Uint8Array[]> {
    const all = await readKeyringRecipients(this.#connection, patient, options);
    const others = all.filter(({ person: { id, role } }) => role !== 'device' && !equalBytes(id, patient));
    const { get } = await this.#connection.state.read(
      [stateKeys.custodians(patient), ...others.flatMap(({ person }) => readerKeys(patient, person.id))],
      options,
    );
    // An assigned doctor who is no reader any more can still hand back the keys that he had.
    const canHandBack = (id: Uint8Array): boolean =>
      readCustodians(get, patient).some((one) => equalBytes(one, id)) && hasBoxSince(get, patient, id, 0);
    const readers = others.flatMap(({ person: { id }, hasKeys }) => (hasKeys || canHandBack(id) ? [id] : []));
    const outdated = await this.outdated(
      readers.map((holder) => ({ patient, holder })),
      options,
    );
    return readers.filter((_, i) => outdated[i] === false);
  }

  /**
   * Starts a new record for a patient whose keys nobody has. Earlier records stay unreadable, even if the old root is
   * found later. Devices must be enrolled again, and each doctor confirms her identity with `care.giveKeys` before
   * writing.
   * @throws ClientError `contended` while somebody still has the keys, because new keys would lock that person out
   */
  async startAnew(options: CallOptions = {}): Promise<Submitted> {
    await this.#requireNoHelpers(options);
    return await this.#keyrings.restart(this.#connection.keys.id, options);
  }

  async #requireNoHelpers(options: CallOptions): Promise<void> {
    if ((await this.helpers(this.#connection.keys.id, options)).length > 0)
      throw new ClientError('contended', { what: 'somebody has the keys' });
  }

  /**
   * Starts a recovery, as an administrator. `signature` is made with the new key on the person's device
   * (`signKeyChange`).
   */
  async start(
    init: { readonly person: Uint8Array; readonly keys: PublicKeys; readonly signature: Uint8Array },
    options: CallOptions = {},
  ): Promise<Submitted> {
    const { person, keys, signature } = init;
    return await this.#connection.submission.submit('recovery.start', { person, keys, signature }, options);
  }

  /** Stops a recovery. A veto by a suspended person or a dismissed doctor only puts it on hold; see `endorse`. */
  async veto(person: Uint8Array, options: CallOptions = {}): Promise<Submitted> {
    return await this.#connection.submission.submit('recovery.veto', { person }, options);
  }

  /**
   * Lets a disputed recovery continue, as a doctor in charge who has the patient's keys or as an administrator of another
   * institution. First check with the person that the new keys are hers. Pass the recovery that the user was shown.
   */
  async endorse(
    { person, keys }: Pick<Recovery, 'person' | 'keys'>,
    options: CallOptions = {},
  ): Promise<Submitted> {
    return await this.#connection.submission.submit('recovery.endorse', { person, key: keys.sign }, options);
  }

  /** Completes a recovery, as a second administrator, once block time has reached `finishFromMs`. */
  async finish(person: Uint8Array, options: CallOptions = {}): Promise<Submitted> {
    return await this.#connection.submission.submit('recovery.finish', { person }, options);
  }

  /** Returns a person's latest recovery, or undefined if the ledger proves that there is none. */
  async find(person: Uint8Array, options: CallOptions = {}): Promise<Recovery | undefined> {
    return await this.#connection.state.entry(STATE.recovery, person, options);
  }
}

const keyringEntryKeys = (patient: Uint8Array, holder: Uint8Array): Uint8Array[] =>
  KEYRING_PLACES.map((place) => stateKeys.keyring(patient, holder, place));
