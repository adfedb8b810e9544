/** Gives a recovered account back what its former root opens. Loaded on demand. */
import { derivePersonKeys, equalBytes, type PersonKeys } from '#crypto';
import {
  hasNeverHadKeys,
  needsGift,
  readFormerKeys,
  readKeyring,
  readPerson,
  readRestartHeight,
  recoveredKeys,
  RULES,
  rulesAt,
  signKeyChange,
  STATE,
  stateKeys,
} from '#consensus/ledger';
import { ClientError, errorFor } from '#node/api';
import { hasSuspendedHolder, readKeyHolders } from '../../keys/keyring/key-holders.ts';
import type { Keyrings } from '../../keys/keyring/keyring.ts';
import type { Connection } from '../../network/connection.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { throwUnreachable } from '../../network/transport/on-demand.ts';
import { keysUnderId } from '../../network/vault/former-keys.ts';
import { adoptFormerKeys, linkFormerKeys } from './former-roots.ts';
import type { Resealed } from './recovery.ts';
import type { KeyChangeParts } from './rotation.ts';

const NOTHING_RESEALED: Resealed = { categories: [], height: null };

export class RootRestorer {
  readonly #connection: Connection;
  readonly #keyrings: Keyrings;
  readonly #access: KeyChangeParts['access'];

  constructor({ connection, keyrings, access }: KeyChangeParts) {
    this.#connection = connection;
    this.#keyrings = keyrings;
    this.#access = access;
  }

  /** Links a former root to the present keys, and seals a patient's own record again. */
  async restore(root: Uint8Array, startAnew: boolean, options: CallOptions): Promise<Resealed> {
    const { backend, keys, state } = this.#connection;
    // Copy the root, because the caller may wipe it.
    const former = keysUnderId(derivePersonKeys(backend, root.slice()), keys.id);
    const { get } = await state.read([stateKeys.person(keys.id), stateKeys.keyHistory(keys.id)], options);
    const history = readFormerKeys(get, keys.id).map(({ sign }) => sign);
    if (!history.some((sign) => equalBytes(sign, former.publicKeys.sign))) throw errorFor('former-keys');
    const held = [
      former,
      ...((await this.#access.withFormerKeys(former, options)).former ?? []),
      ...((await this.#access.withFormerKeys(keys, options)).former ?? []),
    ];
    const newestFirst = history
      .toReversed()
      .flatMap((sign) => held.find((one) => equalBytes(one.publicKeys.sign, sign)) ?? []);
    const linked = linkFormerKeys(keys, newestFirst);
    await this.#prove(former, options);
    if (readPerson(get, keys.id)?.role === 'patient')
      return await this.#reseal(former, linked, startAnew, options);
    await this.#storeFormerRoots(linked, options);
    return NOTHING_RESEALED;
  }

  /** Stores the former roots at the node. From then on, any sign-in can finish the procedure. */
  async #storeFormerRoots(linked: PersonKeys, options: CallOptions): Promise<void> {
    const client = this.#access.clientOf(linked);
    const { freeCredentialSlots } = await import('./key-replacement.ts').catch(throwUnreachable);
    await freeCredentialSlots(client, options);
    await client.account.keepFormerRoots(options);
    adoptFormerKeys(this.#connection, this.#keyrings, linked);
  }

  /**
   * Signs the current keys with the keys that the latest recovery replaced, which makes this person a reader
   * again.
   */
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
   * Seals every generation that the former keys open, and a new one, to the patient's readers. Rejected keys
   * are not stored.
   */
  async #reseal(
    former: PersonKeys,
    linked: PersonKeys,
    startAnew: boolean,
    options: CallOptions,
  ): Promise<Resealed> {
    const { keys, state } = this.#connection;
    const { id } = keys;
    const { canProve, isRestart, isAbandoned, ownSerial } = await followState(
      state,
      (get, { timeMs, height }) => ({
        canProve: rulesAt(get, height + 1) >= RULES.readers,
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
    if (startAnew) await this.requireNoHelpers(options);

    const { seeds } = await this.#keyrings.load(id, options, linked.seal);
    const { serial, outage } = this.#keyrings.status(id);
    // Sealing replaces the patient's own box, which may hold the only copy of the generations that these keys
    // did not open.
    if (serial < ownSerial && (outage || !startAnew)) {
      this.#keyrings.forget(id);
      throw outage ?? outdated;
    }
    const categories = [...new Set(seeds.map(({ category }) => category))];
    if (isRestart && categories.length > 0) {
      const { height } = await this.#keyrings.publish(id, { renewed: true, isRestart }, options);
      await this.#storeFormerRoots(linked, options);
      return { categories, height };
    }
    await this.#storeFormerRoots(linked, options);
    if (categories.length === 0) {
      // Before version 4 the ledger accepts no proof, so only a box shows later that she was a reader.
      if (!canProve) await this.#keyrings.restartIfEmpty(id, options);
      return NOTHING_RESEALED;
    }
    await this.#keyrings.load(id, options);
    return { categories, height: (await this.#keyrings.startGeneration(id, [], options)).height };
  }

  async requireNoHelpers(options: CallOptions): Promise<void> {
    const { keys, state } = this.#connection;
    const isHeld = await followState(
      state,
      (get, block) =>
        readKeyHolders(get, keys.id, keys.id, block).length > 0 ||
        hasSuspendedHolder(get, keys.id, block.timeMs),
      options,
    );
    if (isHeld) throw new ClientError('contended', { what: 'somebody has the keys' });
  }
}
