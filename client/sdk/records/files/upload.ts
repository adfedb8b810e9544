import { equalBytes, recordIdOf, toHex, webBodies } from '#crypto';
import { epochAt, readRecord, stateKeys } from '#consensus/ledger';
import { ClientError, errorFor } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import { findUnavailable } from '../../network/journal/lost-records.ts';
import { throwIfAborted, type CallOptions } from '../../network/transport/call-options.ts';
import {
  digestParts,
  encodeManifest,
  FILE_BYTES_MAX,
  FILE_MANIFEST_TYPE,
  FILE_PART_BYTES,
  FILE_PART_TYPE,
  fileIdOf,
  fileUrlOf,
  MANIFEST_INDEX,
  manifestKeyword,
  MEDIA_TYPE_LENGTH_MAX,
  PART_ATTEMPTS_MAX,
  partKeyword,
  partNonceOf,
  REFERENCE_INDEX,
  type FileSource,
} from './manifest.ts';
import type { Keyrings } from '../../keys/keyring/keyring.ts';
import type { Records } from '../store/records.ts';
import type { Sharing } from '../sharing/sharing.ts';
import type { QueuedRecord, UploadedRecord, UploadRecord } from '../store/seal-and-upload.ts';
import { TAG_PADDING } from '../store/tag-padding.ts';
import { FILE_PART_KEYWORD } from '../search/tag-match.ts';
import { chunks } from '../../network/collections.ts';
import { ownMarkOf } from '../marks/own-mark.ts';

/** The number of parts per batch. The client's other uploads can run between batches. */
const PARTS_AT_ONCE = 8;

/** The progress of a file's upload. */
export interface FileProgress {
  /**
   * `reading`: hashing the file; `storing`: sending it; `waiting`: retrying because the node does not
   * respond.
   */
  readonly phase: 'reading' | 'storing' | 'waiting';
  /**
   * The file's id in hex, for resuming or discarding the upload later. Null while the file is being hashed.
   */
  readonly file: string | null;
  /** Bytes of the file that the node has on disk, including those from earlier attempts. */
  readonly stored: number;
  /** Bytes of the file in records that are committed and held by enough institutions. */
  readonly committed: number;
  readonly size: number;
  /** The lowest number of institutions that hold any one part; null before the first part is committed. */
  readonly holders: number | null;
  /** The current number of member institutions. */
  readonly institutions: number;
}

/** The argument of `files.upload`. */
export interface FileUpload {
  readonly patient: Uint8Array;
  readonly source: FileSource;
  /** The media type of the file. */
  readonly mediaType: string;
  /**
   * Builds the record that refers to the file by `url`, such as a DocumentReference, with its category, month and keywords.
   * The file's parts go into the same compartment, so anybody who can read the record can read the file.
   */
  readonly describe: (file: { readonly url: string; readonly size: number }) => UploadRecord;
  /** Stores only the contents. The caller stores the record from `describe` separately. */
  readonly isContentsOnly?: boolean;
  /** The id, in hex, of the upload to resume. @throws `file-changed` when the source is another file */
  readonly resumes?: string;
  /** Awaited before each block, so that the caller can pause the upload. */
  readonly gate?: () => Promise<void>;
  readonly onProgress?: (progress: FileProgress) => void;
  /**
   * Awaited before anything is sent, with the ids of the records that are not stored yet: the parts with their manifest, and
   * the record from `describe`. To undo the upload, erase those that have arrived.
   */
  readonly beforeSend?: (kind: 'part' | 'record', recordIds: readonly Uint8Array[]) => Promise<void>;
  /** Called for each part and for the manifest once it is committed, or is found already committed. */
  readonly onPart?: (recordId: Uint8Array) => void;
}

