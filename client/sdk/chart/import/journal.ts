/**
 * The undo journal: an append-only log of the imports of one file into one chart. An id is written before its record is
 * sent, so the journal can name records that never arrived, but never misses one that did.
 *
 * | line | meaning |
 * | --- | --- |
 * | `import <fingerprint>` | an import begins; releases up to 0.3.0 began with the first id |
 * | `<id>` | a record |
 * | `part <id>` | a record with the contents of a file, or with a reading's unread columns |
 * | `withdrawn <id>` | a version that marks an older record as entered in error |
 * | `done` | the import has read its whole file |
 * | `undoing`, `undone` | the last import is being undone, or has been |
 * | `refused` | cancels the preceding `undoing`, which erased nothing; releases up to 0.6.0 ignore it |
 */
import { BoundedMap } from '#base';
import { toHex } from '#crypto';

/** Storage for the undo journal of one file and one patient. Its lines hold record ids and no clinical data. */
export interface ImportJournal {
  /** Returns all lines, oldest first. Empty and torn lines are ignored. */
  read(): Iterable<string> | AsyncIterable<string>;
  /** Adds lines, and resolves once they would survive a crash. If it fails, the import stops. */
  append(lines: readonly string[]): void | Promise<void>;
}

export type JournalKind = 'record' | 'part' | 'withdrawn';

const ID_LINE = /^(?:(part|withdrawn) )?([0-9a-f]{64})$/;
const FIRST_LINE = /^import ([0-9a-f]{16})$/;

/** More ids than one batch journals. */
const LATEST_IDS_MAX = 1024;

/** An import that has not been undone, with the range of its lines. */
interface JournalledImport {
  readonly fingerprint: string | undefined;
  readonly from: number;
  to: number;
  isDone: boolean;
}

async function scan(journal: ImportJournal) {
  const imports: JournalledImport[] = [];
  let [at, wasUndone, endsWithUndo] = [0, false, false];
  let restored = new Set<string>();
  const latest = new BoundedMap<string, true>(LATEST_IDS_MAX);
  let before = { wasUndone, endsWithUndo, restored, isDone: false };
  for await (const line of journal.read()) {
    at += 1;
    const last = imports.at(-1);
    const [fingerprint, isId] = [FIRST_LINE.exec(line)?.[1], ID_LINE.test(line)];
    if (isId) endsWithUndo = false;
    if (isId) latest.set(line, true);
    else latest.clear();
    if (isId && wasUndone) restored.add(line);
    if (fingerprint !== undefined || (isId && last === undefined))
      imports.push({ fingerprint, from: at, to: at, isDone: false });
    else if (last && isId) last.to = at;
    else if (line === 'done' || line === 'undoing' || line === 'undone') {
      before = { wasUndone, endsWithUndo, restored, isDone: last?.isDone === true };
      restored = new Set();
      wasUndone = line !== 'done';
      endsWithUndo = wasUndone;
      if (last) last.isDone = line === 'done';
      if (line === 'undone') imports.pop();
    } else if (last && line === 'refused') {
      ({ wasUndone, endsWithUndo, restored } = before);
      last.isDone = before.isDone;
    }
  }
  return { imports, wasUndone, endsWithUndo, restored, latest };
}

/** The hex ids of the last import that has not been undone. */
export interface LastImport extends Readonly<Record<JournalKind, ReadonlySet<string>>> {
  readonly isDone: boolean;
  readonly earlierImports: number;
}

export async function readLastImport(journal: ImportJournal): Promise<LastImport | undefined> {
  const { imports } = await scan(journal);
  const last = imports.pop();
  if (last === undefined) return undefined;
  const ids = { record: new Set<string>(), part: new Set<string>(), withdrawn: new Set<string>() };
  let at = 0;
  for await (const line of journal.read()) {
    at += 1;
    const [, kind = 'record', id] = ID_LINE.exec(line) ?? [];
    if (id !== undefined && at >= last.from && at <= last.to) ids[kind as JournalKind].add(id);
  }
  return { ...ids, isDone: last.isDone, earlierImports: imports.length };
}

export interface JournalWriter {
  /** True if the file's last import was undone, so importing it again must restore the erased records. */
  readonly wasUndone: boolean;
  /** The hex ids that unfinished imports have stored since that undo. If one is erased, it must stay erased. */
  readonly restored: ReadonlySet<string>;
  /** The hex ids of the last records that this import sent before it was interrupted. */
  readonly interrupted: ReadonlySet<string>;
  /** False after an undo: resuming from an earlier checkpoint would skip the records that the undo erased. */
  readonly canResume: boolean;
  /** Whether the journal's last import is this one. A repeated import that stores nothing is not recorded. */
  hasBegun(): boolean;
  /** The hex ids of this import's records so far. Undefined if it has not begun. */
  recordIds(): Promise<ReadonlySet<string> | undefined>;
  add(kind: JournalKind, ids: readonly Uint8Array[]): Promise<void>;
  finish(): Promise<void>;
}

/** Continues the journal's unfinished import of the same contents, or prepares a new one. */
export async function openJournal(
  journal: ImportJournal,
  fingerprint: string,
  isResumed: boolean,
): Promise<JournalWriter> {
  const { imports, wasUndone, endsWithUndo, restored, latest } = await scan(journal);
  const last = imports.at(-1);
  let hasBegun = last?.isDone === false && ((isResumed && !endsWithUndo) || last.fingerprint === fingerprint);
  const append = async (lines: readonly string[]): Promise<void> => {
    await journal.append(hasBegun ? lines : [`import ${fingerprint}`, ...lines]);
    hasBegun = true;
  };
  // Record the new import now. Otherwise, if it stopped before its first record, an undo would erase the
  // file's previous contents.
  if (!hasBegun && last?.fingerprint !== undefined && last.fingerprint !== fingerprint) await append([]);
  return {
    wasUndone,
    restored,
    interrupted: new Set(hasBegun ? latest.keys() : []),
    canResume: !endsWithUndo,
    hasBegun: () => hasBegun,
    recordIds: async () => (hasBegun ? (await readLastImport(journal))?.record : undefined),
    add: async (kind, ids) => {
      if (ids.length > 0) await append(ids.map((id) => (kind === 'record' ? '' : `${kind} `) + toHex(id)));
    },
    finish: async () => {
      if (hasBegun) await append(['done']);
    },
  };
}

/** Marks an interrupted import or undo of these contents as a finished import, because the chart has them all. */
export async function finishImportOf(journal: ImportJournal, fingerprint: string): Promise<void> {
  const last = (await scan(journal)).imports.at(-1);
  if (last?.isDone === false && last.fingerprint === fingerprint) await journal.append(['done']);
}
