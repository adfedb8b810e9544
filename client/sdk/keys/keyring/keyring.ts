import { BoundedMap, KeyedQueue } from '#base';
import {
  deriveCompartment,
  equalBytes,
  fromHex,
  toHex,
  writerKit,
  type Compartment,
  type CompartmentName,
  type SealKeyPair,
  type WriterKit,
} from '#crypto';
import {
  hasNeverHadKeys,
  lockedReaderOf,
  needsGift,
  readCare,
  readGenerations,
  readKitSerial,
  readPerson,
  RULES,
  rulesAt,
  stateKeys,
  type LockedReader,
  type Person,
} from '#consensus/ledger';
import { CATEGORIES } from '#client/clinical';
import { ClientError, errorFor, hasReason, isLedgerRefusal } from '#node/api';
import { emptyKeyring, type VaultKeyring } from '../../network/vault/vault.ts';
import type { Connection } from '../../network/connection.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import type { ProvenValues } from '../../network/ledger/proven-state.ts';
import { withWriteView } from '../../network/ledger/proven-view.ts';
import type { Submitted } from '../../network/ledger/submission.ts';
import { BoxUnlocker } from '../team-keys/box-unlocker.ts';
import { sealLockedBoxes, type LockedSealing } from '../team-keys/locked-boxes.ts';
import { TeamKeyKeeper } from '../team-keys/team-key-keeper.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { CommittedKeyring } from './committed-keyring.ts';
import { checkPlan, type DevicePlan, type GenerationSeed } from '../../network/vault/keyring-contents.ts';
import {
  readKeyLossRisk,
  refuseKeyLoss,
  type Departure,
  type DepartureOptions,
  type KeyLossRisk,
} from './departure.ts';
import type { HeldGeneration } from './generation-chain.ts';
import {
  CONFLICT_CODES,
  keyringKeys,
  SEALING_ATTEMPTS_MAX,
  UNLOADED,
  type KeyringStatus,
  type KeyStore,
  type KeyStoreContext,
  type PublishInit,
} from './key-store.ts';
import { Reconciler, type ReconciledKeyring, type RenewalStep } from './reconciler.ts';
import type { KeyFinding } from './report.ts';
import { SeedListLoader } from './seed-lists/loader.ts';
import { SeedListKeyring } from './seed-lists/seed-list-keyring.ts';
import { findSeed, isWiped, newestSeed } from './seeds.ts';
import { isUnavailable } from './stored-block.ts';

/** The maximum number of derived compartments to cache. */
const COMPARTMENTS_MAX = 20_000;

/**
 * The keys that this client holds, by patient (SCHEME 7): seeds for the patient and her custodians, writer kits for her
 * devices. They are kept in the vault. A `KeyStore` loads and seals them, and the `Reconciler` checks them before a write.
 */
export class Keyrings {
  readonly unlocker: BoxUnlocker;
  readonly teamKeyKeeper: TeamKeyKeeper;
  readonly #connection: Connection;
  /**
   * Cache of derived compartments. Each costs a scalar multiplication, and a search over years needs
   * hundreds.
   */
  readonly #compartments = new BoundedMap<string, Compartment>(COMPARTMENTS_MAX);
  readonly #seedListLoader: SeedListLoader;
  readonly #reconciler: Reconciler;
  /** Each keyring's status as of the last `load` or sealing, by hex patient id. */
  readonly #statuses = new Map<string, KeyringStatus>();
  readonly #stores = new WeakMap<VaultKeyring, KeyStore>();
  /**
   * The last load of each keyring. Loads take effect in call order, so newer keys are never replaced by older
   * ones.
   */
  readonly #loads = new WeakMap<VaultKeyring, Promise<unknown>>();
  readonly #loadedHeights = new WeakMap<VaultKeyring, number>();
  #isDevice: boolean | undefined;
  /** Whether the rules in force have `keyring.start`. */
  #canCommit = false;
  readonly #renewals = new KeyedQueue();

