/**
 * Runs the SDK of release 0.3.0 alongside the current one, on patients and teams that use features of rules
 * version 5. The old SDK must keep working, and must never mark an incomplete result as complete.
 * tests/e2e/installed-programs.test.ts runs it against real nodes.
 */
import { describe, expect, it, vi } from 'vitest';
import { linkOf, toHex, utf8 } from '#crypto';
import {
  CONSORTIUM,
  decodeTransaction,
  readKitSerial,
  readNonce,
  readTeam,
  signTransaction,
} from '#consensus/ledger';
import { auditEventsOf } from '#client/clinical';
import { auditCsv, auditRange, verifyAudit } from '#node/client';
import { DAY_MS, World } from '../../sim/lifetimes/world.ts';
import { releasedClient, releasedClientOf, releasedSdk } from '../../support/released-programs.ts';

const released = await releasedSdk('0.3.0');

const old = (world: World, name: string) => releasedClient('0.3.0', world, name);
const oldAdministrator = ({ network }: World, node: number) =>
  releasedClientOf('0.3.0', network, network.administrators[node]![0]!, { node, members: 'trust-node' });

const refusalOf = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => 'ok',
    (error: Error & { code?: string }) => released.sdk.ledgerRefusalOf(error) ?? error.code ?? String(error),
  );

const serialOf = ({ network, patient }: World): number =>
  readKitSerial((key) => network.state.get(key), patient);

/** Checks that both releases find exactly these records, and report the result as complete. */
async function expectAllRead(
  world: World,
  readers: readonly string[],
  tokens: readonly string[],
): Promise<void> {
  const everything = { tokens: tokens.toSorted(), complete: true };
  for (const name of readers) {
    expect(await world.read(await old(world, name)), `${name} with 0.3.0`).toMatchObject(everything);
    expect(await world.read(name), name).toMatchObject(everything);
  }
}

/**
 * Checks that writers of the two releases can alternate without renewing the keys at every write. An old
 * client does renew keys that are a day old if they include a box for a reader that it does not know, such as
 * a dormant team.
 */
async function expectStableKeys(world: World, oldWriter: string, newWriter: string): Promise<void> {
  const client = await old(world, oldWriter);
  world.wait(2);
  const takeTurns = async (): Promise<number> => {
    await world.write(client, 'lab', 'plain');
    await world.write(newWriter, 'lab', 'plain');
    return serialOf(world);
  };
  const first = await takeTurns();
  const second = await takeTurns();
  expect(second - first).toBeLessThanOrEqual(1);
  expect(await takeTurns()).toBe(second);
}

/**
 * Checks that each release verifies the other's audit file, and returns the real actions in the patient's
 * audit log.
 */
async function auditedActs(world: World, reader: string): Promise<string[]> {
  const { patient, network } = world;
  const [earlier, today] = [(await old(world, reader)).audit, (await world.as(reader)).audit];
  const [oldFile, newFile] = [await earlier.export(patient), await today.export(patient)];
  const { lines } = await today.whoHasSeen(patient);
  const kinds = lines.map(({ kind }) => kind);
  expect((await earlier.whoHasSeen(patient)).lines.map(({ kind }) => kind)).toEqual(kinds);
  expect(released.sdk.verifyAudit(released.backend, network.genesisBytes, newFile).lines).toHaveLength(
    kinds.length,
  );
  expect(verifyAudit(network.backend, network.genesisBytes, oldFile).lines).toHaveLength(kinds.length);

  const acts = lines.flatMap(({ act }) => act ?? []);
  const verified = verifyAudit(network.backend, network.genesisBytes, newFile);
  const newest = (await today.newest(patient, { limit: 1_000 })).entries.toReversed();
  for (const list of [verified.lines, newest]) expect(list.flatMap(({ act }) => act ?? [])).toEqual(acts);
  const events = lines.flatMap((line) => auditEventsOf(line, { patient: toHex(patient), chainId: '' }));
  for (const text of [auditCsv(auditRange(verified)), JSON.stringify(events)])
    for (const act of acts) expect(text).toContain(act);
  return acts;
}

/** A patient with only a card and one allergy, whose home team is the practice. */
async function openPractice(): Promise<World> {
  const world = await World.open();
  await world.enrol();
  await world.write('gp', 'allergy', 'zqlatex');
  return world;
}

