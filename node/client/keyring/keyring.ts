import { deriveCompartment, equalBytes, toHex, writerKit } from '#crypto';
import type { Compartment, CompartmentName, SealKeyPair, WriterKit } from '#crypto';
import {
  inChargeKeys,
  inChargeOf,
  KEYRING_PLACES,
  readKeyring,
  readKitSerial,
  readPerson,
  readSignKeysAt,
  stateKeys,
} from '#consensus/ledger';
import type { KeyringEntry, Person } from '#consensus/ledger';
import { CATEGORIES } from '#node/records';
import { ClientError, isLedgerRefusal } from '../wire/client-error.ts';
import type { Connection } from '../wire/connection.ts';
import { isNewest, isWiped, merged, newestSeed, requireRoom, seedOf } from './keyring-merging.ts';
import { openKeyring, SHUT } from './keyring-box.ts';
import type { DevicePlan, KeyringContents, Seed } from './keyring-contents.ts';
import type { CallOptions } from '../wire/deadline.ts';
import type { Submitted } from '../wire/submission.ts';
import type { VaultKeyring } from '../account/vault.ts';
import { hasEndedAccess } from './ended-access.ts';
import { firstBoxOf } from './keyring-recipients.ts';
import { sealContents } from './keyring-sealing.ts';

/** How often keys are sealed again that somebody else was faster to change. */
const ATTEMPTS_MAX = 5;
/** Derived compartments that are kept. */
const COMPARTMENTS_MAX = 20_000;
/** What the ledger says when others changed the keyring, or who is in charge, while keys were sealed. */
const OVERTAKEN = ['kit-serial-wrong', 'recipient-not-allowed'] as const;

interface PublishInit {
  /** Counts the kit serial up: the kits given before are superseded. */
  readonly renewed: boolean;
  /** People whom the user has chosen to make readers. Never filled by an automatic step. */
  readonly newReaders?: readonly Uint8Array[];
}

/** What a box brought, and whether who sealed it is in charge now: others' keys are good for reading alone. */
interface Taken {
  readonly contents: KeyringContents;
  readonly isTrusted: boolean;
}

/**
 * The sealed keyring (SCHEME 7): seeds for the patient and her custodians, writer kits for her devices, as X-Wing
 * boxes whose links are in the proven state. Kept in the vault, refreshed when the ledger names another box.
 */
export class Keyrings {
  readonly #connection: Connection;
  /** Derived compartments: a multiplication each, and a search over years asks for hundreds. */
  readonly #compartments = new Map<string, Compartment>();
  /** Serial of the entry that was loaded last, by patient. */
  readonly #serials = new Map<string, number>();
  /** The serial of the ledger as `load` has seen it: what is sealed then replaces nothing that came since. */
  readonly #loaded = new Map<string, number>();
  /** Kits that a device found in each box, by its link. */
  readonly #kits = new Map<string, WriterKit[]>();
  /** Patients of whom somebody who is not in charge brought the newest keys, as hex. */
  readonly #planted = new Set<string>();
  #renewed: Promise<unknown> = Promise.resolve();

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** What an anchor names: the serial of the keyring from which `kit` takes its kits (SCHEME 3). */
  kitSerial(patient: Uint8Array): number {
    return this.#serials.get(toHex(patient)) ?? 0;
  }

  /** What the vault holds for this patient, without asking anybody. */
  remembered(patient: Uint8Array): VaultKeyring {
    const { keyrings } = this.#connection.vault;
    const found = keyrings.find((keyring) => equalBytes(keyring.patient, patient));
    if (found) return found;
    const fresh: VaultKeyring = {
      patient: Uint8Array.from(patient),
      boxes: [],
      seeds: [],
      kits: [],
      devices: [],
      isPublished: true,
    };
    keyrings.push(fresh);
    return fresh;
  }

