import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type * as z from 'zod/mini';
import { syncDirectoryNow } from '#storage';

/** The contents of a small JSON file; undefined if it is absent, unreadable or does not match. */
export function tryReadJson<T>(file: string, schema: z.ZodMiniType<T>): T | undefined {
  try {
    return schema.parse(JSON.parse(readFileSync(file, 'utf8')));
  } catch {
    return undefined;
  }
}

/**
 * Replaces a JSON file atomically and durably. Do not use it for secrets: the file must be readable by the
 * node even if root wrote it.
 */
export function writeJson(file: string, value: unknown): void {
  const temporary = `${file}.new`;
  writeFileSync(temporary, `${JSON.stringify(value, undefined, 2)}\n`, { mode: 0o644, flush: true });
  renameSync(temporary, file);
  syncDirectoryNow(dirname(file));
}
