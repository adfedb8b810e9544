/**
 * What can be asked of a person's process, and what it answers: plain JSON. Ids are hex. Keys, passphrases and
 * plaintexts never travel back: of what was opened, the asker gets hashes.
 */
import type { Progress } from '#client/sdk';
import type { PersonSession } from './session.ts';

export interface ActorCommands {
  /** Makes the keys (or opens the vault that an earlier process of this person left) and connects. */
  begin: {
    args: BeginArgs;
    result: { person: string; pid: number; keys: PublicKeysJson; opened: 'new' | 'vault' };
  };
  register: {
    args: { role: 'patient' | 'doctor' | 'administrator'; home: string };
    result: CommittedJson & { status: string };
  };
  /** As a device: its keys, and its consent to be this patient's. */
  answerPatient: { args: { patient: string }; result: DeviceAnswerJson };
  myself: { args: Record<never, never>; result: { status: string } };
  statusOf: { args: { person: string }; result: { status: string } };
  waiting: { args: { home: string }; result: { people: string[] } };
  approve: { args: { person: string }; result: CommittedJson & { remaining: number } };
  refuse: { args: { person: string; reason: string }; result: CommittedJson };
  assign: { args: { patient: string; doctor: string }; result: CommittedJson };
  acceptAssignment: { args: { doctor: string }; result: CommittedJson };
  fetchKeys: { args: { patient: string }; result: { categories: number; kits: number } };
  enrolDevice: {
    args: DeviceAnswerJson & { categories: string[]; months: string[] };
    result: { device: string; height: number };
  };
  uploadBundle: { args: ViaNode & { patient: string; file: string }; result: UploadResultJson };
  uploadWearable: { args: ViaNode & WearableArgs; result: UploadResultJson };
  uploadNote: { args: ViaNode & NoteArgs; result: UploadResultJson };
  search: { args: ViaNode & SelectArgs; result: SearchResultJson };
  /** Opens hits of this process's last searches. */
  open: { args: ViaNode & { records: string[] }; result: { opened: OpenedJson[] } };
  /** Searches while one bit of every proven answer is flipped on its way: must be refused. */
  searchTampered: { args: ViaNode & SelectArgs; result: SearchResultJson };
  requestAccess: {
    args: { patient: string; to: string; message: string };
    result: { request: string; height: number };
  };
  grant: { args: GrantArgs; result: { grant: string; height: number; threshold: number } };
  revoke: { args: { grant: string }; result: CommittedJson };
  readGrant: {
    args: { grant: string };
    result: { categories: string[]; months: string[]; purpose: string; expiresAtMs: number };
  };
  searchShared: { args: ViaNode & { grant: string; keywords: string }; result: SearchResultJson };
  openShared: {
    args: ViaNode & { grant: string; records: string[] };
    result: {
      opened: OpenedJson[];
      accesses: string[];
      refusals: { node: string; code: string }[];
      ms: number;
    };
  };
  /** Commits an access request for hits of earlier searches that one part of the grant opens, without having anything converted yet. */
  bankAccess: { args: { grant: string; records: string[] }; result: { access: string; height: number } };
  /** Asks the proxies to convert a committed access request; counts what they give and names who refuses and why. */
  convert: {
    args: ViaNode & { access: string };
    result: { answers: string[]; refusals: { node: string; code: string }[] };
  };
  /** Converts a record that the grant is not for and tries to open it with every key that the grant gave. */
  forceOpen: {
    args: ViaNode & { grant: string; record: string };
    result: { access: string; conversions: number; opened: boolean; tried: number };
  };
  /** Opts in to emergency access: deals the parts to the institutions. */
  shareForEmergency: { args: { patient: string }; result: CommittedJson };
  requestEmergency: {
    args: { patient: string; text: string };
    result: { emergency: string; height: number };
  };
  countersignEmergency: { args: { emergency: string }; result: CommittedJson };
  openEmergency: {
    args: { emergency: string };
    result: {
      opened: OpenedJson[];
      receipts: string[];
      ms: number;
    };
  };
  endEmergency: { args: { emergency: string }; result: CommittedJson };
  emergencyNotices: {
    args: Record<never, never>;
    result: { notices: { emergency: string; phase: string; duty: string; doctor: string }[] };
  };
  /** A new generation of the emergency records, and a new deposit. */
  renewEmergency: { args: { patient: string }; result: { moved: number } };
  whoHasSeen: { args: { patient: string }; result: AuditLogJson };
  exportAudit: { args: { patient: string; file: string }; result: { bytes: number } };
  /** Saves the vault under the passphrase and ends the process. */
  end: { args: Record<never, never>; result: { vaultBytes: number } };
}

