/** Tests access rights through the SDK: suspensions, home doctors, cover, guardians, wearables and bars. */
import { describe, expect, it } from 'vitest';
import { emptyProfile } from '#client/sdk';
import { DAY_MS, outcomeOf, World } from '../../../sim/lifetimes/world.ts';

const everything = (...tokens: string[]) => ({ tokens, complete: true });

const cover = async (world: World, by: string, doctor: string) =>
  await (
    await world.as(by)
  ).guardians.cover({
    patient: world.patient,
    doctors: [await world.id(doctor)],
    untilMs: world.now + 14 * DAY_MS,
  });

const bar = async (world: World, by: string, team: string) =>
  await (await world.as(by)).carePeriods.bar(world.patient, await world.team(team));

const readingOf = (world: World, name: string, grant: Uint8Array) => outcomeOf(world.read(name, { grant }));

describe('a person’s standing with a patient', () => {
  it('lists why the caller or another person has access and which actions are permitted, and reflects changes', async () => {
    using world = await World.open();
    const { patient } = await world.enrol();
    await world.admit('nurse', 'ward');
    const [gp, nurse] = [await world.as('gp'), await world.as('nurse')];
    const own = await gp.care.standing(patient);
    expect(own).toMatchObject({ grounds: ['home-doctor'], scope: 'full' });
    expect([...own.acts]).toEqual(expect.arrayContaining(['share', 'name-cover', 'message', 'devices']));
    expect((await gp.care.standing(patient, { person: nurse.keys.id })).acts.has('share')).toBe(false);
    expect((await nurse.care.standing(patient)).grounds).toEqual(['nurse']);
    await nurse.carePeriods.end(patient, await world.team('ward'));
    expect(await nurse.care.standing(patient)).toMatchObject({ grounds: [], scope: null, acts: new Set() });
  });
});

describe('while a patient is suspended', () => {
  it('the ward and the wearable can write, but the patient cannot', async () => {
    using world = await World.open();
    await world.as('pat');
    await world.refer('pat', 'ward');
    const watch = await world.device();
    await world.suspend('pat');
    await world.write('nurse', 'allergy', 'zqpenicillin');
    await world.write(watch, 'pulse', 'zqpulse');
    expect(await outcomeOf(world.write('pat', 'allergy', 'zqforged'))).not.toBe('ok');
    expect(await world.read('chief')).toMatchObject(everything('zqpenicillin', 'zqpulse'));
  });

  it.each(['box', 'deposit'])('emergency access by %s works', async (mechanism) => {
    using world = await World.open(mechanism === 'box' ? undefined : 3);
    await world.write('pat', 'allergy', 'zqpenicillin');
    const { emergencies } = await world.as('pat');
    if (mechanism === 'box') await emergencies.allow(world.patient);
    else {
      await emergencies.optIn({ patient: world.patient });
      await world.voteRules();
    }
    await world.suspend('pat');
    const { tokens } = await world.readEmergency('erik', await world.emergency('erik'));
    expect(tokens).toContain('zqpenicillin');
  });

  it('the doctor can revoke a share and bar a team', async () => {
    using world = await World.open();
    await world.assign('alice');
    const grant = await world.share('pat', 'bob');
    await world.refer('pat', 'ward');
    await world.suspend('pat');
    await (await world.as('alice')).sharing.revoke(grant);
    await bar(world, 'alice', 'ward');
    expect(await readingOf(world, 'bob', grant)).toBe('grant-revoked');
    expect((await (await world.as('chief')).care.standing(world.patient)).scope).toBeNull();
  });
});

