/** Seals and anchors a record without the SDK's checks, and damages it on the way. */
import {
  concatBytes,
  decodeRecordHeader,
  encode,
  encodeRecordHeader,
  linkOf,
  normaliseKeyword,
  recordIdOf,
  sealRecord,
  searchTag,
  type Backend,
  type RecordHeader,
  type WriterKit,
} from '#crypto';
import type { UploadRecord } from '#client/sdk';
import { Keyrings } from '../../../client/sdk/keys/keyring/keyring.ts';
import { Connection } from '../../../client/sdk/network/connection.ts';
import { environments } from '../../../client/sdk/network/environment.ts';
import { encodeContentPieces } from '../../../client/sdk/records/store/content.ts';
import { LaneCounters, nextLanePositions } from '../../../client/sdk/records/store/lane-counters.ts';
import { LaneKeywords } from '../../../client/sdk/records/store/lane-keywords.ts';
import type { WriterKeys } from '../../../client/sdk/records/store/seal-and-upload.ts';
import { padAndSortTags } from '../../../client/sdk/records/store/tag-padding.ts';
import { loadShareKeys } from '../../../client/sdk/writing/treating/share-keys.ts';
import type { Random } from '../consensus/random.ts';
import type { World } from '../lifetimes/world.ts';
import type { Stored } from './scene.ts';
import { readSummaryState } from '../../../client/sdk/reading/emergency/summary-audience.ts';
import { countRecords } from '../../../client/sdk/reading/emergency/summary-status.ts';

/** Where a fault strikes between a record and its anchor. */
export interface Tampering {
  readonly plaintext?: (bytes: Uint8Array) => Uint8Array;
  readonly kit?: (kit: WriterKit) => WriterKit;
  readonly ciphertext?: (bytes: Uint8Array) => Uint8Array;
  readonly header?: (header: RecordHeader) => RecordHeader;
}

function flipped(bytes: Uint8Array, random: Random): Uint8Array {
  const at = random.between(0, bytes.length - 1);
  return bytes.with(at, bytes[at]! ^ (1 << random.between(0, 7)));
}

const inHeader = (change: (header: RecordHeader) => Partial<RecordHeader>): Tampering => ({
  header: (header) => ({ ...header, ...change(header) }),
});

const inSlot = (part: 'E' | 'hint' | 'box') => (random: Random) =>
  inHeader(({ slots }) => ({
    slots: slots.map((slot) => ({ ...slot, [part]: flipped(slot[part], random) })),
  }));

const framed = (content: object): Tampering => ({
  plaintext: () =>
    encode({ version: 1, mediaType: 'text/plain', resource: Uint8Array.of(1), keywords: [], ...content }),
});

/** The ways to make a record that opens for nobody. */
export const DAMAGE: Readonly<Record<string, (random: Random, backend: Backend) => Tampering>> = {
  'a flipped bit in the body': (random) => ({ ciphertext: (bytes) => flipped(bytes, random) }),
  'a capsule for another key': (_, { group }) => ({
    kit: (kit) => ({ ...kit, A: group.multiplyBase(new Uint8Array(32).with(0, 7)) }),
  }),
  'a capsule under another lock': (random) => ({
    kit: (kit) => ({ ...kit, kappaLane: flipped(kit.kappaLane, random) }),
  }),
  'a capsule with a wrong hint': (random) => ({
    kit: (kit) => ({ ...kit, ixLane: flipped(kit.ixLane, random) }),
  }),
  'a damaged capsule': inSlot('E'),
  'a damaged hint': inSlot('hint'),
  'a damaged box': inSlot('box'),
  'a damaged signature': (random) => inHeader(({ signature }) => ({ signature: flipped(signature, random) })),
  'a damaged proof': (random) => inHeader(({ proof }) => ({ proof: flipped(proof, random) })),
  'a damaged commitment': (random) =>
    inHeader(({ commitment }) => ({ commitment: flipped(commitment, random) })),
  'a header for another position': () => inHeader(({ sequence }) => ({ sequence: sequence + 1 })),
  'a header with another predecessor': () =>
    inHeader(({ previous }) => ({ previous: previous ? null : linkOf('dag-cbor', encode(0)) })),
  'a frame that is cut off': (random) => ({
    plaintext: (bytes) => bytes.subarray(0, random.between(0, bytes.length - 1)),
  }),
  'a frame with bytes behind it': () => ({ plaintext: (bytes) => concatBytes(bytes, bytes) }),
  'a frame of an unknown version': () => framed({ version: 2 }),
  'a frame with too many keywords': () => framed({ keywords: Array.from({ length: 65 }, () => ['a', 0]) }),
};

/** One writer's faulty program. */
export class Forger {
  readonly #connection: Connection;
  readonly #patient: Uint8Array;
  readonly #keys: WriterKeys;

