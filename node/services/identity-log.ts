import { DAY_MS } from '#base';
import { concatBytes, decode, encode, equalBytes, uint32 } from '#crypto';
import type { Block } from '#consensus';
import {
  epochAt,
  MEMBERS_MIN,
  readCare,
  readIdentifiers,
  readPerson,
  readSchedule,
  RULES,
  rulesAt,
  STATE,
  type DecodedTransaction,
  type Get,
  type LedgerState,
  type Transaction,
} from '#consensus/ledger';
import { IDENTITY_LIST_MAX } from '#node/api';
import type { LedgerStore, PrivateRow } from '#storage';
import { requireOwnAdministrator } from './own-administrator.ts';
import { ServiceError } from './service-types.ts';

const SEARCHES = 'identity-emergency-searches';
const UNTAGGED = 'identity-untagged';
/** patient -> her tags, if they were made in a pilot with only one other institution. */
const SINGLE_WITNESS = 'identity-single-witness';
/** Has a row once `listStored` has run. */
const STORED_LISTED = 'identity-stored-listed';
const OTHER_TAG_KINDS = new Set(['person.approve', 'person.close', 'person.details']);
const EVERY_KEY = new Uint8Array(0);

export interface IdentityLogInit {
  nodeId: Uint8Array;
  clock: { now(): number };
  state(): LedgerState;
  rows: Pick<LedgerStore, 'get' | 'range' | 'write' | 'writeSoon'>;
}

/**
 * One doctor's emergency searches on one UTC day, and the emergencies that the doctor requested after the
 * first search.
 */
export interface EmergencySearches {
  readonly doctor: Uint8Array;
  readonly lastMs: number;
  readonly count: number;
  readonly emergencies: number;
}

/** `corrected`: an administrator saved her without tags. `checked`: she has aliases, and a match. */
interface UntaggedRow {
  readonly timeMs: number;
  readonly stage: 'waiting' | 'corrected' | 'checked';
}

type Reader = { readonly id: Uint8Array; readonly role: string; readonly home: Uint8Array };

/**
 * Logs identity checks that need follow-up: emergency searches, for auditors, and patients whose check
 * is not settled, for administrators. Every institution logs the emergency searches that it answers, so the doctor's
 * own institution cannot hide them.
 */
export class IdentityLog {
  readonly #init: IdentityLogInit;

  constructor(init: IdentityLogInit) {
    this.#init = init;
  }

  /** Logs the search durably, before it is answered. */
  noteEmergencySearch(doctor: Uint8Array): void {
    const lastMs = this.#init.clock.now();
    const { count = 0, emergencies = 0 } = this.#searchesOn(doctor, lastMs) ?? {};
    const row = encode({ doctor, lastMs, count: count + 1, emergencies });
    this.#init.rows.write([[SEARCHES, searchesKey(doctor, lastMs), row]]);
  }

  committed(transaction: Transaction, timeMs: number, height: number): void {
    const { kind, sender } = transaction;
    const { rows } = this.#init;
    this.#noteWitnesses(transaction, height);
    if (kind === 'emergency.request') {
      const day = this.#searchesOn(sender, timeMs);
      if (day === undefined) return;
      const row = encode({ ...day, emergencies: day.emergencies + 1 });
      rows.writeSoon([[SEARCHES, searchesKey(sender, timeMs), row]]);
    } else this.#noteTags(transaction, timeMs, height);
  }

  /** Whether a listed patient is findable by her aliases, and only waits for a decision about her match. */
  isChecked(patient: Uint8Array): boolean {
    return this.#rowOf(patient)?.stage === 'checked';
  }

  /** Lists the patients whom an earlier release approved or received without tags. It does its work once. */
  listStored(patients: () => Uint8Array[] | undefined): void {
    const { clock, nodeId, rows } = this.#init;
    const all = rows.get(STORED_LISTED, nodeId) === undefined && patients();
    if (!all) return;
    const unlisted = all.filter(
      (id) => this.#isUntagged(id) && !this.#rowOf(id) && !STATE.details.read(this.#get, id)?.tags.length,
    );
    const row = encode(clock.now());
    rows.write([...unlisted.map((id) => [UNTAGGED, id, row] as const), [STORED_LISTED, nodeId, row]]);
  }

