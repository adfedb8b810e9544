import { closeSync, mkdirSync, openSync, renameSync, rmSync, writeFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { ndjsonOf, parseResource, type ExportEntry } from '#client/clinical';

interface OpenFile {
  readonly handle: number;
  count: number;
}

/** Turns an untrusted type name into a safe file name. */
const ndjsonFileName = (type: string): string => type.replaceAll(/[^A-Za-z]/g, '').slice(0, 64) || 'Other';

async function writeTypes(
  folder: string,
  entries: AsyncIterable<ExportEntry> | Iterable<ExportEntry>,
): Promise<Map<string, OpenFile>> {
  const files = new Map<string, OpenFile>();
  try {
    for await (const entry of entries) {
      const type = ndjsonFileName(parseResource(entry.bytes).resourceType);
      const path = join(folder, `${type}.ndjson`);
      const file = files.get(type) ?? { handle: openSync(path, 'wx', 0o600), count: 0 };
      files.set(type, file);
      for await (const bytes of ndjsonOf([entry]))
        for (let at = 0; at < bytes.length;) at += writeSync(file.handle, bytes, at);
      file.count += 1;
    }
    return files;
  } finally {
    for (const { handle } of files.values()) closeSync(handle);
  }
}

/**
 * Writes a FHIR Bulk Data folder (https://hl7.org/fhir/uv/bulkdata/export.html): one NDJSON file per type,
 * and a manifest with their counts. The folder is created atomically and is readable only by its owner.
 */
export async function writeBulkFolder(
  folder: string,
  timeMs: number,
  entries: AsyncIterable<ExportEntry> | Iterable<ExportEntry>,
): Promise<void> {
  const part = `${folder}.part`;
  rmSync(part, { recursive: true, force: true });
  mkdirSync(part, { mode: 0o700 });
  try {
    const files = await writeTypes(part, entries);
    const output = [...files]
      .toSorted(([a], [b]) => (a < b ? -1 : 1))
      .map(([type, { count }]) => ({ type, url: `${type}.ndjson`, count }));
    const manifest = {
      transactionTime: new Date(timeMs).toISOString(),
      request: 'phr export --format bulk',
      requiresAccessToken: false,
      output,
      error: [],
    };
    writeFileSync(join(part, 'manifest.json'), `${JSON.stringify(manifest, null, 2)}\n`, { mode: 0o600 });
    renameSync(part, folder);
  } catch (error) {
    rmSync(part, { recursive: true, force: true });
    throw error;
  }
}
