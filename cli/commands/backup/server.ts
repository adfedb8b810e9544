/** Verifies and restores the backup of a FHIR server or a gateway. */
import { copyFileSync, chmodSync, existsSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { lockDirectory, syncDirectoryNow } from '#storage';
import { EXIT, printResult, UsageError, type CommandArgs, type ExitCode } from '../../command.ts';
import { reasonOf } from '../../errors/reason.ts';
import {
  contentOf,
  DATABASE_COPY,
  noteFile,
  readManifest,
  writeDurably,
  writeNote,
  type BackedUpFile,
  type ServerManifest,
} from '../../servers/backup-format.ts';
import {
  DATABASE_PART,
  dataParts,
  requireServerUser,
  stateDirectory,
  type Server,
} from '../../servers/layout.ts';
import { readServer } from '../../servers/read-server.ts';
import { resumeReplica } from '../../servers/sqlite-replica.ts';
import { loadGateway } from '../gateway-run.ts';

const LOCK_TIMEOUT_MS = 60_000;
/** The endings of an SQLite file and its companions, which are moved together. */
const SQLITE_ENDINGS = ['', '-wal', '-shm', '-journal'];

interface Backup {
  readonly server: Server;
  readonly directory: string;
  readonly manifest: ServerManifest & { readonly atMs: number };
}

async function openBackup({ options }: CommandArgs): Promise<Backup> {
  const server = readServer(options.requiredPath('options'));
  requireServerUser(server);
  const directory = options.path('backup') ?? server.options.requiredPath('backup');
  const manifest = await readManifest(directory);
  if (manifest?.kind !== server.kind || manifest.atMs === null)
    throw new UsageError(`${directory} holds no finished backup of a ${server.kind} server`);
  return { server, directory, manifest: { ...manifest, atMs: manifest.atMs } };
}

export async function verifyServer(args: CommandArgs): Promise<ExitCode> {
  const { server, directory, manifest } = await openBackup(args);
  const failed: BackedUpFile[] = [];
  for (const file of manifest.files) if ((await contentOf(directory, file)) === undefined) failed.push(file);
  // A running server may have dropped a file from its backup meanwhile.
  const listed = new Set(((await readManifest(directory)) ?? manifest).files.map(({ digest }) => digest));
  const problems = [
    ...failed.filter(({ digest }) => listed.has(digest)).map(fileProblem),
    ...(manifest.parts.includes(DATABASE_PART) ? databaseProblems(join(directory, DATABASE_COPY)) : []),
  ];
  const isWhole = problems.length === 0;
  const isUpdated = directory === server.options.path('backup');
  const remedy = isUpdated ? '; restart the server, which then repairs it' : '';
  const verdict = isWhole ? 'passed its checks' : `is damaged${remedy}`;
  const lines = [...problems, `the backup from ${new Date(manifest.atMs).toISOString()} ${verdict}`];
  printResult(args, { createdAtMs: manifest.atMs, isWhole, problems }, `${lines.join('\n')}\n`);
  return isWhole ? EXIT.ok : EXIT.error;
}

export async function restoreServer(args: CommandArgs): Promise<ExitCode> {
  if (!args.options.flag('yes'))
    throw new UsageError('restoring replaces the server’s data: confirm with --yes');
  const backup = await openBackup(args);
  const { server, directory, manifest } = backup;
  const places = dataParts(server);
  const unplaced = manifest.parts.filter((name) => !places.has(name));
  if (unplaced.length > 0)
    throw new UsageError(`the options name no place for these parts of the backup: ${unplaced.join(', ')}`);
  using cleanup = new DisposableStack();
  cleanup.defer(lockDirectory(stateDirectory(server)));
  await requireStopped(places.get(DATABASE_PART));

  const parts = [...places].filter(([name]) => manifest.parts.includes(name));
  const problems: string[] = [];
  for (const [name, path] of parts) {
    const staged = stagedPath(path);
    remove(staged);
    cleanup.defer(() => remove(staged));
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    problems.push(
      ...(await (name === DATABASE_PART ? stageDatabase(backup, staged) : stageFiles(backup, name, staged))),
    );
  }
  if (problems.length > 0 && !args.options.flag('anyway'))
    throw new Error(
      `nothing was changed: ${problems.join('. ')}. If there is no better backup, --anyway restores the rest`,
    );

  // The server does not start without its note, so an interrupted restore cannot go unnoticed.
  rmSync(noteFile(server), { force: true });
  const restored = parts.filter(([, path]) => existsSync(stagedPath(path)));
  const aside = restored.flatMap(([, path]) => swapIntoPlace(path));
  const { id, sequence, atMs } = manifest;
  writeNote(server, { id, sequence, atMs, directory, parts: restored.map(([name]) => name) });
  const lines = [
    ...restored.map(([, path]) => `restored ${path}`),
    ...problems.map((problem) => `NOT RESTORED: ${problem}`),
    `the backup is from ${new Date(atMs).toISOString()}; have the senders repeat what they sent after that`,
    ...aside.map((path) => `the previous data is in ${path}; erasure does not reach it, so delete it soon`),
  ];
  return printResult(args, { createdAtMs: atMs, problems, aside }, `${lines.join('\n')}\n`);
}

const stagedPath = (path: string): string => `${path}.restoring`;

function remove(path: string): void {
  for (const ending of SQLITE_ENDINGS) rmSync(path + ending, { recursive: true, force: true });
}

/** A server that was started without its options file holds no lock but that of its database. */
async function requireStopped(file: string | undefined): Promise<void> {
  if (file === undefined || !existsSync(file)) return;
  const { isFileInUse } = await import('#servers/hl7');
  try {
    using database = new DatabaseSync(file);
    database.exec('PRAGMA schema_version');
  } catch (error) {
    if (isFileInUse(error)) throw new UsageError(`${file} is in use: stop the server first`);
  }
}

async function stageDatabase({ server, directory }: Backup, staged: string): Promise<string[]> {
  for (const ending of SQLITE_ENDINGS) {
    const copy = join(directory, DATABASE_COPY + ending);
    if (!existsSync(copy)) continue;
    copyFileSync(copy, staged + ending);
    chmodSync(staged + ending, 0o600);
    await using handle = await open(staged + ending, 'r+');
    await handle.sync();
  }
  const problems = databaseProblems(staged);
  if (problems.length > 0) remove(staged);
  else await prepareDatabase(server, staged);
  return problems;
}

async function prepareDatabase({ kind }: Server, staged: string): Promise<void> {
  const file = new (await import('#servers/hl7')).SqliteFile(staged, '');
  try {
    resumeReplica(file);
  } finally {
    file.close();
  }
  if (kind === 'gateway') (await loadGateway()).QueueDatabase.markRestored(staged);
}

async function stageFiles({ directory, manifest }: Backup, part: string, staged: string): Promise<string[]> {
  const files = manifest.files.filter((file) => file.part === part);
  if (files.length === 0) mkdirSync(staged, { mode: 0o700 });
  const problems: string[] = [];
  for (const file of files) {
    const [bytes, target] = [await contentOf(directory, file), join(staged, file.path)];
    mkdirSync(dirname(target), { recursive: true, mode: 0o700 });
    if (bytes === undefined) problems.push(fileProblem(file));
    else await writeDurably(target, bytes);
  }
  return problems;
}

const fileProblem = ({ part, path }: BackedUpFile): string => `${join(part, path)} is missing or damaged`;

function databaseProblems(file: string): string[] {
  if (!existsSync(file)) return ['the database is missing'];
  try {
    using database = new DatabaseSync(file, { timeout: LOCK_TIMEOUT_MS });
    if (database.prepare('SELECT 1 FROM sqlite_schema').get() === undefined) return ['the database is empty'];
    const isIntact = database.prepare('PRAGMA integrity_check(1)').get()?.['integrity_check'] === 'ok';
    return isIntact ? [] : ['the database is damaged'];
  } catch (error) {
    return [`the database cannot be read (${reasonOf(error)})`];
  }
}

/** @returns where the previous data is now, if there was any */
function swapIntoPlace(path: string): string[] {
  const aside = `${path}.before-restore-${Date.now()}`;
  const endings = SQLITE_ENDINGS.filter((ending) => existsSync(path + ending));
  for (const ending of endings) renameSync(path + ending, aside + ending);
  renameSync(stagedPath(path), path);
  syncDirectoryNow(dirname(path));
  return endings.map((ending) => aside + ending);
}
