import { describe, expect, it } from 'vitest';
import { derivePersonKeys, toHex, utf8 } from '#crypto';
import {
  decodeTransaction,
  readGrant,
  readRunningGrant,
  RECOVERY_WINDOW_MS,
  signKeyChange,
} from '#consensus/ledger';
import { decodeBlock } from '#consensus';
import { verifyReceipt } from '#client/sdk';
import { CATEGORIES, monthsBetween } from '#client/clinical';
import { failureCode, NOVEMBER, openClinic, registerAndApprove } from '../support/clinic.ts';
import { withoutExtensions } from '../support/without-extensions.ts';

const DAY_MS = 86_400_000;
const JANUARY = '2027-01';

const result = (text, month = NOVEMBER, category = 'laboratory') => ({
  resource: utf8(text),
  category,
  month,
  keywords: ['potassium'],
});

/** Alice has shared Maria's laboratory results with Bob for 70 days. Carl has a separate share. */
async function shared(init = {}, rules?: number) {
  const clinic = await openClinic(rules);
  const { network, maria, alice, bob } = clinic;
  const patient = maria.keys.id;
  const carl = await registerAndApprove(network, 'carl', 'doctor', 2);
  await maria.records.upload({ patient, records: [result('before')] });
  const terms = {
    patient,
    categories: ['laboratory'],
    months: [NOVEMBER],
    purpose: 'TREAT',
    expiresAtMs: network.timeMs + 70 * DAY_MS,
  };
  const { grant } = await alice.sharing.grant({ ...terms, delegate: bob.keys.id, includeNew: true, ...init });
  /** Another share begins and ends, which starts a key generation. Alice is not involved. */
  const endAnotherShare = async (client = maria) => {
    const other = await maria.sharing.grant({ ...terms, delegate: carl.keys.id, includeNew: false });
    await client.sharing.revoke(other.grant);
  };
  const bobReads = async (more = {}) => {
    const reader = network.client(bob.keys, { node: 1 });
    const { hits, complete, gap } = await reader.sharing.search({ grant, keywords: 'potassium', ...more });
    const { records } = await reader.sharing.openShared({ grant, hits });
    return {
      texts: records.map(({ resource }) => new TextDecoder().decode(resource)).toSorted(),
      complete,
      gap,
    };
  };
  const get = (key) => network.state.get(key);
  const extensions = () => readRunningGrant(get, grant)?.extensions ?? [];
  const write = (...records) => network.client(maria.keys).records.upload({ patient, records });
  return { ...clinic, patient, carl, grant, terms, get, extensions, endAnotherShare, bobReads, write };
}

