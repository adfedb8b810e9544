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
 * | `seen <fingerprint>` | the file had undated list entries that the chart has too; a digest of its name may follow |
 * | `done` | the import has read its whole file |
 * | `undoing`, `undone` | the last import is being undone, or has been |
 * | `erased <id>`, `withheld <id>` | what had been decided about a record before its undo |
 * | `withheld <id> <grant>` | the same, for one share or for the marks of lines |
 * | `omit <nonce>`, `withhold <nonce>`, `withhold <nonce> <grant>` | the same decision, for a record that takes its place |
 * | `rereads <fingerprint>` | this file is an edit of the earlier ones, and reads their rows in another way; its empty import is cancelled |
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
const DECISION_LINE = /^(erased|withheld|omit|withhold) ([0-9a-f]{64}(?: [0-9a-f]{64})?)$/;
const FILE_LINE = /^(?:import|seen) ([0-9a-f]{16})(?: ([0-9a-f]{16}))?$/;
const REREAD_LINE = /^rereads ([0-9a-f]{16})$/;
const FIRST_LINE = /^import ([0-9a-f]{16})$/;

/** More ids than one batch journals. */
const LATEST_IDS_MAX = 1024;

/** The records that somebody has erased or withheld. */
export interface Decisions {
  readonly erased: ReadonlySet<string>;
  /** A record that is not withheld from all shares is followed by a space and a hex grant id; see `byGrant`. */
  readonly withheld: ReadonlySet<string>;
}

/** Groups `Decisions.withheld` by hex grant id, which is '' for all shares. */
export const byGrant = (withheld: ReadonlySet<string>): [grant: string, ids: Set<string>][] =>
  Array.from(
    Map.groupBy(withheld, (one) => one.slice(65)),
    ([grant, same]) => [grant, new Set(same.map((one) => one.slice(0, 64)))],
  );

export const withGrant = (id: string, grant: string): string => `${id} ${grant}`.trim();

/** The imports whose records the next import of a file may double or replace. */
export interface EarlierImport {
  /** The hex ids of their records, in the file's order. */
  readonly ids: readonly string[];
  /** Whether the file had the same contents. */
  readonly isSameFile: boolean;
  /** Set if they were undone. */
  readonly decisions?: Decisions;
}

/** An import, with the range of its lines. */
interface JournalledImport {
  readonly fingerprint: string | undefined;
  readonly from: number;
  to: number;
  isDone: boolean;
  /** The line at which an undo last began to erase its records. */
  undoneAt?: number | undefined;
}

async function scan(journal: ImportJournal) {
  const imports: JournalledImport[] = [];
  let [at, wasUndone, endsWithUndo] = [0, false, false];
  let restored = new Set<string>();
  const latest = new BoundedMap<string, true>(LATEST_IDS_MAX);
  let before = { wasUndone, endsWithUndo, restored, isDone: false, undoneAt: imports[0]?.undoneAt };
  /** The imports that were undone since the last record was stored, oldest first. */
  let undone: JournalledImport[] = [];
  const edits = new Set<string>();
  for await (const line of journal.read()) {
    at += 1;
    const last = imports.at(-1);
    const [fingerprint, isId] = [FIRST_LINE.exec(line)?.[1], ID_LINE.test(line)];
    const edit = REREAD_LINE.exec(line)?.[1];
    if (edit !== undefined) edits.add(edit);
    if (edit !== undefined && last?.fingerprint === edit && last.from === last.to) imports.pop();
    if (isId) endsWithUndo = false;
    if (isId && undone.length > 0) undone = [];
    if (isId) latest.set(line, true);
    else latest.clear();
    if (isId && wasUndone) restored.add(line);
    if (fingerprint !== undefined || (isId && last === undefined))
      imports.push({ fingerprint, from: at, to: at, isDone: false });
    else if (last && isId) last.to = at;
    else if (line === 'done' || line === 'undoing' || line === 'undone') {
      before = { wasUndone, endsWithUndo, restored, isDone: last?.isDone === true, undoneAt: last?.undoneAt };
      restored = new Set();
      wasUndone = line !== 'done';
      endsWithUndo = wasUndone;
      if (last) last.isDone = line === 'done';
      if (last && line === 'undoing') last.undoneAt = at;
      if (line === 'undone') undone.unshift(...imports.splice(-1));
    } else if (last && line === 'refused') {
      ({ wasUndone, endsWithUndo, restored } = before);
      last.isDone = before.isDone;
      last.undoneAt = before.undoneAt;
    }
  }
  return { imports, undone, edits, wasUndone, endsWithUndo, restored, latest };
}

