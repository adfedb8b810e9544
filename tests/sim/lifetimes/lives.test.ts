/** Scripted lifetimes: combinations of features that must keep working. */
import { describe, expect, it } from 'vitest';
import { CATEGORIES } from '#client/clinical';
import { DAY_MS, outcomeOf, World } from './world.ts';
import { eraseRecords } from '../../unit/sdk/support/erasure.ts';

const everything = (...tokens: string[]) => ({ tokens, complete: true });

describe('a practice', () => {
  it('a practice keeps access to its patients’ records after all its original doctors have retired', async () => {
    using world = await World.open();
    await world.enrol();
    await world.write('gp', 'allergy', 'zqpenicillin');
    await world.hire('partner', 'practice', 'locum', 'carl');
    await world.dismiss('gp', 'practice', 'partner');
    await world.hire('gp', 'practice', 'alice', 'desk');
    await world.setLeads('practice', ['alice']);
    for (const name of ['gp', 'locum', 'carl']) await world.dismiss('alice', 'practice', name);
    world.wait(3650);
    expect(await world.read('alice')).toMatchObject(everything('zqpenicillin'));
  });

  it('a practice can restore the keys of a patient whose account was recovered', async () => {
    using world = await World.open();
    await world.write('pat', 'allergy', 'zqpenicillin');
    const team = await world.team('practice');
    await (await world.as('pat')).carePeriods.setHomeTeam({ patient: world.patient, team });
    await world.recover('pat');
    await (await world.as('gp')).care.giveKeys(world.patient, world.patient);
    expect(await world.read('pat')).toMatchObject(everything('zqpenicillin'));
  });

  it('a share created by a practice is later extended to new keys by a nurse in another team', async () => {
    using world = await World.open();
    await world.enrol();
    const grant = await world.share('gp', 'bob');
    await world.refer('gp', 'ward');
    await world.administrator(0).cards.block(world.patient);
    await world.write('nurse', 'allergy', 'zqlatex');
    expect(await world.read('bob', { grant })).toMatchObject(everything('zqlatex'));
  });
});

describe('a ward', () => {
  it('a ward keeps its access after the account of its only lead is recovered', async () => {
    using world = await World.open();
    await world.write('pat', 'allergy', 'zqlatex');
    await world.refer('pat', 'ward');
    await world.recover('chief');
    await world.setLeads('ward', ['nurse']);
    await world.hire('nurse', 'ward', 'chief');
    expect(await world.read('chief')).toMatchObject(everything('zqlatex'));
  });

  it('a ward and a delegate can read the record while the patient is suspended', async () => {
    using world = await World.open();
    await world.write('pat', 'allergy', 'zqlatex');
    await world.refer('pat', 'ward');
    const grant = await world.share('pat', 'bob');
    await world.suspend('pat');
    expect(await world.read('night')).toMatchObject(everything('zqlatex'));
    expect(await world.read('bob', { grant })).toMatchObject(everything('zqlatex'));
  });
});

describe('a card', () => {
  it('a card can still be used for admission after ten years and two membership changes', async () => {
    using world = await World.open();
    await world.enrol();
    await world.write('gp', 'file', 'zqletter');
    await world.memberJoins();
    await world.memberLeaves();
    world.wait(3650);
    await world.admit('nurse', 'ward');
    expect(await world.read('night')).toMatchObject(everything('zqletter'));
    await world.claim();
    expect(await world.read('pat')).toMatchObject(everything('zqletter'));
  });

  it('the card and emergency access stop working when the patient’s death is recorded', async () => {
    using world = await World.open();
    await world.enrol();
    await world.close('gp', { reason: 'death', survivor: null });
    expect(await outcomeOf(world.emergency('erik'))).not.toBe('ok');
    expect(await outcomeOf(world.admit('nurse', 'ward'))).not.toBe('ok');
  });
});

describe('a wearable', () => {
  /** Alice renews the keys by revoking a share, and the watch writes with the new keys. */
  async function watchOnKeysOfAlice(world: World): Promise<string> {
    await world.assign('alice');
    const watch = await world.device();
    await (await world.as('alice')).sharing.revoke(await world.share('alice', 'erik'));
    await world.write(watch, 'pulse', 'zqcalm');
    return watch;
  }

  const unassign = async (world: World, doctor: string) =>
    await world.administrator(0).care.endAssignment(world.patient, await world.id(doctor));

  it('a wearable’s alert reaches a delegate after the doctor who created the wearable’s keys has left', async () => {
    using world = await World.open();
    const watch = await watchOnKeysOfAlice(world);
    await world.refer('alice', 'ward');
    const terms = { categories: [...CATEGORIES], expiresAtMs: world.now + 30 * DAY_MS };
    const grant = await world.share('chief', 'bob', terms);
    await unassign(world, 'alice');
    await world.write(watch, 'urgent', 'zqfast');
    expect((await (await world.fresh('bob')).alerts.list({ grant })).alerts).toHaveLength(1);
  });

  it('a wearable keeps the alert limits that a ward doctor set, after the discharge and a key change', async () => {
    using world = await World.open();
    await world.assign('alice');
    const watch = await world.device();
    await world.refer('alice', 'ward');
    const { patient } = world;
    await (
      await world.as('chief')
    ).alerts.setLimits(patient, { limits: { '8867-4': { low: 30, high: 65 } } });
    await (await world.replaceKeys('chief')).carePeriods.end(patient, await world.team('ward'));
    await world.replaceKeys('pat');
    await world.write(await world.fresh(watch), 'pulse', 'zqhigh');
    expect((await (await world.fresh('alice')).alerts.list({ patient })).alerts).toHaveLength(1);
  });
});