  /**
   * Notes the identity checks in a block that a snapshot skipped. Emergencies are left out, because a rebuild
   * backfills blocks that were already counted.
   */
  backfilled({ header, transactions }: Block, decodeWire: (wire: Uint8Array) => DecodedTransaction): void {
    for (const wire of transactions) {
      // A transaction spells out its kind, so most need no decoding.
      if (!Buffer.from(wire.buffer, wire.byteOffset, wire.length).includes('person.')) continue;
      const { transaction } = decodeWire(wire);
      if ('identifiers' in transaction.body || OTHER_TAG_KINDS.has(transaction.kind))
        this.committed(transaction, header.time, header.height);
    }
  }

  /** Newest first. @throws ServiceError `forbidden` unless an auditor asks */
  emergencySearches(reader: Reader): EmergencySearches[] {
    if (reader.role !== 'auditor') throw new ServiceError('forbidden');
    return this.#init.rows
      .range(SEARCHES, EVERY_KEY, IDENTITY_LIST_MAX)
      .map(([, row]) => decodeSearches(row))
      .toSorted((a, b) => b.lastMs - a.lastMs);
  }

  /** Newest first. @throws ServiceError `forbidden` unless an administrator of this institution asks */
  untagged(reader: Reader): Uint8Array[] {
    const { nodeId, rows } = this.#init;
    requireOwnAdministrator(reader, nodeId);
    const listed = rows.range(UNTAGGED, EVERY_KEY, IDENTITY_LIST_MAX);
    const { open = [], settled = [] } = Object.groupBy(listed, ([id]) =>
      this.#isUntagged(id) ? 'open' : 'settled',
    );
    if (settled.length > 0) rows.writeSoon(settled.map(([id]) => [UNTAGGED, id, null] as const));
    const newestFirst = open
      .map(([id, row]) => ({ id, timeMs: decodeUntagged(row).timeMs }))
      .toSorted((a, b) => b.timeMs - a.timeMs)
      .map(({ id }) => id);
    // A third member makes a second witness possible, so the checks of a pilot of two are then due again.
    const due = readSchedule(this.#get).last.members.length > 2 ? [...this.#withSingleWitness()] : [];
    return [...newestFirst, ...due].slice(0, IDENTITY_LIST_MAX);
  }

  /** Whether a patient of this institution can be found by name only with one particular other member. */
  hasSingleWitnesses(): boolean {
    return this.#withSingleWitness().next().value !== undefined;
  }

  *#withSingleWitness(): Generator<Uint8Array, undefined> {
    const { rows } = this.#init;
    for (const [patient] of rows.range(SINGLE_WITNESS, EVERY_KEY, IDENTITY_LIST_MAX))
      if (this.#isRegisteredHere(patient)) yield patient;
      else rows.writeSoon([[SINGLE_WITNESS, patient, null]]);
  }

  #noteTags({ kind, body }: Transaction, timeMs: number, height: number): void {
    const list = (patient: Uint8Array): void => {
      if (this.#isUntagged(patient)) this.#setStage(patient, 'waiting', timeMs);
    };
    if (kind === 'person.enrol' || kind === 'person.enrol-stay') list(body.patient);
    else if (kind === 'person.approve' || kind === 'person.receive') list(body.person);
    // A duplicate that moved here while it was closed came without identifiers.
    else if (kind === 'person.close' && body.closure === null) list(body.patient);
    else if (kind === 'person.correct' && body.identifiers !== null) {
      // Without aliases, an empty list is the administrator's last word on a namesake.
      const hasAliases = rulesAt(this.#get, height) >= RULES.deskDetails;
      this.#setStage(body.person, hasAliases && this.#isUntagged(body.person) ? 'corrected' : null, timeMs);
    } else if (kind === 'person.details' && body.note === null && body.add.length > 0) {
      const row = this.#rowOf(body.patient);
      // An administrator who corrects a patient has seen her match. Any other match waits for his decision.
      if (row) this.#setStage(body.patient, row.stage === 'corrected' ? null : 'checked', row.timeMs);
    }
  }

  #rowOf(patient: Uint8Array): UntaggedRow | undefined {
    const row = this.#init.rows.get(UNTAGGED, patient);
    return row && decodeUntagged(row);
  }

  #setStage(patient: Uint8Array, stage: UntaggedRow['stage'] | null, timeMs: number): void {
    if (stage === null && this.#rowOf(patient) === undefined) return;
    const row = stage && encode(stage === 'waiting' ? timeMs : { timeMs, stage });
    this.#init.rows.write([[UNTAGGED, patient, row]]);
  }

  #noteWitnesses({ body }: Transaction, height: number): void {
    if (!('identifiers' in body) || !body.identifiers) return;
    const patient = 'person' in body ? body.person : body.patient;
    if (epochAt(this.#get, 0).members.length >= MEMBERS_MIN || !this.#isRegisteredHere(patient)) return;
    const { rows } = this.#init;
    const { length } = body.identifiers;
    const [tags, before] = [concatBytes(...body.identifiers), rows.get(SINGLE_WITNESS, patient)];
    const isUnchanged = before !== undefined && equalBytes(before, tags);
    const isSingle =
      length === 1 || isUnchanged || (length > 0 && epochAt(this.#get, height).members.length === 2);
    if (isSingle || before !== undefined) rows.write([[SINGLE_WITNESS, patient, isSingle ? tags : null]]);
  }

  readonly #get: Get = (key) => this.#init.state().get(key);

  /** False once the patient has moved, been erased, been closed as a duplicate or been given identifiers. */
  #isUntagged(patient: Uint8Array): boolean {
    if (!this.#isRegisteredHere(patient) || readPerson(this.#get, patient)?.role !== 'patient') return false;
    const isDuplicate = readCare(this.#get, patient).closure?.reason === 'duplicate';
    return !isDuplicate && readIdentifiers(this.#get, patient).length === 0;
  }

  #isRegisteredHere(patient: Uint8Array): boolean {
    const person = readPerson(this.#get, patient);
    if (person?.status !== 'active' && person?.status !== 'suspended') return false;
    return equalBytes(person.home, this.#init.nodeId);
  }

  #searchesOn(doctor: Uint8Array, timeMs: number): EmergencySearches | undefined {
    const row = this.#init.rows.get(SEARCHES, searchesKey(doctor, timeMs));
    return row && decodeSearches(row);
  }
}

/**
 * The writes that set the counts of emergencies back to those of a restored ledger, whose last block has this
 * time. The node counts the later ones again when it executes their blocks.
 */
export function rewoundSearchRows(
  rows: Pick<LedgerStore, 'range'>,
  restored: Pick<LedgerStore, 'get'>,
  timeMs: number,
): PrivateRow[] {
  return rows.range(SEARCHES, EVERY_KEY, -1).flatMap(([key, row]): PrivateRow[] => {
    const day = decodeSearches(row);
    if (day.lastMs < timeMs - (timeMs % DAY_MS)) return [];
    const before = restored.get(SEARCHES, key);
    return [
      [SEARCHES, key, encode({ ...day, emergencies: before ? decodeSearches(before).emergencies : 0 })],
    ];
  });
}

/** The row key for a doctor's searches on one day. Later days sort first. */
const searchesKey = (doctor: Uint8Array, timeMs: number): Uint8Array =>
  concatBytes(uint32(0xffff_ffff - Math.floor(timeMs / DAY_MS)), doctor);

function decodeUntagged(row: Uint8Array): UntaggedRow {
  const value = decode(row, row.length);
  return typeof value === 'number' ? { timeMs: value, stage: 'waiting' } : (value as unknown as UntaggedRow);
}

const decodeSearches = (row: Uint8Array): EmergencySearches =>
  decode(row, row.length) as unknown as EmergencySearches;
