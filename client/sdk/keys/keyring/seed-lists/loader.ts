/**
 * Loads the boxes that list their contents: a device's writer kits, and a person's seeds from before the
 * patient's first committed generation. It also checks whether they are safe to write with.
 */
import { equalBytes, type SealKeyPair, type WriterKit } from '#crypto';
import {
  inChargeOf,
  KEYRING_PLACES,
  readGenerations,
  readKeyring,
  readKitSerial,
  readPerson,
  readRestartHeight,
  readSignKeysAt,
  STATE,
  stateKeys,
  type KeyringEntry,
  type KeyringPlace,
} from '#consensus/ledger';
import type { VaultKeyring } from '../../../network/vault/vault.ts';
import { ClientError } from '#node/api';
import { uniqueBy } from '../../../network/collections.ts';
import type { Connection } from '../../../network/connection.ts';
import { followState } from '../../../network/ledger/follow-state.ts';
import type { ProvenValues } from '../../../network/ledger/proven-state.ts';
import type { CallOptions } from '../../../network/transport/call-options.ts';
import { openKeyring } from '../open-keyring.ts';
import type { GenerationSeed } from '../../../network/vault/keyring-contents.ts';
import type { KeyringStatus } from '../key-store.ts';
import { isIdentityUnconfirmed } from '../recipients.ts';
import { FOREIGN_GENERATIONS_MAX } from '../seeds.ts';
import { findFirstUpdate } from './first-update.ts';
import { assertSeedCapacity, hasNewestSeeds, mergeSeeds } from './merge-seeds.ts';

interface BoxSource extends ProvenValues {
  readonly entriesIn: (place: KeyringPlace) => (KeyringEntry | undefined)[];
}

/** A box whose contents are in the vault. */
interface AcceptedBox {
  readonly entry: KeyringEntry;
  /** Absent when the box was opened by an earlier call. */
  readonly opened?: { readonly seeds: readonly GenerationSeed[]; readonly isSenderActive: boolean };
}

const linkOf = ({ box }: KeyringEntry): string => box.toString();
const serialOf = (accepted: readonly AcceptedBox[]): number =>
  Math.max(0, ...accepted.map(({ entry }) => entry.kitSerial ?? 0));