  constructor(connection: Connection) {
    this.#connection = connection;
    this.unlocker = new BoxUnlocker(connection);
    this.teamKeyKeeper = new TeamKeyKeeper(connection, this.unlocker.teamKeys);
    this.#seedListLoader = new SeedListLoader(connection);
    this.#reconciler = new Reconciler(connection, this.teamKeyKeeper);
  }

  status(patient: Uint8Array): KeyringStatus {
    return this.#statuses.get(toHex(patient)) ?? UNLOADED;
  }

  /** The serial of the keyring from which `kit` derives its kits, which an anchor must state (SCHEME 3). */
  kitSerial(patient: Uint8Array): number {
    return this.status(patient).serial;
  }

  /**
   * Adds a step that runs at the end of every `loadToSeal` and `startGeneration` of a client that holds
   * seeds. A step may call `loadToSeal` itself. If it fails with a `ClientError`, the write continues and the
   * next write retries the step. Anything that depends on the step must therefore be able to detect that it
   * is outstanding.
   */
  afterRenewal(step: RenewalStep): void {
    this.#reconciler.addStep(step);
  }

  /** The patient's keyring in the vault, without a network request. */
  remembered(patient: Uint8Array): VaultKeyring {
    // Every read and write of a chart goes through here, and an invalid id must not be saved in the vault.
    if (!ArrayBuffer.isView(patient) || patient.length !== 32)
      throw new ClientError('input-invalid', { what: 'patient must be an id of 32 bytes' });
    const { keyrings } = this.#connection.vault;
    // Ids are public, so compare the first byte first. That saves most comparisons on a server with many
    // patients.
    const found = keyrings.find(
      (keyring) => keyring.patient[0] === patient[0] && equalBytes(keyring.patient, patient),
    );
    if (found) return found;
    const fresh = emptyKeyring(patient);
    keyrings.push(fresh);
    return fresh;
  }

  /** Drops a patient's keys, unless some exist only here. The status is kept for any upload in progress. */
  forget(patient: Uint8Array): void {
    const { keyrings } = this.#connection.vault;
    const at = keyrings.findIndex((keyring) => keyring.isPublished && equalBytes(keyring.patient, patient));
    if (at >= 0) keyrings.splice(at, 1);
    this.#compartments.clear();
  }