  private constructor(connection: Connection, patient: Uint8Array, keys: WriterKeys) {
    this.#connection = connection;
    this.#patient = patient;
    this.#keys = keys;
  }

  static async of(world: World, name: string): Promise<Forger> {
    const [{ keys, home }, { patient }, grant] = [world.person(name), world, world.grants.get(name)];
    const client = world.clientOf(keys!, home);
    const connection = new Connection(environments.get(client)!);
    if (grant) {
      const share = await client.chart({ grant }).receivedShare();
      return new Forger(connection, patient, await loadShareKeys(client, patient, [share!], {}));
    }
    const keyrings = new Keyrings(connection);
    await keyrings.load(patient, {});
    const kit: WriterKeys['kit'] = (category, month) => keyrings.kit(patient, category, month);
    return new Forger(connection, patient, { serial: keyrings.kitSerial(patient), kit });
  }

  idOf(nonce: Uint8Array): Uint8Array {
    return recordIdOf(this.#patient, this.#connection.keys.id, nonce);
  }

  /** Tells the ledger that the emergency summary takes every record into account. */
  async confirmSummary(): Promise<void> {
    const [connection, patient] = [this.#connection, this.#patient];
    const state = (await readSummaryState(connection, patient, this.#keys.serial, {}))!;
    const { byPeople, byDevices } = await countRecords(connection, state, {});
    const body = { patient, sharing: state.audience.emergencyAccess!, byPeople, byDevices };
    await connection.submission.submit('emergency.confirm', body, {});
  }

  /** @throws ClientError if the nodes refuse it */
  async write(record: UploadRecord & { nonce: Uint8Array }, tampering: Tampering = {}): Promise<Stored> {
    const [connection, patient] = [this.#connection, this.#patient];
    const { backend, chainId, keys, blocks, submission } = connection;
    const { nonce, amends, origin, mediaType = 'application/fhir+json' } = record;
    const wanted = new LaneKeywords((category, month) => this.#keys.kit(category, month));
    const words = new Set([...(record.isUnlisted ? [] : ['*']), ...record.keywords].map(normaliseKeyword));
    const lane = wanted.add(record.category, record.month, [...words].slice(0, 48));
    const about = { patient, wanted, isProvisional: false, isReplacing: false };
    const { sequence, next, isIndexed } = await nextLanePositions(
      connection,
      new LaneCounters(connection),
      about,
      {},
    );
    const taken = lane.keywords.map(({ keyword, key, name }) => {
      const n = next.get(name) ?? 0;
      return { name, keyword, n, tag: searchTag(key, n) };
    });
    const content = { mediaType, resource: record.resource, keywords: taken, ...(origin && { origin }) };
    const plaintext = concatBytes(...encodeContentPieces(content));
    const recordId = this.idOf(nonce);
    const sealed = await sealRecord(withCiphertext(backend, tampering.ciphertext), {
      chainId,
      recordId,
      patient,
      sequence,
      previous: amends?.header ?? null,
      writer: { id: keys.id, secretKey: keys.sign.secretKey },
      slots: [tampering.kit?.(lane.kit) ?? lane.kit],
      plaintext: tampering.plaintext?.(plaintext) ?? plaintext,
    });
    const bytes = tampering.header
      ? encodeRecordHeader(tampering.header(decodeRecordHeader(sealed.header)))
      : sealed.header;
    const header = linkOf('dag-cbor', bytes);
    const body = sealed.blocks.map((block) => ({
      codec: block.cid.equals(linkOf('raw', block.bytes)) ? ('raw' as const) : ('dag-cbor' as const),
      bytes: block.bytes,
    }));
    await blocks.put([...body, { codec: 'dag-cbor', bytes }], {});
    const receipts = await blocks.receipts({ patient, headers: [header] }, {});
    const tags = padAndSortTags(taken, isIndexed, (length) => backend.random(length));
    const records = [{ nonce, header, sequence, previous: amends?.recordId ?? null, tags }];
    await submission.submit(
      'record.anchor',
      { patient, records, receipts: [...receipts], kitSerial: this.#keys.serial },
      {},
    );
    return { recordId, header };
  }
}

function withCiphertext(backend: Backend, change: Tampering['ciphertext']): Backend {
  if (change === undefined) return backend;
  const chunkCipher: Backend['bodies']['chunkCipher'] = async (key) => {
    const cipher = await backend.bodies.chunkCipher(key);
    return {
      open: (...args) => cipher.open(...args),
      async seal(...args) {
        const sealed = await cipher.seal(...args);
        sealed.set(change(sealed));
        return sealed;
      },
    };
  };
  return { ...backend, bodies: { ...backend.bodies, chunkCipher } };
}
