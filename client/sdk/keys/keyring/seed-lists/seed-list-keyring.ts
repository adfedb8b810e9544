/**
 * One patient's keys under rules versions 1 to 3, where each box lists all her seeds. Under later rules this
 * class is used until her next generation. A device's box of writer kits has the same format, so devices load
 * through this class too.
 */
import { equalBytes, type SealKeyPair } from '#crypto';
import { KEYRING_PLACES } from '#consensus/ledger';
import { ClientError } from '#node/api';
import type { VaultKeyring } from '../../../network/vault/vault.ts';
import type { ProvenValues } from '../../../network/ledger/proven-state.ts';
import type { Submitted } from '../../../network/ledger/submission.ts';
import type { CallOptions } from '../../../network/transport/call-options.ts';
import type { DevicePlan } from '../../../network/vault/keyring-contents.ts';
import {
  UNLOADED,
  type KeyringStatus,
  type KeyStore,
  type KeyStoreContext,
  type PublishInit,
} from '../key-store.ts';
import { sealKeyring } from '../seal-keyring.ts';
import { newestSeed } from '../seeds.ts';
import { findFirstUpdate } from './first-update.ts';
import type { SeedListLoader } from './loader.ts';

export class SeedListKeyring implements KeyStore {
  readonly held = [];
  readonly hasUnsharedSeeds = false;
  readonly accessHints = new Set<string>();
  readonly #context: KeyStoreContext;
  readonly #loader: SeedListLoader;
  readonly #successor: () => KeyStore | undefined;

  /** @param successor a store of committed generations, if the rules in force have them */
  constructor(context: KeyStoreContext, loader: SeedListLoader, successor: () => KeyStore | undefined) {
    this.#context = context;
    this.#loader = loader;
    this.#successor = successor;
  }

  async load(proven: ProvenValues, seal: SealKeyPair, options: CallOptions): Promise<KeyringStatus> {
    return await this.#loader.load(this.#context.keyring, proven, seal, options);
  }

  addCategories(categories: readonly string[]): void {
    const { connection, keyring } = this.#context;
    for (const category of categories) {
      const seed = { category, generation: 0, seed: connection.backend.random(32) };
      this.#loader.drawn.add(seed);
      keyring.seeds.push(seed);
      keyring.isPublished = false;
    }
  }

  planDevice(plan: DevicePlan): void {
    const { keyring } = this.#context;
    const others = keyring.devices.filter(({ device }) => !equalBytes(device, plan.device));
    keyring.devices = plan.categories.length === 0 ? others : [...others, plan];
    keyring.isPublished = false;
  }

  async publish(init: PublishInit, options: CallOptions): Promise<Submitted> {
    const next = init.renewed ? this.#nextStore() : undefined;
    return await (next
      ? next.publish({ ...init, followsSeedLists: true }, options)
      : this.#seal(this.#context.keyring, init, options));
  }

  async renew(categories: readonly string[], options: CallOptions): Promise<Submitted | undefined> {
    if (this.#nextStore()) return await this.publish({ renewed: true, categories }, options);
    const { connection, keyring, status, setStatus } = this.#context;
    const { serial, ledgerSerial } = status();
    const all = new Set([...keyring.seeds.map(({ category }) => category), ...categories]);
    // Skip the numbers of the generations that this client was not given.
    const step = 1 + ledgerSerial - serial;
    const seeds = [...all].map((category) => ({
      category,
      generation: (newestSeed(keyring.seeds, category)?.generation ?? -step) + step,
      seed: connection.backend.random(32),
    }));
    const submitted = await this.#seal(
      { ...keyring, seeds: [...keyring.seeds, ...seeds] },
      { renewed: true },
      options,
    );
    const first = await findFirstUpdate(connection, keyring.patient, status().serial, options);
    if (first && first.entry === undefined && !equalBytes(first.by, connection.keys.id)) {
      // Another client began this generation first, and gave this person no box. Its seeds have the same names
      // as the ones just sealed, so replace those with the next generation.
      setStatus({ ...status(), serial });
      return await this.renew(categories, options);
    }
    if (first?.entry === undefined || keyring.boxes.includes(first.entry.box.toString())) {
      keyring.seeds = [...keyring.seeds, ...seeds];
      return submitted;
    }
    // Another client began this generation first, and its boxes were just overwritten. Adopt its seeds and
    // seal them again.
    const taken = await this.#loader.take(keyring, first.entry, connection.keys.seal, options);
    return taken instanceof ClientError ? undefined : await this.#seal(keyring, { renewed: false }, options);
  }

  /** The store of the next generation, if that is a committed one. Its number must be above that of every earlier seed. */
  #nextStore(): KeyStore | undefined {
    const { keyring, status } = this.#context;
    const { ledgerSerial } = status();
    return keyring.seeds.every(({ generation }) => generation <= ledgerSerial)
      ? this.#successor()
      : undefined;
  }

  async #seal(contents: VaultKeyring, init: PublishInit, options: CallOptions): Promise<Submitted> {
    const { renewed, newReaders = [], isRestart = false } = init;
    const { connection, keyring, derive, status, setStatus } = this.#context;
    const { serial, ledgerSerial } = status();
    const kitSerial = renewed ? ledgerSerial + 1 : ledgerSerial;
    // Keys from an earlier assignment are handed back under the serial that they belong to.
    const giftSerial = renewed ? kitSerial : serial;
    const { submitted, own } = await sealKeyring(
      connection,
      { contents, kitSerial, giftSerial, derive, newReaders, isRestart },
      options,
    );
    if (own) {
      keyring.boxes = [...keyring.boxes.slice(1 - KEYRING_PLACES.length), own.toString()];
      setStatus({
        ...UNLOADED,
        serial: kitSerial,
        ledgerSerial: kitSerial,
        isSound: renewed || status().isSound,
      });
    }
    keyring.isPublished = true;
    return submitted;
  }
}
