import { beforeEach, describe, expect, it } from 'vitest';
import { nobleBackend, personIdOf, toHex, type NodeKeys } from '#crypto';
import { encodeCertificate, encodeHeader, validatorsHashOf } from '#consensus';
import { validatorsOf, type MembershipAdmitBody } from '#consensus/ledger';
import {
  ClientError,
  emptyProfile,
  openVault,
  readProofFile,
  sealVault,
  verifyAudit,
  verifyReceipt,
  type PhrClient,
} from '#client/sdk';
import { MEMBERS_TRUST_MS } from '../../../../client/sdk/network/ledger/member-history.ts';
import { replayAndReport } from '../../../../dashboard/app/worker/auditor/verify-chain.ts';
import { fakeWorkerContext } from '../../dashboard-app/worker/helpers.ts';
import { failureCode, NOVEMBER, openClinic, wearableReadings, type Clinic } from '../support/clinic.ts';
import {
  administratorOf,
  admissionBody,
  admitFifthNode,
  advanceBlocks,
  approveProposal,
  FakeResharing,
  fifthNode,
  removeFirstNode,
} from '../support/membership-changes.ts';
import { NETWORK_START_MS } from '../support/fake-network.ts';

const DAY_MS = 24 * 3_600_000;

let clinic: Clinic;
let fifth: NodeKeys;

beforeEach(async () => {
  clinic = await openClinic();
  fifth = fifthNode(clinic);
});

const application = (name: string, keys: NodeKeys, fromHeight: number): MembershipAdmitBody =>
  admissionBody(clinic, name, keys, fromHeight);
const administrator = (institution: number, which: number): PhrClient =>
  administratorOf(clinic, institution, which);
const agree = async (proposal: Uint8Array, institutions: readonly number[]): Promise<void> =>
  await approveProposal(clinic, proposal, institutions);
const advance = (blocks: number): void => advanceBlocks(clinic, blocks);
const admitFifth = async (): Promise<void> => await admitFifthNode(clinic, fifth);
const removeFirst = async (): Promise<void> => {
  await new FakeResharing(clinic.network).settle();
  await removeFirstNode(clinic);
};

