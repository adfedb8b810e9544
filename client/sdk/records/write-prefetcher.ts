/**
 * Predicts the state that a write will read, so that one request proves all of it. A wrong prediction only
 * causes extra requests.
 */
import { fromHex } from '#crypto';
import { readerKeys, stateKeys } from '#consensus/ledger';
import { STATE_KEYS_MAX } from '#node/api';
import type { VaultKeyring } from '../account/vault.ts';
import type { Connection } from '../connection.ts';
import { summaryStateKeys } from '../emergency/summary-audience.ts';
import type { Keyrings } from '../keyring/keyring.ts';
import { withSnapshot } from '../ledger/state-snapshot.ts';
import { laneStateKeys } from '../search/lane-counter.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { markStateKeys } from '../withholding/marks.ts';

export class WritePrefetcher {
  readonly #connection: Connection;
  readonly #keyrings: Keyrings;
  /** State keys (hex) that checking each keyring needed last time. Only their names are reused, never their values. */
  readonly #hints = new WeakMap<VaultKeyring, readonly string[]>();

  constructor(connection: Connection, keyrings: Keyrings) {
    this.#connection = connection;
    this.#keyrings = keyrings;
  }

  /** Runs `Keyrings.loadToSeal` and then `write`, on one snapshot. */
  async run<T>(
    patient: Uint8Array,
    given: CallOptions,
    write: (keyring: VaultKeyring, options: CallOptions) => Promise<T>,
  ): Promise<T> {
    // Bypass the caller's cache, whose values may be from before a revocation.
    const { known: _, ...fresh } = given;
    return await this.#connection.state.usingSnapshot(this.#predict(patient), fresh, async (snapshot) => {
      const options = withSnapshot(fresh, snapshot);
      const keyring = await this.#keyrings.loadToSeal(patient, options);
      if (snapshot.isOpen) this.#hints.set(keyring, [...snapshot.asked]);
      return await write(keyring, options);
    });
  }

  #predict(patient: Uint8Array): Uint8Array[] {
    const { keys, nodeId } = this.#connection;
    // For a first write, assume that only the patient and this writer hold her keys.
    const hinted = this.#hints.get(this.#keyrings.remembered(patient))?.map((name) => fromHex(name)) ?? [
      ...summaryStateKeys(patient, this.#keyrings.kitSerial(patient)),
      ...[patient, keys.id].flatMap((id) => [
        stateKeys.person(id),
        stateKeys.keyHistory(id),
        ...readerKeys(patient, id),
      ]),
      stateKeys.dismissed(patient),
      stateKeys.lockedBoxes(patient, this.#keyrings.kitSerial(patient)),
      stateKeys.auditCount(patient),
      stateKeys.runningGrants(patient),
      stateKeys.institution(fromHex(nodeId)),
    ];
    return [
      ...this.#keyrings.stateKeysOf(patient),
      ...laneStateKeys(patient, keys.id),
      stateKeys.nonce(keys.id),
      stateKeys.limits(patient),
      stateKeys.notices(patient),
      ...markStateKeys(patient),
      ...hinted,
    ].slice(0, STATE_KEYS_MAX);
  }
}