describe('a patient who was enrolled for one stay', () => {
  async function openStay(): Promise<World> {
    const world = await World.open();
    const team = await world.team('ward');
    const profile = { given: 'pat', family: 'Example', birthDate: '1941-03-02' };
    const { patient, card } = await (
      await world.as('nurse')
    ).cards.enrol({ profile, team, emergency: true, stay: true });
    world.people.set('pat', { id: patient, home: 1 });
    world.card = card;
    return world;
  }

  it('can be treated, discharged, admitted elsewhere and listed', async () => {
    using world = await openStay();
    const [{ patient, card }, ward, practice] = [
      world,
      await world.team('ward'),
      await world.team('practice'),
    ];
    const [night, gp] = [await old(world, 'night'), await old(world, 'gp')];
    await world.write(night, 'allergy', 'zqlatex');
    await expectAllRead(world, ['chief'], ['zqlatex']);
    const { entries } = await night.people.listed([night.nodeId], ['patient']);
    expect(entries).toMatchObject([{ person: { id: patient }, act: { kind: 'person.enrol' } }]);

    await night.carePeriods.end(patient, ward);
    world.wait(2);
    await gp.carePeriods.admit({ card, team: practice });
    await world.write(gp, 'condition', 'zqasthma');
    expect(await refusalOf(world.read(await old(world, 'chief')))).toBe('no-access');
    await expectStableKeys(world, 'gp', 'partner');
    await expectAllRead(world, ['partner'], ['zqlatex', 'zqasthma']);
    expect(await auditedActs(world, 'gp')).toEqual(['person.enrol-stay']);
  });

  it('a reactivated team can read the record, and is told if an old client’s latest records are missing', async () => {
    using world = await openStay();
    const [{ patient, card }, ward, practice] = [
      world,
      await world.team('ward'),
      await world.team('practice'),
    ];
    const [chief, gp] = [await world.as('chief'), await old(world, 'gp')];
    await world.write(chief, 'allergy', 'zqlatex');
    await chief.carePeriods.end(patient, ward);
    world.wait(2);
    await gp.carePeriods.admit({ card, team: practice });
    await world.write(gp, 'condition', 'zqasthma');
    await world.administrator(1).cards.block(patient);
    await chief.cards.wake(patient);
    const outsider = await oldAdministrator(world, 2);
    await world.approvePending(outsider, CONSORTIUM);

    for (const reader of [await old(world, 'chief'), await world.fresh('chief')]) {
      const { tokens, complete } = await world.read(reader);
      expect(tokens).toContain('zqlatex');
      expect(complete).toBe(tokens.includes('zqasthma'));
    }
    await world.write(gp, 'lab', 'zqresult');
    await expectAllRead(world, ['chief'], ['zqlatex', 'zqasthma', 'zqresult']);
    expect(await auditedActs(world, 'chief')).toEqual(['person.enrol-stay', 'care.wake']);
  });
});

describe('a home team’s new rights', () => {
  it('a covering doctor named by a home doctor gets an old client’s new keys, or is told that they are missing', async () => {
    using world = await openPractice();
    const [{ patient }, locum] = [world, await world.id('locum')];
    await (
      await world.as('gp')
    ).guardians.cover({ patient, doctors: [locum], untilMs: world.now + 20 * DAY_MS });
    const partner = await old(world, 'partner');
    await partner.care.startGeneration(patient);
    await world.write(partner, 'condition', 'zqasthma');
    for (const reader of [await old(world, 'locum'), await world.fresh('locum')]) {
      const { tokens, complete } = await world.read(reader);
      expect(complete).toBe(tokens.length === 2);
    }
    await expectStableKeys(world, 'partner', 'gp');
    expect(await world.read('locum')).toMatchObject({ tokens: ['zqasthma', 'zqlatex'], complete: true });

    world.wait(30);
    const serial = serialOf(world);
    await world.write(partner, 'lab', 'zqlater');
    expect(serialOf(world)).toBe(serial + 1);
  });

  it('a wearable that a doctor enrolled can write with the old SDK after an old client renews the keys', async () => {
    using world = await World.open();
    await world.write('pat', 'allergy', 'zqlatex');
    await world.refer('pat', 'practice');
    const watch = await world.device('gp');
    await world.write(await old(world, watch), 'pulse', 'zqfirst');
    const partner = await old(world, 'partner');
    await partner.care.startGeneration(world.patient);
    await world.write(await old(world, watch), 'pulse', 'zqsecond');
    await (await old(world, 'pat')).care.startGeneration(world.patient);
    await world.write(await old(world, watch), 'pulse', 'zqthird');
    await expectAllRead(world, ['partner', 'pat'], ['zqlatex', 'zqfirst', 'zqsecond', 'zqthird']);
    expect(await auditedActs(world, 'partner')).toEqual(['device.enrol-for']);

    await (await world.as('gp')).submit('device.revoke', { device: await world.id(watch) });
    const serial = serialOf(world);
    await world.write(partner, 'lab', 'zqlater');
    expect(serialOf(world)).toBe(serial + 1);
  });

  it('a wearable of a patient without an account needs the current SDK, and still gets keys from old clients', async () => {
    using world = await openPractice();
    const watch = await world.device('gp');
    expect(await refusalOf(world.write(await old(world, watch), 'pulse', 'zqlost'))).toBe('role-not-allowed');
    await (await old(world, 'partner')).care.startGeneration(world.patient);
    await world.write(watch, 'pulse', 'zqfirst');
    await expectAllRead(world, ['partner'], ['zqlatex', 'zqfirst']);
  });
});

