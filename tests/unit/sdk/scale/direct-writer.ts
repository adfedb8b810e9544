/**
 * Seals and anchors records as the SDK does, without a session. A client would first unlock and verify each
 * patient's keys and prove its lane, which takes twenty times as long and produces the same records. Only the
 * audit lines are missing.
 */
import {
  concatBytes,
  equalBytes,
  deriveCompartment,
  normaliseKeyword,
  RECORD_NONCE_BYTES,
  recordIdOf,
  sealRecord,
  searchTag,
  writerKit,
  type Compartment,
  type PersonKeys,
} from '#crypto';
import {
  readKitSerial,
  readNextSequence,
  readNonce,
  RECORD_TAGS_MAX,
  signTransaction,
  storedHashOf,
  type AnchoredRecord,
} from '#consensus/ledger';
import type { PhrClient, UploadRecord } from '#client/sdk';
import { encodeContentPieces } from '../../../../client/sdk/records/store/content.ts';
import { LaneKeywords } from '../../../../client/sdk/records/store/lane-keywords.ts';
import { padAndSortTags } from '../../../../client/sdk/records/store/tag-padding.ts';
import { LISTING_KEYWORD } from '../../../../client/sdk/records/search/tag-match.ts';
import type { FakeNetwork } from '../support/fake-network.ts';
import { signReceipts } from '../support/fake-responses.ts';
import { CHECKED_KEYWORD } from '../../../../client/sdk/records/marks/marks.ts';

const RECEIPTS = 3;

/** Compartment keys cached by seed and month, because all writers of a stay use the same keys. */
const compartments = new WeakMap<Uint8Array, Map<string, Compartment>>();

/**
 * A writer who has not written for these patients before. It uses the newest keys that `keyHolder` has
 * loaded.
 */
export class DirectWriter {
  readonly #network: FakeNetwork;
  readonly #keys: PersonKeys;
  readonly #keyHolder: PhrClient;
  /** The next position of each keyword, by `LaneKeyword.name`. */
  readonly #positions = new Map<string, number>();

  constructor(network: FakeNetwork, keys: PersonKeys, keyHolder: PhrClient) {
    this.#network = network;
    this.#keys = keys;
    this.#keyHolder = keyHolder;
  }

  /** Commits one block with an anchor for each upload. */
  async write(uploads: readonly { patient: Uint8Array; records: readonly UploadRecord[] }[]): Promise<void> {
    const { backend, chainId, height, state } = this.#network;
    const { id: sender, sign } = this.#keys;
    const get = (key: Uint8Array): Uint8Array | undefined => state.get(key);
    const holders = this.#network.members().slice(0, RECEIPTS);
    const transactions: Uint8Array[] = [];
    for (const { patient, records: given } of uploads) {
      const [kitSerial, first] = [readKitSerial(get, patient), readNextSequence(get, patient, sender)];
      const records: AnchoredRecord[] = [];
      // Like the SDK, it notes in each anchor that the records have the marks that they need.
      const roomy = given.find(({ keywords }) => keywords.length < RECORD_TAGS_MAX - 1);
      const checked = given.map((one) =>
        one === roomy ? { ...one, keywords: [...one.keywords, CHECKED_KEYWORD] } : one,
      );
      for (const record of checked)
        records.push(await this.#seal({ patient, kitSerial, sequence: first + records.length }, record));
      const stored = records.map(({ nonce, header }) => ({
        recordId: recordIdOf(patient, sender, nonce),
        header,
      }));
      const receipts = signReceipts(backend, storedHashOf(chainId, patient, stored), holders);
      const nonce = readNonce(get, sender) + transactions.length;
      const envelope = { version: 1, chainId, sender, nonce, expiresAtHeight: height + 1 } as const;
      const body = { patient, records, receipts, kitSerial };
      transactions.push(
        signTransaction(backend, { ...envelope, kind: 'record.anchor', body }, sign.secretKey),
      );
    }
    const refused = this.#network.commit(transactions);
    if (refused) throw new Error(refused.code);
  }

  async #seal(
    { patient, kitSerial, sequence }: { patient: Uint8Array; kitSerial: number; sequence: number },
    record: UploadRecord,
  ): Promise<AnchoredRecord> {
    const { backend, chainId, blocks } = this.#network;
    const { id, sign } = this.#keys;
    const lanes = new LaneKeywords((category, period) =>
      writerKit(
        backend,
        this.#compartment(patient, { category, generation: kitSerial, period }),
        id,
        kitSerial,
      ),
    );
    const words = [...new Set([LISTING_KEYWORD, ...record.keywords].map(normaliseKeyword))];
    const { kit, keywords } = lanes.add(record.category, record.month, words);
    const taken = keywords.map(({ keyword, key, name }) => {
      const n = this.#positions.get(name) ?? 0;
      this.#positions.set(name, n + 1);
      return { keyword, n, tag: searchTag(key, n) };
    });
    const content = { mediaType: 'application/fhir+json', resource: record.resource, keywords: taken };
    const nonce = backend.random(RECORD_NONCE_BYTES);
    const sealed = await sealRecord(backend, {
      chainId,
      recordId: recordIdOf(patient, id, nonce),
      patient,
      sequence,
      previous: null,
      writer: { id, secretKey: sign.secretKey },
      slots: [kit],
      plaintext: concatBytes(...encodeContentPieces(content)),
    });
    for (const { cid, bytes } of [...sealed.blocks, { cid: sealed.headerCid, bytes: sealed.header }])
      blocks.set(cid.toString(), bytes);
    const tags = padAndSortTags(taken, false, backend.random);
    return { nonce, header: sealed.headerCid, sequence, previous: null, tags };
  }

  #compartment(patient: Uint8Array, name: Compartment['name']): Compartment {
    const { seeds } = this.#keyHolder.vault.keyrings.find((one) => equalBytes(one.patient, patient))!;
    const { seed } = seeds.find(
      (one) => one.category === name.category && one.generation === name.generation,
    )!;
    const known = compartments.get(seed) ?? new Map<string, Compartment>();
    const compartment = known.get(name.period) ?? deriveCompartment(this.#network.backend, seed, name);
    compartments.set(seed, known.set(name.period, compartment));
    return compartment;
  }
}