describe('a guardian', () => {
  it('keeps read access when the guardianship is renewed, and the renewal takes effect only when a doctor endorses it', async () => {
    using world = await World.open();
    await world.assign('alice');
    await world.write('alice', 'allergy', 'zqegg');
    await world.appoint('dad', 'alice');
    world.wait(720);
    const [{ patient }, guardian, alice] = [world, await world.id('dad'), await world.as('alice')];
    const untilMs = world.now + 700 * DAY_MS;
    await world.administratorOf('pat').guardians.propose({ patient, guardian, untilMs });
    await world.administratorOf('pat', 1).guardians.confirm(patient, guardian);
    const [pending] = await alice.guardians.of(patient);
    expect(pending).toMatchObject({ status: 'active', renewal: { untilMs } });
    expect(pending!.untilMs).toBeLessThan(untilMs);
    await alice.guardians.vouch(patient, guardian);
    const [renewed] = await alice.guardians.of(patient);
    expect([renewed!.untilMs, renewed!.renewal]).toEqual([untilMs, undefined]);
    world.wait(100);
    await world.write('alice', 'allergy', 'zqlatex');
    expect(await world.read('dad')).toMatchObject(everything('zqegg', 'zqlatex'));
  });

  it('can move the patient to a new institution, which can then read the profile', async () => {
    using world = await World.open();
    await world.appoint('dad');
    const [{ patient }, home, office] = [world, world.network.nodes[1]!.id, world.administrator(1)];
    const move = { patient, home, profile: { ...emptyProfile, given: 'Pat', family: 'Moved' } };
    expect(await outcomeOf((await world.as('mum')).people.move(move))).not.toBe('ok');
    await (await world.as('dad')).people.move(move);
    world.wait(4);
    await office.people.receive(patient);
    const moved = (await office.people.find(patient))!;
    expect(moved.home).toEqual(home);
    expect(await office.profiles.of(moved)).toMatchObject({ family: 'Moved' });
  });
});

describe('cover', () => {
  it.each(['alice', 'gp'])('cover arranged by %s lets the covering doctor read and refer', async (by) => {
    using world = await World.open();
    await (by === 'gp' ? world.enrol() : world.assign(by));
    await world.write(by, 'allergy', 'zqegg');
    await cover(world, by, 'carl');
    expect(await (await world.as('carl')).guardians.covering()).toMatchObject([{ hasKeys: true }]);
    await world.refer('carl', 'ward');
    for (const name of ['carl', 'nurse']) expect(await world.read(name)).toMatchObject(everything('zqegg'));
  });
});

describe('the home doctors of a patient who has only a card', () => {
  it('home doctors can read, decline and grant access requests that are sent to the patient', async () => {
    using world = await World.open();
    const { patient } = await world.enrol();
    await world.hire('gp', 'practice', 'desk');
    await world.write('gp', 'allergy', 'zqegg');
    const [bob, gp, partner] = [await world.as('bob'), await world.as('gp'), await world.as('partner')];
    const ask = () => bob.sharing.requestAccess({ patient, to: patient, message: 'Before surgery' });
    await ask();
    const [request] = await partner.sharing.requests();
    expect(await partner.sharing.message(request!)).toBe('Before surgery');
    const desk = await world.as('desk');
    expect([await desk.sharing.requests(), await desk.sharing.message(request!)]).toEqual([[], undefined]);
    await gp.sharing.refuseRequest(request!, 'Which surgery?');
    expect(await bob.sharing.refusal((await bob.sharing.sent())[0]!)).toBe('Which surgery?');
    const grant = await world.share('partner', 'bob', { request: (await ask()).request });
    expect((await gp.sharing.requests()).map(({ status }) => status)).toEqual(['refused', 'granted']);
    expect(await world.read('bob', { grant })).toMatchObject({ tokens: ['zqegg'] });
  });

  it('home doctors no longer see the patient’s requests once she has claimed her account', async () => {
    using world = await World.open();
    const { patient } = await world.enrol();
    const [pat, bob, gp] = [await world.claim(), await world.as('bob'), await world.as('gp')];
    await bob.sharing.requestAccess({ patient, to: patient, message: 'Private' });
    const [request] = await pat.sharing.requests();
    expect(await pat.sharing.message(request!)).toBe('Private');
    expect([await gp.sharing.requests(), await gp.sharing.message(request!)]).toEqual([[], undefined]);
  });

  it('home doctors can read the reason for an emergency access, but a ward cannot', async () => {
    using world = await World.open();
    await world.enrol();
    await world.admit('nurse', 'ward');
    const emergency = await world.emergency('erik');
    const reasonFor = async (name: string) => await (await world.as(name)).emergencies.reason(emergency);
    expect(await reasonFor('partner')).toEqual({ kind: 'text', text: 'Found unconscious' });
    expect(await reasonFor('chief')).toEqual({ kind: 'sealed' });
    const listedFor = async (name: string) => (await (await world.as(name)).emergencies.newest()).entries;
    expect([await listedFor('partner'), await listedFor('chief')]).toMatchObject([[{ duty: 'know' }], []]);
  });

  it('a home doctor can veto an account recovery even after an administrator has removed her from the team', async () => {
    using world = await World.open();
    const { patient, card } = await world.enrol();
    await world.hire('gp', 'practice', 'desk', 'locum');
    const office = world.administrator(0);
    await office.teams.removeMember(await world.team('practice'), await world.id('gp'));
    const takeover = world.recover('pat', async (subject) => {
      await office.cards.consent({ patient, subject, card });
      await (await world.as('gp')).recoveries.veto(patient);
    });
    expect(await outcomeOf(takeover)).toBe('recovery-disputed');
  });
});

