/** A node's part in archives: it tells a writer where her copies go, keeps them, and hands them to the archive. */
import { BoundedMap } from '#base';
import {
  bodyLeaves,
  CryptoError,
  decodeRecordHeader,
  encode,
  equalBytes,
  recordIdOf,
  toHex,
  type CID,
} from '#crypto';
import {
  findMember,
  readJob,
  readPerson,
  readRecord,
  readTeam,
  readWriters,
  stateKeys,
  type Get,
  type RecordEntry,
  type Team,
} from '#consensus/ledger';
import {
  COPY_BYTES_MAX,
  decodeNaming,
  findConsent,
  planCopies,
  readPresentTeams,
  type ArchiveNaming,
  type CopyOffer,
  type SentCopy,
  type StateEvidence,
  type WaitingCopy,
} from '#node/api';
import type { CopyStore } from './copy-store.ts';
import { ServiceError } from './service-types.ts';

/** How long an offer waits for a block from another member. The writer's save waits with it. */
const OFFER_FETCH_MS = 500;
const KEEP_FETCH_MS = 30_000;
const PROFILES_MAX = 4096;
const OWNER_BYTES_MAX = 64 * 1024;
/** Limits on the search for a patient's account record, which one of her first writers has written. */
const OWNER_WRITERS_MAX = 32;
const OWNER_VERSIONS_MAX = 256;

export interface ArchiveServiceInit {
  readonly store: Pick<CopyStore, 'requireRoom' | 'add' | 'delete' | 'page'>;
  readonly get: Get;
  head(): { readonly height: number; readonly timeMs: number };
  prove(keys: Uint8Array[]): StateEvidence;
  /** Whether this node keeps an institution's copies, as its own node or as its stand-in. */
  keepsCopiesOf(institution: Uint8Array): boolean;
  /** Resolves to undefined if the block is not here and no member sends it in time. With 0, it asks nobody. */
  block(cid: CID, waitMs: number): Promise<Uint8Array | undefined>;
  /** @throws ServiceError `storage-full` */
  requireDisk(bytes: number): Promise<void>;
}

interface Profile {
  readonly bytes: Uint8Array;
  readonly naming: ArchiveNaming | undefined;
  /** The key under which the consent was last found. */
  consent?: number | undefined;
}

export class ArchiveService {
  readonly #init: ArchiveServiceInit;
  /** By link. Null if no member has sent it, so that only one save waits for it. */
  readonly #profiles = new BoundedMap<string, Profile | null>(PROFILES_MAX);

  constructor(init: ArchiveServiceInit) {
    this.#init = init;
  }

