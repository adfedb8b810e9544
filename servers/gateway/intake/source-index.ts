import { hash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { replaceFileNow, syncDirectoryNow } from '../durable-files.ts';
import { SOURCE_INDEX_FOLDER } from '../enrolment/folders.ts';
import { DiskCipher } from '../queue/disk-encryption.ts';
import type { SourceSecrets } from './source-secrets.ts';

/** A secret in the form that Nightscout's `api-secret` header carries. */
export const hashedSecret = (secret: string): string => hash('sha1', secret);

/** The key under which a source is found. It is hashed again, so that neither a file's name nor a comparison reveals a credential. */
export const lookupKey = (hashed: string): string => hash('sha256', hashed.toLowerCase());

/** Finds an enrolment's source by its secret, because an app sends no name. */
export class SourceIndex {
  readonly #folder: string;
  readonly #cipher: DiskCipher;
  readonly #secrets: SourceSecrets;
  readonly #only: { readonly source: string; readonly key: string } | undefined;

  /** @param only the single source of an app's enrolment, which needs no file */
  constructor(directory: string, root: Uint8Array, secrets: SourceSecrets, only?: string) {
    this.#folder = join(directory, SOURCE_INDEX_FOLDER);
    this.#cipher = new DiskCipher(root);
    this.#secrets = secrets;
    this.#only = only === undefined ? undefined : { source: only, key: this.#keyOf(only) };
  }

  add(source: string): void {
    const file = join(this.#folder, this.#keyOf(source));
    mkdirSync(this.#folder, { recursive: true });
    syncDirectoryNow(dirname(this.#folder));
    replaceFileNow(file, this.#cipher.seal('source', source));
  }

  /** Whether the source's current secret was added. Secrets of early releases work without that. */
  has(source: string): boolean {
    return existsSync(join(this.#folder, this.#keyOf(source)));
  }

  /** Undefined for an unknown or revoked secret. @throws GatewayError `disk-damaged` */
  find(key: string): string | undefined {
    if (this.#only !== undefined) return key === this.#only.key ? this.#only.source : undefined;
    const file = join(this.#folder, key);
    if (!existsSync(file)) return undefined;
    const source = String(this.#cipher.open('source', readFileSync(file)));
    return this.#keyOf(source) === key ? source : undefined;
  }

  #keyOf(source: string): string {
    return lookupKey(hashedSecret(this.#secrets.secretOf(source)));
  }
}