  /**
   * The keyring as the ledger has it now, merged into what is remembered. Empty when nothing was ever sealed to us.
   * `seal`: the key that it was sealed to, if that is a former one.
   *
   * What somebody in charge sealed to others is worth a look and no more: a box that does not open, or contradicts what
   * is known, is left aside when another place has one that does.
   * @throws ClientError `record-invalid` when nothing opens, or a box contradicts what is known
   */
  async load(
    patient: Uint8Array,
    options: CallOptions = {},
    seal: SealKeyPair = this.#connection.keys.seal,
  ): Promise<VaultKeyring> {
    const { state, keys, genesis } = this.#connection;
    const name = toHex(patient);
    const mine = this.remembered(patient);
    const isPatient = equalBytes(patient, keys.id);
    const places = KEYRING_PLACES.map((place) => stateKeys.keyring(patient, keys.id, place));
    const proven = await state.read([...places, stateKeys.kits(patient), ...inChargeKeys(patient)], options);
    const inCharge = inChargeOf(proven.get, patient, proven.header?.time ?? genesis.timeMs);
    const seen: KeyringEntry[] = [];
    let fault: ClientError | undefined;
    this.#planted.delete(name);
    this.#loaded.set(name, readKitSerial(proven.get, patient));
    for (const place of KEYRING_PLACES) {
      const entry = readKeyring(proven.get, patient, keys.id, place);
      if (entry === undefined) continue;
      const link = entry.box.toString();
      const isKnown = seal === keys.seal && mine.boxes.includes(link);
      if (isKnown && (mine.seeds.length > 0 || this.#kits.has(link))) {
        seen.push(entry);
        continue;
      }
      const taken = await this.#take(mine, entry, { seal, inCharge }, options);
      if (taken instanceof ClientError) {
        if (taken.facts['what'] !== SHUT && place !== 'custodian') throw taken;
        if (isPatient && place === 'custodian') seen.push(entry);
        else fault ??= taken;
      } else if (!taken.isTrusted && isNewest(mine.seeds, taken.contents.seeds)) {
        // Not remembered: it is looked at again until a newer generation is there.
        this.#planted.add(name);
      } else seen.push(entry);
    }
    if (seen.length === 0 && fault !== undefined && !this.#planted.has(name)) throw fault;
    this.#serials.set(name, Math.max(0, ...seen.map(({ kitSerial }) => kitSerial ?? 0)));
    mine.boxes = seen.map(({ box }) => box.toString());
    mine.kits = this.#newestKits(seen, inCharge);
    return mine;
  }

  /**
   * A device writes with the kits of one box: the newest of the patient or of somebody who is in charge now. What others
   * gave it would lead its readings past her.
   */
  #newestKits(seen: readonly KeyringEntry[], inCharge: readonly Uint8Array[]): WriterKit[] {
    const [newest] = seen
      .filter(({ by }) => inCharge.some((id) => equalBytes(id, by)))
      .toSorted((a, b) => b.height - a.height);
    return (newest && this.#kits.get(newest.box.toString())) ?? [];
  }

  /** Opens an entry and merges it into `mine`; gives what is wrong with it, and then nothing was merged. */
  async #take(
    mine: VaultKeyring,
    entry: KeyringEntry,
    { seal, inCharge }: { seal: SealKeyPair; inCharge: readonly Uint8Array[] },
    options: CallOptions,
  ): Promise<Taken | ClientError> {
    const { state, keys } = this.#connection;
    const { patient } = mine;
    // Whoever sealed it may have other keys by now: what counts is the one of the entry's block.
    const sender = await state.read([stateKeys.person(entry.by), stateKeys.keyHistory(entry.by)], options);
    const signKeys = readSignKeysAt(sender.get, entry.by, entry.height);
    const isTrusted =
      inCharge.some((id) => equalBytes(id, entry.by)) &&
      readPerson(sender.get, entry.by)?.status === 'active';
    try {
      const contents = await openKeyring(this.#connection, entry, seal, { patient, signKeys }, options);
      if (!equalBytes(contents.patient, patient))
        throw new ClientError('record-invalid', { what: 'keyring' });
      const next = merged(mine, contents);
      if (![keys.id, patient].some((id) => equalBytes(entry.by, id))) requireRoom(next);
      Object.assign(mine, next);
      const kits = contents.kits.filter(({ writer }) => equalBytes(writer, keys.id));
      this.#kits.set(entry.box.toString(), kits);
      return { contents, isTrusted };
    } catch (error) {
      if (error instanceof ClientError && error.code === 'record-invalid') return error;
      throw error;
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

  /** The one of this name; undefined without a seed for it. */
  compartment(patient: Uint8Array, name: CompartmentName): Compartment | undefined {
    const seed = seedOf(this.remembered(patient).seeds, name);
    return seed && this.#derive(seed, name.period);
  }

  #derive({ category, generation, seed }: Seed, period: string): Compartment {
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
    for (const category of missing) {
      mine.seeds.push({ category, generation: 0, seed: this.#connection.backend.random(32) });
      mine.isPublished = false;
    }
  }

  /**
   * As `load`, before anything is sealed: a new generation starts when somebody's access has ended since the last began,
   * or when the newest keys came from one who is not in charge. Whoever seals next does it, once for all that ended.
   */
  loadToSeal(patient: Uint8Array, options: CallOptions = {}): Promise<VaultKeyring> {
    const mine = this.#renewed.then(() => this.#loadToSeal(patient, options));
    this.#renewed = mine.catch(() => undefined);
    return mine;
  }

  async #loadToSeal(patient: Uint8Array, options: CallOptions): Promise<VaultKeyring> {
    const mine = await this.load(patient, options);
    for (let attempt = 1; mine.seeds.length > 0; attempt += 1) {
      const isPlanted = this.#planted.has(toHex(patient));
      if (!isPlanted && !(await hasEndedAccess(this.#connection, patient, options))) break;
      if ((await this.#renew(mine, [], options)) !== undefined) break;
      // Another client was faster: its generation is as good, if it began late enough.
      if (attempt === ATTEMPTS_MAX) throw new ClientError('contended', { what: 'keyring' });
      await this.load(patient, options);
    }
    return mine;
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
      if (submitted !== undefined) return submitted;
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
    const all = new Set([...mine.seeds.map(({ category }) => category), ...categories]);
    const seeds = [...all].map((category) => ({
      category,
      generation: (newestSeed(mine.seeds, category)?.generation ?? -1) + 1,
      seed: this.#connection.backend.random(32),
    }));
    try {
      const submitted = await this.#seal(
        { ...mine, seeds: [...mine.seeds, ...seeds] },
        { renewed: true },
        options,
      );
      const first = await firstBoxOf(this.#connection, mine.patient, this.#serialOf(mine.patient), options);
      if (first !== undefined && !mine.boxes.includes(first.box.toString()))
        return await this.#follow(mine, first, options);
      mine.seeds = [...mine.seeds, ...seeds];
      this.#planted.delete(toHex(mine.patient));
      return submitted;
    } catch (error) {
      if (isLedgerRefusal(error, ...OVERTAKEN)) return undefined;
      throw error;
    }
  }

  #serialOf(patient: Uint8Array): number {
    return this.#loaded.get(toHex(patient)) ?? 0;
  }

  /** Takes over the generation that was there first, and seals that where one's own was written over it. */
  async #follow(
    mine: VaultKeyring,
    first: KeyringEntry,
    options: CallOptions,
  ): Promise<Submitted | undefined> {
    const taken = await this.#take(mine, first, { seal: this.#connection.keys.seal, inCharge: [] }, options);
    if (taken instanceof ClientError) return undefined;
    return await this.publish(mine.patient, { renewed: false }, options);
  }

  /** Replaces what a device is given kits for. No categories: it gets none any more. */
  planDevice(patient: Uint8Array, plan: DevicePlan): void {
    const mine = this.remembered(patient);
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
        if (attempt === ATTEMPTS_MAX || !isLedgerRefusal(error, ...OVERTAKEN)) throw error;
        await this.load(patient, options);
      }
    }
  }

  /** Makes these people readers, see `Care.giveKeys`. */
  async give(
    patient: Uint8Array,
    newReaders: readonly Uint8Array[],
    options: CallOptions = {},
  ): Promise<Submitted> {
    const mine = await this.load(patient, options);
    if (equalBytes(patient, this.#connection.keys.id)) this.ensureSeeds(patient, CATEGORIES);
    if (mine.seeds.length === 0) throw new ClientError('no-access', { what: 'no seeds of this patient' });
    return await this.publish(patient, { renewed: false, newReaders }, options);
  }

  async #seal(contents: VaultKeyring, init: PublishInit, options: CallOptions): Promise<Submitted> {
    const { renewed, newReaders = [] } = init;
    const { patient } = contents;
    const kitSerial = this.#serialOf(patient) + (renewed ? 1 : 0);
    const derive = (seed: Seed, period: string): Compartment => this.#derive(seed, period);
    const { submitted, own } = await sealContents(
      this.#connection,
      { contents, kitSerial, derive, newReaders },
      options,
    );
    const mine = this.remembered(patient);
    if (own) mine.boxes = [...mine.boxes.slice(1 - KEYRING_PLACES.length), own.toString()];
    this.#serials.set(toHex(patient), kitSerial);
    this.#loaded.set(toHex(patient), kitSerial);
    mine.isPublished = true;
    return submitted;
  }
}