/** The result of `files.upload`. */
export interface UploadedFile {
  /** The file's id in hex. */
  readonly file: string;
  /** The record that refers to the file. */
  readonly recordId: Uint8Array;
  readonly height: number;
  /**
   * The lowest number of institutions that hold any part sent by this call; null if nothing had to be sent.
   */
  readonly holders: number | null;
  readonly institutions: number;
  /** The number of bytes that were already committed and so were not sent again. */
  readonly known: number;
}

/** The parts of a client that are needed to write and read files. */
export interface FileDependencies {
  readonly connection: Connection;
  readonly keyrings: Keyrings;
  readonly records: Records;
  readonly sharing: Sharing;
}

/** The nonce and id of one of the file's records, whether or not it is stored yet. */
interface PartLocation {
  readonly nonce: Uint8Array;
  readonly recordId: Uint8Array;
  /** Block in which it was found committed. */
  readonly height: number | undefined;
}

/** One upload of one file (SCHEME 4: every part is a record of its own). */
export class FileUploadTask {
  readonly #client: FileDependencies;
  readonly #init: FileUpload;
  readonly #options: CallOptions;
  readonly #stored: number[] = [];
  #committed = 0;
  #holders: number | null = null;
  #institutions: number;
  #phase: FileProgress['phase'] = 'reading';
  #file: string | null = null;

  constructor(client: FileDependencies, init: FileUpload, options: CallOptions) {
    this.#client = client;
    this.#init = init;
    const onProgress: CallOptions['onProgress'] = (step) => {
      this.#reportProgress(step.what === 'waiting' ? 'waiting' : this.#phase);
    };
    this.#options = { ...options, onProgress };
    this.#institutions = client.connection.genesis.institutions.length;
  }