describe('a suspended patient', () => {
  it('old clients can treat a suspended patient and reach her record in an emergency, and she can read everything once reinstated', async () => {
    using world = await World.open();
    await world.write('pat', 'allergy', 'zqlatex');
    await (await world.as('pat')).emergencies.allow(world.patient);
    await world.refer('pat', 'ward');
    await world.suspend('pat');
    await world.write('nurse', 'condition', 'zqasthma');
    await world.write(await old(world, 'night'), 'allergy', 'zqnickel');
    await expectStableKeys(world, 'night', 'nurse');
    const emergency = await world.emergency('erik');
    const tokens = ['zqasthma', 'zqlatex', 'zqnickel'];
    expect(await world.readEmergency(await old(world, 'erik'), emergency)).toMatchObject({
      tokens,
      complete: true,
    });

    await world.reinstate('pat');
    const early = await world.read(await old(world, 'pat'));
    expect(early.complete).toBe(early.tokens.length === 3);
    // Only an updated client notices that the patient lacks the key generations that began while she was
    // suspended.
    await world.write('nurse', 'lab', 'zqresult');
    await expectAllRead(world, ['pat'], [...tokens, 'zqresult']);
  });
});

describe('rights that depend on another right', () => {
  it('a bar by an old client ends the team’s share, and the delegate’s old client reports that', async () => {
    using world = await World.open();
    await world.write('pat', 'allergy', 'zqlatex');
    await world.refer('pat', 'ward');
    const grant = await world.share('chief', 'bob');
    const [pat, bob] = [await old(world, 'pat'), await old(world, 'bob')];
    expect((await world.read(bob, { grant })).tokens).toEqual(['zqlatex']);
    await pat.carePeriods.bar(world.patient, await world.team('ward'));
    expect(await refusalOf(world.read(bob, { grant }))).not.toBe('ok');
    expect(await pat.sharing.grantsOf(world.patient)).toMatchObject([{ revokedHeight: expect.any(Number) }]);
    expect(await auditedActs(world, 'pat')).toEqual([]);
  });

  it('an old client’s erasure also erases the merged duplicate', async () => {
    using world = await World.open();
    await world.write('pat', 'allergy', 'zqlatex');
    await world.assign('gp');
    const { patient } = await world.enrol('twin');
    await world.write('gp', 'condition', 'zqasthma', { patient });
    await world.close('gp', { reason: 'duplicate', survivor: world.patient }, 'twin');
    await (await old(world, 'pat')).erasure.erasePerson(world.patient);
    const found = await world.read(await old(world, 'gp'), { patient }).catch(() => undefined);
    expect(found?.tokens ?? []).toEqual([]);
  });
});

describe('cards and guardians', () => {
  it('a card issued by an administrator’s old client is refused with card-on-hold for a week, and then works', async () => {
    using world = await openPractice();
    const [{ patient }, team] = [world, await world.team('ward')];
    const office = await oldAdministrator(world, 0);
    await office.cards.block(patient);
    const { card } = await office.cards.issue(patient);
    await world.approvePending(await old(world, 'gp'));
    const nurse = await old(world, 'nurse');
    expect(await refusalOf(nurse.carePeriods.admit({ card, team }))).toBe('card-on-hold');
    world.wait(8);
    await nurse.carePeriods.admit({ card, team });
    await expectAllRead(world, ['nurse'], ['zqlatex']);
  });

  it('a guardian whose appointment was renewed can keep using an old client', async () => {
    using world = await World.open();
    await world.write('pat', 'allergy', 'zqlatex');
    await world.assign('alice');
    await world.appoint('mum', 'alice', 30);
    world.wait(20);
    await world.appoint('mum', 'alice', 365);
    world.wait(60);
    await world.write(await old(world, 'mum'), 'condition', 'zqasthma');
    await expectAllRead(world, ['mum', 'pat'], ['zqlatex', 'zqasthma']);
  });
});