describe('a client whose consortium changes', () => {
  it('sees the proven current members, pending change and proposals', async () => {
    const { network } = clinic;
    const before = await clinic.maria.consortium.view();
    expect(before.members.map(({ name }) => name).toSorted()).toEqual(
      [0, 1, 2, 3].map((i) => `institution ${i}`),
    );
    expect(before.coming).toBeNull();
    const { hash } = await administrator(0, 0).consortium.admit(
      application('fifth', fifth, network.height + 30),
    );
    await agree(hash, [0, 1, 2]);
    const settled = await clinic.maria.consortium.view();
    network.addNode(fifth);
    expect(settled.fingerprint).toBe(before.fingerprint);
    expect(settled.coming?.fromHeight).toBeGreaterThan(network.height);
    advance(30);
    const after = await clinic.maria.consortium.view();
    expect(after.fingerprint).toBe(settled.coming?.fingerprint);
    expect(after.members.map(({ name }) => name)).toContain('fifth');
    expect((await clinic.maria.consortium.proposals()).map(({ status }) => status)).toEqual(['decided']);
  });

  it('lists every institution without a session, and seals a profile to a new member’s administrators', async () => {
    const { network } = clinic;
    const stranger = () => network.client(network.person('pia'), { node: 1 });
    expect((await stranger().consortium.roster()).map(({ isMember }) => isMember)).toEqual([
      true,
      true,
      true,
      true,
    ]);
    const profile = { ...emptyProfile, family: 'Moser', given: 'Pia' };
    const early = stranger().people.register({ role: 'patient', home: fifth.id, profile });
    expect(await failureCode(early)).toBe('input-invalid');
    await admitFifth();
    await removeFirst();
    const roster = await stranger().consortium.roster();
    expect(roster.map(({ index, isMember }) => [index, isMember])).toEqual(
      [1, 2, 3, 4, 5].map((i) => [i, toHex(roster[i - 1]!.id) !== toHex(network.nodes[0]!.id)]),
    );
    const { nodes } = await replayAndReport(fakeWorkerContext(administrator(1, 0)));
    expect(nodes.map(({ name }) => name)).toEqual(
      roster.flatMap(({ name, isMember }) => (isMember ? name : [])),
    );
    expect(nodes.some(({ proposed }) => proposed > 0)).toBe(true);
    const administrators = [1, 2].map((k) => network.person(`administrator ${k} of fifth`));
    expect(roster.at(-1)).toMatchObject({ name: 'fifth', id: fifth.id });
    // Compare ids, because the proofs of possession are random.
    expect(roster.at(-1)!.administrators.map((keys) => toHex(personIdOf(keys)))).toEqual(
      administrators.map(({ id }) => toHex(id)),
    );
    const pia = stranger();
    await pia.people.register({ role: 'patient', home: fifth.id, profile });
    const [first, elsewhere] = [network.client(administrators[0]!, { node: 4 }), administrator(1, 0)];
    const person = (await first.people.find(pia.keys.id))!;
    expect(await first.profiles.of(person)).toEqual(profile);
    expect(
      await failureCode(
        network
          .client(network.person('late'), { node: 1 })
          .people.register({ role: 'patient', home: network.nodes[0]!.id }),
      ),
    ).toBe('institution-not-member');
    expect(await elsewhere.profiles.of(person)).toBeUndefined();
  });

  it('rejects a list of institutions that omits one, adds one, or has the wrong administrators', async () => {
    const { network } = clinic;
    await admitFifth();
    const roster = async () =>
      await failureCode(network.client(network.person('pia'), { node: 1 }).consortium.roster());
    expect(await roster()).toBe('nothing thrown');
    network.tampering.institutions = ({ institutions, admissions }) => ({
      institutions: institutions.slice(0, 4),
      admissions,
    });
    expect(await roster()).toBe('proof-invalid');
    network.tampering.institutions = ({ institutions, admissions }) => ({
      institutions: [...institutions, institutions[0]!],
      admissions,
    });
    expect(await roster()).toBe('proof-invalid');
    network.tampering.institutions = ({ institutions }) => ({ institutions, admissions: [] });
    expect(await roster()).toBe('proof-invalid');
    network.tampering.institutions = ({ institutions }) => ({ institutions, admissions: [fifth.id] });
    expect(await roster()).toBe('proof-invalid');
  });

  it('keeps uploading, granting, converting, issuing receipts and auditing after a join and a departure', async () => {
    const { network, maria, alice, bob } = clinic;
    await maria.records.upload({ patient: maria.keys.id, records: wearableReadings(2) });
    await admitFifth();
    await removeFirst();
    // Maria's own institution has left, so she continues through another node.
    const mariaNow = network.client(maria.keys, { node: 1, vault: maria.vault });
    await mariaNow.records.upload({
      patient: maria.keys.id,
      records: wearableReadings(2, Date.UTC(2026, 10, 23), 2),
    });
    const { grant } = await mariaNow.sharing.grant({
      patient: maria.keys.id,
      delegate: bob.keys.id,
      categories: ['vital-signs'],
      months: [NOVEMBER],
      expiresAtMs: network.timeMs + DAY_MS,
      purpose: 'TREAT',
    });
    const { hits } = await bob.sharing.search({ grant, keywords: '*' });
    const opened = await bob.sharing.openShared({ grant, hits });
    expect(opened.records).toHaveLength(4);
    const receipt = verifyReceipt(nobleBackend, network.genesisBytes, opened.receipts[0]!);
    expect(receipt.proxies).toHaveLength(3);
    const audit = verifyAudit(nobleBackend, network.genesisBytes, await mariaNow.audit.export(maria.keys.id));
    expect(audit.lines.some(({ grant: of }) => of !== null && toHex(of) === toHex(grant))).toBe(true);
    const late = alice.records.upload({ patient: maria.keys.id, records: wearableReadings(1) });
    expect(await failureCode(late)).toBe('institution-not-member');
  });

  it('gets a receipt that names the new member, and is invalid if its membership changes are missing or altered', async () => {
    const { network, maria, bob } = clinic;
    await maria.records.upload({ patient: maria.keys.id, records: wearableReadings(1) });
    await admitFifth();
    network.tampering = { isLate: (keys) => keys === network.nodes[0] };
    const { grant } = await maria.sharing.grant({
      patient: maria.keys.id,
      delegate: bob.keys.id,
      categories: ['vital-signs'],
      months: [NOVEMBER],
      expiresAtMs: network.timeMs + DAY_MS,
      purpose: 'TREAT',
    });
    const { hits } = await bob.sharing.search({ grant, keywords: '*' });
    const [receipt] = (await bob.sharing.openShared({ grant, hits })).receipts;
    const shown = verifyReceipt(nobleBackend, network.genesisBytes, receipt!);
    // The genesis does not have this name, so the file must prove it.
    expect(shown.proxyNames[shown.proxies.map(toHex).indexOf(toHex(fifth.id))]).toBe('fifth');
    expect(new TextDecoder().decode(receipt)).toContain('"fifth"');
    const { proof } = readProofFile(receipt!);
    const at = indexOf(proof, fifth.validator.publicKey);
    expect(at).toBeGreaterThan(0);
    for (const offset of [at, at + 31]) {
      const text = new TextDecoder().decode(receipt);
      const altered = proof.slice();
      altered[offset] = (altered[offset] ?? 0) ^ 1;
      const file = new TextEncoder().encode(
        text.replace(Buffer.from(proof).toString('base64url'), Buffer.from(altered).toString('base64url')),
      );
      expect(() => verifyReceipt(nobleBackend, network.genesisBytes, file)).toThrow(ClientError);
    }
  });
});