describe('a running share', () => {
  it('covers what is written after another share has ended and in a later month', async () => {
    const { network, endAnotherShare, bobReads, write } = await shared();
    await endAnotherShare();
    await write(result('after'));
    network.timeMs += 45 * DAY_MS;
    await write(result('in January', JANUARY), result('not shared', JANUARY, 'condition'));
    expect(await bobReads()).toEqual({ texts: ['after', 'before', 'in January'], complete: true });
  });

  it('a treatment share extends to new keys by default, but only within the months that it names', async () => {
    const { endAnotherShare, bobReads, write } = await shared({ includeNew: undefined });
    await endAnotherShare();
    await write(result('after'), result('in January', JANUARY));
    expect(await bobReads()).toEqual({ texts: ['after', 'before'], complete: true });
    expect(await bobReads({ months: [NOVEMBER, JANUARY] })).toMatchObject({
      complete: false,
      gap: 'not-shared',
    });
  });

  it('another doctor extends a running share even if neither the patient nor the issuer signs in', async () => {
    const { network, maria, administrators, patient, carl, terms, bobReads } = await shared();
    const dana = await registerAndApprove(network, 'dana', 'doctor');
    await administrators[0].care.assign(patient, dana.keys.id);
    await maria.care.acceptAssignment(dana.keys.id);
    await maria.sharing.grant({ ...terms, delegate: carl.keys.id, expiresAtMs: network.timeMs + DAY_MS });
    network.timeMs += 2 * DAY_MS;
    await dana.records.upload({ patient, records: [result('by Dana')] });
    expect(dana.vault.keyrings[0].seeds.at(-1).generation).toBe(1);
    expect(await bobReads()).toEqual({ texts: ['before', 'by Dana'], complete: true });
  });

  it('appears to the patient as a single grant, with every access listed under it', async () => {
    const { network, maria, bob, patient, grant, endAnotherShare, write } = await shared();
    await endAnotherShare();
    await write(result('after'));
    const { hits } = await bob.sharing.search({ grant, keywords: '*' });
    const { receipts, records } = await bob.sharing.openShared({ grant, hits });
    expect(records.map(({ hit }) => hit)).toEqual(hits);
    expect(receipts).toHaveLength(2);
    for (const receipt of receipts) verifyReceipt(network.backend, network.genesisBytes, receipt);
    expect((await bob.sharing.received()).map(({ id }) => id)).toEqual([grant]);
    const { lines } = await maria.audit.whoHasSeen(patient);
    const accesses = lines.filter(({ kind }) => kind === 'access.request');
    expect(accesses.map((line) => toHex(line.grant))).toEqual([toHex(grant), toHex(grant)]);
  });

  it('a single revocation ends all parts and extensions of a share in the same block', async () => {
    const wide = { categories: CATEGORIES, months: monthsBetween('2026-09', NOVEMBER) };
    const { network, maria, bob, patient, grant, get, extensions, endAnotherShare, write } =
      await shared(wide);
    await endAnotherShare();
    await write(result('after'));
    const { hits } = await bob.sharing.search({ grant, keywords: 'potassium' });
    expect(hits).toHaveLength(2);
    expect(extensions()).toHaveLength(3);
    const { height } = await maria.submit('grant.revoke', { grant });
    expect([grant, ...extensions()].map((id) => readGrant(get, id).revokedHeight)).toEqual([
      height,
      height,
      height,
      height,
    ]);
    for (const hit of hits)
      expect(await failureCode(bob.sharing.openShared({ grant, hits: [hit] }))).toBe('grant-revoked');
    // Bob held index keys of the newest generation, so the next writer starts a new generation.
    const { compartments } = (await bob.sharing.open(grant)).terms;
    const later = await write(result('too late'));
    const { hits: all } = await network
      .client(maria.keys)
      .records.search({ patient, categories: ['laboratory'], keywords: '*' });
    const { generation } = all.find(
      ({ recordId }) => toHex(recordId) === toHex(later[0].recordId),
    ).compartment;
    expect(compartments.some(({ compartment }) => compartment.name.generation === generation)).toBe(false);
    expect(extensions()).toHaveLength(3);
  });

  it('after a crash, a share is reported as incomplete until the next writer repairs it', async () => {
    const { network, maria, patient, endAnotherShare, bobReads, write } = await shared();
    const crashing = withoutExtensions(network, maria.keys);
    await endAnotherShare(crashing);
    expect(await bobReads()).toEqual({ texts: ['before'], complete: true });
    await crashing.records.upload({ patient, records: [result('after')] });
    await crashing.care.startGeneration(patient);
    expect(await bobReads()).toEqual({ texts: ['before'], complete: false, gap: 'share-outdated' });
    await write(result('later'));
    expect(await bobReads()).toEqual({ texts: ['after', 'before', 'later'], complete: true });
  });

  it('the next writer creates the remaining parts of a share whose issuer was interrupted', async () => {
    const { network, alice, bob, terms, write } = await shared();
    const wide = {
      ...terms,
      delegate: bob.keys.id,
      categories: CATEGORIES.toReversed(),
      months: ['2026-10', NOVEMBER],
      includeNew: true,
    };
    const { grant } = await withoutExtensions(network, alice.keys).sharing.grant(wide);
    expect(await bob.sharing.search({ grant, keywords: '*' })).toMatchObject({ complete: false });
    await write(result('after'));
    const { hits, complete } = await bob.sharing.search({ grant, keywords: '*' });
    expect([hits.length, complete]).toEqual([2, true]);
  });

  it('stops extending to new keys when its issuer is no longer in charge, and reports this', async () => {
    const { administrators, alice, patient, extensions, bobReads, write } = await shared();
    await administrators[0].care.endAssignment(patient, alice.keys.id);
    await write(result('after'));
    expect(extensions()).toEqual([]);
    expect(await bobReads()).toEqual({ texts: ['before'], complete: false, gap: 'share-outdated' });
  });

  it('is not extended to a delegate whose account administrators have recovered', async () => {
    const { network, bob, extensions, endAnotherShare } = await shared();
    const [one, two] = network.administrators[1].map((keys) => network.client(keys, { node: 1 }));
    const theirs = derivePersonKeys(network.backend, network.backend.random(32));
    const signature = signKeyChange(
      network.backend,
      network.chainId,
      bob.keys.id,
      theirs.publicKeys,
      theirs.sign.secretKey,
    );
    await one.recoveries.start({ person: bob.keys.id, keys: theirs.publicKeys, signature });
    network.timeMs += RECOVERY_WINDOW_MS;
    await two.recoveries.finish(bob.keys.id);
    await endAnotherShare();
    expect(extensions()).toEqual([]);
  });

  it('a person who extends a share cannot change its terms', async () => {
    const { network, maria, carl, patient, endAnotherShare } = await shared();
    await endAnotherShare();
    const { body } = network.chain
      .flatMap(({ block }) =>
        decodeBlock(block).transactions.map((wire) => decodeTransaction(wire).transaction),
      )
      .find(({ kind }) => kind === 'grant.extend');
    const next = { ...body, position: 1, nonce: new Uint8Array(16) };
    const extend = (change, client = maria) =>
      failureCode(client.submit('grant.extend', { ...next, ...change }));
    expect(await extend({})).toBe('kit-serial-wrong');
    await withoutExtensions(network, maria.keys).care.startGeneration(patient);
    expect(await extend({ delegate: carl.keys.id })).toBe('delegate-not-allowed');
    expect(await extend({ position: 0 })).toBe('sequence-wrong');
    expect(await extend({ threshold: 2 })).toBe('threshold-wrong');
    expect(await extend({ rekeys: body.rekeys.slice(1) })).toBe('commitments-wrong');
    expect(await extend({}, carl)).toBe('not-permitted');
    expect(await extend({})).toBe('nothing thrown');
  });

  it('is reported as incomplete when an extension is invalid, and continues with the next generation', async () => {
    const { network, maria, patient, endAnotherShare, bobReads, write } = await shared();
    await endAnotherShare();
    const { body } = network.chain
      .flatMap(({ block }) =>
        decodeBlock(block).transactions.map((wire) => decodeTransaction(wire).transaction),
      )
      .find(({ kind }) => kind === 'grant.extend');
    await withoutExtensions(network, maria.keys).care.startGeneration(patient);
    await maria.submit('grant.extend', { ...body, position: 1, nonce: new Uint8Array(16) });
    await write(result('hidden'));
    await endAnotherShare();
    await write(result('later'));
    expect(await bobReads()).toEqual({ texts: ['before', 'later'], complete: false, gap: 'share-outdated' });
  });
});