async function decisionsIn(journal: ImportJournal) {
  const sets = {
    erased: new Set<string>(),
    withheld: new Set<string>(),
    omit: new Set<string>(),
    withhold: new Set<string>(),
  };
  for await (const line of journal.read()) {
    const [, kind, id] = DECISION_LINE.exec(line) ?? [];
    if (id !== undefined) sets[kind as keyof typeof sets].add(id);
  }
  return sets;
}

async function idsIn(journal: ImportJournal, ranges: readonly Pick<JournalledImport, 'from' | 'to'>[]) {
  const ids = { record: new Set<string>(), part: new Set<string>(), withdrawn: new Set<string>() };
  let at = 0;
  const isWithin = ({ from, to }: (typeof ranges)[number]): boolean => at >= from && at <= to;
  for await (const line of journal.read()) {
    at += 1;
    const [, kind = 'record', id] = ID_LINE.exec(line) ?? [];
    if (id !== undefined && ranges.some(isWithin)) ids[kind as JournalKind].add(id);
  }
  return ids;
}

/** The hex ids of the last import that has not been undone. */
export interface LastImport extends Readonly<Record<JournalKind, ReadonlySet<string>>> {
  readonly isDone: boolean;
  readonly earlierImports: number;
  readonly fingerprint: string | undefined;
}

export async function readLastImport(journal: ImportJournal): Promise<LastImport | undefined> {
  const { imports } = await scan(journal);
  const last = imports.pop();
  if (last === undefined) return undefined;
  const { isDone, fingerprint } = last;
  return { ...(await idsIn(journal, [last])), isDone, fingerprint, earlierImports: imports.length };
}

/** Begins to undo the last import, after noting the decisions about those of its records that no undo has touched. */
export async function beginUndo(
  journal: ImportJournal,
  decisionsOf: (ids: readonly string[]) => Promise<Decisions>,
): Promise<void> {
  const { from = 0, to = 0, undoneAt = from } = (await scan(journal)).imports.at(-1) ?? {};
  const { record } = await idsIn(journal, [{ from: undoneAt, to }]);
  const { erased, withheld } = await decisionsOf([...record]);
  await journal.append([...linesOf('erased', erased), ...linesOf('withheld', withheld), 'undoing']);
}

const linesOf = (kind: string, ids: Iterable<string>): string[] => Array.from(ids, (id) => `${kind} ${id}`);

export interface JournalWriter {
  /** True if the file's last import was undone, so importing it again must restore the erased records. */
  readonly wasUndone: boolean;
  /** The hex ids that were erased before an undo, or stored by an unfinished import since. They must stay erased. */
  readonly restored: ReadonlySet<string>;
  /** The hex ids of the last records that this import sent before it was interrupted. */
  readonly interrupted: ReadonlySet<string>;
  /** False after an undo: resuming from an earlier checkpoint would skip the records that the undo erased. */
  readonly canResume: boolean;
  /** Whether the journal's last import is this one. A repeated import that stores nothing is not recorded. */
  hasBegun(): boolean;
  /** The hex ids of this import's records so far. Undefined if it has not begun. */
  recordIds(): Promise<ReadonlySet<string> | undefined>;
  /** What had been withheld before an undo, by hex id. */
  readonly withheld: Decisions['withheld'];
  /** The decisions that were carried over from earlier imports, by hex nonce. */
  readonly carried: Decisions;
  /** The earlier imports that can affect this one. There are none once it has stored a record. */
  earlier(): Promise<EarlierImport[]>;
  /** The hex ids of the records of all its imports that have not been undone, in their order. */
  storedIds(): Promise<string[]>;
  /** Notes that this import stopped because it reads the rows of the earlier ones in another way. */
  noteRereading(): Promise<void>;
  carry(decisions: Decisions): Promise<void>;
  add(kind: JournalKind, ids: readonly Uint8Array[]): Promise<void>;
  finish(): Promise<void>;
}

