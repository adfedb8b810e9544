/**
 * A checkpoint is an encrypted table of contents of a long chart (SCHEME 11). It lists the records needed for
 * the first screen and for an emergency, and has counts for the history that those views show only as
 * numbers. It holds no record contents: readers open the records themselves.
 */
import {
  checkCompartmentName,
  CryptoError,
  decode,
  encode,
  equalBytes,
  expectBytes,
  expectInteger,
  expectList,
  expectMap,
  expectText,
  openCheckpoint,
  sealCheckpoint,
  sha256,
  utf8,
  type Backend,
  type CompartmentName,
  type OpenGeneration,
  type Scope,
} from '#crypto';
import {
  HISTORY_REASONS,
  KEY_INFORMATION_KEYWORDS,
  KEY_INFORMATION_SECTIONS,
  type HistoryCount,
} from '#client/clinical';

/** A record that a checkpoint lists. Its other details come from the ledger. */
export interface CheckpointEntry {
  readonly recordId: Uint8Array;
  readonly compartment: CompartmentName;
}

/**
 * The lists of a checkpoint. Readers with the summary scope get only the first three.
 * - `identity`: the Patient resources.
 * - `emergency`: the emergency summary and the emergency notes.
 * - `summaries`: the emergency summary alone.
 * - `key`: the sources of the key information, without its history.
 * - `banner`: those of `key` that the name and the allergies need.
 * - `appointments`: those that may be upcoming.
 * - `measurements`: those without a date, or filed under a month after they were written. If the checkpoint is
 *   marked, also the latest values; see `../measurements/latest-list.ts`.
 */
export type CheckpointList =
  | 'identity'
  | 'emergency'
  | 'summaries'
  | 'key'
  | 'banner'
  | 'appointments'
  | 'measurements';

/** A checkpoint's data about the sources of the key information that it does not list. */
export interface CheckpointHistory {
  readonly counts: readonly HistoryCount[];
  /**
   * Fingerprints of the unlisted records' ids. If a later record corrects or refers to one, the whole chart
   * must be read.
   */
  readonly names: ReadonlySet<number>;
  /**
   * Fingerprints of listed records on which the counts depend. If one is corrected, the whole chart must be
   * read.
   */
  readonly pivots: ReadonlySet<number>;
}

/** The contents of a checkpoint. */
export interface CheckpointContents {
  /** The checkpoint covers every record up to this block. */
  readonly height: number;
  /** The time of that block. */
  readonly timeMs: number;
  /** The number of records that people, as opposed to devices, had written up to that block. */
  readonly byPeople: number;
  /** A list is absent if it is outside the reader's scope, or was too long. */
  readonly lists: Readonly<Partial<Record<CheckpointList, readonly CheckpointEntry[]>>>;
  readonly history: CheckpointHistory;
}

export const LIST_ENTRIES_MAX = 2_000;
export const FINGERPRINTS_MAX = 100_000;
const PART_BYTES_MAX = 1024 * 1024;
const FINGERPRINT_BYTES = 4;
const COUNTS_MAX = 64;

const LISTS: Readonly<Record<Scope, readonly CheckpointList[]>> = {
  summary: ['identity', 'emergency', 'summaries'],
  full: ['key', 'banner', 'appointments', 'measurements'],
};

export const NO_HISTORY: CheckpointHistory = { counts: [], names: new Set(), pivots: new Set() };

/** Releases that differ in this number ignore and replace each other's checkpoints. Prefer `HISTORY_REVISION`. */
const REVISION = 2;
let ownRules: Uint8Array | undefined;
const rules = (): Uint8Array =>
  (ownRules ??= sha256(encode([REVISION, KEY_INFORMATION_KEYWORDS, HISTORY_REASONS])));

/** A collision is harmless: it only causes the whole chart to be read. */
export function fingerprintOf(name: string): number {
  const digest = sha256(utf8(name));
  return new DataView(digest.buffer, digest.byteOffset).getUint32(0);
}

/** Increase this when a release displays something that earlier releases treated as history. */
const HISTORY_REVISION = 2;

/** The pivot which says that these rules chose the history. It lapses when a program with other rules adds to it. */
export const historyMarkOf = ({ names }: CheckpointHistory): number =>
  fingerprintOf(`history ${HISTORY_REVISION}/${names.size}`);

/** Whether a checkpoint's history may hold an entry that this release shows. */
export const hasEarlierHistory = ({ history }: CheckpointContents): boolean =>
  history.names.size > 0 && !history.pivots.has(historyMarkOf(history));

