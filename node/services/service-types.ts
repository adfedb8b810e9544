import type { CID } from '#crypto';
import type { SetChange } from '#consensus/ledger';
import type { DamageListener } from '#storage';
import type {
  BlockEvent,
  LaneRange,
  NodeStatus,
  ReleaseRequest,
  OlderClients,
  IdentityLimit,
  IdentityPurpose,
} from '#node/api';
import type { IdentityLog } from './identity-log.ts';
import type { RecordedRefusal } from '../proxy/refusal-log.ts';
import type { ArrivalRelay } from './arrival-relay.ts';
import type { ConsultRelay } from './consult-relay.ts';
import type { NotificationTarget } from './notification-targets.ts';
import type { OpenAlert } from './open-alerts.ts';
import type { BackupLogEntry } from '../backup/backup-log.ts';
import type { SelfSealer } from '../backup/self-sealed-box.ts';
import type { ReplicaReceipt } from '../replication/receipt-collection.ts';

/**
 * What a node offers to its dashboard and API. The dashboard knows nothing else of the node.
 *
 * Failures are `ServiceError`s with a documented code (docs/ERRORS.md); the API turns them into answers.
 */
export interface NodeServices {
  readonly nodeId: Uint8Array;
  readonly chainId: Uint8Array;
  status(): NodeStatus;
  /** Canonical genesis bytes. */
  genesis(): Uint8Array;
  /** The newest certified header; undefined before the first block. */
  head(): CertifiedHead | undefined;
  /** Changes of the validators since the genesis, oldest first. */
  changes(): readonly SetChange[];
  onEvent(listener: (event: ServiceEvent) => void): () => void;
  /** Resolves when the transaction is in a committed block that is durable on this node. */
  submit(
    transaction: Uint8Array,
    options: { signal: AbortSignal },
  ): Promise<{ hash: Uint8Array; height: number }>;
  /**
   * The sender and kind of a transaction, decoded but not verified, and the link of the profile that a registration
   * names; throws ServiceError when malformed.
   */
  describe(transaction: Uint8Array): { sender: Uint8Array; kind: string; profile?: string };
  /** Values and absences of state keys, proven against a certified header. */
  read(keys: Uint8Array[]): CertifiedHead & { proof: Uint8Array };
  /** Every institution that ever belonged, the proposals that admitted some, and what proves both. */
  institutions(): CertifiedHead & { proof: Uint8Array; institutions: Uint8Array[]; admissions: Uint8Array[] };
  /**
   * Anchors of a patient's records, see `RecordLog.read`.
   * @throws ServiceError `not-found` when there are none; `unavailable` while this node still goes through old blocks
   */
  log(patient: Uint8Array, lanes: readonly LaneRange[]): Uint8Array[];
  /**
   * Which of these search tags of 16 bytes a patient's records have, see `TagIndex.find`.
   * @throws ServiceError `not-found`, as `log`
   */
  tags(patient: Uint8Array, tags: Uint8Array, options: { signal: AbortSignal }): Promise<Uint8Array>;
  /** Whether anybody is viewing the record of the patient for whom a device writes; see `ViewerPresence`. */
  isWatched(device: Uint8Array, options: { signal: AbortSignal }): Promise<boolean>;
  /**
   * The newest lines of some lists of the directory, or those before a position, with what proves that none is left out.
   * @throws ServiceError `unavailable` while this node makes the lists, or too few others have the same
   */
  directory(question: DirectoryQuery): Promise<DirectoryResult>;
  ledgerBlock(height: number): { block: Uint8Array; certificate: Uint8Array } | undefined;
  /** Whom a committed block concerns; nobody when this node does not have it. */
  notificationTargets(height: number): NotificationTarget[];
  /** A patient's urgent records that nobody has acknowledged, if she agreed to notices of them. */
  openAlert(patient: Uint8Array): OpenAlert | undefined;
  /** Says on the ledger that these doctors were sent an e-mail about them. @throws ServiceError as `submit` does */
  reportAlertMail(
    mail: { patient: Uint8Array; doctors: Uint8Array[] },
    options: { signal: AbortSignal },
  ): Promise<void>;
  /** Who an id is at the newest height: a person, or an enrolled device. */
  account(id: Uint8Array): LedgerAccount | undefined;
  /** The person to whom a recovery gave the keys of this hash (`personIdOf`). */
  recoveredAccount(keys: Uint8Array): Uint8Array | undefined;
  /**
   * Stores blocks durably; `person` answers for them until a committed transaction names them.
   * @throws ServiceError `storage-full`, `quota-reached`, `forbidden` for what was erased
   */
  putBlocks(blocks: { codec: 'raw' | 'dag-cbor'; bytes: Uint8Array }[], person?: Uint8Array): Promise<CID[]>;
  getBlock(cid: CID, options: { signal: AbortSignal }): Promise<Uint8Array>;
  /** Undefined when it does not lie here, or is damaged. */
  getBlockHere(cid: CID): Promise<Uint8Array | undefined>;
  /** Fetches one batch of small blocks from other members, as far as they answer, so that `getBlockHere` finds them. */
  prefetchBlocks(cids: readonly CID[], options: { signal: AbortSignal }): Promise<void>;
  /** Blocks of any member, for `phr backup`. @throws ServiceError `forbidden` unless this node's key sealed the request */
  backupBlocks(request: Uint8Array, options: { signal: AbortSignal }): Promise<(Uint8Array | null)[]>;
  receipts(
    args: { patient: Uint8Array; headers: CID[] },
    options: { signal: AbortSignal },
  ): Promise<ReplicaReceipt[]>;
  /** Asks the grant's proxies, but for those of `without`, to convert the items of a committed access request. */
  conversions(
    args: { access: Uint8Array; requester: Uint8Array; without: readonly Uint8Array[] },
    options: { signal: AbortSignal },
  ): Promise<CollectedConversions>;
  /** This node's key for identities, as an administrator publishes it. */
  identityKey(): IdentityKeyStatement;
  /** Puts blinded identities of an open application to every institution. */
  identities(
    args: {
      applicant: Uint8Array;
      blinded: readonly Uint8Array[];
      requester: Uint8Array;
      purpose?: IdentityPurpose | undefined;
    },
    options: { signal: AbortSignal },
  ): Promise<IdentityAnswers>;
  readonly identityLog: Pick<IdentityLog, 'emergencySearches' | 'untagged'>;
  /** Puts a blinded point of 32 bytes to other institutions, whose part an account's passphrase takes. */
  hardenings(
    args: { blinded: Uint8Array; isNew: boolean },
    options: { signal: AbortSignal },
  ): Promise<HardeningAnswer[]>;
  /** Signs that this node answers under a host name. The caller must have checked that it does. */
  signHost(host: string): Uint8Array;
  /** Asks the institutions for their parts of a shared key, sealed to the requester, but for those of `without`. */
  releases(
    args: { request: ReleaseRequest; requester: Uint8Array; without: readonly Uint8Array[] },
    options: { signal: AbortSignal },
  ): Promise<CollectedConversions>;
  /** Asks the holders of the network key, except those in `without`, for their answers to the requester's key request. */
  keyAnswers(
    args: { request: Uint8Array; requester: Uint8Array; without: readonly Uint8Array[] },
    options: { signal: AbortSignal },
  ): Promise<CollectedConversions>;
  /** What this node's own proxy refused: all for an auditor, else what is about the reader. */
  refusals(reader: { id: Uint8Array; role: string }): RecordedRefusal[];
  /** What was backed up of this node. @throws ServiceError `forbidden` unless an administrator of its institution asks */
  backups(reader: { id: Uint8Array; role: string; home: Uint8Array }): BackupLogEntry[];
  readonly arrivals: Pick<ArrivalRelay, 'post' | 'read'>;
  /** Sealed notes between the two people of a grant. */
  readonly consults: Pick<ConsultRelay, 'threads' | 'read' | 'send'>;
  /** Seals what this node alone is to read again, and opens it; `context` is where the box lies. */
  readonly selfSealer: SelfSealer;
  readonly clients: {
    signedIn(signIn: { rules: number; account: LedgerAccount; address: string | undefined }): void;
    /** Sign-ins by older clients at every member; for administrators. */
    collect(reader: { role: string }, signal: AbortSignal): Promise<OlderClients[]>;
  };
  /** Reports damage to the accounts, which the node repairs by restarting. */
  readonly reportDamage: DamageListener;
  /** Backs up `source` to other institutions. Call `changed` after each change, and `end` before closing it. */
  startPeerBackup(source: PeerBackupSource): { changed(): void; end(): void };
}