/** Continues the journal's unfinished import of the same contents, or prepares a new one. */
export async function openJournal(
  journal: ImportJournal,
  fingerprint: string,
  isResumed: boolean,
): Promise<JournalWriter> {
  const { imports, undone, edits, wasUndone, endsWithUndo, restored, latest } = await scan(journal);
  const { omit, withhold, ...decisions } = await decisionsIn(journal);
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
    restored: new Set([...restored, ...decisions.erased]),
    withheld: decisions.withheld,
    carried: { erased: omit, withheld: withhold },
    async earlier() {
      const others = imports.findLastIndex((one) => !one.isDone || one.fingerprint !== fingerprint);
      const stored = imports.slice(others + 1);
      // An undo that was interrupted has left its import in the list.
      const gone = [...(endsWithUndo ? imports.filter((one) => one.undoneAt && !one.isDone) : []), ...undone];
      const storedIds = [...(await idsIn(journal, stored)).record];
      const ids = [...(await idsIn(journal, gone)).record];
      const decided = [decisions.erased, ...byGrant(decisions.withheld).map(([, some]) => some)];
      const isDecided = ids.some((id) => decided.some((some) => some.has(id)));
      return [
        ...(storedIds.length > 0 ? [{ ids: storedIds, isSameFile: true }] : []),
        ...(isDecided
          ? [
              {
                ids,
                isSameFile: edits.has(fingerprint) || gone.every((one) => one.fingerprint === fingerprint),
                decisions,
              },
            ]
          : []),
      ];
    },
    storedIds: async () => [...(await idsIn(journal, imports)).record],
    noteRereading: async () => await journal.append([`rereads ${fingerprint}`]),
    async carry({ erased, withheld }) {
      for (const nonce of erased) omit.add(nonce);
      for (const nonce of withheld) withhold.add(nonce);
      if (erased.size + withheld.size > 0)
        await append([...linesOf('omit', erased), ...linesOf('withhold', withheld)]);
    },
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

/** What a journal knows about a file, before its import begins. */
export interface FileHistory {
  /** Whether the chart has yet to see the file. Undefined if the journal cannot tell. */
  readonly isNew: boolean | undefined;
  readonly noteSeen: () => Promise<void>;
}

/** @param file.name the digest of its name, which matters only if the journal serves files of any name */
export async function readFileHistory(
  journal: ImportJournal,
  { fingerprint, name }: { readonly fingerprint: string; readonly name: string | undefined },
): Promise<FileHistory> {
  let isNew: boolean | undefined;
  for await (const line of journal.read()) {
    const [, contents, named] = FILE_LINE.exec(line) ?? [];
    if (contents === undefined) continue;
    if (contents !== fingerprint) isNew = true;
    else if (name === undefined || named === name) isNew = false;
  }
  const noteSeen = async (): Promise<void> => {
    try {
      if (isNew !== false) await journal.append([`seen ${fingerprint} ${name ?? ''}`.trim()]);
    } catch {
      // An import that stores nothing needs no journal, and its folder may be read-only.
    }
  };
  return { isNew, noteSeen };
}

/** Marks an interrupted import or undo of these contents as a finished import, because the chart has them all. */
export async function finishImportOf(journal: ImportJournal, fingerprint: string): Promise<void> {
  const last = (await scan(journal)).imports.at(-1);
  if (last?.isDone === false && last.fingerprint === fingerprint) await journal.append(['done']);
}
