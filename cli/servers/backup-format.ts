/**
 * A server's backup: a copy of its database, its other files under their SHA-256 digests, and a manifest.
 * Files are written before the manifest that names them, so the backup can be restored at any moment.
 */
import { hash } from 'node:crypto';
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod/mini';
import { utf8 } from '#crypto';
import { tryReadJson, writeJson } from '#node/runtime/json-file.ts';
import { replaceFile } from '#storage';
import { stateDirectory, type Server } from './layout.ts';

export const DATABASE_COPY = 'database.sqlite';
export const FILES_DIRECTORY = 'files';
/** The manifest is written twice, because nothing else has the names of the files. */
const MANIFEST_FILES = ['server-backup.json', 'server-backup.copy.json'];

const lineage = {
  /** A random id that the server's data shares with its backup. */
  id: z.string(),
  /** Counts the updates, so that an old image of the server's disk cannot overwrite a newer backup. */
  sequence: z.int(),
  /** When the last successful update began. */
  atMs: z.nullable(z.int()),
  parts: z.array(z.string()),
};

const fileSchema = z.object({
  part: z.string(),
  /** Relative to the part; empty if the part is this file. */
  path: z.string().check(z.refine((path) => !path.split(/[/\\]/).includes('..'))),
  digest: z.string().check(z.regex(/^[0-9a-f]{64}$/)),
});
export type BackedUpFile = z.infer<typeof fileSchema>;

const manifestSchema = z.object({
  ...lineage,
  version: z.literal(1),
  kind: z.string(),
  files: z.array(fileSchema),
});
export type ServerManifest = z.infer<typeof manifestSchema>;

const noteSchema = z.object({
  ...lineage,
  directory: z.string(),
  /** The identities of the data directories that held files at the last update, by part. */
  filled: z.optional(z.record(z.string(), z.string())),
});
/** The server's own record of its backup. */
export type BackupNote = z.infer<typeof noteSchema>;

export const noteFile = (server: Server): string => join(stateDirectory(server), 'backup.json');
export const readNote = (server: Server): BackupNote | undefined => tryReadJson(noteFile(server), noteSchema);
export const writeNote = (server: Server, note: BackupNote): void => writeJson(noteFile(server), note);

export const digestOf = (content: string | Uint8Array): string => hash('sha256', content);

/** Undefined if the file is lost or damaged. */
export async function contentOf(
  directory: string,
  { digest }: Pick<BackedUpFile, 'digest'>,
): Promise<Uint8Array | undefined> {
  const bytes = await readFile(join(directory, FILES_DIRECTORY, digest)).catch(() => undefined);
  return bytes && digestOf(bytes) === digest ? bytes : undefined;
}

export async function writeDurably(file: string, bytes: Uint8Array): Promise<void> {
  await rm(`${file}.new`, { force: true });
  await replaceFile(file, `${file}.new`, bytes);
}

/** Undefined if both copies are lost or damaged. */
export async function readManifest(directory: string): Promise<ServerManifest | undefined> {
  for (const name of MANIFEST_FILES) {
    try {
      const text = await readFile(join(directory, name), 'utf8');
      const { checksum, ...fields } = JSON.parse(text) as Record<string, unknown>;
      if (checksum === digestOf(JSON.stringify(fields))) return manifestSchema.parse(fields);
    } catch {
      // Try the other copy.
    }
  }
  return undefined;
}

export async function writeManifest(directory: string, manifest: ServerManifest): Promise<void> {
  const bytes = utf8(JSON.stringify({ ...manifest, checksum: digestOf(JSON.stringify(manifest)) }));
  for (const name of MANIFEST_FILES) await writeDurably(join(directory, name), bytes);
}