describe('a share that does not extend to new keys', () => {
  it.each([
    ['with includeNew set to false', { includeNew: false }, undefined],
    ['under rules before version 4', {}, 3],
  ])('is reported as incomplete once it no longer covers a record: %s', async (_, init, rules) => {
    const { endAnotherShare, bobReads, write } = await shared(init, rules);
    await endAnotherShare();
    expect(await bobReads()).toEqual({ texts: ['before'], complete: true });
    await write(result('after'));
    expect(await bobReads()).toEqual({ texts: ['before'], complete: false, gap: 'share-outdated' });
  });
});

it('a fixed share covers a category that gets its first record afterwards', async () => {
  const { network, bob } = await openClinic();
  const tom = await registerAndApprove(network, 'tom', 'patient');
  const patient = tom.keys.id;
  await tom.records.upload({ patient, records: [result('before')] });
  const { grant } = await tom.sharing.grant({
    patient,
    delegate: bob.keys.id,
    categories: ['laboratory', 'condition'],
    months: [NOVEMBER],
    purpose: 'HRESCH',
    expiresAtMs: network.timeMs + DAY_MS,
  });
  await tom.records.upload({ patient, records: [result('after', NOVEMBER, 'condition')] });
  expect((await bob.sharing.search({ grant, keywords: '*' })).hits).toHaveLength(2);
});
