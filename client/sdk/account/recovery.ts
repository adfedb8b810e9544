import { derivePersonKeys, equalBytes, type PersonKeys, type PublicKeys } from '#crypto';
import {
  hasBoxSince,
  KEYRING_PLACES,
  readCustodians,
  readerKeys,
  readFormerKeys,
  readKeyringEntries,
  recoveredKeys,
  signKeyChange,
  STATE,
  stateKeys,
  type Recovery,
} from '#consensus/ledger';
import { ClientError } from '#node/api';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';
import type { Keyrings } from '../keyring/keyring.ts';
import { readKeyringRecipients } from '../keyring/recipients.ts';
import { createRecoveryDeposit, recoverRoot } from './recovery-deposit.ts';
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
   * Prepares for a lost device: deposits one's own root with the institutions, `threshold` of which give it to the keys
   * of a recovery that nobody vetoed. Under a passphrase they give something that only its owner opens; with null, two
   * administrators of the home who wait out the seven days have it. Takes the place of an earlier deposit.
   */
  async deposit(
    init: { readonly passphrase: string | null; readonly threshold?: number },
    options: CallOptions = {},
  ): Promise<Submitted> {
    const body = await createRecoveryDeposit(this.#connection, init, options);
    return await this.#connection.submission.submit('recovery.share', body, options);
  }

  /** Whether parts of somebody's root lie with the institutions (proven). */
  async isDeposited(person: Uint8Array, options: CallOptions = {}): Promise<boolean> {
    return (await this.#connection.state.entry(STATE.recoverySharing, person, options))?.endedHeight === null;
  }

  async withdrawDeposit(options: CallOptions = {}): Promise<Submitted> {
    return await this.#connection.submission.submit('recovery.unshare', {}, options);
  }

  /**
   * On the new device, with the keys that a finished recovery gave: gathers the root from before, and seals what the
   * patient's keyring held to the new keys, in a new generation, since the old device may be in other hands. Gives the
   * old keys: for what was granted to them.
   * @throws ClientError as `recoverRoot`
   */
  async regain(
    passphrase: string | null,
    options: CallOptions = {},
  ): Promise<Resealed & { readonly former: PersonKeys; readonly liars: readonly FalseRelease[] }> {
    const { keys, state } = this.#connection;
    const { keys: former, liars } = await recoverRoot(this.#connection, passphrase, options);
    await this.#prove(former, options);
    if ((await state.entry(STATE.person, keys.id, options))?.role !== 'patient')
      return { former, categories: [], height: null, liars };
    return { former, ...(await this.#sealAnew(former, options)), liars };
  }

  /**
   * As `regain`, with the root from before itself: the old recovery code was found, say. For a patient.
   * @throws ClientError `record-invalid` when it is no root of keys that this account had
   */
  async regainWith(root: Uint8Array, options: CallOptions = {}): Promise<Resealed> {
    const { backend, keys, state } = this.#connection;
    const former = keysUnderId(derivePersonKeys(backend, root), keys.id);
    const { get } = await state.read([stateKeys.keyHistory(keys.id)], options);
    const isKnown = readFormerKeys(get, keys.id).some(({ sign }) => equalBytes(sign, former.publicKeys.sign));
    if (!isKnown) throw new ClientError('record-invalid', { what: 'former-keys' });
    await this.#prove(former, options);
    return await this.#sealAnew(former, options);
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

  /** What was sealed to the former keys, and a new generation, to the patient's readers. */
  async #sealAnew(former: PersonKeys, options: CallOptions): Promise<Resealed> {
    const { id } = this.#connection.keys;
    const { seeds } = await this.#keyrings.load(id, options, former.seal);
    const categories = [...new Set(seeds.map(({ category }) => category))];
    if (categories.length === 0) return { categories, height: null };
    const { height } = await this.#keyrings.startGeneration(id, [], options);
    return { categories, height };
  }

  /**
   * For each of the pairs, whether the keys of the patient that lie there for the holder are sealed to keys that the
   * holder had before: nobody opens them until somebody who has them seals them again (proven).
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

  /** Who has this patient's keys, of those in charge of her, in her place or covering: each can seal them to her again. */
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
   * A new record for a patient whose keys nobody has any more. What was written before stays sealed for good, even
   * if the root from before is found later; devices are to be enrolled anew, and each doctor confirms who she is
   * with `care.giveKeys` before he writes for her.
   * @throws ClientError `contended` while somebody has the keys: she would be shut out by new ones of the same name
   */
  async startAnew(options: CallOptions = {}): Promise<Submitted> {
    const { id } = this.#connection.keys;
    if ((await this.helpers(id, options)).length > 0)
      throw new ClientError('contended', { what: 'somebody has the keys' });
    return await this.#keyrings.restart(id, options);
  }

  /** By an administrator; `signature` is the new key's (`signKeyChange`), made where the person has it. */
  async start(
    init: { readonly person: Uint8Array; readonly keys: PublicKeys; readonly signature: Uint8Array },
    options: CallOptions = {},
  ): Promise<Submitted> {
    const { person, keys, signature } = init;
    return await this.#connection.submission.submit('recovery.start', { person, keys, signature }, options);
  }

  /** Stops a recovery. From a suspended person or a dismissed doctor it only holds the recovery, see `endorse`. */
  async veto(person: Uint8Array, options: CallOptions = {}): Promise<Submitted> {
    return await this.#connection.submission.submit('recovery.veto', { person }, options);
  }

  /**
   * Lets a disputed recovery go on: by a doctor in charge who has the patient's keys, or by an administrator of another
   * institution, after checking with the person that the new keys are hers. Pass the recovery that the user was shown.
   */
  async endorse(
    { person, keys }: Pick<Recovery, 'person' | 'keys'>,
    options: CallOptions = {},
  ): Promise<Submitted> {
    return await this.#connection.submission.submit('recovery.endorse', { person, key: keys.sign }, options);
  }

  /** By a second administrator, once block time has reached `finishFromMs`. */
  async finish(person: Uint8Array, options: CallOptions = {}): Promise<Submitted> {
    return await this.#connection.submission.submit('recovery.finish', { person }, options);
  }

  /** The newest recovery of a person; undefined when there was none (proven). */
  async find(person: Uint8Array, options: CallOptions = {}): Promise<Recovery | undefined> {
    return await this.#connection.state.entry(STATE.recovery, person, options);
  }
}

const keyringEntryKeys = (patient: Uint8Array, holder: Uint8Array): Uint8Array[] =>
  KEYRING_PLACES.map((place) => stateKeys.keyring(patient, holder, place));
