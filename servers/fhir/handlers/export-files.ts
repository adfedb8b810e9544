/** The NDJSON files of one export. A large export goes to a temporary file, under a key that exists only in memory. */
import { createCipheriv, createDecipheriv, randomBytes, randomUUID } from 'node:crypto';
import { open, rm, type FileHandle } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Resource } from '#client/clinical';

/** Maximum length of a file. A whole file is held in memory while it is written or sent. */
const FILE_CHARACTERS_MAX = 2 * 1024 * 1024;
/** Maximum number of bytes of an export that are kept in memory instead of the temporary file. */
const MEMORY_BYTES_MAX = 256 * 1024;
const CIPHER = 'aes-256-gcm';

export interface ExportFile {
  /** The manifest list that it belongs to. */
  readonly list: 'output' | 'deleted' | 'error';
  readonly type: string;
  readonly count: number;
  readonly read: () => Promise<ExportLine[]>;
}

export interface ExportLine {
  /** The `source` that was passed to `add` with the resource. It contains no tab or line break. */
  readonly source: string;
  readonly json: string;
}

type OpenFile = Pick<ExportFile, 'list' | 'type'> & { count: number; text: string };

export class ExportFiles {
  readonly #key = randomBytes(32);
  readonly #open = new Map<string, OpenFile>();
  readonly #closed: ExportFile[] = [];
  #handle: FileHandle | undefined;
  #memoryBytes = 0;
  #diskBytes = 0;

  /** Appends a resource. Calls must not overlap. */
  async add(list: ExportFile['list'], resource: Resource, source = ''): Promise<void> {
    const type = resource.resourceType;
    const name = `${list} ${type}`;
    const file = this.#open.get(name) ?? { list, type, count: 0, text: '' };
    this.#open.set(name, file);
    file.count += 1;
    file.text += `${source}\t${JSON.stringify(resource)}\n`;
    if (file.text.length >= FILE_CHARACTERS_MAX) await this.#close(name, file);
  }

  async finish(): Promise<readonly ExportFile[]> {
    for (const [name, file] of this.#open) await this.#close(name, file);
    return this.#closed;
  }

  async discard(): Promise<void> {
    await this.#handle?.close();
  }

  async #close(name: string, { text, ...file }: OpenFile): Promise<void> {
    this.#open.delete(name);
    const bytes = Buffer.from(text);
    const fits = this.#memoryBytes + bytes.length <= MEMORY_BYTES_MAX;
    if (fits) this.#memoryBytes += bytes.length;
    const load = fits ? () => Promise.resolve(bytes) : await this.#spill(bytes);
    this.#closed.push({ ...file, read: linesFrom(load) });
  }

  async #spill(bytes: Uint8Array): Promise<() => Promise<Buffer>> {
    const handle = (this.#handle ??= await openUnlinked());
    const [nonce, position, length] = [randomBytes(12), this.#diskBytes, bytes.length];
    const cipher = createCipheriv(CIPHER, this.#key, nonce);
    await handle.appendFile(Buffer.concat([cipher.update(bytes), cipher.final()]));
    const tag = cipher.getAuthTag();
    this.#diskBytes += length;
    return async () => {
      const { buffer } = await handle.read(Buffer.alloc(length), 0, length, position);
      const decipher = createDecipheriv(CIPHER, this.#key, nonce).setAuthTag(tag);
      return Buffer.concat([decipher.update(buffer), decipher.final()]);
    };
  }
}

/** Defined outside `#close`, whose closures would keep a spilled file's bytes in memory. */
const linesFrom = (load: () => Promise<Buffer>) => async (): Promise<ExportLine[]> =>
  (await load())
    .toString()
    .split('\n')
    .slice(0, -1)
    .map((line) => {
      const [source = '', json = ''] = line.split('\t');
      return { source, json };
    });

/** The file is unlinked at once, so the operating system frees it even if the process crashes. */
async function openUnlinked(): Promise<FileHandle> {
  const path = join(tmpdir(), `phr-export-${randomUUID()}`);
  const handle = await open(path, 'ax+', 0o600);
  await rm(path);
  return handle;
}
