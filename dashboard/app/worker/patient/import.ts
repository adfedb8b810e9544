/** The import page's calls: `chart.import`, with the browser's journal and progress. */
import { equalBytes } from '#crypto';
import { AlikeRowsError, RecordsError, type ImportAnswers, type ImportOverview } from '#client/clinical';
import {
  AnswerMemory,
  errorFor,
  fileFingerprint,
  loadUndo,
  readLastImport,
  type ImportFolder,
  type ImportOptions,
  type ImportProgress,
  type ImportReport,
  type PhrClient,
  type UndoneImport,
} from '#client/sdk';
import { loadFastGroup } from '../account/worker-backend.ts';
import { browserOfflineStore } from '../browser-store/offline-store.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { chartOf, ownChartAccess } from '../record/chart-access.ts';
import { requireWriteAccess, type WriteTarget } from '../record/resolve-access.ts';
import { closeLastImport, loadLastImport, openBrowserJournal } from './import-journal.ts';

interface ImportRef {
  /** The file's name, which also names its journal. */
  name: string;
  /** Tells apart the imports of files with this name. */
  serial: number;
  /** The number of imports below it in the journal. It allows an undo that directly follows another. */
  earlierImports?: number;
}

export type BrowserImportReport = ImportReport & ImportRef;

export interface ImportPreviewInput extends WriteTarget {
  /** A file, a folder, or several files that were chosen together. */
  file: File | (ImportFolder & { name: string; size: number });
  /** Default for a preview: those that are remembered for the file's headings. */
  answers?: ImportAnswers;
  asDocument?: boolean;
}

export interface BrowserImportOverview extends ImportOverview {
  /** The remembered answers under which the file was read. */
  remembered?: ImportAnswers;
  /** The patient's last import of a file with this name. */
  earlier?: LastImport & { isSameFile: boolean };
}

export interface ImportInput extends ImportPreviewInput, Pick<ImportOptions, 'keepsEarlier' | 'alikeRows'> {
  /** The report of a paused import of the same file. */
  resume?: BrowserImportReport;
}

export interface LastImport extends ImportRef {
  atMs?: number;
  count: number;
}

/** For at least this many records, WebAssembly saves more time than its download takes. */
const FAST_GROUP_RECORDS_MIN = 64;

const NOTHING_UNDONE = { erased: 0, restored: 0, changedSince: 0, earlierImports: 0 };

/** Tabs share the journals, so access is serialised with a lock. */
const inTurn = async <T>(name: string, signal: AbortSignal, work: () => Promise<T>): Promise<T> =>
  await ('locks' in navigator ? navigator.locks.request(`import/${name}`, { signal }, work) : work());

export async function previewImport(
  context: WorkerContext,
  { patient, file, answers, asDocument = false }: ImportPreviewInput,
): Promise<BrowserImportOverview> {
  const access = await requireWriteAccess(context, patient);
  const { client } = access;
  const { signal } = context;
  const read = (given: ImportAnswers): Promise<ImportOverview> =>
    chartOf(access).previewImport(file, {
      ...given,
      asDocument,
      signal,
      onProgress: ({ bytesRead }) => context.progress({ what: 'read', done: bytesRead, total: file.size }),
    });
  const first = await read(answers ?? {});
  const memory = new AnswerMemory(client, access.patient, browserOfflineStore, { signal });
  const preview = async (given: ImportAnswers) =>
    Object.keys(given).length === 0 ? first : await read(given);
  const remembered =
    answers === undefined && first.tables.length > 0 ? await memory.recall(file.name, preview) : {};
  const overview = await preview(remembered);
  if (overview.records >= FAST_GROUP_RECORDS_MIN) void loadFastGroup();
  const mayDoubt = overview.tables.length > 0 || overview.people.some(({ isTaken }) => !isTaken);
  const earlier =
    mayDoubt && equalBytes(access.patient, client.keys.id) && (await earlierImport(client, file));
  return { ...overview, ...(overview !== first && { remembered }), ...(earlier && { earlier }) };
}