  async run(): Promise<UploadedFile> {
    const { size } = this.#init.source;
    if (!(size >= 1 && size <= FILE_BYTES_MAX))
      throw new ClientError('input-invalid', { what: 'size of the file', bytesMax: FILE_BYTES_MAX });
    if (this.#init.mediaType.length > MEDIA_TYPE_LENGTH_MAX)
      throw new ClientError('input-invalid', {
        what: `mediaType must have at most ${MEDIA_TYPE_LENGTH_MAX} characters`,
      });
    const digests = await digestParts(
      this.#init.source,
      (bytes) => this.#sha256(bytes),
      () => {
        throwIfAborted(this.#options);
        this.#reportProgress();
      },
    );
    const file = fileIdOf(size, FILE_PART_BYTES, digests);
    const { resumes } = this.#init;
    if (resumes !== undefined && resumes !== toHex(file)) throw new ClientError('file-changed');
    this.#file = toHex(file);
    const shown = this.#init.describe({ url: fileUrlOf(file), size });
    const numbers = [...digests.keys(), MANIFEST_INDEX, REFERENCE_INDEX];
    const locations = await this.#locateParts(file, shown, numbers);
    const [manifest, record] = [locations.get(MANIFEST_INDEX), locations.get(REFERENCE_INDEX)];
    if (manifest === undefined || record === undefined) throw new ClientError('contended', { what: 'file' });
    const parts = digests.map((digest, i) => ({ digest, location: locations.get(i) }));
    const known = this.#countKnown(parts.map(({ location }) => location?.height !== undefined));
    for (const [number, { recordId, height }] of locations)
      if (number !== REFERENCE_INDEX && height !== undefined) this.#init.onPart?.(recordId);
    this.#phase = 'storing';
    this.#reportProgress();
    const outcome = { file: toHex(file), recordId: record.recordId, institutions: this.#institutions, known };
    if (record.height !== undefined && manifest.height !== undefined && known === size)
      return { ...outcome, height: record.height, holders: null };
    const newParts = [...locations.values()].flatMap((one) =>
      one !== record && one.height === undefined ? [one.recordId] : [],
    );
    await this.#init.beforeSend?.('part', newParts);
    if (record.height === undefined && this.#init.isContentsOnly !== true)
      await this.#init.beforeSend?.('record', [record.recordId]);
    await this.#sendParts(file, shown, digests, locations);
    const contents = encodeManifest({
      mediaType: this.#init.mediaType,
      size,
      partBytes: FILE_PART_BYTES,
      parts: parts.map(({ digest, location }) => ({
        record: location?.recordId ?? new Uint8Array(),
        digest,
      })),
    });
    const last: QueuedRecord[] = [
      {
        ...this.#siblingFields(shown, FILE_MANIFEST_TYPE, manifestKeyword(file)),
        resource: contents,
        nonce: manifest.nonce,
      },
      { ...shown, nonce: record.nonce },
    ];
    // The manifest and the describing record share one anchor, so that a file is listed only once it is
    // complete.
    const wanted = this.#init.isContentsOnly === true ? last.slice(0, 1) : last;
    const missing = wanted.filter((_, i) => [manifest, record][i]?.height === undefined);
    const sent = await this.#send(missing, ({ recordId }) => {
      if (equalBytes(recordId, manifest.recordId)) this.#init.onPart?.(recordId);
    });
    const height = Math.max(record.height ?? 0, ...sent.map((one) => one.height));
    return { ...outcome, height, holders: this.#holders };
  }

  #sha256(bytes: Uint8Array): Uint8Array | Promise<Uint8Array> {
    return (this.#client.connection.backend.bodies ?? webBodies).sha256(bytes);
  }

  #lengthOf(part: number): number {
    return Math.min(FILE_PART_BYTES, this.#init.source.size - part * FILE_PART_BYTES);
  }

  async #bytesOf(part: number): Promise<Uint8Array> {
    const start = part * FILE_PART_BYTES;
    const bytes = await this.#init.source.read(start, start + this.#lengthOf(part));
    if (bytes.length !== this.#lengthOf(part)) throw new ClientError('file-changed');
    return bytes;
  }

  /**
   * Finds the parts that this writer has committed, by proof from the ledger, and chooses nonces for the
   * rest.
   */
  async #locateParts(
    file: Uint8Array,
    { category, month }: UploadRecord,
    numbers: readonly number[],
  ): Promise<Map<number, PartLocation>> {
    const { patient } = this.#init;
    const { keys } = this.#client.connection;
    await this.#client.keyrings.loadToSeal(patient, this.#options);
    if (equalBytes(patient, keys.id)) this.#client.keyrings.ensureSeeds(patient, [category]);
    const compartments = this.#client.keyrings.compartments(patient, [category], [month]);
    if (compartments.length === 0) throw errorFor('compartment-locked');
    const locations = new Map<number, PartLocation>();
    for (let attempt = 0; attempt < PART_ATTEMPTS_MAX && locations.size < numbers.length; attempt += 1) {
      const asked = numbers
        .filter((number) => !locations.has(number))
        .map((number) => ({
          number,
          named: compartments.map((compartment) => {
            const nonce = partNonceOf(compartment, file, number, attempt);
            return { nonce, recordId: recordIdOf(patient, keys.id, nonce) };
          }),
        }));
      const ids = asked.flatMap(({ named }) => named.map(({ recordId }) => recordId));
      const { get, height } = await this.#client.connection.state.read(
        [stateKeys.schedule(), ...ids.map(stateKeys.record)],
        this.#options,
      );
      this.#institutions = epochAt(get, height + 1).members.length;
      const unavailable = await findUnavailable(this.#client.connection, ids, this.#options);
      for (const { number, named } of asked) {
        const found = named.map((one) => ({ ...one, entry: readRecord(get, one.recordId) }));
        const alive = found.find(
          ({ entry, recordId }) => entry?.erasedHeight === null && !unavailable.has(toHex(recordId)),
        );
        const [newest] = found;
        if (alive) locations.set(number, { ...alive, height: alive.entry?.height });
        else if (newest && newest.entry === undefined)
          locations.set(number, { ...newest, height: undefined });
      }
    }
    return locations;
  }

  #countKnown(isKnown: readonly boolean[]): number {
    for (const [i, known] of isKnown.entries()) {
      this.#stored[i] = known ? this.#lengthOf(i) : 0;
      this.#committed += this.#stored[i];
    }
    return this.#committed;
  }

  async #sendParts(
    file: Uint8Array,
    shown: UploadRecord,
    digests: readonly Uint8Array[],
    locations: ReadonlyMap<number, PartLocation>,
  ): Promise<void> {
    const missing = digests.flatMap((digest, i): { i: number; record: QueuedRecord }[] => {
      const location = locations.get(i);
      if (location === undefined) throw new ClientError('contended', { what: 'file' });
      if (location.height !== undefined) return [];
      return [
        {
          i,
          record: {
            ...this.#siblingFields(shown, FILE_PART_TYPE, partKeyword(file)),
            nonce: location.nonce,
            resource: { length: this.#lengthOf(i), read: () => this.#readAgain(i, digest) },
            onStored: (bytes) => this.#onStored(i, bytes),
          },
        },
      ];
    });
    for (const group of chunks(missing, PARTS_AT_ONCE)) {
      await this.#send(
        group.map(({ record }) => record),
        (uploaded) => {
          const part = group.find(({ i }) =>
            equalBytes(locations.get(i)?.recordId ?? file, uploaded.recordId),
          );
          if (part === undefined) return;
          this.#init.onPart?.(uploaded.recordId);
          this.#stored[part.i] = this.#lengthOf(part.i);
          this.#committed += this.#lengthOf(part.i);
        },
      );
    }
  }

