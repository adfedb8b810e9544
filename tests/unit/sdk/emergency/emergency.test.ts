import { beforeAll, describe, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { decodeTransaction } from '#consensus/ledger';
import { notificationTargets } from '../../../../node/services/notification-targets.ts';
import {
  failureCode,
  openClinic,
  registerAndApprove,
  selectAllRecords,
  wearableReadings,
  type Clinic,
} from '../support/clinic.ts';
import { eraseAccount } from '../support/erasure.ts';

const HOUR_MS = 3_600_000;

describe('emergencies and erasure', () => {
  let clinic: Clinic;
  beforeAll(async () => {
    clinic = await openClinic();
  });

  it('runs an emergency from opt-in to review, with each step visible to those concerned', async () => {
    const { network, maria, bob, administrators } = clinic;
    const patient = maria.keys.id;
    const request = { patient, reason: 'ETREAT', text: 'found unconscious', lifetimeMs: HOUR_MS } as const;
    expect(await failureCode(bob.emergencies.request(request))).toBe('sharing-off');
    await maria.emergencies.optIn({ patient });
    expect(await maria.emergencies.deposit(patient)).toMatchObject({ threshold: 3, endedHeight: null });
    const auditor = await registerAndApprove(network, 'ada', 'auditor');
    const { emergency } = await bob.emergencies.request({ ...request, readers: [auditor.keys.id] });
    // The patient, the requester, the doctor in charge and the reviewers can read the reason. Others cannot.
    const readers = [maria, bob, clinic.alice, administrators[0]!, auditor];
    for (const reader of readers)
      expect(await reader.emergencies.reason(emergency)).toEqual({ kind: 'text', text: 'found unconscious' });
    const stranger = await registerAndApprove(network, 'eve', 'researcher');
    expect(await stranger.emergencies.reason(emergency)).toEqual({ kind: 'sealed' });
    expect((await bob.emergencies.find(emergency))?.phase).toBe('waiting');
    expect(await bob.emergencies.at(network.nodes[1]!.id)).toEqual([emergency]);
    const [first, second] = network.administrators[1]!.map((keys) => network.client(keys, { node: 1 }));
    await first!.emergencies.countersign(emergency);
    expect((await maria.emergencies.find(emergency))?.phase).toBe('open');
    await maria.emergencies.end(emergency);
    expect((await maria.emergencies.find(emergency))?.phase).toBe('over');
    expect(await failureCode(first!.emergencies.review(emergency, 'justified'))).toBe('own-case');
    await administrators[0]!.emergencies.review(emergency, 'justified');
    expect(await failureCode(second!.emergencies.review(emergency, 'justified'))).toBe('own-case');
    await maria.emergencies.review(emergency, 'not-justified');
    expect((await maria.emergencies.find(emergency))?.reviews.map(({ verdict }) => verdict)).toEqual([
      'justified',
      'not-justified',
    ]);
    await maria.emergencies.unshare(patient);
    expect(await maria.emergencies.of(patient)).toEqual([emergency]);
  });

  it('replaces a request that opens nothing because emergency access was set up again', async () => {
    const { maria, bob } = clinic;
    const patient = maria.keys.id;
    const request = { patient, reason: 'ETREAT', text: 'collapsed', lifetimeMs: HOUR_MS } as const;
    await maria.emergencies.optIn({ patient });
    const first = await bob.emergencies.request(request);
    expect(await failureCode(bob.emergencies.request(request))).toBe('emergency-open');
    await maria.emergencies.unshare(patient);
    await maria.emergencies.optIn({ patient });
    // A text that was read from a file may begin with a byte order mark.
    const second = await bob.emergencies.request({ ...request, text: '\uFEFFcollapsed' });
    const both = await bob.emergencies.findAll([first.emergency, second.emergency]);
    expect(both.map(({ phase }) => phase)).toEqual(['lapsed', 'waiting']);
    expect(await maria.emergencies.reason(second.emergency)).toEqual({ kind: 'text', text: 'collapsed' });
    await maria.emergencies.unshare(patient);
  });

  it('reports an erased record as not found when it is opened', async () => {
    const { maria, alice } = clinic;
    const patient = maria.keys.id;
    await maria.records.upload({ patient, records: wearableReadings(2) });
    const { hits } = await alice.records.search({ ...selectAllRecords(patient), keywords: '*' });
    const [gone, kept] = hits;
    await maria.erasure.erase(patient, [gone!.recordId]);
    expect(await failureCode(alice.records.open(gone!))).toBe('not-found');
    await alice.records.open(kept!);
  });

  it('cannot open any record of an erased patient, even though no record was erased individually', async () => {
    const { network, alice, administrators } = clinic;
    const tom = await registerAndApprove(network, 'tom', 'patient');
    const patient = tom.keys.id;
    await administrators[0]!.care.assign(patient, alice.keys.id);
    await tom.care.acceptAssignment(alice.keys.id);
    await tom.records.upload({ patient, records: wearableReadings(1) });
    await alice.care.fetchKeys(patient);
    const { hits } = await alice.records.search({ ...selectAllRecords(patient), keywords: '*' });
    await alice.records.open(hits[0]!);
    await eraseAccount(network, tom);
    // A node may not have deleted the blocks yet, so the client must go by the ledger.
    for (const [cid, bytes] of network.deletedBlocks) network.blocks.set(cid, bytes);
    expect(network.blocks.has(hits[0]!.header.toString())).toBe(true);
    expect(await failureCode(alice.records.open(hits[0]!))).toBe('not-found');
  });

  it('computes which people to notify for each block', () => {
    const { network } = clinic;
    const names = new Map(
      ['maria', 'alice', 'bob', 'tom'].map((name) => [toHex(network.person(name).id), name]),
    );
    const get = (key: Uint8Array) => network.state.get(key);
    const toldAt = (node: number) =>
      network.chain.flatMap(({ block }) =>
        notificationTargets(block, { nodeId: network.nodes[node]!.id, get, decode: decodeTransaction }).map(
          ({ kind, people, isForOffice = false }) =>
            `${kind}: ${[...people.map((id) => names.get(toHex(id))), ...(isForOffice ? ['office'] : [])].join()}`,
        ),
      );
    // The doctor's institution also notifies its administrators, because one of them has to countersign.
    expect(toldAt(0)).toContain('emergency: maria,alice');
    expect(toldAt(1)).toContain('emergency: maria,alice,office');
    // Notifications are also sent for applications, proposed doctors, new records and erased accounts. Nobody
    // is notified of their own actions.
    const kinds = ['request: office', 'request: maria', 'news: alice', 'gone: tom'];
    expect(toldAt(0)).toEqual(expect.arrayContaining(kinds));
    expect(toldAt(0).filter((line) => line.includes('bob'))).toEqual([]);
  });
});