async function earlierImport(
  client: PhrClient,
  file: ImportPreviewInput['file'],
): Promise<BrowserImportOverview['earlier']> {
  const { name } = file;
  const journal = await openBrowserJournal(client, name);
  const last = await readLastImport(journal);
  if (last === undefined || last.record.size === 0) return undefined;
  const isSameFile = file instanceof File && last.fingerprint === (await fileFingerprint(file));
  return {
    name,
    serial: journal.serial(),
    earlierImports: last.earlierImports,
    count: last.record.size,
    isSameFile,
  };
}

/** Imports a file. A pause or a truncated file is not an error: the report says what was stored. */
export async function importFile(
  context: WorkerContext,
  { patient, file, answers = {}, resume, asDocument = false, keepsEarlier = false, alikeRows }: ImportInput,
): Promise<BrowserImportReport> {
  const access = await requireWriteAccess(context, patient);
  const [{ client }, { signal }, { name }] = [access, context, file];
  let latest: ImportReport | undefined = resume;
  let serial = (): number => resume?.serial ?? 0;
  const onProgress = ({ report, bytesStored, step, documents }: ImportProgress): void => {
    latest = report;
    const { done, total } = documents ?? { done: bytesStored, total: file.size };
    if (done > 0 && (step === undefined || step.what === 'anchored'))
      context.progress({ what: 'imported', done, total });
  };
  const report = await inTurn(name, signal, async () => {
    // The pages offer undo only in the person's own record.
    const isOwn = equalBytes(access.patient, client.keys.id);
    const storage = isOwn && { journal: await openBrowserJournal(client, name, true) };
    if (storage) serial = () => storage.journal.serial();
    return await chartOf(access).import(file, {
      ...answers,
      ...storage,
      asDocument,
      keepsEarlier,
      alikeRows,
      resume,
      signal,
      onProgress,
    });
  }).catch((error: unknown) => {
    // The page shows the files' names, and reports its errors to nobody.
    if (error instanceof AlikeRowsError) throw new RecordsError(error.code, { lines: error.places() });
    if (latest === undefined || !(signal.aborted || latest.failure)) throw error;
    return latest;
  });
  if (report.isDone && report.stored + report.alreadyPresent > 0)
    await new AnswerMemory(client, access.patient, browserOfflineStore, { signal }).remember(
      name,
      report.tables,
      answers,
    );
  return { ...report, name, serial: serial() };
}

/** Null if there is nothing to undo. */
export async function lastImport({ signedIn, signal }: WorkerContext): Promise<LastImport | null> {
  const { client } = signedIn();
  const last = await loadLastImport(client);
  if (last === undefined || last.isUndone) return null;
  const journal = await openBrowserJournal(client, last.name);
  if (journal.isUndone) return null;
  const { countLastImport } = await loadUndo();
  const count = await countLastImport(client, journal, { signal });
  return count === undefined ? null : { name: last.name, serial: journal.serial(), atMs: last.atMs, count };
}

/** Repeating this call, after a failure or in another tab, erases nothing more. */
export async function undoBrowserImport(
  context: WorkerContext,
  { name, serial, earlierImports }: ImportRef,
): Promise<UndoneImport> {
  const access = ownChartAccess(context);
  const { signal } = context;
  return await inTurn(name, signal, async () => {
    const journal = await openBrowserJournal(access.client, name);
    // Another tab or device may have imported a file of this name since.
    if (journal.serial() !== serial) throw errorFor('nothing-to-undo');
    const isRepeated =
      earlierImports === undefined
        ? journal.isUndone
        : (await readLastImport(journal))?.earlierImports !== earlierImports;
    const undone = isRepeated
      ? { ...NOTHING_UNDONE, height: (await access.client.head({ signal })).height }
      : await chartOf(access).undoImport({
          journal,
          signal,
          onProgress: (step) => context.progress({ what: 'erased', ...step }),
        });
    await closeLastImport(access.client, name);
    return undone;
  });
}
