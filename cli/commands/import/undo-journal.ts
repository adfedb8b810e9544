/** Keeps an import's undo journal beside the imported file. Its first line names the patient, and the SDK writes the others. */
import { appendFileSync, createReadStream, existsSync, statSync } from 'node:fs';
import { createInterface } from 'node:readline';
import type { ImportJournal, ImportOptions } from '#client/sdk';
import type { CliIo } from '../../command.ts';
import type { ImportInputFile } from './input-files.ts';

async function* readLines(path: string, start = 0): AsyncGenerator<string, undefined> {
  if (!existsSync(path)) return;
  const input = createReadStream(path, { start });
  try {
    yield* createInterface({ input });
  } finally {
    input.destroy();
  }
}

/**
 * The journal's path. Each patient gets a separate journal, so that an import into the wrong record can still
 * be undone after importing into the right one.
 */
async function journalPath({ path }: ImportInputFile, patientId: string): Promise<string> {
  const [first, own] = [`${path}.phr-imported`, `${path}.${patientId.slice(0, 16)}.phr-imported`];
  if (existsSync(own)) return own;
  for await (const line of readLines(first)) return line === patientId ? first : own;
  return first;
}

/** The journal of an input, or one for each of the documents that were named. */
export async function journalsOf(
  file: ImportInputFile,
  patientId: string,
  io: Pick<CliIo, 'err'>,
): Promise<Pick<ImportOptions, 'journal' | 'journalOf'>> {
  if (file.named === undefined) return { journal: await openJournalFile(file, patientId, io) };
  const byName = new Map(file.named.map((one) => [one.member?.name, one]));
  return { journalOf: ({ files }) => openJournalFile(byName.get(files[0]?.name) ?? file, patientId, io) };
}

export async function openJournalFile(
  file: ImportInputFile,
  patientId: string,
  io: Pick<CliIo, 'err'>,
): Promise<ImportJournal> {
  const path = await journalPath(file, patientId);
  let isWritable = true;
  return {
    read: () => readLines(path, patientId.length),
    append(lines) {
      if (!isWritable) return;
      const isNew = !existsSync(path) || statSync(path).size === 0;
      try {
        // The leading line break terminates any partial line left by a crash.
        appendFileSync(path, `${isNew ? patientId : ''}\n${lines.join('\n')}\n`, {
          mode: 0o600,
          flush: true,
        });
      } catch (error) {
        // A read-only disc can be imported without a journal, but a journal with gaps would make --undo incomplete.
        if (existsSync(path)) throw error;
        isWritable = false;
        io.err(`Warning: no journal can be written beside ${file.name}, so this import cannot be undone.\n`);
      }
    },
  };
}
