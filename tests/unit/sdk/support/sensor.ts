/** A device that writes the gateway's records, and can be given years of history in seconds. */
import {
  equalBytes,
  keywordKey,
  laneIndexKey,
  normaliseKeyword,
  recordIdOf,
  searchTag,
  type CID,
} from '#crypto';
import { readKitSerial, readNextSequence, storedHashOf } from '#consensus/ledger';
import { deviceAnswer, type PhrClient, type UploadRecord } from '#client/sdk';
import { streamUploadRecord } from '../../../../servers/gateway/upload/stream.ts';
import { searchCompartmentsFor } from '../../../../client/sdk/records/search/search-compartments.ts';
import { padAndSortTags } from '../../../../client/sdk/records/store/tag-padding.ts';
import type { FakeNetwork } from './fake-network.ts';
import { signReceipts } from './fake-responses.ts';

export class Sensor {
  readonly client: PhrClient;
  readonly #network: FakeNetwork;
  readonly #owner: PhrClient;
  readonly #name: string;
  /** The key and the next position of each month's keywords. */
  readonly #rows = new Map<string, { key: Uint8Array; next: number }>();
  #header: Promise<CID> | undefined;

  constructor(network: FakeNetwork, owner: PhrClient, name = 'sensor') {
    [this.#network, this.#owner, this.#name] = [network, owner, name];
    this.client = network.client(network.person(name));
  }

  async enrol(months: string[], categories = ['vital-signs']): Promise<void> {
    const [{ backend, chainId }, patient] = [this.#network, this.#owner.keys.id];
    const answer = deviceAnswer(backend, { chainId, patient }, this.client.keys);
    await this.#owner.care.enrolDevice({ ...answer, categories, months });
  }

  /** A segment with a value every second, which ends at `timeMs`. */
  segment(code: string, timeMs: number, values: readonly number[]): UploadRecord {
    const samples = values.map((value, i) => ({
      timeMs: timeMs - 1000 * (values.length - 1 - i),
      claimedMs: null,
      values: [value],
    }));
    const stream = { source: this.#name, code, flags: [], day: new Date(timeMs).toISOString().slice(0, 10) };
    const object = { kind: 'segment', covers: [], amends: null, samples, stream } as const;
    const ids = { patient: this.#owner.keys.id, writer: this.client.keys.id };
    return streamUploadRecord(object, this.#network.backend.random(32), ids);
  }

  write(records: UploadRecord[], how: { isProvisional?: true; isReplacing?: true } = {}) {
    return this.client.records.upload({ patient: this.#owner.keys.id, records, ...how });
  }

  /** Anchors vital signs with real tags but no contents, so they can be found and not opened. Call it before `write`. */
  async anchorOnly(given: readonly Pick<UploadRecord, 'month' | 'keywords'>[]): Promise<void> {
    const { backend, chainId, nodes, state } = this.#network;
    const [patient, writer] = [this.#owner.keys.id, this.client.keys.id];
    const get = (key: Uint8Array): Uint8Array | undefined => state.get(key);
    const header = await (this.#header ??= this.#borrowHeader());
    const first = readNextSequence(get, patient, writer);
    const records = given.map(({ month, keywords }, i) => {
      const words = [...new Set(['*', ...keywords].map(normaliseKeyword))];
      const tags = words.map((keyword) => ({ keyword, tag: this.#nextTag(month, keyword) }));
      const nonce = backend.random(32);
      return {
        nonce,
        header,
        sequence: first + i,
        previous: null,
        tags: padAndSortTags(tags, false, backend.random),
      };
    });
    const stored = records.map(({ nonce }) => ({ recordId: recordIdOf(patient, writer, nonce), header }));
    const receipts = signReceipts(backend, storedHashOf(chainId, patient, stored), nodes.slice(0, 2));
    await this.client.submit('record.anchor', {
      patient,
      records,
      receipts,
      kitSerial: readKitSerial(get, patient),
    });
  }

  async #borrowHeader(): Promise<CID> {
    const record = {
      resource: new Uint8Array(2),
      category: 'administrative',
      month: '2020-01',
      keywords: [],
    };
    return (await this.#owner.records.upload({ patient: this.#owner.keys.id, records: [record] }))[0]!.header;
  }

  #nextTag(month: string, keyword: string): Uint8Array {
    const row = this.#rows.get(month + keyword) ?? {
      key: keywordKey(this.#laneKey(month), keyword),
      next: 0,
    };
    this.#rows.set(month + keyword, row);
    return searchTag(row.key, row.next++);
  }

  #laneKey(month: string): Uint8Array {
    const { vault, keys } = this.#owner;
    const { seeds } = vault.keyrings.find(({ patient }) => equalBytes(patient, keys.id))!;
    const seed = seeds.findLast(({ category }) => category === 'vital-signs')!;
    return laneIndexKey(searchCompartmentsFor([seed], [month])[0]!.ix, this.client.keys.id);
  }
}
