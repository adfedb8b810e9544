import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { DOMAIN, equalBytes, fromBase64Url, kdf, prf, toBase64Url, utf8 } from '#crypto';
import { z } from 'zod';
import { replaceFileNow } from '../durable-files.ts';
import { SOURCE_INDEX_FOLDER } from '../enrolment/folders.ts';
import { GatewayError } from '../gateway-error.ts';

const FILE = 'sources.json';
/** An empty file that shows that `FILE` must exist. Every release deletes its folder with the enrolment. */
const MARKER = join(SOURCE_INDEX_FOLDER, 'has-revocations');
const FILE_BYTES_MAX = 1024 * 1024;
const SOURCES_MAX = 4_096;
const EPOCH_MAX = 1_000_000;

const fileSchema = z.strictObject({
  version: z.literal(1),
  epochs: z.string().max(FILE_BYTES_MAX),
  mac: z.string().regex(/^[A-Za-z0-9_-]*$/),
});
const epochsSchema = z
  .array(z.tuple([z.string().max(63), z.number().int().min(1).max(EPOCH_MAX)]))
  .max(SOURCES_MAX);

/**
 * Counts how many times each source's secret has been revoked. A lost or stolen wearable gets a new secret,
 * and the old one is rejected from the next message on, even by a running gateway. The file is authenticated
 * with the gateway's root key. An invalid or lost file stops the intake instead of restoring an old secret.
 */
export class SourceEpochs {
  readonly #file: string;
  readonly #marker: string;
  readonly #key: Uint8Array;
  #epochs = new Map<string, number>();
  #stamp: string;

  constructor(directory: string, root: Uint8Array) {
    this.#file = join(directory, FILE);
    this.#marker = join(directory, MARKER);
    this.#key = kdf(DOMAIN.gatewaySource, root, [utf8('epochs')], 32);
    this.#stamp = existsSync(this.#marker) ? 'unread' : 'none';
    if (existsSync(this.#file)) this.#mark();
  }

  /** @throws GatewayError `disk-damaged` */
  epochOf(source: string): number {
    this.#refresh();
    return this.#epochs.get(source) ?? 0;
  }

  /** Revokes the secret of a source. @throws GatewayError `disk-damaged`, `sources-full` */
  withdraw(source: string): void {
    this.#refresh();
    if (!this.#epochs.has(source) && this.#epochs.size >= SOURCES_MAX) throw new GatewayError('sources-full');
    const next = new Map(this.#epochs).set(source, (this.#epochs.get(source) ?? 0) + 1);
    const epochs = JSON.stringify([...next]);
    const text = JSON.stringify({ version: 1, epochs, mac: toBase64Url(this.#mac(epochs)) });
    replaceFileNow(this.#file, text);
    this.#mark();
  }

  #mark(): void {
    try {
      mkdirSync(dirname(this.#marker), { recursive: true });
      writeFileSync(this.#marker, '', { flag: 'wx', flush: true });
    } catch {
      // It exists already, or the directory is read-only, which must not stop a secret from being printed.
    }
  }

  #mac(epochs: string): Uint8Array {
    return prf(DOMAIN.gatewaySource, this.#key, utf8(epochs));
  }

  /** Reloads the file if it has changed. */
  #refresh(): void {
    const stat = statSync(this.#file, { bigint: true, throwIfNoEntry: false });
    const stamp = stat === undefined ? 'none' : `${stat.ino}/${stat.mtimeNs}/${stat.size}`;
    if (stamp === this.#stamp) return;
    // Removing the file must not restore old secrets.
    if (stat === undefined || stat.size > BigInt(FILE_BYTES_MAX))
      throw new GatewayError('disk-damaged', { file: FILE });
    this.#epochs = this.#read();
    this.#stamp = stamp;
  }

  #read(): Map<string, number> {
    try {
      const { epochs, mac } = fileSchema.parse(JSON.parse(readFileSync(this.#file, 'utf8')));
      if (!equalBytes(fromBase64Url(mac), this.#mac(epochs))) throw new GatewayError('disk-damaged');
      return new Map(epochsSchema.parse(JSON.parse(epochs)));
    } catch (cause) {
      throw new GatewayError('disk-damaged', { file: FILE }, { cause });
    }
  }
}
