import { expect, it } from 'vitest';
import { decodeRecordHeader, toHex } from '#crypto';
import { ClientError } from '#client/sdk';
import { NOVEMBER, openClinic, wearableReadings } from '../support/clinic.ts';
import { NETWORK_START_MS } from '../support/fake-network.ts';
import { eraseAccount } from '../support/erasure.ts';

it('an erased record does not break a listing for its owner, her doctor or a delegate', async () => {
  const { maria, alice, bob, network } = await openClinic();
  const patient = maria.keys.id;
  const uploaded = await maria.records.upload({ patient, records: wearableReadings(4, NETWORK_START_MS) });
  const all = { patient, categories: ['vital-signs'], keywords: '*' };
  const before = (await maria.records.search(all)).hits;
  const terms = { months: [NOVEMBER], expiresAtMs: network.timeMs + 86_400_000, purpose: 'TREAT' };
  const { grant } = await maria.sharing.grant({
    patient,
    delegate: bob.keys.id,
    categories: ['vital-signs'],
    ...terms,
  });

  const gone = uploaded[1]!.recordId;
  await maria.erasure.erase(patient, [gone]);
  const left = before.map(({ recordId }) => toHex(recordId)).filter((id) => id !== toHex(gone));
  const idsOf = (records: readonly { hit: { recordId: Uint8Array } }[]) =>
    records.map(({ hit }) => toHex(hit.recordId));

  const known = network.client(alice.keys);
  const erased = await maria.records.upload({
    patient,
    records: wearableReadings(1, NETWORK_START_MS + 86_400_000),
  });
  expect((await known.records.search(all)).hits).toHaveLength(left.length + 1);
  await maria.erasure.erase(patient, [erased[0]!.recordId]);
  expect((await known.records.search(all)).hits).toHaveLength(left.length);

  for (const reader of [maria, alice])
    expect(idsOf(await reader.records.openAll((await reader.records.search(all)).hits))).toEqual(left);
  const shared = await bob.sharing.search({ grant, keywords: '*' });
  const opened = await bob.sharing.openShared({ grant, hits: shared.hits });
  expect(idsOf(opened.records).toSorted()).toEqual(left.toSorted());

  // Searches no longer return the erased record, either on a device that has cached the log or on a new
  // device, whether or not the record was opened before.
  for (const reader of [alice, network.client(alice.keys)])
    expect((await reader.records.search(all)).hits).toHaveLength(left.length);
  const hit = before.find(({ recordId }) => toHex(recordId) === toHex(gone))!;
  await expect(maria.records.open(hit)).rejects.toThrow(ClientError);
});

it.each(['header', 'bodyCid'] as const)(
  'a record that is erased just before its %s is fetched does not break a listing',
  async (part) => {
    const { maria, alice, bob, network } = await openClinic();
    const patient = maria.keys.id;
    const all = { patient, categories: ['vital-signs'], keywords: '*' };
    /** Creates a reader whose newest record is erased just before she fetches one of its blocks. */
    const overtaken = async (reader: typeof alice, node = 0): Promise<typeof alice> => {
      const [one] = await maria.records.upload({
        patient,
        records: wearableReadings(1, NETWORK_START_MS + (node + 1) * 86_400_000),
      });
      const { bodyCid } = decodeRecordHeader(network.blocks.get(one!.header.toString())!);
      const blocks = { header: one!.header.toString(), bodyCid: bodyCid.toString() };
      const wire = network.fetchOf(node);
      return network.clientOver(
        reader.keys,
        async (url, init) => {
          if (new Request(url).url.endsWith(blocks[part]) && network.blocks.has(blocks[part])) {
            await maria.erasure.erase(patient, [one!.recordId]);
            for (const cid of Object.values(blocks)) network.blocks.delete(cid);
          }
          return await wire(url, init);
        },
        node,
      );
    };
    await maria.records.upload({ patient, records: wearableReadings(3, NETWORK_START_MS) });
    const doctor = await overtaken(alice);
    const { hits } = await doctor.records.search(all);
    expect([hits.length, (await doctor.records.openAll(hits)).length]).toEqual([4, 3]);

    const terms = { months: [NOVEMBER], expiresAtMs: network.timeMs + 86_400_000, purpose: 'TREAT' };
    const to = { delegate: bob.keys.id, categories: ['vital-signs'] };
    const { grant } = await maria.sharing.grant({ patient, ...to, ...terms });
    const delegate = await overtaken(bob, 1);
    const shared = await delegate.sharing.search({ grant, keywords: '*' });
    const { records } = await delegate.sharing.openShared({ grant, hits: shared.hits });
    expect([shared.hits.length, records.length]).toEqual([4, 3]);
  },
);

it.each(['device', 'questions'] as const)(
  'a search finds no records of an erased patient, matching by %s',
  async (matching) => {
    const { maria, alice, network } = await openClinic();
    const patient = maria.keys.id;
    await maria.records.upload({ patient, records: wearableReadings(4, NETWORK_START_MS) });
    const all = { patient, categories: ['vital-signs'], keywords: '*' };
    const [before, after] = [1, 2].map(() => network.client(alice.keys, { matching }));
    expect((await before!.records.search(all)).hits).toHaveLength(4);

    await eraseAccount(network, maria);
    for (const doctor of [before!, after!])
      expect(await doctor.records.search(all)).toMatchObject({ hits: [], complete: true });
  },
);