  /** The fields of an unlisted record that is filed in the same compartments as the file's listed record. */
  #siblingFields(shown: QueuedRecord, mediaType: string, keyword: string) {
    const { category, month, labels, withheldFrom = [] } = shown;
    const used = labels === undefined ? {} : { labels };
    // The marker must fit into the tag padding, because readers treat a record with more tags as a listed
    // one.
    const lanes = 1 + (labels?.length ?? 0);
    const keywords = 2 * lanes <= TAG_PADDING ? [keyword, FILE_PART_KEYWORD] : [keyword];
    const mark = ownMarkOf(shown);
    return { category, month, mediaType, keywords, isUnlisted: true, mark, withheldFrom, ...used };
  }

  async #send(
    records: readonly QueuedRecord[],
    onUploaded?: (record: UploadedRecord) => void,
  ): Promise<UploadedRecord[]> {
    if (records.length === 0) return [];
    return await this.#client.records.upload(
      {
        patient: this.#init.patient,
        records,
        onUploaded: (record) => {
          this.#holders = Math.min(this.#holders ?? record.holders, record.holders);
          onUploaded?.(record);
          this.#reportProgress();
        },
      },
      this.#options,
    );
  }

  /**
   * Reads a part for sealing, and checks that it is unchanged since it was hashed.
   * @throws ClientError `file-changed`
   */
  async #readAgain(part: number, digest: Uint8Array): Promise<Uint8Array> {
    await this.#init.gate?.();
    const bytes = await this.#bytesOf(part);
    if (!equalBytes(await this.#sha256(bytes), digest)) throw new ClientError('file-changed');
    this.#stored[part] = 0;
    return bytes;
  }

  async #onStored(part: number, bytes: number): Promise<void> {
    this.#stored[part] = Math.min(this.#lengthOf(part), (this.#stored[part] ?? 0) + bytes);
    this.#reportProgress();
    await this.#init.gate?.();
  }

  #reportProgress(phase = this.#phase): void {
    this.#init.onProgress?.({
      phase,
      file: this.#file,
      stored: this.#stored.reduce((sum, each) => sum + each, 0),
      committed: this.#committed,
      size: this.#init.source.size,
      holders: this.#holders,
      institutions: this.#institutions,
    });
  }
}
