import { decode, fromHex, SEARCH_TAG_BYTES, toHex } from '#crypto';
import { wordsOf } from '#crypto/words';
import {
  decodeTransaction,
  readNextSequence,
  readPerson,
  readProvisional,
  readWriters,
  type LedgerState,
} from '#consensus/ledger';
import { LOG_ANSWER_BYTES_MAX, parseCommittedTransaction, TagTable } from '#node/api';
import type { RecordLog } from './record-log.ts';

/** Anchors that are taken in one go: nothing else of the node waits longer. */
const BYTES_AT_ONCE = 128 * 1024;
/** Of all patients together, at some 30 bytes each: whose were asked about longest ago make room. */
const TAGS_KEPT_MAX = 2_000_000;
/** Of a tag in a question. */
const WORDS_ASKED = SEARCH_TAG_BYTES / 4;

interface Patient {
  readonly tags: TagTable;
  /** Records that are in it, by writer (hex). */
  readonly through: Map<string, number>;
  /** Records that were replaced when it was made, by writer (hex): it has none of them. */
  readonly replaced: Map<string, number>;
  /** One after the other brings it up to date. */
  updated: Promise<boolean>;
}

export interface TagIndexInit {
  recordLog: Pick<RecordLog, 'read'>;
  state(): LedgerState;
}

/**
 * The search tags of patients who were asked about, out of their logs: for clients that can not hold a log. It says which of
 * some tags are there; what they mean nobody here can tell.
 */
export class TagIndex {
  readonly #init: TagIndexInit;
  /** By id (hex), the one that was asked about last at the end. */
  readonly #patients = new Map<string, Patient>();

  constructor(init: TagIndexInit) {
    this.#init = init;
  }

  /**
   * One bit for each tag of 16 bytes, the lowest first: whether a record has it. Undefined when there is no log to answer
   * from: it is still being written, or went with its patient.
   */
  async find(patient: Uint8Array, tags: Uint8Array, signal: AbortSignal): Promise<Uint8Array | undefined> {
    const name = toHex(patient);
    if (this.#isErased(patient)) {
      this.#patients.delete(name);
      return undefined;
    }
    const before = this.#patients.get(name);
    const known = before && !this.#isOutdated(patient, before) ? before : newPatient();
    this.#patients.delete(name);
    this.#patients.set(name, known);
    known.updated = known.updated.catch(() => false).then(() => this.#update(patient, known, signal));
    if (!(await known.updated)) return undefined;
    this.#makeRoom();
    const words = wordsOf(tags);
    const found = new Uint8Array(Math.ceil(words.length / WORDS_ASKED / 8));
    for (let i = 0; i * WORDS_ASKED < words.length; i += 1)
      if (known.tags.find(words, i * WORDS_ASKED) >= 0) found[i >> 3] = (found[i >> 3] ?? 0) | (1 << (i & 7));
    return found;
  }

  #isErased(patient: Uint8Array): boolean {
    return readPerson((key) => this.#init.state().get(key), patient)?.status === 'revoked';
  }

  /** A device has replaced records that are in it: no tag leaves a table. */
  #isOutdated(patient: Uint8Array, { replaced }: Patient): boolean {
    const state = this.#init.state();
    return [...replaced].some(
      ([writer, count]) =>
        readProvisional((key) => state.get(key), patient, fromHex(writer)).replaced !== count,
    );
  }

  /** Takes in what was anchored since; false when the log is not there. */
  async #update(
    patient: Uint8Array,
    { tags, through, replaced }: Patient,
    signal: AbortSignal,
  ): Promise<boolean> {
    const state = this.#init.state();
    const get = (key: Uint8Array): Uint8Array | undefined => state.get(key);
    for (const writer of readWriters(get, patient)) {
      const from = through.get(toHex(writer)) ?? 0;
      const length = readNextSequence(get, patient, writer);
      replaced.set(toHex(writer), readProvisional(get, patient, writer).replaced);
      for (let to = length; to > from;) {
        const anchors = this.#init.recordLog.read(patient, [{ writer, from, to }], BYTES_AT_ONCE);
        if (anchors === undefined || anchors.length === 0) return false;
        for (const anchor of anchors) to = Math.min(to, take(tags, anchor));
        await new Promise((resolve) => void setImmediate(resolve));
        signal.throwIfAborted();
      }
      through.set(toHex(writer), length);
    }
    return true;
  }

  #makeRoom(): void {
    let count = 0;
    for (const [name, { tags }] of [...this.#patients].toReversed()) {
      count += tags.size;
      if (count > TAGS_KEPT_MAX && count > tags.size) this.#patients.delete(name);
    }
  }
}

const newPatient = (): Patient => ({
  tags: new TagTable(),
  through: new Map(),
  replaced: new Map(),
  updated: Promise.resolve(true),
});

/** Of a row that this node wrote itself, out of a committed block: the first sequence that it has. */
function take(tags: TagTable, anchor: Uint8Array): number {
  const { transaction } = decodeTransaction(
    parseCommittedTransaction(decode(anchor, LOG_ANSWER_BYTES_MAX)).transaction,
  );
  if (transaction.kind !== 'record.anchor') return 0;
  const { records, replaces = [] } = transaction.body;
  for (const record of records) for (const tag of record.tags) tags.add(wordsOf(tag), 0, record.sequence);
  return (records[0]?.sequence ?? 0) - replaces.length;
}