  /** The state keys that `load` reads first, including those that proved a team member's access last time. */
  stateKeysOf(patient: Uint8Array): Uint8Array[] {
    const hints = this.#store(patient).accessHints;
    return [...keyringKeys(patient, this.#connection.keys.id), ...[...hints].map((name) => fromHex(name))];
  }

  /** The state keys that the last check of who holds the patient's keys needed. */
  holderKeysOf(patient: Uint8Array): Uint8Array[] | undefined {
    const hints = this.#reconciler.hints.get(this.remembered(patient));
    return hints && [...hints].map((name) => fromHex(name));
  }

  /**
   * Loads the current keyring from the ledger and merges it into the vault. It is empty if nothing was ever
   * sealed to this person.
   *
   * @param seal the key pair that it was sealed to, if that is a former one
   * @throws ClientError `record-invalid` if no box opens
   */
  async load(
    patient: Uint8Array,
    options: CallOptions = {},
    seal: SealKeyPair = this.#connection.keys.seal,
  ): Promise<VaultKeyring> {
    const ownKeyring = this.remembered(patient);
    const { state, keys } = this.#connection;
    if (equalBytes(patient, keys.id)) this.#isDevice = false;
    const self = this.#isDevice === undefined ? [stateKeys.person(keys.id)] : [];
    const wanted = [...this.stateKeysOf(patient), ...self];
    const before = this.#loads.get(ownKeyring);
    const loaded = state.read(wanted, options).then(async (proven) => {
      await before;
      // Ignore a result from the caller's cache if it is older than the last load.
      if (options.known && proven.height < (this.#loadedHeights.get(ownKeyring) ?? 0)) return;
      const role = self.length > 0 ? readPerson(proven.get, keys.id)?.role : undefined;
      if (role !== undefined) this.#isDevice = role === 'device';
      this.#canCommit = rulesAt(proven.get, proven.height + 1) >= RULES.committedGenerations;
      const status = await this.#chooseStore(ownKeyring, proven)
        .load(proven, seal, options)
        .catch((error: unknown) => this.#statusIfErased(patient, error, options));
      this.#statuses.set(toHex(patient), status);
      this.#loadedHeights.set(ownKeyring, proven.height);
    });
    this.#loads.set(
      ownKeyring,
      Promise.allSettled([before, loaded]).then(() => undefined),
    );
    await loaded;
    return ownKeyring;
  }

  /** Nodes delete an erased patient's boxes. That is final, and must not look like an outage. */
  async #statusIfErased(patient: Uint8Array, error: unknown, options: CallOptions): Promise<KeyringStatus> {
    if (!isUnavailable(error) || (await this.person(patient, options)).status !== 'revoked') throw error;
    return { ...UNLOADED, isErased: true };
  }

  /** Chooses between committed generations and seed lists. No other code makes this decision. */
  #chooseStore(ownKeyring: VaultKeyring, { get }: ProvenValues): KeyStore {
    const { patient } = ownKeyring;
    const generations = this.#isDevice ? undefined : readGenerations(get, patient);
    // Reset the keyring if the vault was cleared, or if a network restart undid the patient's first
    // generation.
    if (
      ownKeyring.committed &&
      (ownKeyring.seeds.length === 0 || (generations === undefined && ownKeyring.isPublished))
    ) {
      Object.assign(ownKeyring, emptyKeyring(patient), { committed: undefined });
      this.#stores.delete(ownKeyring);
    }
    const isNew = equalBytes(patient, this.#connection.keys.id)
      ? this.#canCommit && hasNeverHadKeys(get, patient)
      : !this.#isDevice && readCare(get, patient).enrolment !== null;
    const isCommitted = generations !== undefined || isNew;
    const present = this.#storeOf(ownKeyring);
    if (present instanceof CommittedKeyring === isCommitted) return present;
    const store = isCommitted ? this.#newCommittedStore(ownKeyring) : this.#newSeedListStore(ownKeyring);
    this.#stores.set(ownKeyring, store);
    return store;
  }

  #store(patient: Uint8Array): KeyStore {
    return this.#storeOf(this.remembered(patient));
  }

  #storeOf(ownKeyring: VaultKeyring): KeyStore {
    const store = this.#stores.get(ownKeyring) ?? this.#newSeedListStore(ownKeyring);
    this.#stores.set(ownKeyring, store);
    return store;
  }

  #newCommittedStore(ownKeyring: VaultKeyring): KeyStore {
    return new CommittedKeyring(this.#contextOf(ownKeyring), this.#seedListLoader, this.unlocker);
  }

  #newSeedListStore(ownKeyring: VaultKeyring): KeyStore {
    const successor = (): KeyStore | undefined =>
      this.#canCommit ? this.#newCommittedStore(ownKeyring) : undefined;
    return new SeedListKeyring(this.#contextOf(ownKeyring), this.#seedListLoader, successor);
  }

  #contextOf(keyring: VaultKeyring): KeyStoreContext {
    const { patient } = keyring;
    return {
      connection: this.#connection,
      keyring,
      derive: (seed, period) => this.#derive(seed, period),
      status: () => this.status(patient),
      setStatus: (status) => this.#statuses.set(toHex(patient), status),
      reload: (options) => this.load(patient, options),
    };
  }

  /** The newest committed generation that this client can open. Unlike `loadToSeal`, it repairs nothing. */
  async loadNewest(patient: Uint8Array, options: CallOptions): Promise<HeldGeneration | undefined> {
    return this.#storeOf(await this.load(patient, options)).held.at(-1);
  }

  /** One committed generation, as of the last `load`. Undefined if this client does not hold it, or has wiped its keys. */
  generation(patient: Uint8Array, serial: number): HeldGeneration | undefined {
    return this.#store(patient).held.find((one) => one.serial === serial && !isWiped(one.secret));
  }