describe('a client that was offline while the membership changed', () => {
  /**
   * A forged head above the real chain, certified by a quorum of the founding members, one of whom has left.
   */
  function forgedHead(): { header: Uint8Array; certificate: Uint8Array } {
    const { network } = clinic;
    const set = validatorsOf(network.genesis);
    const hash = validatorsHashOf(set);
    const header = {
      ...network.headerFor(network.height + 5, network.timeMs, new Uint8Array(32).fill(6), []),
      validatorsHash: hash,
      nextValidatorsHash: hash,
    };
    const certificate = network.certify(header, network.nodes.slice(0, 3), set);
    return { header: encodeHeader(header), certificate: encodeCertificate(certificate) };
  }

  it('catches up on several membership changes, and then rejects heads signed by removed validators', async () => {
    const { network, maria } = clinic;
    await admitFifth();
    await removeFirst();
    expect((await maria.head()).height).toBe(network.height);
    network.tampering = { head: forgedHead };
    expect(await failureCode(maria.head())).toBe('proof-invalid');
    network.tampering = { head: forgedHead, changes: () => [] };
    expect(await failureCode(maria.head())).toBe('proof-invalid');
  });

  it('stores the members in its vault, so that the next session also rejects a forged chain', async () => {
    const { network, maria } = clinic;
    await admitFifth();
    await removeFirst();
    await maria.head();
    expect(maria.vault.trust?.fromHeight).toBeGreaterThan(1);
    const sealed = await sealVault(network.backend, {
      keys: maria.keys,
      vault: maria.vault,
      passphrase: 'a passphrase of maria',
    });
    const { vault } = await openVault(network.backend, { sealed, passphrase: 'a passphrase of maria' });
    expect(vault.trust).toEqual(maria.vault.trust);
    const again = (): PhrClient => network.client(maria.keys, { node: 1, vault: structuredClone(vault) });
    network.tampering = { head: forgedHead, changes: () => [] };
    expect(await failureCode(again().head())).toBe('proof-invalid');
    network.tampering = {};
    expect((await again().head()).height).toBe(network.height);
  });

  it('requires the correct fingerprint after more than a month offline', async () => {
    const { network, maria } = clinic;
    const vault = structuredClone(maria.vault);
    const now = (): number => NETWORK_START_MS + MEMBERS_TRUST_MS + DAY_MS;
    await admitFifth();
    const { fingerprint } = await maria.consortium.view();
    const late = network.client(maria.keys, { vault: structuredClone(vault), now });
    const refused = await late.head().catch((error: unknown) => error);
    expect(refused).toMatchObject({ code: 'members-unconfirmed', facts: { fingerprint, changes: 1 } });
    const wrong = network.client(maria.keys, {
      vault: structuredClone(vault),
      now,
      members: '00'.repeat(32),
    });
    expect(await failureCode(wrong.head())).toBe('members-unconfirmed');
    const told = network.client(maria.keys, { vault: structuredClone(vault), now, members: fingerprint });
    expect((await told.head()).height).toBe(network.height);
    // From then on the vault remembers the members.
    const later = network.client(maria.keys, {
      vault: structuredClone(told.vault),
      now: () => now() + 90 * DAY_MS,
    });
    expect((await later.head()).height).toBe(network.height);
  });

  it('needs no fingerprint if the membership is unchanged, however long the client was offline', async () => {
    const { network, maria } = clinic;
    const years = network.client(maria.keys, { now: () => NETWORK_START_MS + 1000 * DAY_MS });
    expect((await years.head()).height).toBe(network.height);
  });
});

function indexOf(bytes: Uint8Array, part: Uint8Array): number {
  return Buffer.from(bytes).indexOf(Buffer.from(part));
}

it('a second proposal to admit an institution is not open once it has joined', async () => {
  const { consortium } = administratorOf(clinic, 1, 0);
  await consortium.admit(admissionBody(clinic, 'fifth', fifth, clinic.network.height + 12));
  expect(await consortium.openProposals()).toHaveLength(1);
  await admitFifthNode(clinic, fifth);
  expect(await consortium.openProposals()).toEqual([]);
});