describe('key changes', () => {
  it('a stored recovery key can install new keys after one member has joined and another has left', async () => {
    using world = await World.open();
    await world.write('pat', 'allergy', 'zqpenicillin');
    await (await world.as('pat')).recoveries.deposit({ passphrase: null });
    await world.memberJoins();
    await world.memberLeaves();
    await (await world.recover('pat')).recoveries.regain(null);
    expect(await world.read('pat')).toMatchObject(everything('zqpenicillin'));
  });

  it('an administrator with new keys can read applications and appoint a guardian', async () => {
    using world = await World.open();
    await world.replaceAdministratorKeys(0, 0);
    await world.appoint('dad');
    const { profiles, people } = world.administrator(0);
    expect(await profiles.of(await people.find(world.patient))).toMatchObject({ given: 'pat' });
  });

  it('a delegate can open a new share after replacing or recovering her keys', async () => {
    using world = await World.open();
    await world.write('pat', 'allergy', 'zqpenicillin');
    await world.replaceKeys('bob');
    await world.recover('rosa');
    for (const name of ['bob', 'rosa']) {
      const grant = await world.share('pat', name);
      expect(await world.read(name, { grant })).toMatchObject(everything('zqpenicillin'));
    }
  });

  it('a patient with new keys can share records labelled for a study under rules 3, after a rules upgrade and a card issue', async () => {
    using world = await World.open(3);
    await world.write('pat', 'lab', 'zqresult');
    const pat = await world.as('pat');
    await pat.records.label((await world.read(pat)).hits, ['study-heart']);
    await world.voteRules();
    await pat.cards.issue(world.patient);
    await world.replaceKeys('pat');
    const grant = await world.share('pat', 'rosa', { categories: ['study-heart'], purpose: 'HRESCH' });
    expect(await world.read('rosa', { grant })).toMatchObject(everything('zqresult'));
  });
});

describe('a guardianship', () => {
  it('an expired guardianship can be created again', async () => {
    using world = await World.open();
    await world.enrol();
    await world.appoint('dad', 'gp');
    world.wait(740);
    await world.write('gp', 'allergy', 'zqegg');
    await world.appoint('dad', 'gp');
    expect(await world.read('dad')).toMatchObject(everything('zqegg'));
  });
});

describe('a patient whose account is recovered before her record has any keys', () => {
  async function recovered(): Promise<World> {
    const world = await World.open();
    await world.as('pat');
    await world.recover('pat');
    return world;
  }

  it('can get a card that admits her to a ward', async () => {
    using world = await recovered();
    world.card = (await (await world.as('pat')).cards.issue(world.patient)).card;
    await world.write('pat', 'allergy', 'zqlatex');
    await world.admit('nurse', 'ward');
    expect(await world.read('nurse')).toMatchObject(everything('zqlatex'));
  });

  it('can accept a guardian', async () => {
    using world = await recovered();
    await world.appoint('mum');
    await world.write('pat', 'allergy', 'zqlatex');
    expect(await world.read('mum')).toMatchObject(everything('zqlatex'));
  });

  it('can connect a wearable', async () => {
    using world = await recovered();
    await world.write(await world.device(), 'pulse', 'zqpulse');
    expect(await world.read('pat')).toMatchObject(everything('zqpulse'));
  });
});

describe('two clients that start the same generation under rules 3', () => {
  it('a recovered patient who gets no box of the first is told of the gap, and later entries reach both', async () => {
    using world = await World.open(3);
    await world.write('pat', 'allergy', 'zqlatex');
    await world.appoint('mum');
    const [root] = world.person('pat').roots!;
    const pat = await world.recover('pat');
    world.wire.intercept = async (path, send) => {
      if (path !== '/transactions') return await send();
      world.wire.intercept = undefined;
      await (await world.as('mum')).care.startGeneration(world.patient);
      await world.write('mum', 'allergy', 'zqegg');
      return await send();
    };
    await pat.recoveries.regainWith(root!);
    await world.write('pat', 'allergy', 'zqnuts');
    await world.write('mum', 'allergy', 'zqsoy');
    const all = ['zqegg', 'zqlatex', 'zqnuts', 'zqsoy'];
    expect(await world.read('mum')).toMatchObject(everything(...all));
    expect(await world.read('pat')).toMatchObject({ tokens: all.slice(1), complete: false });
    await (await world.as('mum')).care.giveKeys(world.patient, world.patient);
    expect(await world.read('pat')).toMatchObject(everything(...all));
  });
});

describe('an erased diagnosis', () => {
  it('a page that stayed open does not write an erased diagnosis back into the summary', async () => {
    using world = await World.open();
    await world.assign('alice');
    const pat = await world.as('pat');
    await pat.emergencies.allow(world.patient);
    const { recordId } = await world.write('alice', 'condition', 'zqprivate');
    await eraseRecords(world.network, pat, [recordId]);
    await world.write('alice', 'allergy', 'zqlatex');
    const { tokens } = await world.readEmergency('erik', await world.emergency('erik'));
    expect(tokens).toEqual(['zqlatex']);
  });
});
