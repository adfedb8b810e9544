import { readFileSync } from 'node:fs';
import type * as z from 'zod/mini';
import { replaceFileNow } from '#storage';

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
  replaceFileNow(file, `${JSON.stringify(value, undefined, 2)}\n`, 0o644);
}