export function encryptCheckpoint(
  backend: Backend,
  generation: OpenGeneration,
  { height, timeMs, byPeople, lists, history }: CheckpointContents,
): Uint8Array {
  const listsOf = (scope: Scope): unknown[] =>
    LISTS[scope].map(
      (name) =>
        lists[name]?.map(({ recordId, compartment: one }) => [
          recordId,
          one.category,
          one.generation,
          one.period,
        ]) ?? null,
    );
  return sealCheckpoint(backend, generation, {
    summary: encode({ rules: rules(), height, timeMs, byPeople, lists: listsOf('summary') }),
    full: encode({
      lists: listsOf('full'),
      counts: history.counts.map(({ section, reason, count }) => [section, reason, count]),
      names: encodeFingerprints(history.names),
      pivots: encodeFingerprints(history.pivots),
    }),
  });
}

/**
 * Returns undefined for a block that cannot be decrypted, is malformed, or was made under different rules
 * from this release's.
 */
export function decryptCheckpoint(
  generation: OpenGeneration,
  block: Uint8Array,
): CheckpointContents | undefined {
  const open = (scope: Scope): unknown =>
    decode(openCheckpoint(generation, block, scope) ?? new Uint8Array(), PART_BYTES_MAX);
  try {
    const summary = expectMap(
      open('summary'),
      ['rules', 'height', 'timeMs', 'byPeople', 'lists'],
      'checkpoint',
    );
    if (!equalBytes(expectBytes(summary.rules, 32, 'rules'), rules())) return undefined;
    const head = {
      height: expectCount(summary.height),
      timeMs: expectCount(summary.timeMs),
      byPeople: expectCount(summary.byPeople),
    };
    const lists = decodeLists(summary.lists, 'summary');
    if (generation.scope === 'summary') return { ...head, lists, history: NO_HISTORY };
    const full = expectMap(open('full'), ['lists', 'counts', 'names', 'pivots'], 'checkpoint');
    return {
      ...head,
      lists: { ...lists, ...decodeLists(full.lists, 'full') },
      history: {
        counts: expectList(full.counts, 0, COUNTS_MAX, 'counts').map(decodeCount),
        names: decodeFingerprints(full.names),
        pivots: decodeFingerprints(full.pivots),
      },
    };
  } catch (error) {
    if (error instanceof CryptoError) return undefined;
    throw error;
  }
}

const expectCount = (value: unknown): number => expectInteger(value, 0, Number.MAX_SAFE_INTEGER, 'count');

function decodeLists(value: unknown, scope: Scope): CheckpointContents['lists'] {
  const names = LISTS[scope];
  const lists = expectList(value, names.length, names.length, 'lists');
  return Object.fromEntries(
    names.flatMap((name, i) =>
      lists[i] === null ? [] : [[name, expectList(lists[i], 0, LIST_ENTRIES_MAX, name).map(decodeEntry)]],
    ),
  );
}

function decodeEntry(value: unknown): CheckpointEntry {
  const [id, category, generation, period] = expectList(value, 4, 4, 'entry');
  const compartment = {
    category: expectText(category, 64, 'category'),
    generation: expectCount(generation),
    period: expectText(period, 16, 'period'),
  };
  checkCompartmentName(compartment);
  return { recordId: expectBytes(id, 32, 'record'), compartment };
}

function decodeCount(value: unknown): HistoryCount {
  const [name, why, count] = expectList(value, 3, 3, 'count');
  const section = KEY_INFORMATION_SECTIONS.find((one) => one === name);
  const reason = section && HISTORY_REASONS[section]?.find((one) => one === why);
  if (section === undefined || reason === undefined) throw new CryptoError('encoding', 'count');
  return { section, reason, count: expectCount(count) };
}

function encodeFingerprints(fingerprints: ReadonlySet<number>): Uint8Array {
  const view = new DataView(new ArrayBuffer(fingerprints.size * FINGERPRINT_BYTES));
  for (const [i, one] of [...fingerprints].entries()) view.setUint32(i * FINGERPRINT_BYTES, one);
  return new Uint8Array(view.buffer);
}

function decodeFingerprints(value: unknown): Set<number> {
  if (!(value instanceof Uint8Array) || value.length % FINGERPRINT_BYTES !== 0)
    throw new CryptoError('encoding', 'fingerprints');
  const view = new DataView(value.buffer, value.byteOffset, value.length);
  return new Set(
    Array.from({ length: value.length / FINGERPRINT_BYTES }, (_, i) => view.getUint32(i * FINGERPRINT_BYTES)),
  );
}
