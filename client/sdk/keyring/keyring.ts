import {
  deriveCompartment,
  equalBytes,
  fromHex,
  sealKeyBox,
  toHex,
  writerKit,
  type Compartment,
  type CompartmentName,
  type SealKeyPair,
  type WriterKit,
} from '#crypto';
import {
  hasNeverHadKeys,
  KEYRING_PLACES,
  lockedReaderOf,
  readCare,
  readGenerations,
  readKitSerial,
  readPerson,
  RULES,
  rulesAt,
  stateKeys,
  type KeyringEntry,
  type LockedReader,
  type Person,
} from '#consensus/ledger';
import { CATEGORIES } from '#client/clinical';
import { ClientError, hasReason, isLedgerRefusal } from '#node/api';
import type { Connection } from '../connection.ts';
import { findSeed, isWiped, newestSeed } from './merge-seeds.ts';
import type { DevicePlan, GenerationSeed } from './contents.ts';
import type { CallOptions } from '../transport/call-options.ts';
import type { Submitted } from '../ledger/submission.ts';
import type { ProvenValues } from '../ledger/proven-state.ts';
import { emptyKeyring, type VaultKeyring } from '../account/vault.ts';
import { CommittedKeyring } from './committed-keyring.ts';
import type { HeldGeneration } from './generation-chain.ts';
import { hasEndedAccess } from './ended-access.ts';
import { keyringKeys, KeyringLoader, type KeyringStatus } from './loader.ts';
import { findFirstKeyringBox } from './recipients.ts';
import { sealKeyring } from './seal-keyring.ts';
import { snapshotOf } from '../ledger/state-snapshot.ts';
import { followState } from '../ledger/follow-state.ts';
import { BoxUnlocker } from '../teams/box-unlocker.ts';
import { sealLockedBoxes, type LockedSealing } from '../teams/locked-boxes.ts';

/** How often keys are sealed again that somebody else was faster to change. */
const ATTEMPTS_MAX = 5;
/** Derived compartments that are kept. */
const COMPARTMENTS_MAX = 20_000;
/** What the ledger says when others changed the keyring, or who is in charge, while keys were sealed. */
const CONFLICT_CODES = ['kit-serial-wrong', 'recipient-not-allowed', 'readers-changed'] as const;

interface PublishInit {
  /** Counts the kit serial up: the kits given before are superseded. */
  readonly renewed: boolean;
  /** People whom the user has chosen to make readers. Never filled by an automatic step. */
  readonly newReaders?: readonly Uint8Array[];
  /** Categories that a new generation has besides the present ones. */
  readonly categories?: readonly string[];
  /** The patient has chosen to start a new record. Never set by an automatic step. */
  readonly isRestart?: boolean;
}

/** Brings something that depends on the newest generation up to date. It must be cheap when there is nothing to do. */
type RenewalStep = (patient: Uint8Array, options: CallOptions) => Promise<void>;

const UNLOADED: KeyringStatus = {
  serial: 0,
  ledgerSerial: 0,
  isSuspect: false,
  isOwnBoxBehind: false,
  isUnconfirmed: false,
};

/**
 * The sealed keyring (SCHEME 7): seeds for the patient and her custodians, writer kits for her devices, as X-Wing
 * boxes whose links are in the proven state. Kept in the vault, refreshed when the ledger names another box.
 *
 * Under version 4 of the rules every new generation is a committed secret, see `CommittedKeyring`. Until a patient's next
 * generation, and under earlier rules, each box lists all her seeds.
 */
export class Keyrings {
  readonly unlocker: BoxUnlocker;
  readonly #connection: Connection;
  /** Derived compartments: a multiplication each, and a search over years asks for hundreds. */
  readonly #compartments = new Map<string, Compartment>();
  readonly #loader: KeyringLoader;
  /** As of the last `load` or sealing, by patient (hex). */
  readonly #statuses = new Map<string, KeyringStatus>();
  /** Keyrings of patients whose generations are committed, or whose first one will be. */
  readonly #committed = new WeakMap<VaultKeyring, CommittedKeyring>();
  /** The last load of each keyring. Loads take effect in the order of their calls, so keys never go back. */
  readonly #loads = new WeakMap<VaultKeyring, Promise<unknown>>();
  #isDevice: boolean | undefined;
  /** Whether the rules in force have `keyring.start`. */
  #canCommit = false;
  readonly #steps: RenewalStep[] = [];
  /** Patients (hex) whose steps are running. */
  readonly #stepping = new Set<string>();
  #renewed: Promise<unknown> = Promise.resolve();