/**
 * What an institution has that the ledger does not know and nobody else has: the wrapped keys of its people. In pages 0 to
 * 255, each with a revision that grows with every change.
 */
export interface PeerBackupSource {
  revisionOf(page: number): number;
  read(page: number): Uint8Array;
  /** Takes over what others kept; what was written here after `revision` stays. */
  merge(page: number, revision: number, bytes: Uint8Array): void;
  /** Makes changes count from now on. Until then, a source that was lost could pass for a new one. */
  settle(): void;
}

export interface CertifiedHead {
  header: Uint8Array;
  certificate: Uint8Array;
}

export interface DirectoryQuery {
  /** Lists of 32 bytes, see `directoryListKeys`; `before`: the position of the first line that is known already. */
  lists: readonly { list: Uint8Array; before?: number | undefined }[];
  /** At most so many of each. */
  lines: number;
}

export interface DirectoryResult {
  /** How far the lists go whose newest lines were asked for; absent when there was none. */
  ends?: CertifiedHead & {
    root: Uint8Array;
    signatures: readonly { node: Uint8Array; signature: Uint8Array }[];
    proof: Uint8Array;
  };
  /** Of each the hash over the lines before, and the lines in order. */
  lists: { before: Uint8Array; lines: Uint8Array[] }[];
}