export type ActorCommandName = keyof ActorCommands;
export type ActorArgs<K extends ActorCommandName> = ActorCommands[K]['args'];
export type ActorResult<K extends ActorCommandName> = ActorCommands[K]['result'];

export interface BeginArgs {
  name: string;
  passphrase: string;
  /** Root key as hex, for administrators, whose keys are in the genesis; others draw their own. */
  root: string | null;
  genesisFile: string;
  vaultFile: string;
  /** The node that the person's client speaks to. */
  home: string;
  nodes: { name: string; id: string; url: string }[];
}

export interface DeviceAnswerJson {
  keys: PublicKeysJson;
  signature: string;
}

export interface PublicKeysJson {
  sign: string;
  seal: string;
  delegate: string;
  possession: string;
}

/** Name of the node to go through; the person's own when absent. */
export interface ViaNode {
  via?: string;
}

export interface CommittedJson {
  height: number;
}

export interface WearableArgs {
  patient: string;
  subject: string;
  seed: number;
  startMs: number;
  endMs: number;
  intervalMs: number;
}

export interface NoteArgs {
  patient: string;
  category: string;
  month: string;
  text: string;
  keywords: string[];
}

export interface SelectArgs {
  patient: string;
  categories: string[];
  months: string[];
  keywords: string;
}

export interface GrantArgs {
  patient: string;
  delegate: string;
  categories: string[];
  months: string[];
  purpose: string;
  expiresAtMs: number;
  includeNew: boolean;
  threshold: number;
  request: string | null;
}

export interface UploadedJson {
  record: string;
  /** SHA-256 of the resource's bytes, hex. */
  digest: string;
  category: string;
  month: string;
}

export interface UploadResultJson {
  records: UploadedJson[];
  heights: number[];
  /** Fewest institutions that signed for a record of this upload. */
  holdersMin: number;
  ms: number;
}

export interface SearchHitJson {
  record: string;
  category: string;
  month: string;
  generation: number;
  writer: string;
  height: number;
}

export interface SearchResultJson {
  hits: SearchHitJson[];
  height: number;
  complete: boolean;
  lanes: number;
  proofs: number;
  ms: number;
}

export interface OpenedJson {
  record: string;
  digest: string;
  bytes: number;
}

export interface AuditEntryJson {
  kind: string;
  transaction: string;
  height: number;
  timeMs: number;
  actor: string;
  grant: string | null;
  records: string[];
}

export interface AuditLogJson {
  lines: AuditEntryJson[];
  /** The list is complete up to this block: its length is proven. */
  height: number;
}

export interface ActorRequest {
  id: number;
  command: ActorCommandName;
  args: unknown;
}

export type ActorResponse =
  | { kind: 'result'; id: number; result: unknown }
  | { kind: 'refused'; id: number; refusal: ActorFailure }
  | { kind: 'progress'; id: number; what: string; done: number; total: number };

/** Why a command was refused or failed. */
export interface ActorFailure {
  /** Code of the client: `refused`, `proof-invalid`, `no-access`, ... */
  code: string;
  /** Code of the node's API when the node refused. */
  api: string | null;
  /** The ledger's reason when the ledger refused. */
  reason: string | null;
  message: string;
}

/** The most telling code of a refusal: the ledger's, else the node's, else the client's. */
export function actorFailureCode(refusal: ActorFailure): string {
  return refusal.reason ?? refusal.api ?? refusal.code;
}

/** Reports the progress of a long command to the caller. */
export type OnProgress = (progress: Progress) => void;

/** A handler for each command except `begin` and `end`, which the process handles itself. */
export type ActorHandlers = {
  [K in Exclude<ActorCommandName, 'begin' | 'end'>]: (
    session: PersonSession,
    args: ActorArgs<K>,
    onProgress: OnProgress,
  ) => Promise<ActorResult<K>>;
};