  constructor(connection: Connection) {
    this.#connection = connection;
    this.unlocker = new BoxUnlocker(connection);
    this.#loader = new KeyringLoader(connection);
  }

  status(patient: Uint8Array): KeyringStatus {
    return this.#statuses.get(toHex(patient)) ?? UNLOADED;
  }

  /** What an anchor names: the serial of the keyring from which `kit` takes its kits (SCHEME 3). */
  kitSerial(patient: Uint8Array): number {
    return this.status(patient).serial;
  }

  /**
   * Adds a step that runs at the end of every `loadToSeal` and `startGeneration` of a client that holds seeds. A step may
   * call `loadToSeal` itself. If it fails with a `ClientError` the write goes on, and the next one tries again: whoever
   * depends on the step must be able to see that it is outstanding.
   */
  afterRenewal(step: RenewalStep): void {
    this.#steps.push(step);
  }

  /** What the vault holds for this patient, without asking anybody. */
  remembered(patient: Uint8Array): VaultKeyring {
    // Reads and writes of a chart all pass here, and a bad id must not be saved in the vault.
    if (!ArrayBuffer.isView(patient) || patient.length !== 32)
      throw new ClientError('input-invalid', { what: 'patient must be an id of 32 bytes' });
    const { keyrings } = this.#connection.vault;
    // Ids are public, and the first byte spares a server with many patients most of the comparisons.
    const found = keyrings.find(
      (keyring) => keyring.patient[0] === patient[0] && equalBytes(keyring.patient, patient),
    );
    if (found) return found;
    const fresh = emptyKeyring(patient);
    keyrings.push(fresh);
    return fresh;
  }

  /** Drops a patient's keys, unless some exist only here. Her status stays, for an upload that is under way. */
  forget(patient: Uint8Array): void {
    const { keyrings } = this.#connection.vault;
    const at = keyrings.findIndex((keyring) => keyring.isPublished && equalBytes(keyring.patient, patient));
    if (at >= 0) keyrings.splice(at, 1);
    this.#compartments.clear();
  }

  /** The state keys that `load` reads first, including those that proved a team member's access last time. */
  stateKeysOf(patient: Uint8Array): Uint8Array[] {
    const hints = this.#committed.get(this.remembered(patient))?.accessHints ?? [];
    return [...keyringKeys(patient, this.#connection.keys.id), ...[...hints].map((name) => fromHex(name))];
  }

  /**
   * The keyring as the ledger has it now, merged into what is remembered. Empty when nothing was ever sealed to us.
   * `seal`: the key that it was sealed to, if that is a former one.
   * @throws ClientError `record-invalid` when nothing opens
   */
  async load(
    patient: Uint8Array,
    options: CallOptions = {},
    seal: SealKeyPair = this.#connection.keys.seal,
  ): Promise<VaultKeyring> {
    const mine = this.remembered(patient);
    const { state, keys } = this.#connection;
    if (equalBytes(patient, keys.id)) this.#isDevice = false;
    const self = this.#isDevice === undefined ? [stateKeys.person(keys.id)] : [];
    const wanted = [...this.stateKeysOf(patient), ...self];
    const before = this.#loads.get(mine);
    const read = () => state.read(wanted, options);
    // An earlier load may still get a newer answer than the snapshot, which then closes.
    const loaded = (before && snapshotOf(options)?.isOpen ? before.then(read) : read()).then(
      async (proven) => {
        await before;
        const role = self.length > 0 ? readPerson(proven.get, keys.id)?.role : undefined;
        if (role !== undefined) this.#isDevice = role === 'device';
        this.#canCommit = rulesAt(proven.get, proven.height + 1) >= RULES.committedGenerations;
        this.#statuses.set(toHex(patient), await this.#merge(mine, proven, seal, options));
      },
    );
    this.#loads.set(
      mine,
      Promise.allSettled([before, loaded]).then(() => undefined),
    );
    await loaded;
    return mine;
  }

  async #merge(
    mine: VaultKeyring,
    proven: ProvenValues,
    seal: SealKeyPair,
    options: CallOptions,
  ): Promise<KeyringStatus> {
    const { patient } = mine;
    const generations = this.#isDevice ? undefined : readGenerations(proven.get, patient);
    // The vault was emptied, or a restart of the network took her first generation back.
    if (mine.committed && (mine.seeds.length === 0 || (generations === undefined && mine.isPublished))) {
      Object.assign(mine, emptyKeyring(patient), { committed: undefined });
      this.#committed.delete(mine);
    }
    const { card, enrolment } = readCare(proven.get, patient);
    const isNew = equalBytes(patient, this.#connection.keys.id)
      ? this.#canCommit && hasNeverHadKeys(proven.get, patient)
      : enrolment !== null;
    // A card needs a committed generation, so the next writer starts one.
    const isSuspect = card !== null || enrolment !== null;
    if (generations === undefined && !isNew) {
      this.#committed.delete(mine);
      const status = await this.#loader.load(mine, proven, seal, options);
      return { ...status, isSuspect: status.isSuspect || isSuspect };
    }
    const committed = this.#committedOf(mine);
    this.#committed.set(mine, committed);
    return generations
      ? await committed.load(proven, generations, seal, options)
      : { ...UNLOADED, isSuspect };
  }

  #committedOf(mine: VaultKeyring): CommittedKeyring {
    return (
      this.#committed.get(mine) ?? new CommittedKeyring(this.#connection, this.#loader, this.unlocker, mine)
    );
  }

