import { equalBytes, fromHex, release, toHex, webBodies } from '#crypto';
import { ERASE_RECORDS_MAX, readRecord, stateKeys } from '#consensus/ledger';
import { ClientError } from '#node/api';
import type { CallOptions } from '../../network/transport/call-options.ts';
import {
  decodeManifest,
  FILE_MANIFEST_TYPE,
  FILE_PART_TYPE,
  manifestKeyword,
  partKeyword,
  type FileManifest,
} from './manifest.ts';
import type { ErasedFileTest } from './erased-files.ts';
import type { FileDependencies, FileUpload, UploadedFile } from './upload.ts';
import type { OpenedRecord } from '../store/open-record.ts';
import type { Hit } from '../search/search.ts';
import { retryOnRefusal } from '../../network/transport/retry.ts';
import { chunks } from '../../network/collections.ts';
import { throwUnreachable } from '../../network/transport/on-demand.ts';

const ATTEMPTS_MAX = 3;

/** A file, and the category and month of the record that refers to it. */
export interface FileLocation {
  /** Hex, see `fileInUrl`. */
  readonly file: string;
  readonly category: string;
  readonly month: string;
}

/** A stored file, whose contents are fetched when they are read. */
export interface StoredFile {
  readonly mediaType: string;
  /** The size in bytes. */
  readonly size: number;
  /**
   * Yields the bytes from `from` up to `to` (default: all), one part at a time. A piece is yielded only after
   * its anchored header, its sealed chunks and its digest in the manifest are verified. Its buffer is valid
   * only until the next piece is requested.
   *
   * @throws ClientError `record-invalid`, `not-found`, `proof-invalid`
   */
  pieces(range?: { readonly from?: number; readonly to?: number }): AsyncGenerator<Uint8Array>;
}

/** How a reader searches and opens records: with her own seeds or through a grant. */
interface FileAccess {
  search(keyword: string): Promise<readonly Hit[]>;
  openEach(hits: readonly Hit[]): AsyncGenerator<OpenedRecord>;
}

/**
 * Files of any size below 2 GiB. Each part is a separate record, so only a few parts are in memory at a time.
 */
export class Files {
  readonly #client: FileDependencies;

  constructor(client: FileDependencies) {
    this.#client = client;
  }

