/** The file in which an import saves its position. */
import { existsSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { z } from 'zod';
import {
  DATE_ORDERS,
  IMPORT_FORMATS,
  isObject,
  LINE_MEANINGS,
  SPREADSHEET_EPOCHS,
  type Checkpoint,
  type ImportAnswers,
} from '#client/clinical';
import { UsageError, type CommandArgs } from '../../command.ts';
import type { ImportInputFile } from './input-files.ts';

const CHECKPOINT_BYTES_MAX = 1024 * 1024;

/**
 * Checkpoints of version 1 are ignored because that version parsed files differently. Such an import starts
 * again and skips what it already stored.
 */
const checkpointSchema = z.strictObject({
  version: z.literal(2),
  patient: z.string().regex(/^[0-9a-f]{64}$/),
  checkpoint: z.strictObject({
    format: z.enum([...IMPORT_FORMATS, 'folder']),
    items: z.number().int().min(0),
    fingerprint: z.string().regex(/^[0-9a-f]{16}$/),
  }),
  /** The options used to read the file. Different options would produce different records. */
  answers: z
    .strictObject({
      zone: z.string(),
      encoding: z.string(),
      units: z.array(z.strictObject({ measure: z.string().optional(), unit: z.string() })),
      dateOrder: z.enum(DATE_ORDERS),
      daysSince: z.literal(SPREADSHEET_EPOCHS),
      columns: z.record(z.string(), z.string()),
      lines: z.record(z.string(), z.enum(LINE_MEANINGS)),
      year: z.number(),
      decimalMark: z.enum(['.', ',']),
      repeats: z.enum(['keep', 'merge']),
      future: z.literal('skip'),
      people: z.array(z.string()),
    })
    .partial()
    .optional(),
});

/**
 * Reads the position at which an earlier run stopped, or undefined if there was no such run.
 * @throws UsageError
 */
export function readImportCheckpoint(
  file: string,
  patient: string,
): (Checkpoint & { readonly answers?: ImportAnswers }) | undefined {
  let text: string;
  try {
    if (statSync(file).size > CHECKPOINT_BYTES_MAX) throw new UsageError('the checkpoint is too long');
    text = readFileSync(file, 'utf8');
  } catch (error) {
    if (error instanceof UsageError) throw error;
    return undefined;
  }
  let parsed: z.infer<typeof checkpointSchema>;
  try {
    const value: unknown = JSON.parse(text);
    if (isObject(value) && value['version'] === 1) return undefined;
    parsed = checkpointSchema.parse(value);
  } catch {
    throw new UsageError('the checkpoint is not valid; remove it to start again');
  }
  if (parsed.patient !== patient)
    throw new UsageError('the checkpoint belongs to an import for another patient');
  const { checkpoint, answers } = parsed;
  return answers === undefined ? checkpoint : { ...checkpoint, answers: answers as ImportAnswers };
}

/** A null checkpoint removes the file. */
export function writeImportCheckpoint(
  file: string,
  patient: string,
  checkpoint: Checkpoint | null,
  answers: ImportAnswers,
): void {
  if (checkpoint === null) {
    // Even a forced removal fails if the name is too long for the file system.
    if (existsSync(file)) rmSync(file, { force: true });
    return;
  }
  writeFileSync(`${file}.new`, JSON.stringify({ version: 2, patient, checkpoint, answers }), { mode: 0o600 });
  renameSync(`${file}.new`, file);
}

export const checkpointPath = (options: CommandArgs['options'], { path, rest }: ImportInputFile): string =>
  (rest ? undefined : options.path('checkpoint')) ?? `${path}.phr-checkpoint`;