describe('jobs in a team', () => {
  it('a lead on an old client renews the team key without giving it to the receptionist', async () => {
    using world = await openPractice();
    const [team, desk, locum] = [
      await world.team('practice'),
      await world.id('desk'),
      await world.id('locum'),
    ];
    await (await world.as('gp')).teams.addMembers(team, [desk], { job: 'receptionist' });
    const partner = await old(world, 'partner');
    await partner.teams.addMembers(team, [locum]);
    await partner.teams.removeMember(team, await world.id('gp'));
    world.wait(2);
    await world.write(partner, 'condition', 'zqasthma');
    await expectAllRead(world, ['locum'], ['zqlatex', 'zqasthma']);
    for (const client of [await old(world, 'desk'), await world.fresh('desk')])
      expect(await refusalOf(world.read(client))).toBe('no-access');
  });

  it('a member on an old client can read despite a link to an earlier team key', async () => {
    using world = await openPractice();
    const [team, gp] = [await world.team('practice'), await world.as('gp')];
    await world.hire('gp', 'practice', 'locum', 'carl');
    await world.dismiss('gp', 'practice', 'carl');
    await gp.submit('team.link', { team, number: 1, keyNumber: 2, box: linkOf('raw', utf8('x')) });
    await world.write(await old(world, 'locum'), 'condition', 'zqasthma');
    await expectAllRead(world, ['partner'], ['zqlatex', 'zqasthma']);
  });

  it('a program on the old SDK can write for a patient whom a receptionist admitted', async () => {
    using world = await openPractice();
    const [team, chief] = [await world.team('ward'), await world.as('chief')];
    await chief.teams.addMembers(team, [await world.id('trainee')], { job: 'receptionist' });
    await chief.teams.addMembers(team, [await world.id('night')], { job: 'program' });
    await world.admit('trainee', 'ward');
    await world.write(await old(world, 'night'), 'lab', 'zqresult');
    await expectStableKeys(world, 'night', 'nurse');
    await expectAllRead(world, ['night', 'gp'], ['zqlatex', 'zqresult']);
  });
});

describe('a block that also contains new transaction kinds', () => {
  it('leaves an old client’s revocations, receipts and searches intact', async () => {
    using world = await openPractice();
    const { network, patient } = world;
    const [team, { keys }] = [await world.team('practice'), await world.as('partner')];
    await world.id('bob');
    const get = (key: Uint8Array) => network.state.get(key);
    const commit = network.commit.bind(network);
    const kinds = new Set<string>();
    vi.spyOn(network, 'commit').mockImplementation((transactions) => {
      for (const wire of transactions) kinds.add(decodeTransaction(wire).transaction.kind);
      const body = {
        team,
        patient,
        keyNumber: readTeam(get, team)!.keyNumber,
        entry: linkOf('raw', utf8('x')),
      };
      const envelope = {
        version: 1,
        chainId: network.chainId,
        sender: keys.id,
        expiresAtHeight: network.height + 9,
      };
      const newer = { ...envelope, nonce: readNonce(get, keys.id), kind: 'roster.set', body };
      return commit([...transactions, signTransaction(network.backend, newer, keys.sign.secretKey)]);
    });

    const [gp, bob] = [await old(world, 'gp'), await old(world, 'bob')];
    await world.write(gp, 'allergy', 'zqnickel');
    const terms = { categories: ['allergy'], includeNew: true, expiresAtMs: world.now + DAY_MS };
    const { grant } = await gp.sharing.grant({ ...terms, patient, delegate: bob.keys.id });
    const { hits } = await bob.sharing.search({ grant, keywords: '*' });
    const { records, receipts } = await bob.sharing.openShared({ grant, hits });
    expect(records).toHaveLength(2);
    for (const receipt of receipts)
      released.sdk.verifyReceipt(released.backend, network.genesisBytes, receipt);
    await gp.sharing.revoke(grant);
    await world.write(gp, 'allergy', 'zqiodine');
    await expectAllRead(world, ['gp'], ['zqlatex', 'zqnickel', 'zqiodine']);
    expect([...kinds]).toEqual(expect.arrayContaining(['access.request', 'grant.revoke', 'keyring.start']));

    // An old program that reads whole blocks fails, so it must be updated before the members vote for the new
    // rules.
    await expect(gp.chain.events()).rejects.toThrow('proof-invalid');
    expect((await (await world.as('gp')).chain.events()).entries[0]).toMatchObject({ kind: 'roster.set' });
  });
});
