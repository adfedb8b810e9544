/** One patient's directory: her versions as they were written, and the uploads that are joined from their parts. */
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { fromHex, toHex } from '#crypto';
import { extensionOf, parseOrigin, withAuthorship, withOrigin, type Resource } from '#client/clinical';
import { decodeManifest, FILE_MANIFEST_TYPE, parseStoredResource } from '#client/sdk';
import type { Catalogue, VersionRow } from './catalogue.ts';
import type { PrivateFiles } from './private-files.ts';

export const FHIR_JSON = 'application/fhir+json';
export const PATIENTS = 'patients';

/** Stops the joining of an upload whose part has been lost since it was saved. */
class LostPart extends Error {}

export class PatientDirectory {
  readonly id: string;
  readonly catalogue: Catalogue;
  readonly files: PrivateFiles;

  constructor(id: string, catalogue: Catalogue, files: PrivateFiles) {
    this.id = id;
    this.catalogue = catalogue;
    this.files = files;
  }

  get exists(): boolean {
    return existsSync(this.files.pathOf(PATIENTS, this.id));
  }

  /** A path relative to the folder. No part of it ever comes from a user's text. */
  pathOf(name: string): string {
    return `${PATIENTS}/${this.id}/${name}`;
  }

  /** A version's bytes. If its file is gone, cannot be read or has changed, the version is missing again. */
  read(row: VersionRow): Uint8Array | undefined {
    if (row.isLost) return undefined;
    const bytes = this.files.read(this.pathOf(row.path), row.fileDigest);
    if (bytes === undefined) this.markLost(row);
    return bytes;
  }

  /** A FHIR version, with the origin and authorship that the display rules expect. */
  resourceOf(row: VersionRow): Resource | undefined {
    const bytes = row.mediaType === FHIR_JSON ? this.read(row) : undefined;
    const resource = bytes && parseStoredResource(bytes);
    if (resource === undefined) return undefined;
    const { author: writer, record, timeMs, previous } = row;
    const origin = originIn(row);
    const isImported = previous === null && Object.keys(origin).some((name) => name !== 'local');
    // The archive has only clinicians' entries, and the rules that matter here do not tell doctors from staff.
    const authorship = { kind: 'staff', writer, record, timeMs, isImported } as const;
    return withAuthorship(withOrigin(resource, origin), { ...authorship, ...(previous && { previous }) });
  }

  markLost({ id, record, author, authorName, timeMs, height }: VersionRow): void {
    const gap = [record, this.id, author, authorName, timeMs, height];
    // The gap comes first, so that a crash cannot leave a loss unreported.
    this.catalogue.run('INSERT OR IGNORE INTO gaps VALUES (?, ?, ?, ?, ?, ?, NULL)', ...gap);
    this.catalogue.markStale(this.id);
    this.catalogue.run('UPDATE versions SET isLost = 1 WHERE id = ?', id);
  }

  /** The path of a joined upload within this directory. */
  uploadPath(file: string): string | undefined {
    const [manifest] = this.catalogue.all<VersionRow>(
      'SELECT * FROM versions WHERE patient = ? AND key = ? AND NOT isLost',
      this.id,
      file,
    );
    const described = manifest && this.#manifestOf(manifest);
    return described && existsSync(this.files.pathOf(this.pathOf(described.path)))
      ? described.path
      : undefined;
  }

  /** Joins each upload whose parts are all here. A part is deleted only when the catalogue points at the joined file. */
  joinUploads(): void {
    const directory = this.files.pathOf(this.pathOf('parts'));
    if (!existsSync(directory)) return;
    for (const row of this.catalogue.versionsOf(this.id, `mediaType = '${FILE_MANIFEST_TYPE}'`))
      try {
        this.#join(row);
      } catch (error) {
        if (!(error instanceof LostPart)) throw error;
      }
    for (const name of readdirSync(directory)) {
      const row = this.catalogue.one<VersionRow>('SELECT * FROM versions WHERE id = ?', name);
      if (row && !isLoose(row)) rmSync(`${directory}/${name}`);
    }
    if (readdirSync(directory).length === 0) rmSync(directory, { recursive: true });
  }

  #join(manifestRow: VersionRow): void {
    const manifest = this.#manifestOf(manifestRow);
    if (manifest === undefined) return;
    const sql = 'SELECT * FROM versions WHERE record = ? AND patient = ? AND digest = ? AND NOT isLost';
    const parts = manifest.parts.flatMap(
      ({ record, digest }) =>
        this.catalogue.one<VersionRow>(sql, toHex(record), this.id, toHex(digest)) ?? [],
    );
    if (parts.length < manifest.parts.length || !parts.every(isLoose)) return;
    const digest = this.files.write(this.pathOf(manifest.path), this.#piecesOf(parts));
    this.files.sync();
    this.catalogue.transaction(() => {
      for (const { id } of parts)
        this.catalogue.run(
          'UPDATE versions SET path = ?, fileDigest = ? WHERE id = ?',
          manifest.path,
          digest,
          id,
        );
    });
  }

  *#piecesOf(parts: readonly VersionRow[]): Generator<Uint8Array> {
    for (const part of parts) {
      const bytes = this.read(part);
      if (bytes === undefined) throw new LostPart();
      yield bytes;
    }
  }

  #manifestOf(row: VersionRow) {
    const bytes = row.mediaType === FILE_MANIFEST_TYPE ? this.read(row) : undefined;
    if (bytes === undefined || row.key === null) return undefined;
    try {
      const { parts, mediaType } = decodeManifest(bytes, fromHex(row.key));
      return { parts, path: `files/${row.key}${extensionOf(mediaType)}` };
    } catch {
      // The page then says that the file is not in the archive, and its parts stay.
      return undefined;
    }
  }
}

export const originIn = ({ origin }: VersionRow) => parseOrigin(JSON.parse(origin ?? '{}') as object);

const isLoose = ({ path }: VersionRow): boolean => path.startsWith('parts/');