  /** The newest committed generation that this client can open. Unlike `loadToSeal`, it repairs nothing. */
  async loadNewest(patient: Uint8Array, options: CallOptions): Promise<HeldGeneration | undefined> {
    return this.#committed.get(await this.load(patient, options))?.newest;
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

  /** The one of this name; undefined without a seed for it. */
  compartment(patient: Uint8Array, name: CompartmentName): Compartment | undefined {
    const seed = findSeed(this.remembered(patient).seeds, name);
    return seed && this.#derive(seed, name.period);
  }

  #derive({ category, generation, seed }: GenerationSeed, period: string): Compartment {
    // Overwritten when a session ended: what were sealed under it, anybody could open.
    if (isWiped(seed)) throw new ClientError('no-keys');
    const name = `${toHex(seed)}/${category}/${generation}/${period}`;
    const known = this.#compartments.get(name);
    if (known) return known;
    const derived = deriveCompartment(this.#connection.backend, seed, { category, generation, period });
    if (this.#compartments.size >= COMPARTMENTS_MAX) this.#compartments.clear();
    this.#compartments.set(name, derived);
    return derived;
  }

  /** The kit with which this client writes into a category and month now: its own as a device, else derived. */
  kit(patient: Uint8Array, category: string, period: string): WriterKit {
    const { backend, keys } = this.#connection;
    const { seeds, kits } = this.remembered(patient);
    const newest = newestSeed(seeds, category);
    if (newest) return writerKit(backend, this.#derive(newest, period), keys.id, newest.generation);
    const kit = kits.find(({ name }) => name.category === category && name.period === period);
    if (!kit) throw new ClientError('no-access', { what: 'no writer kit for this category and month' });
    return kit;
  }

  /** Adds a fresh seed for every category that has none. */
  ensureSeeds(patient: Uint8Array, categories: readonly string[]): void {
    const mine = this.remembered(patient);
    const missing = categories.filter((category) => !newestSeed(mine.seeds, category));
    const committed = this.#committed.get(mine);
    if (committed && missing.length > 0) return committed.addCategories(missing);
    for (const category of missing) {
      const seed = { category, generation: 0, seed: this.#connection.backend.random(32) };
      this.#loader.drawn.add(seed);
      mine.seeds.push(seed);
      mine.isPublished = false;
    }
  }

  /**
   * As `load`, before anything is sealed: a new generation starts when somebody's access has ended since the last began,
   * or when the newest keys are suspect or missing. Whoever seals next does it, once for all that ended.
   * @throws ClientError `no-access` until this person has confirmed a patient who began anew
   */
  async loadToSeal(patient: Uint8Array, options: CallOptions = {}): Promise<VaultKeyring> {
    const renewed = this.#renewed.then(() => this.#loadToSeal(patient, options));
    this.#renewed = renewed.catch(() => undefined);
    const mine = await renewed;
    if (mine.seeds.length > 0 && !this.status(patient).cannotRenew) await this.#runSteps(patient, options);
    return mine;
  }

  async #loadToSeal(patient: Uint8Array, options: CallOptions): Promise<VaultKeyring> {
    const mine = await this.load(patient, options);
    this.#requireConfirmed(patient);
    if (this.#committed.get(mine)?.isOnLedger === false && this.status(patient).isSuspect)
      this.ensureSeeds(patient, CATEGORIES);
    for (let attempt = 1; mine.seeds.length > 0 && !(await this.#makeSafe(mine, options)); attempt += 1) {
      // Another client was faster: its generation is as good, if it began late enough.
      if (attempt === ATTEMPTS_MAX) throw new ClientError('contended', { what: 'keyring' });
      await this.load(patient, options);
    }
    // The patient keeps her own copy of what others started, so that her next sign-in need not look through the blocks.
    const { isOwnBoxBehind, cannotRenew } = this.status(patient);
    if (!cannotRenew && (isOwnBoxBehind || (await this.#committed.get(mine)?.needsResealing(options))))
      await this.publish(patient, { renewed: false }, options);
    return mine;
  }

  /** Starts a generation if the newest is stale, or else adds the locked boxes that it lacks. False after a conflict. */
  async #makeSafe(mine: VaultKeyring, options: CallOptions): Promise<boolean> {
    const { patient } = mine;
    const { isSuspect, serial, ledgerSerial, cannotRenew = false } = this.status(patient);
    const renew = async (): Promise<boolean> =>
      cannotRenew || (await this.#renew(mine, [], options)) !== undefined;
    if ((isSuspect && !cannotRenew) || serial < ledgerSerial) return await renew();
    const committed = this.#committed.get(mine);
    const {
      isStale = false,
      missing = [],
      requesters = [],
    } = (await committed?.auditLockedBoxes(options)) ?? {};
    try {
      if (!cannotRenew && (isStale || (await hasEndedAccess(this.#connection, patient, requesters, options))))
        return await renew();
    } catch (error) {
      // The teams' daily limit must not stop a ward from writing.
      if (!isLedgerRefusal(error, 'too-many-generations')) throw error;
    }
    if (committed?.newest === undefined || missing.length === 0) return true;
    try {
      const sealing = await sealLockedBoxes(this.#connection, committed.newest, missing, options);
      await this.#connection.submission.submit('keyring.seal', sealing, options);
      return true;
    } catch (error) {
      if (isLedgerRefusal(error, 'too-many-boxes')) return await renew();
      if (isLedgerRefusal(error, ...CONFLICT_CODES)) return false;
      throw error;
    }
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
      const mine = await this.loadToSeal(patient, options);
      if (equalBytes(patient, this.#connection.keys.id)) this.ensureSeeds(patient, CATEGORIES);
      if (mine.seeds.length > 0 && !this.#committed.get(mine)?.isOnLedger)
        await this.startGeneration(patient, [], options);
      const newest = this.#committed.get(mine)?.newest;
      if (newest === undefined || (newest.scope === 'summary' && scope === 'full'))
        throw new ClientError('no-access', { what: 'no seeds of this patient' });
      try {
        return await submit(await sealLockedBoxes(this.#connection, newest, [reader], options));
      } catch (error) {
        if (attempt === ATTEMPTS_MAX || !isLedgerRefusal(error, 'too-many-boxes', ...CONFLICT_CODES))
          throw error;
        if (isLedgerRefusal(error, 'too-many-boxes')) await this.startGeneration(patient, [], options);
      }
    }
  }

  /** Gives the patient a box of her own for the generation that her card unlocks, which makes her a reader. */
  async keepUnlocked(options: CallOptions): Promise<Submitted> {
    const { backend, blocks, keys, submission } = this.#connection;
    const { id: patient } = keys;
    const newest = this.#committed.get(await this.load(patient, options))?.newest;
    if (newest === undefined) throw new ClientError('no-access', { what: 'no seeds of this patient' });
    const box = await blocks.putRaw(
      sealKeyBox(backend, newest, { id: patient, seal: keys.seal.publicKey }),
      options,
    );
    return await submission.submit(
      'keyring.give',
      { patient, recipient: patient, recipientKey: keys.sign.publicKey, box, kitSerial: newest.serial },
      options,
    );
  }

  #requireConfirmed(patient: Uint8Array): void {
    if (this.status(patient).isUnconfirmed)
      throw new ClientError('no-access', { what: 'identity not confirmed' });
  }

  async #runSteps(patient: Uint8Array, options: CallOptions): Promise<void> {
    const name = toHex(patient);
    if (this.#stepping.has(name)) return;
    this.#stepping.add(name);
    try {
      // A generation that began meanwhile found the steps running, and left them to this call.
      for (
        let serial = -1, round = 0;
        serial !== this.kitSerial(patient) && round < ATTEMPTS_MAX;
        round += 1
      ) {
        serial = this.kitSerial(patient);
        for (const step of this.#steps) {
          await step(patient, options).catch((error: unknown) => {
            if (!(error instanceof ClientError) || error.code === 'aborted') throw error;
          });
        }
      }
    } finally {
      this.#stepping.delete(name);
    }
  }

  /**
   * A new generation of every category, of `categories` too if they are new: what is written from now on is out of reach
   * of every older key. Always of all, so that the height at which it began tells who has its keys. `load` comes first.
   */
  async startGeneration(
    patient: Uint8Array,
    categories: readonly string[] = [],
    options: CallOptions = {},
  ): Promise<Submitted> {
    const mine = this.remembered(patient);
    for (let attempt = 1; attempt <= ATTEMPTS_MAX; attempt += 1) {
      const submitted = await this.#renew(mine, categories, options);
      if (submitted !== undefined) {
        await this.#runSteps(patient, options);
        return submitted;
      }
      await this.load(patient, options);
    }
    throw new ClientError('contended', { what: 'keyring' });
  }

  /** Undefined when somebody else has changed the keyring meanwhile; nothing is known here then that is not there. */
  async #renew(
    mine: VaultKeyring,
    categories: readonly string[],
    options: CallOptions,
  ): Promise<Submitted | undefined> {
    try {
      return this.#startsCommitted(mine)
        ? await this.#seal(mine, { renewed: true, categories }, options)
        : await this.#renewSeeds(mine, categories, options);
    } catch (error) {
      if (isLedgerRefusal(error, ...CONFLICT_CODES)) return undefined;
      throw error;
    }
  }

  /** Draws a seed for each category, as rules before version 4 require. */
  async #renewSeeds(
    mine: VaultKeyring,
    categories: readonly string[],
    options: CallOptions,
  ): Promise<Submitted | undefined> {
    this.#requireConfirmed(mine.patient);
    const all = new Set([...mine.seeds.map(({ category }) => category), ...categories]);
    const { serial, ledgerSerial } = this.status(mine.patient);
    // Numbers of generations that this client was not given are taken.
    const step = 1 + ledgerSerial - serial;
    const seeds = [...all].map((category) => ({
      category,
      generation: (newestSeed(mine.seeds, category)?.generation ?? -step) + step,
      seed: this.#connection.backend.random(32),
    }));
    const submitted = await this.#sealSeeds(
      { ...mine, seeds: [...mine.seeds, ...seeds] },
      { renewed: true },
      options,
    );
    const first = await findFirstKeyringBox(
      this.#connection,
      mine.patient,
      this.kitSerial(mine.patient),
      options,
    );
    if (first !== undefined && !mine.boxes.includes(first.box.toString()))
      return await this.#follow(mine, first, options);
    mine.seeds = [...mine.seeds, ...seeds];
    return submitted;
  }

  /** Takes over the generation that was there first, and seals that where one's own was written over it. */
  async #follow(
    mine: VaultKeyring,
    first: KeyringEntry,
    options: CallOptions,
  ): Promise<Submitted | undefined> {
    const taken = await this.#loader.take(mine, first, this.#connection.keys.seal, options);
    if (taken instanceof ClientError) return undefined;
    return await this.publish(mine.patient, { renewed: false }, options);
  }

  /** Replaces what a device is given kits for. No categories: it gets none any more. */
  planDevice(patient: Uint8Array, plan: DevicePlan): void {
    const mine = this.remembered(patient);
    const committed = this.#committed.get(mine);
    if (committed) return committed.planDevice(plan);
    const others = mine.devices.filter(({ device }) => !equalBytes(device, plan.device));
    mine.devices = plan.categories.length === 0 ? others : [...others, plan];
    mine.isPublished = false;
  }

  /**
   * Seals seeds to the patient's readers and kits to her devices, stores the boxes and puts their links on the ledger.
   */
  async publish(patient: Uint8Array, init: PublishInit, options: CallOptions = {}): Promise<Submitted> {
    for (let attempt = 1; ; attempt += 1) {
      try {
        return await this.#seal(this.remembered(patient), init, options);
      } catch (error) {
        if (attempt === ATTEMPTS_MAX || !isLedgerRefusal(error, ...CONFLICT_CODES)) throw error;
        await this.load(patient, options);
      }
    }
  }

  /** Draws seeds for a patient of whose keys nothing opens any more, under the next serial. */
  async restart(patient: Uint8Array, options: CallOptions = {}): Promise<Submitted> {
    await this.load(patient, options).catch((error: unknown) => {
      if (!(error instanceof ClientError) || error.code !== 'record-invalid') throw error;
    });
    const { get } = await this.#connection.state.read([stateKeys.kits(patient)], options);
    this.#statuses.set(toHex(patient), { ...UNLOADED, ledgerSerial: readKitSerial(get, patient) });
    if (!this.#canCommit) this.ensureSeeds(patient, CATEGORIES);
    return await this.publish(patient, { renewed: true, isRestart: true }, options);
  }

  /** Makes these people readers, see `Care.giveKeys`. */
  async give(
    patient: Uint8Array,
    newReaders: readonly Uint8Array[],
    options: CallOptions = {},
  ): Promise<Submitted> {
    const mine = await this.load(patient, options);
    const isConfirming =
      this.status(patient).isUnconfirmed && newReaders.some((id) => equalBytes(id, patient));
    if (!isConfirming) {
      await this.loadToSeal(patient, options).catch((error: unknown) => {
        // A doctor who is assigned again cannot renew keys, but can hand the old ones back.
        if (!hasReason(error, 'not-a-reader')) throw error;
      });
    }
    if (equalBytes(patient, this.#connection.keys.id)) this.ensureSeeds(patient, CATEGORIES);
    if (mine.seeds.length === 0) throw new ClientError('no-access', { what: 'no seeds of this patient' });
    return await this.publish(patient, { renewed: false, newReaders }, options);
  }

  async #seal(mine: VaultKeyring, init: PublishInit, options: CallOptions): Promise<Submitted> {
    const { renewed, newReaders = [], categories = [], isRestart = false } = init;
    const { patient } = mine;
    if (!newReaders.some((id) => equalBytes(id, patient))) this.#requireConfirmed(patient);
    if (!(renewed ? this.#startsCommitted(mine) : this.#committed.has(mine)))
      return await this.#sealSeeds(mine, init, options);
    const committed = this.#committedOf(mine);
    const isFirst = this.#committed.has(mine) && !committed.isOnLedger;
    const { ledgerSerial } = this.status(patient);
    const sealing = {
      kitSerial: renewed && !isFirst ? ledgerSerial + 1 : ledgerSerial,
      derive: (seed: GenerationSeed, period: string): Compartment => this.#derive(seed, period),
      newReaders,
      isRestart,
    };
    const submitted = await (renewed || isFirst
      ? committed.start(sealing, categories, options)
      : committed.reseal(sealing, options));
    await this.load(patient, options);
    return submitted;
  }

  /** Whether the next generation is a committed one. Its number must be above that of every earlier seed. */
  #startsCommitted(mine: VaultKeyring): boolean {
    const { ledgerSerial } = this.status(mine.patient);
    return this.#canCommit && mine.seeds.every(({ generation }) => generation <= ledgerSerial);
  }

  async #sealSeeds(contents: VaultKeyring, init: PublishInit, options: CallOptions): Promise<Submitted> {
    const { renewed, newReaders = [], isRestart = false } = init;
    const { patient } = contents;
    const { serial, ledgerSerial } = this.status(patient);
    const kitSerial = renewed ? ledgerSerial + 1 : ledgerSerial;
    // Keys from an earlier assignment are handed back under the serial that they belong to.
    const giftSerial = renewed ? kitSerial : serial;
    const derive = (seed: GenerationSeed, period: string): Compartment => this.#derive(seed, period);
    const { submitted, own } = await sealKeyring(
      this.#connection,
      { contents, kitSerial, giftSerial, derive, newReaders, isRestart },
      options,
    );
    const mine = this.remembered(patient);
    if (own) mine.boxes = [...mine.boxes.slice(1 - KEYRING_PLACES.length), own.toString()];
    const isSuspect = !renewed && this.status(patient).isSuspect;
    if (own)
      this.#statuses.set(toHex(patient), {
        ...UNLOADED,
        serial: kitSerial,
        ledgerSerial: kitSerial,
        isSuspect,
      });
    mine.isPublished = true;
    return submitted;
  }
}