describe('a wearable of a patient who has only a card', () => {
  it.each(['gp', 'chief'])(
    'alerts the patient’s doctor when it was enrolled by %s, even after a discharge',
    async (by) => {
      using world = await World.open();
      const { patient } = await world.enrol();
      await world.admit('nurse', 'ward');
      const watch = await world.device(by);
      await world.write(watch, 'pulse', 'zqfirst');
      await (await world.as('nurse')).carePeriods.end(patient, await world.team('ward'));
      world.wait(100);
      await world.write('gp', 'allergy', 'zqegg');
      await world.write(await world.fresh(watch), 'urgent', 'zqracing');
      expect(await world.read('partner')).toMatchObject(everything('zqegg', 'zqfirst', 'zqracing'));
      const partner = await world.as('partner');
      expect((await partner.alerts.list({ patient })).alerts).toHaveLength(1);
      await partner.care.revokeDevice(await world.id(watch));
      expect(await outcomeOf(world.write(watch, 'pulse', 'zqlate'))).not.toBe('ok');
    },
  );

  it('can be enrolled by a guardian, but not by a nurse or a stranger', async () => {
    using world = await World.open();
    await world.enrol();
    await world.admit('nurse', 'ward');
    await world.appoint('dad', 'gp');
    await world.write(await world.device('dad'), 'pulse', 'zqpulse');
    expect(await world.read('gp')).toMatchObject(everything('zqpulse'));
    for (const name of ['nurse', 'bob']) expect(await outcomeOf(world.device(name))).not.toBe('ok');
  });

  it('needs version 5 of the rules', async () => {
    using world = await World.open(4);
    await world.enrol();
    expect(await outcomeOf(world.device('gp'))).toBe('rules-not-in-force');
  });
});

describe('barring a team', () => {
  it.each(['after', 'before', 'without'])(
    'ends the shares that the team created %s the rules upgrade',
    async (when) => {
      using world = await World.open(when === 'after' ? undefined : 4);
      await world.enrol();
      await world.write('gp', 'allergy', 'zqegg');
      await world.admit('nurse', 'ward');
      await world.refer('chief', 'casualty');
      const ended = [await world.share('chief', 'alice'), await world.share('erik', 'alice')];
      const kept = await world.share('gp', 'alice');
      if (when === 'before') await world.voteRules();
      await bar(world, 'gp', 'ward');
      for (const grant of ended) expect(await readingOf(world, 'alice', grant)).toBe('grant-revoked');
      expect(await world.read('alice', { grant: kept })).toMatchObject({ tokens: ['zqegg'] });
    },
  );

  it('keeps a share that a team member created as the patient’s doctor in charge', async () => {
    using world = await World.open(4);
    await world.assign('chief');
    await world.refer('pat', 'ward');
    const grant = await world.share('chief', 'bob');
    await world.voteRules();
    await bar(world, 'pat', 'ward');
    expect(await readingOf(world, 'bob', grant)).toBe('ok');
  });

  it('does not affect a ward that admitted the patient by card, even if the barred team also referred her there', async () => {
    using world = await World.open();
    await world.enrol();
    await world.write('gp', 'allergy', 'zqegg');
    await world.admit('nurse', 'ward');
    await world.admit('erik', 'casualty');
    await world.refer('erik', 'ward');
    await bar(world, 'gp', 'casualty');
    expect(await world.read('nurse')).toMatchObject(everything('zqegg'));
  });

  it.each(['stands', 'was lifted'])(
    'a bar that %s is reapplied to the team’s shares and referrals after a network restart',
    async (fate) => {
      using world = await World.open();
      await world.as('pat');
      await world.refer('pat', 'ward');
      await world.refer('chief', 'casualty');
      const grant = await world.share('chief', 'alice');
      const restore = world.network.backUp();
      await bar(world, 'pat', 'ward');
      if (fate === 'was lifted') await world.refer('pat', 'ward');
      restore();
      const pat = await world.as('pat');
      await pat.restarts.check();
      expect(await readingOf(world, 'alice', grant)).toBe('grant-revoked');
      const { periods } = await pat.carePeriods.of(world.patient);
      expect(periods.map(({ team }) => team)).toEqual(fate === 'stands' ? [] : [await world.team('ward')]);
    },
  );
});
