import {
  concatBytes,
  CryptoError,
  DRAFT_BYTES_MAX,
  draftKeys,
  draftSlot,
  fromBase64Url,
  openDraft,
  sealDraft,
  toBase64Url,
  toHex,
  utf8,
  type DraftKeys,
  type PersonKeys,
} from '#crypto';
import type { Resource } from '#client/clinical';
import type { OfflineStore } from '#client/sdk';
import type { Principal } from '../auth/access.ts';
import { fhirError } from '../fhir-error.ts';
import { parseExactJson } from '../format/exact-json.ts';
import { indexResources, type ChartView } from './chart-cache.ts';
import { buildResourceView, NO_PATIENT, type ResourceView } from './resource-view.ts';

/** The whole store is held in memory. */
const STORE_BYTES_MAX = 256 * 1024 * 1024;

interface Content extends Pick<ResourceView, 'key' | 'kept'> {
  /** The program and user that sent the newest version; absent in the files of 0.6.0 and earlier. */
  readonly sender?: string;
}

const senderOf = ({ id, client = id, user }: Principal): string => `${client} ${user?.id ?? ''}`;

/**
 * Resources that belong to no patient's record: staff, places, drugs, and files whose document has not arrived yet. They
 * are on this server's disk only, one encrypted file each, and enter a record when something in it refers to them.
 */
export class SharedStore {
  readonly #files: OfflineStore;
  readonly #keys: DraftKeys;
  readonly #entries = new Map<
    string,
    { name: string; bytes: number; view: ResourceView; sender: string | undefined }
  >();
  #chart: ChartView | undefined;

  private constructor(files: OfflineStore, keys: DraftKeys) {
    this.#files = files;
    this.#keys = keys;
  }

  /** @throws CryptoError `open-failed` if a file is damaged or belongs to another account */
  static async open(files: OfflineStore, person: PersonKeys): Promise<SharedStore> {
    const store = new SharedStore(files, draftKeys(person.root, person.id));
    const keys = [person, ...(person.former ?? [])].map(({ root, id }) => draftKeys(root, id));
    for (const [name, file] of await files.list('')) {
      const text = new TextDecoder().decode(unseal(keys, name, file));
      store.#index(name, file, parseExactJson(text) as Content);
    }
    return store;
  }

  get chart(): ChartView {
    this.#chart ??= {
      ...indexResources([...this.#entries.values()].map(({ view }) => view)),
      height: Number.POSITIVE_INFINITY,
      isComplete: true,
    };
    return this.#chart;
  }

  /** Checks that the store has space left. @throws FhirError 507 */
  requireRoom(): void {
    if ([...this.#entries.values()].reduce((sum, { bytes }) => sum + bytes, 0) >= STORE_BYTES_MAX)
      throw fhirError(
        507,
        'too-costly',
        'the store of shared resources is full: delete files that no document uses',
      );
  }

  /** Whether this is a file that waits for its document, and that another program or user sent. */
  isAnothersFile(key: string, principal: Principal): boolean {
    const sender = key.startsWith('Binary/') ? this.#entries.get(key)?.sender : undefined;
    return sender !== undefined && sender !== senderOf(principal);
  }

  /** Adds a version, and resolves when it is on disk. */
  async put(resource: Resource, sender: Principal): Promise<void> {
    const id = String(resource['id']);
    const key = `${resource.resourceType}/${id}`;
    const before = this.#entries.get(key);
    const name = before?.name ?? toHex(draftSlot(this.#keys, `shared resource/${key}`));
    const versions = [...(before?.view.kept.versions ?? []), { resource, timeMs: Date.now() }];
    const content = { key, kept: { id, versions }, sender: senderOf(sender) };
    const file = seal(this.#keys, name, utf8(JSON.stringify(content)));
    await this.#files.put(name, file);
    this.#index(name, file, content);
  }

  async delete(key: string): Promise<void> {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    await this.#files.delete(entry.name);
    this.#entries.delete(key);
    this.#chart = undefined;
  }

  #index(name: string, file: Uint8Array, content: Content): void {
    const view = buildResourceView({ ...content, patient: NO_PATIENT });
    this.#entries.set(content.key, {
      name,
      bytes: file.length,
      view,
      sender: content.sender,
    });
    this.#chart = undefined;
  }
}

/**
 * The slot of a sealed part. It includes the file name, the part's index and the number of parts, so that
 * parts cannot be swapped or dropped.
 */
const slotOf = (keys: DraftKeys, name: string, part: number, parts: number): Uint8Array =>
  draftSlot(keys, `shared resource part/${name}/${part}/${parts}`);

/** Encrypts a file in parts, and writes each part on its own line. */
export function seal(keys: DraftKeys, name: string, plaintext: Uint8Array): Uint8Array {
  const length = Math.ceil(plaintext.length / DRAFT_BYTES_MAX);
  const lines = Array.from({ length }, (_, i) => {
    const part = plaintext.subarray(i * DRAFT_BYTES_MAX, (i + 1) * DRAFT_BYTES_MAX);
    return toBase64Url(sealDraft(keys, slotOf(keys, name, i, length), part));
  });
  return utf8(lines.join('\n'));
}

export function unseal(candidates: readonly DraftKeys[], name: string, file: Uint8Array): Uint8Array {
  const lines = new TextDecoder().decode(file).split('\n');
  for (const keys of candidates) {
    try {
      return concatBytes(
        ...lines.map((line, i) => openDraft(keys, slotOf(keys, name, i, lines.length), fromBase64Url(line))),
      );
    } catch {
      // Try the next key: the file may have been sealed before the account's keys were replaced.
    }
  }
  throw new CryptoError('open-failed');
}
