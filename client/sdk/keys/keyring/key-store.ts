/**
 * The interface between `Keyrings` and the two ways in which the ledger holds a patient's keys: committed generations, and
 * the seed lists of rules versions 1 to 3.
 */
import type { Compartment, SealKeyPair } from '#crypto';
import { inChargeKeys, KEYRING_PLACES, recoveredKeys, stateKeys } from '#consensus/ledger';
import type { ClientError } from '#node/api';
import type { VaultKeyring } from '../../network/vault/vault.ts';
import type { Connection } from '../../network/connection.ts';
import type { ProvenValues } from '../../network/ledger/proven-state.ts';
import type { Submitted } from '../../network/ledger/submission.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { DevicePlan, GenerationSeed } from '../../network/vault/keyring-contents.ts';
import type { HeldGeneration } from './generation-chain.ts';
import type { TeamAccess } from '../team-keys/team-access.ts';

/** One patient's keys. */
export interface KeyStore {
  /** The committed generations that this client has, oldest first. */
  readonly held: readonly HeldGeneration[];
  /** Whether this client has seeds from before the first committed generation that other readers cannot get. */
  readonly hasUnsharedSeeds: boolean;
  /** State keys (hex) beyond `keyringKeys` that the last load needed. */
  readonly accessHints: ReadonlySet<string>;
  /**
   * Updates the vault from `proven`, which must cover `keyringKeys`.
   * @throws ClientError `record-invalid` when there are boxes and none opens
   */
  load(proven: ProvenValues, seal: SealKeyPair, options: CallOptions): Promise<KeyringStatus>;
  /** Gives these categories their first seed, which the next `publish` or `renew` shares. */
  addCategories(categories: readonly string[]): void;
  planDevice(plan: DevicePlan): void;
  /** Seals the keys to the patient's readers and devices. */
  publish(init: PublishInit, options: CallOptions): Promise<Submitted>;
  /** Starts a generation. If another client won the race, the ledger refuses or the result is undefined. */
  renew(categories: readonly string[], options: CallOptions): Promise<Submitted | undefined>;
}

/** The dependencies that `Keyrings` passes to a store. */
export interface KeyStoreContext {
  readonly connection: Connection;
  readonly keyring: VaultKeyring;
  readonly derive: (seed: GenerationSeed, period: string) => Compartment;
  readonly status: () => KeyringStatus;
  readonly setStatus: (status: KeyringStatus) => void;
  readonly reload: (options: CallOptions) => Promise<unknown>;
}

export interface PublishInit {
  /** Increments the kit serial, which supersedes the earlier kits. */
  readonly renewed: boolean;
  /** People whom the user has chosen to make readers. Never filled by an automatic step. */
  readonly newReaders?: readonly Uint8Array[];
  /** Categories that a new generation has besides the present ones. */
  readonly categories?: readonly string[];
  /** The patient has chosen to start a new record. Never set by an automatic step. */
  readonly isRestart?: boolean;
  /** The new generation is the first committed one of a patient who has seed lists. */
  readonly followsSeedLists?: boolean;
}

/** The result of loading a patient's keys. */
export interface KeyringStatus {
  /** The newest serial whose keys this client has. */
  readonly serial: number;
  /** The serial on the ledger. If it is higher, a generation has begun that this client was not given. */
  readonly ledgerSerial: number;
  /**
   * True if the newest keys come from a trusted source, and let every reader reach all the keys that this
   * client has.
   */
  readonly isSound: boolean;
  /** See `isIdentityUnconfirmed`. */
  readonly isUnconfirmed: boolean;
  /** The patient has a card or was enrolled at a desk, and nobody has made her first keys yet. */
  readonly needsFirstGeneration?: boolean;
  /** This client holds only the summary scope. */
  readonly isSummaryOnly?: boolean;
  /** This person is a member of a team that cares for the patient. */
  readonly isInTeam?: boolean;
  /** This client writes under the newest generation, but only a full custodian can renew it. */
  readonly cannotRenew?: boolean;
  /** The person's access through teams, a card or an enrolment. */
  readonly access?: TeamAccess | undefined;
  /** This client lacks a committed generation. */
  readonly hasGap?: boolean;
  /** The error for a box or supplement that no node could supply. A later load may find more keys. */
  readonly outage?: ClientError | undefined;
  /** The boxes were deleted with the patient's account. */
  readonly isErased?: boolean;
}

export const UNLOADED: KeyringStatus = { serial: 0, ledgerSerial: 0, isSound: true, isUnconfirmed: false };

/** The ledger's refusal codes when the keyring, or who is in charge, changed while keys were being sealed. */
export const CONFLICT_CODES = ['kit-serial-wrong', 'recipient-not-allowed', 'readers-changed'] as const;
/** Maximum sealing attempts after such a conflict. */
export const SEALING_ATTEMPTS_MAX = 5;

/** The state keys that loading a keyring reads first. */
export const keyringKeys = (patient: Uint8Array, holder: Uint8Array): Uint8Array[] => [
  ...KEYRING_PLACES.map((place) => stateKeys.keyring(patient, holder, place)),
  stateKeys.kits(patient),
  stateKeys.generations(patient),
  stateKeys.care(patient),
  stateKeys.rules(),
  stateKeys.keyringRestart(patient),
  ...recoveredKeys(patient),
  ...inChargeKeys(patient),
];
