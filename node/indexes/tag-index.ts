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

/** Bytes of anchors that are indexed before yielding to the event loop. */
const BYTES_AT_ONCE = 128 * 1024;
/**
 * Maximum tags cached over all patients, at about 30 bytes each. The least recently used patient is evicted.
 */
const TAGS_KEPT_MAX = 2_000_000;
/** Number of 32-bit words in a queried tag. */
const WORDS_ASKED = SEARCH_TAG_BYTES / 4;

interface Patient {
  readonly tags: TagTable;
  /** Number of indexed records, by writer (hex). */
  readonly through: Map<string, number>;
  /**
   * Number of replaced records when the table was built, by writer (hex). Their tags are not in the table.
   */
  readonly replaced: Map<string, number>;
  /** The latest update. Updates are chained so that they run one at a time. */
  updated: Promise<boolean>;
}

export interface TagIndexInit {
  recordLog: Pick<RecordLog, 'read'>;
  state(): LedgerState;
}

/**
 * A cache of the search tags of recently queried patients, built from their record logs, for clients that
 * cannot hold a whole log. It reports which tags exist; the node cannot tell what they mean.
 */
export class TagIndex {
  readonly #init: TagIndexInit;
  /** Keyed by patient id (hex), least recently used first. */
  readonly #patients = new Map<string, Patient>();

  constructor(init: TagIndexInit) {
    this.#init = init;
  }

  /**
   * Returns one bit for each 16-byte tag, least significant first, set if a record has that tag. Returns
   * undefined if the log is unavailable, because it is still being built or the patient was erased.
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

  /**
   * Whether a device has replaced indexed records. Tags cannot be removed, so the table must then be rebuilt.
   */
  #isOutdated(patient: Uint8Array, { replaced }: Patient): boolean {
    const state = this.#init.state();
    return [...replaced].some(
      ([writer, count]) =>
        readProvisional((key) => state.get(key), patient, fromHex(writer)).replaced !== count,
    );
  }

  /** Adds the records anchored since the last update. Returns false if the log is unavailable. */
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
      // Keep the first count, so that the next query notices a replacement made while this one was queued.
      if (!replaced.has(toHex(writer)))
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

/**
 * Adds an anchor's tags, and returns the first sequence that it covers. The anchor comes from this node's own
 * record log, so it is not verified.
 */
function take(tags: TagTable, anchor: Uint8Array): number {
  const { transaction } = decodeTransaction(
    parseCommittedTransaction(decode(anchor, LOG_ANSWER_BYTES_MAX)).transaction,
  );
  if (transaction.kind !== 'record.anchor') return 0;
  const { records, replaces = [] } = transaction.body;
  for (const record of records) for (const tag of record.tags) tags.add(wordsOf(tag), 0, record.sequence);
  return (records[0]?.sequence ?? 0) - replaces.length;
}
