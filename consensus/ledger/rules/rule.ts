import { CodedError } from '#base';
import { equalBytes, toHex, type Backend } from '#crypto';
import { isCaredFor } from '../emergency-phase.ts';
import type { Genesis } from '../genesis.ts';
import type { Facts, RefusalCode } from '../ledger-error.ts';
import type { Overlay } from '../overlay.ts';
import {
  LIST,
  readCount,
  readItem,
  readPerson,
  readRecord,
  type AUDIT_ACTS,
  type AuditLine,
  type ListName,
  type Person,
  type RecordEntry,
  type TransactionKind,
} from '../schema/index.ts';
import type { DecodedTransaction, TransactionOf } from '../transaction.ts';

/** A cache of the transactions that passed `verifyTransaction` on this node, with the keys that were used. */
export interface VerifiedTransactions {
  has(decoded: DecodedTransaction, senderKey: Uint8Array): boolean;
  add(decoded: DecodedTransaction, senderKey: Uint8Array): void;
}

/** The block in which transactions run. `verified` lets the node skip signatures that it has already checked. */
export interface BlockContext {
  readonly chainId: Uint8Array;
  readonly genesis: Genesis;
  readonly height: number;
  /** The block's time, Unix milliseconds. */
  readonly timeMs: number;
  readonly verified?: VerifiedTransactions;
  /** Replaces `decodeTransaction`, so that a node can reuse the transactions that it has already decoded. */
  readonly decode?: (wire: Uint8Array) => DecodedTransaction;
  /** Overrides `RULES_KNOWN`, so that tests can simulate other releases. */
  readonly rulesKnown?: number;
}

/** A rule's input: the state after the preceding transactions, and a sender whose role may send this kind. */
export interface Run {
  readonly backend: Backend;
  readonly context: BlockContext;
  /** The version of the rules that applies to this block. See `RULES_KNOWN`. */
  readonly rules: number;
  /** Hash of the transaction. */
  readonly hash: Uint8Array;
  readonly sender: Person;
  readonly state: Overlay;
}

type LineDetails = Partial<Pick<AuditLine, 'kind' | 'subject' | 'grant' | 'request' | 'records' | 'action'>>;

/** The outcome of a rule, for the audit list and for listeners. */
export interface Outcome {
  /** The patient whom the transaction concerns, if any. */
  patient: Uint8Array | null;
  /** Other people to notify. */
  persons?: Uint8Array[];
  /** Details of the audit line of `patient`; null when the kind leaves none. */
  audit: LineDetails | null;
  /** Additional audit lines: for other patients, or for things that ended as a consequence. */
  audited?: (LineDetails & { patient: Uint8Array })[];
  /** The specific act, if the kind of the audit line does not identify it. */
  act?: keyof typeof AUDIT_ACTS;
}

/** Executes one kind of transaction. It throws `Refused` if a precondition fails, and its writes are then discarded. */
export type Rule<K extends TransactionKind> = (run: Run, transaction: TransactionOf<K>) => Outcome;

/** Internal to the ledger. `judge` converts it to a `Refusal`. */
export class Refused extends CodedError<RefusalCode, Facts> {
  override readonly name = 'Refused';

  constructor(code: RefusalCode, facts: Facts) {
    super(code, { facts });
  }
}

/** @throws Refused always */
export function refuse(code: RefusalCode, facts: Facts = {}): never {
  throw new Refused(code, facts);
}

/** @throws Refused with `code` unless the condition holds */
export function require(condition: boolean, code: RefusalCode, facts: Facts = {}): asserts condition {
  if (!condition) refuse(code, facts);
}

/** True when `id` is in the list. */
export function includesId(ids: readonly Uint8Array[], id: Uint8Array): boolean {
  return ids.some((other) => equalBytes(other, id));
}

/** True when no two ids are the same. */
export function allDistinct(ids: readonly Uint8Array[]): boolean {
  return new Set(ids.map(toHex)).size === ids.length;
}

/** Returns a patient whose record others can act on; see `isCaredFor`. */
export function requirePatient({ state, rules }: Run, id: Uint8Array): Person {
  const patient = readPerson(state.get, id);
  if (patient === undefined) refuse('person-unknown', { person: toHex(id) });
  require(patient.role === 'patient', 'not-a-patient');
  require(isCaredFor(patient, rules), 'person-not-active', { status: patient.status });
  return patient;
}

/** Returns an active doctor, or refuses the transaction. */
export function requireDoctor({ state }: Run, id: Uint8Array): Person {
  const doctor = readPerson(state.get, id);
  if (doctor === undefined) refuse('person-unknown', { person: toHex(id) });
  require(doctor.role === 'doctor', 'not-a-doctor');
  require(doctor.status === 'active', 'person-not-active', { status: doctor.status });
  return doctor;
}

/** A record of this patient. @throws Refused */
export function recordOf({ state }: Run, patient: Uint8Array, id: Uint8Array): RecordEntry {
  const record = readRecord(state.get, id);
  if (record === undefined) refuse('record-unknown', { record: toHex(id) });
  require(equalBytes(record.patient, patient), 'other-patient', { record: toHex(id) });
  return record;
}

/** Whether the person is active. The first of two approvals is valid only while its author is active. */
export function isInOffice({ state }: Pick<Run, 'state'>, id: Uint8Array): boolean {
  return readPerson(state.get, id)?.status === 'active';
}

/** Appends `item` to a counted list and returns its position. */
export function append(state: Overlay, list: ListName, owner: Uint8Array, item: Uint8Array): number {
  const position = readCount(state.get, list, owner);
  LIST[list].item.write(state, owner, position, item);
  LIST[list].count.write(state, owner, { count: position + 1 });
  return position;
}

/**
 * Removes the item at `position` from a counted list, and moves the last item there to close the gap. Returns the moved
 * item, if there is one.
 */
export function takeOut(
  state: Overlay,
  list: Exclude<ListName, 'audit'>,
  owner: Uint8Array,
  position: number,
): Uint8Array | undefined {
  const last = readCount(state.get, list, owner) - 1;
  const moved = readItem(state.get, list, owner, last);
  state.remove(LIST[list].item.key(owner, last));
  LIST[list].count.write(state, owner, { count: last });
  if (moved === undefined || last === position) return undefined;
  LIST[list].item.write(state, owner, position, moved);
  return moved;
}