  /** Loads the keyring, and says whether this client then holds every generation. */
  async loadsCompletely(patient: Uint8Array, options: CallOptions): Promise<boolean> {
    try {
      const { seeds } = await this.load(patient, options);
      const { serial, ledgerSerial, hasGap, isSound } = this.status(patient);
      return seeds.length > 0 && serial === ledgerSerial && isSound && !hasGap;
    } catch (error) {
      if (!(error instanceof ClientError) || error.code === 'aborted') throw error;
      return false;
    }
  }

  /** A person or device in the proven state. @throws ClientError `not-found` */
  async person(id: Uint8Array, options: CallOptions): Promise<Person> {
    const proven = await this.#connection.state.read([stateKeys.person(id)], options);
    const person = readPerson(proven.get, id);
    if (!person) throw new ClientError('not-found', { what: 'person', id: toHex(id) });
    return person;
  }

  /** Compartments of the categories and months, in every generation that is held, newest generation first. */
  compartments(patient: Uint8Array, categories: readonly string[], months: readonly string[]): Compartment[] {
    const seeds = this.remembered(patient)
      .seeds.filter(({ category }) => categories.includes(category))
      .toSorted((a, b) => b.generation - a.generation);
    return seeds.flatMap((seed) => months.map((period) => this.#derive(seed, period)));
  }

  /** The compartment with this name, or undefined if its seed is not held. */
  compartment(patient: Uint8Array, name: CompartmentName): Compartment | undefined {
    const seed = findSeed(this.remembered(patient).seeds, name);
    return seed && this.#derive(seed, name.period);
  }

  #derive({ category, generation, seed }: GenerationSeed, period: string): Compartment {
    // The seed was zeroed at sign-out, and anybody could open data sealed under it.
    if (isWiped(seed)) throw new ClientError('no-keys');
    const name = `${toHex(seed)}/${category}/${generation}/${period}`;
    const known = this.#compartments.get(name);
    if (known) return known;
    const derived = deriveCompartment(this.#connection.backend, seed, { category, generation, period });
    this.#compartments.set(name, derived);
    return derived;
  }

  /**
   * The current writer kit for a category and month. A device uses the kit that it was given; others derive
   * it from the seed.
   */
  kit(patient: Uint8Array, category: string, period: string): WriterKit {
    const { backend, keys } = this.#connection;
    const { seeds, kits } = this.remembered(patient);
    const newest = newestSeed(seeds, category);
    if (newest) return writerKit(backend, this.#derive(newest, period), keys.id, newest.generation);
    const kit = kits.find(({ name }) => name.category === category && name.period === period);
    if (!kit) throw errorFor('compartment-locked', { what: 'no writer kit for this category and month' });
    return kit;
  }

  /** Adds a fresh seed for every category that has none. */
  ensureSeeds(patient: Uint8Array, categories: readonly string[]): void {
    const ownKeyring = this.remembered(patient);
    const missing = categories.filter((category) => !newestSeed(ownKeyring.seeds, category));
    checkPlan({ categories: missing, months: [] });
    if (missing.length > 0) this.#storeOf(ownKeyring).addCategories(missing);
  }

  /**
   * Like `load`, for use before sealing anything. It runs the reconciler, so the newest keys are then safe to
   * write under.
   * @throws ClientError `no-access` until this person has confirmed the identity of a patient who started a
   * new record
   */
  async loadToSeal(patient: Uint8Array, given: CallOptions = {}): Promise<VaultKeyring> {
    const options = withWriteView(patient, given);
    const ownKeyring = await this.#renewals.run(toHex(this.remembered(patient).patient), () =>
      this.#loadAndRepair(patient, options),
    );
    if (ownKeyring.seeds.length > 0 && !this.status(patient).cannotRenew)
      await this.#reconciler.runSteps(this.#reconciled(ownKeyring), options);
    return ownKeyring;
  }

  async #loadAndRepair(patient: Uint8Array, options: CallOptions): Promise<VaultKeyring> {
    const ownKeyring = await this.load(patient, options);
    this.#requireConfirmed(patient);
    if (this.status(patient).needsFirstGeneration) this.ensureSeeds(patient, CATEGORIES);
    for (let attempt = 1; ownKeyring.seeds.length > 0; attempt += 1) {
      if (await this.#reconciler.repair(this.#reconciled(ownKeyring), options)) break;
      // Another client started a generation first. That generation can be used instead, provided that it is
      // recent enough.
      if (attempt === SEALING_ATTEMPTS_MAX) throw new ClientError('contended', { what: 'keyring' });
      await this.load(patient, options);
    }
    return ownKeyring;
  }

  /** See `Care.keyFindings`. */
  async findings(patient: Uint8Array, options: CallOptions = {}): Promise<KeyFinding[]> {
    return await this.#reconciler.report(this.#reconciled(await this.load(patient, options)), options);
  }

  /**
   * Sends the transaction that ends the access of a person or team. If that is the only holder of some of the
   * patient's keys, this client first repairs what it can.
   * @throws ClientError `last-key-holder`, see `DepartureOptions`
   */
  async depart(
    patient: Uint8Array,
    leaver: Uint8Array,
    submit: (options: CallOptions) => Promise<Submitted>,
    { allowKeyLoss, ...options }: DepartureOptions,
  ): Promise<Departure> {
    const { keys, state } = this.#connection;
    const assess = (): Promise<KeyLossRisk & { canRepair: boolean }> =>
      followState(
        state,
        (get, moment) => readKeyLossRisk(get, moment, { patient, leaver, self: keys.id }),
        options,
      );
    let risk = await assess();
    if (risk.isLastHolder && risk.canRepair) {
      await this.loadToSeal(patient, options).catch((error: unknown) => {
        if (!(error instanceof ClientError) || error.code === 'aborted') throw error;
      });
      risk = await assess();
    }
    refuseKeyLoss(risk, allowKeyLoss);
    return { ...(await submit(options)), wasLastKeyHolder: risk.isLastHolder };
  }

  #reconciled(keyring: VaultKeyring): ReconciledKeyring {
    return {
      keyring,
      store: this.#storeOf(keyring),
      status: () => this.status(keyring.patient),
      renew: (options) => this.#renew(keyring, [], options),
      reseal: (options) => this.publish(keyring.patient, { renewed: false }, options),
    };
  }

  /** Seals the newest generation to a team or the emergency service, for the transaction that makes it a reader. */
  async addLockedReader(
    patient: Uint8Array,
    { id, scope }: Pick<LockedReader, 'id' | 'scope'>,
    submit: (sealing: LockedSealing) => Promise<Submitted>,
    options: CallOptions,
  ): Promise<Submitted> {
    for (let attempt = 1; ; attempt += 1) {
      const reader = await followState(
        this.#connection.state,
        (get) => lockedReaderOf(get, id, scope),
        options,
      );
      if (reader === undefined)
        throw new ClientError('not-found', { what: 'key of the team or the network' });
      const ownKeyring = await this.loadToSeal(patient, options);
      if (equalBytes(patient, this.#connection.keys.id)) this.ensureSeeds(patient, CATEGORIES);
      if (ownKeyring.seeds.length > 0 && this.#storeOf(ownKeyring).held.length === 0)
        await this.startGeneration(patient, [], options);
      const newest = this.#storeOf(ownKeyring).held.at(-1);
      if (newest === undefined || (newest.scope === 'summary' && scope === 'full'))
        throw errorFor('keys-missing');
      try {
        return await submit(await sealLockedBoxes(this.#connection, newest, [reader], options));
      } catch (error) {
        if (attempt === SEALING_ATTEMPTS_MAX || !isLedgerRefusal(error, 'too-many-boxes', ...CONFLICT_CODES))
          throw error;
        if (isLedgerRefusal(error, 'too-many-boxes')) await this.startGeneration(patient, [], options);
      }
    }
  }

  #requireConfirmed(patient: Uint8Array): void {
    if (this.status(patient).isUnconfirmed) throw errorFor('identity-unconfirmed');
  }

  /**
   * Starts a new generation of every category, including any new `categories`, so that no older key opens
   * what is written from now on. It always covers all categories, so that its starting height determines who
   * has its keys. Call `load` first.
   */
  async startGeneration(
    patient: Uint8Array,
    categories: readonly string[] = [],
    options: CallOptions = {},
  ): Promise<Submitted> {
    const ownKeyring = this.remembered(patient);
    for (let attempt = 1; attempt <= SEALING_ATTEMPTS_MAX; attempt += 1) {
      const submitted = await this.#renew(ownKeyring, categories, options);
      if (submitted !== undefined) {
        await this.#reconciler.runSteps(this.#reconciled(ownKeyring), options);
        return submitted;
      }
      await this.load(patient, options);
    }
    throw new ClientError('contended', { what: 'keyring' });
  }

  /**
   * Returns undefined if another client changed the keyring in the meantime. No unpublished seeds remain in
   * that case.
   */
  async #renew(
    ownKeyring: VaultKeyring,
    categories: readonly string[],
    options: CallOptions,
  ): Promise<Submitted | undefined> {
    this.#requireConfirmed(ownKeyring.patient);
    try {
      return await this.#storeOf(ownKeyring).renew(categories, options);
    } catch (error) {
      if (isLedgerRefusal(error, ...CONFLICT_CODES)) return undefined;
      throw error;
    }
  }

  /** Replaces a device's plan. A device whose plan has no categories gets no more kits. */
  planDevice(patient: Uint8Array, plan: DevicePlan): void {
    this.#store(patient).planDevice(plan);
  }

  /**
   * Seals seeds to the patient's readers and kits to her devices, stores the boxes and puts their links on the ledger.
   */
  async publish(patient: Uint8Array, init: PublishInit, options: CallOptions = {}): Promise<Submitted> {
    for (let attempt = 1; ; attempt += 1) {
      if (!init.newReaders?.some((id) => equalBytes(id, patient))) this.#requireConfirmed(patient);
      try {
        return await this.#store(patient).publish(init, options);
      } catch (error) {
        if (attempt === SEALING_ATTEMPTS_MAX || !isLedgerRefusal(error, ...CONFLICT_CODES)) throw error;
        await this.load(patient, options);
      }
    }
  }

  /** Creates fresh seeds under the next serial, for a patient whose keys can no longer be opened. */
  async restart(patient: Uint8Array, options: CallOptions = {}): Promise<Submitted> {
    await this.load(patient, options).catch((error: unknown) => {
      if (!(error instanceof ClientError) || error.code !== 'record-invalid') throw error;
    });
    const { get } = await this.#connection.state.read([stateKeys.kits(patient)], options);
    this.#statuses.set(toHex(patient), { ...UNLOADED, ledgerSerial: readKitSerial(get, patient) });
    if (!this.#canCommit) this.ensureSeeds(patient, CATEGORIES);
    return await this.publish(patient, { renewed: true, isRestart: true }, options);
  }

  /**
   * Makes the caller a reader of her own record, if her account was recovered before that record had any keys. Call it
   * before she gives access, which the ledger allows only to readers.
   */
  async restartIfEmpty(patient: Uint8Array, options: CallOptions): Promise<void> {
    const { keys, state } = this.#connection;
    if (!equalBytes(patient, keys.id)) return;
    const isDue = await followState(
      state,
      (get, { timeMs }) => hasNeverHadKeys(get, patient) && needsGift(get, patient, patient, timeMs),
      options,
    );
    if (isDue) await this.restart(patient, options);
  }

  /** Makes these people readers, see `Care.giveKeys`. */
  async give(
    patient: Uint8Array,
    newReaders: readonly Uint8Array[],
    options: CallOptions = {},
  ): Promise<Submitted> {
    const ownKeyring = await this.load(patient, options);
    const isConfirming =
      this.status(patient).isUnconfirmed && newReaders.some((id) => equalBytes(id, patient));
    if (!isConfirming) {
      await this.loadToSeal(patient, options).catch((error: unknown) => {
        // A doctor who is assigned again cannot renew keys, but can hand the old ones back.
        if (!hasReason(error, 'not-a-reader')) throw error;
      });
    }
    if (equalBytes(patient, this.#connection.keys.id)) this.ensureSeeds(patient, CATEGORIES);
    if (ownKeyring.seeds.length === 0) throw errorFor('keys-missing');
    return await this.publish(patient, { renewed: false, newReaders }, options);
  }
}
