import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { decodeTransaction } from '#consensus/ledger';
import { RecordNumbering } from '../../../../node/replication/record-numbering.ts';
import { openLedgerStore, type LedgerStore } from '#storage';
import { openClinic, registerAndApprove, wearableReadings, type Clinic } from '../../sdk/support/clinic.ts';
import { scratchDirectory } from '../../storage/scratch-directory.ts';

describe('record numbers', () => {
  let clinic: Clinic;
  let uploaded: { recordId: Uint8Array; header: { toString(): string } }[];
  const stores: LedgerStore[] = [];

  /** A node's record numbering, which follows the chain on demand. */
  const open = (directory = scratchDirectory()) => {
    const store = openLedgerStore(directory);
    stores.push(store);
    const { network } = clinic;
    const follow = (): void => {
      const from = store.head()?.height ?? 0;
      for (const [i, { block, certificate }] of network.chain.slice(from).entries())
        store.commit({ height: from + i + 1, block, certificate, changes: [] });
    };
    const numbering = new RecordNumbering({
      store,
      height: () => store.head()?.height ?? 0,
      state: () => network.state,
      decode: decodeTransaction,
      isErased: () => false,
    });
    return { directory, numbering, follow, store };
  };
  const all = ({ numbering }: { numbering: RecordNumbering }): void => {
    while (numbering.advance(2));
  };

  beforeAll(async () => {
    clinic = await openClinic();
    const tom = await registerAndApprove(clinic.network, 'tom', 'patient');
    uploaded = [];
    for (const [client, count] of [
      [clinic.maria, 3],
      [tom, 1],
      [clinic.maria, 2],
    ] as const) {
      const records = wearableReadings(count, undefined, uploaded.length + 7);
      uploaded.push(...(await client.records.upload({ patient: client.keys.id, records })));
    }
  });
  afterAll(() => {
    for (const store of stores) store.close();
  });

  it('every node assigns the same record numbers, whatever its batch size, and can look them up by record id', () => {
    const [first, second] = [open(), open()];
    first.follow();
    all(first);
    second.follow();
    expect(second.numbering.advance(10_000)).toBe(false);
    for (const { numbering } of [first, second]) {
      expect(numbering.count).toBe(uploaded.length);
      const headers = uploaded.map((_, number) => numbering.record(number)?.header.toString());
      expect(headers).toEqual(uploaded.map(({ header }) => header.toString()));
      expect(uploaded.map(({ recordId }) => numbering.numberOf(recordId))).toEqual([0, 1, 2, 3, 4, 5]);
    }
    expect(first.numbering.numberOf(new Uint8Array(32))).toBeUndefined();
  });

  it('numbering continues after a restart', () => {
    const { directory, numbering, follow, store } = open();
    follow();
    numbering.advance(clinic.network.height - 1);
    const before = numbering.count;
    store.close();
    const again = open(directory);
    expect(again.numbering.count).toBe(before);
    all(again);
    expect(again.numbering.count).toBe(uploaded.length);
  });

  it('erasing a record changes no numbers, although the record is no longer retained', async () => {
    const node = open();
    const { recordId } = uploaded[1]!;
    await clinic.maria.erasure.erase(clinic.maria.keys.id, [recordId]);
    node.follow();
    all(node);
    expect(node.numbering.numberOf(recordId)).toBe(1);
    expect([0, 1, 2].map((number) => node.numbering.record(number) !== undefined)).toEqual([
      true,
      false,
      true,
    ]);
    expect(toHex(node.numbering.record(2)!.patient)).toBe(toHex(clinic.maria.keys.id));
  });
});