  /**
   * The encoded `CopyOffer` for a writer, or undefined if none of her teams has an archive here.
   * @param ownerNonce the nonce of the patient's account record
   */
  async offer(
    writer: Uint8Array,
    patient: Uint8Array,
    ownerNonce?: Uint8Array,
  ): Promise<Uint8Array | undefined> {
    const { get } = this.#init;
    if ((await this.#archivesOf(writer)).length === 0) return undefined;
    const owner = ownerNonce ? await this.#ownerBlocks(patient, ownerNonce) : [];
    const keys = new Map<string, Uint8Array>();
    const recording: Get = (key) => {
      keys.set(toHex(key), key);
      return get(key);
    };
    const profiles: Uint8Array[] = [];
    planCopies(recording, { writer, patient, timeMs: this.#init.head().timeMs }, (team) => {
      const agreed = this.#agreed(team);
      if (agreed === undefined) return undefined;
      recording(stateKeys.teamKey(team.id, agreed.consent));
      profiles.push(agreed.bytes);
      return agreed.archive;
    });
    const proven = [...keys.values()];
    const { header, certificate, proof } = this.#init.prove(proven);
    return encode({ header, certificate, proof, keys: proven, profiles, owner } satisfies CopyOffer);
  }

  /**
   * Resolves when the copy is on the disk.
   * @throws ServiceError `forbidden` unless one of the sender's teams has this archive; `quota-reached`, `storage-full`,
   * `too-large`, `malformed`, `block-unavailable`
   */
  async keep(sender: Uint8Array, { archive, headers, ...sealed }: SentCopy): Promise<void> {
    const { store } = this.#init;
    const archives = await this.#archivesOf(sender);
    if (!archives.some((one) => equalBytes(one, archive))) throw new ServiceError('forbidden');
    const blocks: Uint8Array[] = [];
    let bytes = sealed.box.length;
    try {
      for (const link of headers) {
        const header = await this.#required(link);
        const { bodyCid, bodyLength } = decodeRecordHeader(header);
        bytes += header.length + bodyLength;
        if (bytes > COPY_BYTES_MAX) throw new ServiceError('too-large');
        store.requireRoom(archive, sender, bytes);
        const root = await this.#required(bodyCid);
        blocks.push(header, root);
        for (const leaf of bodyLeaves(bodyCid, root, bodyLength))
          if (!leaf.equals(bodyCid)) blocks.push(await this.#required(leaf));
        // A header can understate the size of its blocks.
        if (blocks.reduce((sum, { length }) => sum + length, 0) > COPY_BYTES_MAX)
          throw new ServiceError('too-large');
      }
    } catch (cause) {
      throw cause instanceof CryptoError
        ? new ServiceError('malformed', { field: 'headers' }, { cause })
        : cause;
    }
    await this.#init.requireDisk(bytes);
    store.add(archive, { ...sealed, ...this.#init.head(), sender, blocks });
  }

  /**
   * Deletes the copies that the archive has saved, and returns the next ones.
   * @throws ServiceError `forbidden` unless the reader is a lead or a program of the archive
   */
  collect(
    reader: Uint8Array,
    query: { archive: Uint8Array; after: Uint8Array | undefined; collected: readonly Uint8Array[] },
  ): WaitingCopy[] {
    const { get, store } = this.#init;
    const { archive } = query;
    const member = findMember(get, archive, reader);
    if (!member || !(member.isLead || readJob(get, archive, reader) === 'program'))
      throw new ServiceError('forbidden');
    store.delete(archive, query.collected);
    return store.page(archive, query.after);
  }

  /** The agreed archives of a person's teams, if this node keeps their copies. */
  async #archivesOf(person: Uint8Array): Promise<Uint8Array[]> {
    const { get } = this.#init;
    const home = readPerson(get, person)?.home;
    if (home === undefined || !this.#init.keepsCopiesOf(home)) return [];
    const teams = readPresentTeams(get, person);
    await Promise.all(teams.map(({ profile }) => this.#loadProfile(profile)));
    return teams
      .flatMap((team) => this.#agreed(team)?.archive ?? [])
      .filter((archive) => equalBytes(readTeam(get, archive)?.home ?? archive, home));
  }

  async #loadProfile(link: CID): Promise<void> {
    const known = this.#profiles.get(String(link));
    if (known) return;
    const bytes = await this.#init.block(link, known === null ? 0 : OFFER_FETCH_MS);
    const naming = bytes && decodeNaming(bytes);
    this.#profiles.set(String(link), bytes ? { bytes: naming ? bytes : new Uint8Array(), naming } : null);
  }

  #agreed(team: Team): { archive: Uint8Array; bytes: Uint8Array; consent: number } | undefined {
    const { get } = this.#init;
    const profile = this.#profiles.get(String(team.profile));
    if (!profile?.naming) return undefined;
    const { bytes, naming, consent: last } = profile;
    const isStillThere = last !== undefined && findConsent(get, team, naming, [last]) !== undefined;
    const consent = isStillThere ? last : findConsent(get, team, naming);
    profile.consent = consent;
    return consent === undefined ? undefined : { archive: naming.archive, bytes, consent };
  }

  async #required(link: CID): Promise<Uint8Array> {
    const block = await this.#init.block(link, KEEP_FETCH_MS);
    if (block === undefined) throw new ServiceError('block-unavailable');
    return block;
  }

  async #ownerBlocks(patient: Uint8Array, nonce: Uint8Array): Promise<Uint8Array[]> {
    const record = findNewestVersion(this.#init.get, patient, nonce);
    const header = record && (await this.#init.block(record.header, OFFER_FETCH_MS));
    if (header === undefined) return [];
    try {
      const { bodyCid, bodyLength } = decodeRecordHeader(header);
      const body = bodyLength <= OWNER_BYTES_MAX && (await this.#init.block(bodyCid, OFFER_FETCH_MS));
      return body ? [header, body] : [];
    } catch (error) {
      if (error instanceof CryptoError) return [];
      throw error;
    }
  }
}

/** The newest version of the record with this nonce, by the patient or else by another writer. Undefined if it is erased. */
function findNewestVersion(get: Get, patient: Uint8Array, nonce: Uint8Array): RecordEntry | undefined {
  let record: RecordEntry | undefined;
  for (const writer of [patient, ...readWriters(get, patient).slice(0, OWNER_WRITERS_MAX)])
    record ??= readRecord(get, recordIdOf(patient, writer, nonce));
  for (let i = 0; i < OWNER_VERSIONS_MAX && record?.amendedBy; i += 1)
    record = readRecord(get, record.amendedBy);
  return record?.erasedHeight === null ? record : undefined;
}
