import { beforeAll, describe, expect, it } from 'vitest';
import {
  decodeRecordHeader,
  deriveCompartment,
  encode,
  encodeRecordHeader,
  linkOf,
  recordIdOf,
  sealRecord,
  writerKit,
  type CID,
  type RecordHeader,
} from '#crypto';
import {
  readNextSequence,
  stateKeys,
  storedHashOf,
  type Receipt,
  type StoredRecord,
} from '#consensus/ledger';
import type { Hit } from '#client/sdk';
import { openContent } from '../../../../client/sdk/records/store/open-record.ts';
import {
  failureCode,
  NOVEMBER,
  openClinic,
  selectAllRecords,
  wearableReadings,
  type Clinic,
} from '../support/clinic.ts';
import { fetchUrl, refusalResponse, signReceipts } from '../support/fake-responses.ts';
import { makeErasable } from '../support/erasure.ts';

const NAME = { category: 'vital-signs', generation: 0, period: NOVEMBER };

describe('a custodian who anchors a forged record', () => {
  let clinic: Clinic;
  let own: Hit;

  beforeAll(async () => {
    clinic = await openClinic();
    const { maria } = clinic;
    await maria.records.upload({ patient: maria.keys.id, records: wearableReadings(1) });
    const { hits } = await maria.records.search({ ...selectAllRecords(maria.keys.id), keywords: '*' });
    own = hits[0]!;
  });

  /** Seals a record as Alice, applies `change` to its header, and anchors the result with `nonce`. */
  const anchor = async (
    change: (header: RecordHeader) => RecordHeader,
    init: {
      nonce?: Uint8Array;
      plaintext?: Uint8Array;
      sequence?: number;
      isVouchedFor?: boolean;
      bytes?: Uint8Array;
    } = {},
  ): Promise<Hit> => {
    const { network, maria, alice } = clinic;
    const { backend, chainId } = network;
    const patient = maria.keys.id;
    await alice.care.fetchKeys(patient);
    const { seed } = alice.vault.keyrings[0]!.seeds.find(({ category }) => category === NAME.category)!;
    const kit = writerKit(backend, deriveCompartment(backend, seed, NAME), alice.keys.id, 0);
    const next = await alice.read([stateKeys.lane(patient, alice.keys.id)]);
    const sequence = readNextSequence(next.get, patient, alice.keys.id);
    const nonce = backend.random(32);
    const recordId = recordIdOf(patient, alice.keys.id, nonce);
    const sealed = await sealRecord(backend, {
      chainId,
      recordId,
      patient,
      sequence: init.sequence ?? sequence,
      previous: null,
      writer: { id: alice.keys.id, secretKey: alice.keys.sign.secretKey },
      slots: [kit],
      plaintext: init.plaintext ?? new Uint8Array([1, 2, 3]),
    });
    const bytes = init.bytes ?? encodeRecordHeader(change(decodeRecordHeader(sealed.header)));
    const header: CID = linkOf('dag-cbor', bytes);
    await alice.put([
      { codec: 'dag-cbor', bytes },
      ...sealed.blocks.map((block) => ({ codec: 'raw' as const, bytes: block.bytes })),
    ]);
    const anchored = { nonce: init.nonce ?? nonce, header, sequence, previous: null, tags: [] };
    const anchoredId = recordIdOf(patient, alice.keys.id, anchored.nonce);
    const receipts = init.isVouchedFor
      ? lyingReceipts(patient, [{ recordId: anchoredId, header }])
      : await alice.receipts({ patient, headers: [header] });
    const { height } = await alice.submit('record.anchor', {
      patient,
      records: [anchored],
      receipts,
      kitSerial: 0,
    });
    return {
      ...own,
      recordId: anchoredId,
      header,
      writer: alice.keys.id,
      sequence,
      height,
      compartment: NAME,
    };
  };

  /** Receipts from dishonest holders who sign anything. */
  const lyingReceipts = (patient: Uint8Array, records: readonly StoredRecord[]): Receipt[] => {
    const { backend, chainId, nodes } = clinic.network;
    return signReceipts(backend, storedHashOf(chainId, patient, records), nodes.slice(0, 3));
  };

  const opening = (hit: Hit): Promise<string> => failureCode(clinic.maria.records.open(hit));

  const plaintext = encode({
    version: 1,
    mediaType: 'text/plain',
    resource: new Uint8Array([7]),
    keywords: [],
  });

  it('control: an honest record opens, and one with malformed content is rejected', async () => {
    expect(await opening(await anchor((header) => header, { plaintext }))).toBe('nothing thrown');
    expect(await opening(await anchor((header) => header))).toBe('record-invalid');
  });

  it('cannot anchor a header under another record id, and the record does not open even if the holders collude', async () => {
    const other = { nonce: new Uint8Array(32).fill(9), plaintext };
    expect(await failureCode(anchor((header) => header, other))).toBe('receipt-invalid');
    expect(await opening(await anchor((header) => header, { ...other, isVouchedFor: true }))).toBe(
      'record-invalid',
    );
  });

  it('cannot make an invalid record pass for an unavailable one', async () => {
    const hit = await anchor((header) => header);
    expect(await failureCode(clinic.maria.records.open(hit, { onUnavailable: () => undefined }))).toBe(
      'record-invalid',
    );
  });

  it('cannot anchor bytes that are no header', async () => {
    const hit = await anchor((header) => header, { bytes: encode({}), isVouchedFor: true });
    await expect(clinic.maria.records.open(hit)).rejects.toMatchObject({
      code: 'record-invalid',
      facts: { what: 'header' },
    });
  });

  it('cannot list a record with another header or writer than its anchor has', async () => {
    const { maria, alice } = clinic;
    const hit = await anchor((header) => header, { plaintext });
    for (const [change, what] of [
      [{ header: own.header }, 'another record'],
      [{ writer: maria.keys.id }, 'another record'],
      [{ writer: own.recordId }, 'record'],
    ] as const)
      await expect(alice.records.open({ ...hit, ...change })).rejects.toMatchObject({ facts: { what } });
    expect(await opening(hit)).toBe('nothing thrown');
  });

  it('leaves out a record only if it is erased, or unavailable and the caller allows that', async () => {
    const { network, maria } = clinic;
    const hit = await anchor((header) => header, { plaintext });
    const skipped: Hit[] = [];
    const skipping = { onUnavailable: (one: Hit) => void skipped.push(one) };
    const refused = network.clientOver(maria.keys, async (url, init) =>
      fetchUrl(url).includes(String(hit.header))
        ? refusalResponse(403, 'forbidden')
        : await network.fetchOf()(url, init),
    );
    expect(await failureCode(refused.records.openAll([hit], skipping))).toBe('forbidden');

    network.blocks.delete(String(hit.header));
    expect(await failureCode(maria.records.openAll([hit]))).toBe('block-unavailable');
    expect([await maria.records.openAll([hit], skipping), skipped]).toEqual([[], [hit]]);
    await makeErasable(network, maria, [hit.recordId]);
    await maria.submit('record.erase', { patient: maria.keys.id, records: [hit.recordId] });
    expect(await maria.records.openAll([hit])).toEqual([]);
  });

  it('calls a record invalid if its body is not the one that was sealed', async () => {
    const { backend, blocks } = clinic.network;
    const header = decodeRecordHeader(blocks.get(String(own.header))!);
    const { seed } = clinic.maria.vault.keyrings[0]!.seeds.find(
      ({ category }) => category === NAME.category,
    )!;
    const key = { kind: 'owner', compartment: deriveCompartment(backend, seed, own.compartment) };
    const open = (change: (bytes: Uint8Array) => Uint8Array) =>
      openContent(
        { backend, blocks: { get: async (cid) => change(blocks.get(String(cid))!) } },
        header,
        key,
        {},
      );
    await expect(open((bytes) => bytes.toReversed())).rejects.toMatchObject({
      code: 'record-invalid',
      facts: { what: 'does not open' },
    });
    expect(await open((bytes) => bytes.slice())).toHaveProperty('resource');
  });

  it('cannot pass off a header from another position in her lane', async () => {
    expect(await opening(await anchor((header) => header, { sequence: 77, plaintext }))).toBe(
      'record-invalid',
    );
  });

  it('cannot pass off a header that she has not signed, and its body is never fetched', async () => {
    const { network } = clinic;
    const bodiesFetched = async (hit: Hit): Promise<number> => {
      const requests = network.requests.length;
      expect(await opening(hit)).toBe('record-invalid');
      return network.requests.slice(requests).filter(({ path }) => path.startsWith('/store/')).length - 1;
    };
    expect(await bodiesFetched(await anchor((header) => header))).toBe(1);
    expect(
      await bodiesFetched(await anchor((header) => ({ ...header, signature: network.backend.random(64) }))),
    ).toBe(0);
    const proof = (header: RecordHeader): Uint8Array => header.proof.toReversed();
    expect(await bodiesFetched(await anchor((header) => ({ ...header, proof: proof(header) })))).toBe(0);
  });

  it('cannot anchor somebody else’s header as her own', async () => {
    const { network, maria, alice } = clinic;
    const patient = maria.keys.id;
    const taken = decodeRecordHeader(network.blocks.get(own.header.toString())!);
    const change = (): RecordHeader => ({ ...taken, signature: taken.signature.toReversed() });
    expect(await failureCode(anchor(change))).toBe('receipt-invalid');
    const hit = await anchor(change, { isVouchedFor: true });
    expect(await opening(hit)).toBe('record-invalid');
    const receipts = await alice.receipts({ patient, headers: [own.header] });
    const again = {
      nonce: network.backend.random(32),
      header: own.header,
      sequence: 99,
      previous: null,
      tags: [],
    };
    const next = await alice.read([stateKeys.lane(patient, alice.keys.id)]);
    const sequence = readNextSequence(next.get, patient, alice.keys.id);
    const call = alice.submit('record.anchor', {
      patient,
      records: [{ ...again, sequence }],
      receipts,
      kitSerial: 0,
    });
    expect(await failureCode(call)).toBe('receipt-invalid');
  });
});

it('refuses a record that claims a huge body before fetching any of it', async () => {
  await expect(openContent({}, { bodyLength: 2 ** 40 }, {}, {})).rejects.toMatchObject({
    code: 'record-invalid',
    facts: { what: 'too large' },
  });
});