  /**
   * Encrypts and stores a file. Repeating the call after an interruption, on any device, resumes after the committed
   * parts. Within a call, it waits `patienceMs` for an unreachable node and sends nothing twice.
   * @throws ClientError `file-changed`, `input-invalid`; `no-access` for a writer who cannot read the record
   */
  async upload(init: FileUpload, options: CallOptions = {}): Promise<UploadedFile> {
    const { FileUploadTask } = await import('./upload.ts').catch(throwUnreachable);
    // If the same file was uploaded from elsewhere in the meantime, the next attempt finds its parts and
    // skips them.
    const run = (): Promise<UploadedFile> => new FileUploadTask(this.#client, init, options).run();
    return await retryOnRefusal(['record-exists'], ATTEMPTS_MAX, run);
  }

  /** Returns a test of whether a file was uploaded as a document, under any date, and then erased. @internal */
  async findErased(patient: Uint8Array, options: CallOptions = {}): Promise<ErasedFileTest> {
    const { findErasedFiles } = await import('./erased-files.ts').catch(throwUnreachable);
    return await findErasedFiles(this.#client, patient, options);
  }

  /** Opens a file of a patient whose keys the caller holds. @throws ClientError `not-found`, `no-access` */
  async open(init: FileLocation & { patient: Uint8Array }, options: CallOptions = {}): Promise<StoredFile> {
    return await this.#open(fromHex(init.file), this.#readerOf(init, options));
  }

  /** Opens a file under a grant. As with other records, every 64 parts need one access request. */
  async openShared(
    init: FileLocation & { grant: Uint8Array },
    options: CallOptions = {},
  ): Promise<StoredFile> {
    const { grant, category, month } = init;
    const scope = { grant, categories: [category], months: [month] };
    return await this.#open(fromHex(init.file), {
      search: async (keywords) => (await this.#client.sharing.search({ ...scope, keywords }, options)).hits,
      openEach: (hits) => this.#client.sharing.openSharedEach({ grant, hits }, options),
    });
  }

  /**
   * Erases the committed parts of a finished or unfinished file, as the patient or a guardian, and returns their
   * number. The record that refers to the file is kept.
   */
  async discard(
    init: FileLocation & { patient: Uint8Array },
    options: CallOptions = {},
  ): Promise<{ parts: number; height: number | null }> {
    const reader = this.#readerOf(init, options);
    const file = fromHex(init.file);
    const hits = [
      ...(await reader.search(manifestKeyword(file))),
      ...(await reader.search(partKeyword(file))),
    ];
    const { get } = await this.#client.connection.state.read(
      hits.map(({ recordId }) => stateKeys.record(recordId)),
      options,
    );
    const alive = hits.filter(({ recordId }) => readRecord(get, recordId)?.erasedHeight === null);
    let height: number | null = null;
    for (const part of chunks(alive, ERASE_RECORDS_MAX)) {
      const body = { patient: init.patient, records: part.map(({ recordId }) => recordId) };
      ({ height } = await this.#client.connection.submission.submit('record.erase', body, options));
    }
    return { parts: alive.length, height };
  }

  #readerOf(init: FileLocation & { patient: Uint8Array }, options: CallOptions): FileAccess {
    const { patient, category, month } = init;
    const scope = { patient, categories: [category], months: [month] };
    return {
      search: async (keywords) => (await this.#client.records.search({ ...scope, keywords }, options)).hits,
      openEach: (hits) => this.#client.records.openEach(hits, options),
    };
  }

  async #open(file: Uint8Array, reader: FileAccess): Promise<StoredFile> {
    const manifest = await findManifest(file, reader);
    const hits = await reader.search(partKeyword(file));
    const byId = new Map(hits.map((hit) => [toHex(hit.recordId), hit]));
    const { mediaType, size } = manifest;
    const sha256 = (this.#client.connection.backend.bodies ?? webBodies).sha256;
    return {
      mediaType,
      size,
      pieces: (range = {}) => readParts(manifest, byId, { ...range, reader, sha256 }),
    };
  }
}

/** Finds the newest valid manifest of this file. Others may be erased or malformed. */
async function findManifest(file: Uint8Array, reader: FileAccess): Promise<FileManifest> {
  const hits = await reader.search(manifestKeyword(file));
  let reason: unknown = new ClientError('not-found', { what: 'file' });
  for (const hit of hits.toSorted((a, b) => b.height - a.height)) {
    try {
      for await (const { mediaType, resource } of reader.openEach([hit])) {
        if (mediaType === FILE_MANIFEST_TYPE) return decodeManifest(resource, file);
      }
    } catch (error) {
      const isOfThisOne =
        error instanceof ClientError && ['not-found', 'record-invalid'].includes(error.code);
      if (!isOfThisOne) throw error;
      reason = error;
    }
  }
  throw reason;
}

interface FileReadOptions {
  readonly from?: number;
  readonly to?: number;
  readonly reader: FileAccess;
  readonly sha256: (bytes: Uint8Array) => Uint8Array | Promise<Uint8Array>;
}

async function* readParts(
  { size, partBytes, parts }: FileManifest,
  byId: ReadonlyMap<string, Hit>,
  { from = 0, to = size, reader, sha256 }: FileReadOptions,
): AsyncGenerator<Uint8Array> {
  if (!(from >= 0 && from <= to && to <= size)) throw new ClientError('input-invalid', { what: 'range' });
  if (from === to) return;
  const first = Math.floor(from / partBytes);
  const wanted = parts.slice(first, Math.ceil(to / partBytes));
  const hits = wanted.map(({ record }) => byId.get(toHex(record)));
  const found = hits.filter((hit) => hit !== undefined);
  if (found.length !== wanted.length) throw new ClientError('not-found', { what: 'part of a file' });
  let part = first;
  for await (const { mediaType, resource } of reader.openEach(found)) {
    const start = part * partBytes;
    const isItself =
      mediaType === FILE_PART_TYPE &&
      resource.length === Math.min(partBytes, size - start) &&
      equalBytes(await sha256(resource), parts[part]?.digest ?? new Uint8Array());
    if (!isItself) throw new ClientError('record-invalid', { what: 'part of a file', part });
    yield resource.subarray(Math.max(0, from - start), Math.min(resource.length, to - start));
    // The consumer has finished with this piece once it requests the next.
    release(new Uint8Array(resource.buffer));
    part += 1;
  }
  // The reader skips the parts that were erased since the search.
  if (part < first + wanted.length) throw new ClientError('not-found', { what: 'part of a file' });
}
