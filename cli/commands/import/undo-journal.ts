import { appendFileSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { fromHex, toHex } from '#crypto';
import { restoreWithdrawn, type PhrClient } from '#client/sdk';
import { UsageError } from '../../command.ts';
import type { ImportInputFile } from './input-files.ts';

/** Records that one erasure takes (`record.erase`). */
const ERASED_MAX = 64;
const UNDONE = 'undone';
/** Before the id of a version by which an import withdrew what an earlier one had stored. */
const WITHDRAWN = 'withdrawn';
/** Before the id of a record that holds contents of a file. */
const PART = 'part';

interface JournalEntry {
  readonly patient: string;
  readonly ids: readonly string[];
  readonly withdrawn: readonly string[];
  readonly parts: readonly string[];
  readonly wasUndone: boolean;
}

const journalPath = (file: Pick<ImportInputFile, 'path'>): string => `${file.path}.phr-imported`;

/** What earlier imports of a file stored: the patient, then an id a line. */
function readJournal(file: Pick<ImportInputFile, 'path'>): JournalEntry | undefined {
  let lines: string[];
  try {
    lines = readFileSync(journalPath(file), 'utf8').split('\n');
  } catch {
    return undefined;
  }
  const rows = lines.map((line) => /^(?:(withdrawn|part) )?([0-9a-f]{64})$/.exec(line)).slice(1);
  // A resumed upload lists its parts again.
  const idsOf = (kind?: string): string[] => [
    ...new Set(rows.flatMap((row) => (row?.[1] === kind ? (row?.[2] ?? []) : []))),
  ];
  return {
    patient: lines[0] ?? '',
    ids: idsOf(),
    withdrawn: idsOf(WITHDRAWN),
    parts: idsOf(PART),
    wasUndone: lines[1] === UNDONE,
  };
}

/** Notes beside the file which records came out of it, so that an import can be taken back. */
export class ImportJournal {
  readonly #file: string;
  readonly #patientId: string;
  readonly wasUndone: boolean;
  #isFresh: boolean;

  constructor(file: ImportInputFile, patientId: string) {
    const note = readJournal(file);
    this.#file = journalPath(file);
    this.#patientId = patientId;
    this.wasUndone = note?.patient === patientId && note.wasUndone;
    this.#isFresh = note?.patient !== patientId || note.wasUndone;
  }

  add(ids: readonly Uint8Array[], as?: typeof WITHDRAWN | typeof PART): void {
    if (ids.length === 0) return;
    try {
      if (this.#isFresh) writeFileSync(this.#file, `${this.#patientId}\n`, { mode: 0o600 });
      this.#isFresh = false;
      appendFileSync(
        this.#file,
        ids.map((id) => `${as === undefined ? '' : `${as} `}${toHex(id)}\n`).join(''),
      );
    } catch {
      // A folder that takes no files: the import is as good without its note.
    }
  }
}

/** Whether an import of this file into this record has left anything to undo. */
export function canUndoImport(file: ImportInputFile, patientId: string): boolean {
  const note = readJournal(file);
  return note?.patient === patientId && note.ids.length + note.withdrawn.length + note.parts.length > 0;
}

/**
 * Erases what imports of this file stored, and brings back what they withdrew. What else was on the network before them
 * stays.
 * @throws UsageError without a note, ClientError
 */
export async function undoImport(
  client: PhrClient,
  patientId: string,
  file: ImportInputFile,
  signal: AbortSignal,
): Promise<{ readonly erased: number; readonly restored: number }> {
  const note = readJournal(file);
  if (note === undefined || !canUndoImport(file, patientId))
    throw new UsageError(`there is nothing to undo: no import journal of ${file.name} was found beside it`);
  const patient = fromHex(patientId);
  const { length: restored } = await restoreWithdrawn(client, patient, note.withdrawn.map(fromHex), {
    signal,
  });
  const all = [...note.withdrawn, ...note.ids, ...note.parts];
  let erased = 0;
  try {
    while (erased < all.length) {
      const ids = all.slice(erased, erased + ERASED_MAX).map(fromHex);
      await client.erasure.erase(patient, ids, { signal });
      erased += ids.length;
    }
  } finally {
    const left = all.slice(erased);
    const lines = [patientId, ...(left.length === 0 ? [UNDONE] : left)];
    writeFileSync(`${journalPath(file)}.new`, `${lines.join('\n')}\n`, { mode: 0o600 });
    renameSync(`${journalPath(file)}.new`, journalPath(file));
  }
  return { erased: note.ids.length, restored };
}