export class SeedListLoader {
  readonly #connection: Connection;
  /** Kits that a device found in each box, by its link. */
  readonly #kits = new Map<string, WriterKit[]>();
  /** Seeds that this client generated itself. */
  readonly drawn = new WeakSet<GenerationSeed>();

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /**
   * Merges the boxes in the current state into `keyring`. Another custodian's unusable box is ignored as long
   * as another place has one that opens.
   * @throws ClientError `record-invalid` when no box opens
   */
  async load(
    keyring: VaultKeyring,
    proven: ProvenValues,
    seal: SealKeyPair,
    options: CallOptions,
  ): Promise<KeyringStatus> {
    const entriesIn = (place: KeyringPlace): (KeyringEntry | undefined)[] => [
      readKeyring(proven.get, keyring.patient, this.#connection.keys.id, place),
    ];
    return await this.#load(keyring, { ...proven, entriesIn }, seal, options);
  }

  /** As `load`, for the boxes from before the first committed generation. Returns their newest serial. */
  async loadEarlier(
    keyring: VaultKeyring,
    proven: ProvenValues,
    seal: SealKeyPair,
    options: CallOptions,
  ): Promise<number> {
    const firstSerial = readGenerations(proven.get, keyring.patient)?.firstSerial ?? 0;
    const entriesIn = (place: KeyringPlace): (KeyringEntry | undefined)[] =>
      [STATE.earlierKeyring, STATE.keyring]
        .map(({ read }) => read(proven.get, keyring.patient, this.#connection.keys.id, place))
        .filter((entry) => (entry?.kitSerial ?? 0) < firstSerial);
    return (await this.#load(keyring, { ...proven, entriesIn }, seal, options)).serial;
  }

  async #load(
    keyring: VaultKeyring,
    { entriesIn, ...proven }: BoxSource,
    seal: SealKeyPair,
    options: CallOptions,
  ): Promise<KeyringStatus> {
    const { keys, state } = this.#connection;
    const { get } = proven;
    const { patient } = keyring;
    const isPatient = equalBytes(patient, keys.id);
    const inCharge = await followState(state, (more, { timeMs }) => inChargeOf(more, patient, timeMs), {
      ...options,
      from: proven,
    });
    const isByInCharge = ({ by }: KeyringEntry): boolean => inCharge.some((id) => equalBytes(id, by));
    const [ledgerSerial, restartHeight] = [readKitSerial(get, patient), readRestartHeight(get, patient)];
    const boxes = KEYRING_PLACES.flatMap((place) =>
      entriesIn(place).flatMap((entry) => (entry && entry.height >= restartHeight ? { place, entry } : [])),
    );
    const through = (readGenerations(get, patient)?.firstSerial ?? ledgerSerial + 1) - 1;
    const isKnown = (entry: KeyringEntry): boolean =>
      seal === keys.seal &&
      keyring.boxes.includes(linkOf(entry)) &&
      (keyring.seeds.length > 0 || this.#kits.has(linkOf(entry)));
    // Discard seeds from before a key restart, because their names collide with those of the new seeds.
    if (restartHeight > 0 && boxes.length > 0 && !boxes.some(({ entry }) => isKnown(entry)))
      keyring.seeds = [];

    const accepted: AcceptedBox[] = [];
    let fault: ClientError | undefined;
    for (const { place, entry } of boxes) {
      if (isKnown(entry)) {
        accepted.push({ entry });
        continue;
      }
      if (place === 'custodian' && (isPatient || !isByInCharge(entry))) {
        const serials = { after: serialOf(accepted), through, fromHeight: restartHeight };
        accepted.push(...(await this.#takeFirstBoxes(keyring, entry, { ...serials, seal }, options)));
      }
      const taken = await this.take(keyring, entry, seal, options);
      if (!(taken instanceof ClientError)) accepted.push(taken);
      else if (taken.reason !== 'keyring-shut' && place !== 'custodian') throw taken;
      else fault ??= taken;
    }
    if (accepted.length === 0 && fault !== undefined && keyring.seeds.length === 0) throw fault;

    const newestFirst = accepted.toSorted((a, b) => b.entry.height - a.entry.height);
    const [newest] = newestFirst;
    const isTrusted =
      newest === undefined || (isByInCharge(newest.entry) && this.#hasAllNewest(keyring, newest));
    const isInState = ({ entry }: AcceptedBox): boolean => boxes.some((box) => box.entry === entry);
    // An unsound box is not cached, so that it is checked again until a newer generation exists.
    keyring.boxes = accepted
      .filter((one) => isInState(one) && (isTrusted || one !== newest || one.opened === undefined))
      .map(({ entry }) => linkOf(entry));
    const serial = serialOf(accepted);
    // A device uses only the kits of the current serial. Its anchors state that serial, and people who have
    // lost access still hold the older keys.
    const current = newestFirst.filter(({ entry }) => (entry.kitSerial ?? 0) === serial);
    // Kits from somebody in charge come last and so take priority, because a departing doctor may have
    // planted invalid ones.
    const sources = [current[0], current.find(({ entry }) => isByInCharge(entry))];
    keyring.kits = uniqueBy(
      sources.flatMap((box) => (box && this.#kits.get(linkOf(box.entry))) ?? []),
      ({ name }) => `${name.category}/${name.period}`,
    );
    return {
      serial,
      ledgerSerial,
      isSound: isTrusted,
      isUnconfirmed: keyring.seeds.length > 0 && isIdentityUnconfirmed(get, patient, keys.id),
    };
  }

  /**
   * Whether the box contains the newest seed of every category. If it lacks one, that seed was given only to
   * this client, and other readers do not have it.
   */
  #hasAllNewest(keyring: VaultKeyring, { opened }: AcceptedBox): boolean {
    if (opened === undefined) return true;
    const given = keyring.seeds.filter((seed) => seed.generation > 0 || !this.drawn.has(seed));
    return opened.isSenderActive && hasNewestSeeds(opened.seeds, given);
  }

  /**
   * Merges the box with which each generation began. Any custodian can overwrite the `custodian` place, but
   * the blocks keep the earlier boxes, so nobody can take back keys that were once given.
   */
  async #takeFirstBoxes(
    keyring: VaultKeyring,
    present: KeyringEntry,
    range: { after: number; through: number; fromHeight: number; seal: SealKeyPair },
    options: CallOptions,
  ): Promise<AcceptedBox[]> {
    const accepted: AcceptedBox[] = [];
    const last = Math.min(range.through, range.after + FOREIGN_GENERATIONS_MAX);
    for (let serial = range.after + 1; serial <= last; serial += 1) {
      const first = (await findFirstUpdate(this.#connection, keyring.patient, serial, options))?.entry;
      if (first === undefined || first.height < range.fromHeight || linkOf(first) === linkOf(present))
        continue;
      const taken = await this.take(keyring, first, range.seal, options);
      if (!(taken instanceof ClientError)) accepted.push(taken);
    }
    return accepted;
  }

  /** Opens a box and merges it into `keyring`. On failure it returns the error and merges nothing. */
  async take(
    keyring: VaultKeyring,
    entry: KeyringEntry,
    seal: SealKeyPair,
    options: CallOptions,
  ): Promise<AcceptedBox | ClientError> {
    const { state, keys } = this.#connection;
    const { patient } = keyring;
    // The sender's keys may have changed since, so use those that were valid in the entry's block.
    const sender = await state.read(
      [stateKeys.person(entry.by), stateKeys.keyHistory(entry.by), stateKeys.kits(patient)],
      options,
    );
    const signKeys = readSignKeysAt(sender.get, entry.by, entry.height);
    try {
      const contents = await openKeyring(this.#connection, entry, seal, { patient, signKeys }, options);
      if (!equalBytes(contents.patient, patient))
        throw new ClientError('record-invalid', { what: 'keyring' });
      const next = mergeSeeds(keyring, contents);
      if (![keys.id, patient].some((id) => equalBytes(entry.by, id)))
        assertSeedCapacity(next, contents.seeds, entry.kitSerial ?? readKitSerial(sender.get, patient));
      Object.assign(keyring, next);
      this.#kits.set(
        linkOf(entry),
        contents.kits.filter(({ writer }) => equalBytes(writer, keys.id)),
      );
      const isSenderActive = readPerson(sender.get, entry.by)?.status === 'active';
      return { entry, opened: { seeds: contents.seeds, isSenderActive } };
    } catch (error) {
      if (error instanceof ClientError && error.code === 'record-invalid') return error;
      throw error;
    }
  }
}
