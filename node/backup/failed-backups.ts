/** The backups that failed a verification, by directory. The node's status reports them until they are repaired or replaced. */
import { existsSync, realpathSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod/mini';
import { tryReadJson, writeJson } from '../runtime/json-file.ts';

const FILE = 'failed-backups.json';
const ENTRIES_MAX = 32;

const entrySchema = z.object({
  directory: z.string(),
  /** Distinguishes two failures of the same directory. */
  atMs: z.int(),
  isContinuous: z.boolean(),
});
export type FailedBackup = z.infer<typeof entrySchema>;

export const readFailedBackups = (dataDir: string): FailedBackup[] =>
  tryReadJson(join(dataDir, FILE), z.array(entrySchema)) ?? [];

export const findFailedBackup = (dataDir: string, directory: string): FailedBackup | undefined =>
  readFailedBackups(dataDir).find((entry) => realPathOf(entry.directory) === realPathOf(directory));

export function recordFailedBackup(dataDir: string, directory: string, isContinuous: boolean): void {
  const known = findFailedBackup(dataDir, directory);
  const others = readFailedBackups(dataDir).filter((entry) => entry.directory !== known?.directory);
  const entries = [{ directory, atMs: Date.now(), isContinuous }, ...others];
  writeJson(join(dataDir, FILE), entries.slice(0, ENTRIES_MAX));
}

export function forgetFailedBackups(dataDir: string, isOver: (entry: FailedBackup) => boolean): void {
  const entries = readFailedBackups(dataDir);
  const left = entries.filter((entry) => !isOver(entry));
  if (left.length === entries.length) return;
  if (left.length === 0) rmSync(join(dataDir, FILE));
  else writeJson(join(dataDir, FILE), left);
}

/** Clears this failure, but keeps any later failure of the same backup. */
export function forgetFailedBackup(dataDir: string, failure: FailedBackup | undefined): void {
  forgetFailedBackups(
    dataDir,
    ({ directory, atMs }) => directory === failure?.directory && atMs === failure.atMs,
  );
}

const realPathOf = (path: string): string => (existsSync(path) ? realpathSync(path) : path);