export interface LedgerAccount {
  id: Uint8Array;
  kind: 'person' | 'device';
  role: string;
  state: 'pending' | 'active' | 'refused' | 'suspended' | 'revoked';
  home: Uint8Array;
  signPublicKey: Uint8Array;
  /** The linked OpenID login in hex; null if there is none yet, and absent if the account cannot be linked. */
  login?: string | null;
}

export interface CollectedConversions {
  answers: Uint8Array[];
  refusals: { node: Uint8Array; code: string }[];
}

export interface IdentityKeyStatement {
  publicKey: Uint8Array;
  signature: Uint8Array;
}

/** The point evaluated, with the institution's key signed by its validator key over chain, node and key. */
export interface HardeningAnswer {
  node: Uint8Array;
  evaluated: Uint8Array;
  proof: Uint8Array;
  publicKey: Uint8Array;
  signature: Uint8Array;
}

export interface IdentityAnswers {
  answers: { node: Uint8Array; evaluated: readonly Uint8Array[]; proof: Uint8Array }[];
  refusals: { node: Uint8Array; code: string; limit?: IdentityLimit | undefined }[];
}

export type ServiceEvent =
  | { kind: 'block'; block: BlockEvent }
  | { kind: 'status'; status: NodeStatus }
  | { kind: 'peer'; node: Uint8Array; state: 'up' | 'down' }
  /** A note under a grant has come for somebody of this institution: no block says so. */
  | { kind: 'advice'; reader: Uint8Array };

/** Every code a service can refuse with; each has its text in node/services/error-texts.ts. */
export const SERVICE_ERROR_CODES = [
  'malformed',
  'too-large',
  'unauthorized',
  'forbidden',
  'not-found',
  'rate-limited',
  'refused-by-ledger',
  'no-quorum',
  'not-committed-in-time',
  'mempool-full',
  'storage-full',
  'quota-reached',
  'not-enough-holders',
  'block-unavailable',
  'not-enough-proxies',
  'unavailable',
  'internal',
] as const;
export type ServiceErrorCode = (typeof SERVICE_ERROR_CODES)[number];

export type ServiceErrorDetails = Record<string, string | number | boolean | null>;

/** A refusal or failure of a service. `facts` never hold plaintext, keys, keywords or names. */
export class ServiceError extends Error {
  override readonly name = 'ServiceError';
  readonly code: ServiceErrorCode;
  readonly facts: ServiceErrorDetails;
  constructor(code: ServiceErrorCode, facts: ServiceErrorDetails = {}, options?: ErrorOptions) {
    super(code, options);
    this.code = code;
    this.facts = facts;
  }
}
