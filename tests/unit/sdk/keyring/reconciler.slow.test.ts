import { describe, expect, it } from 'vitest';
import { equalBytes } from '#crypto';
import { readKeyringEntries, readLockedBoxes } from '#consensus/ledger';
import { outcomeOf, World } from '../../../sim/lifetimes/world.ts';
import { committedTransactions, newestSerial, seedsOpenedWith } from '../support/generations.ts';
import { keyHolders } from '../support/region.ts';

const everything = (...tokens: string[]) => ({ tokens, complete: true });
const serialOf = (world: World) => newestSerial(world.network, world.patient);
const stateOf = (world: World) => (key) => world.network.state.get(key);
const findingsOf = async (world: World, name: string) =>
  await (await world.fresh(name)).care.keyFindings(world.patient);

/** Writes an allergy while `name` is suspended. */
async function writeDuringSuspension(world: World, name: string, writer: string) {
  await world.suspend(name);
  await world.write(writer, 'allergy', 'zqpenicillin');
}

describe('a reinstated reader', () => {
  it.each([
    ['doctor', 'alice', 'pat', (world) => world.assign('alice')],
    ['guardian', 'dad', 'pat', (world) => world.appoint('dad')],
    ['patient', 'pat', 'alice', (world) => world.assign('alice')],
  ])(
    'can immediately read records written during the suspension, with an audit line: %s',
    async (_, name, writer, begin) => {
      using world = await World.open();
      await world.as('pat');
      await begin(world);
      await writeDuringSuspension(world, name, writer);
      await world.reinstate(name);
      expect(await world.read(name)).toMatchObject(everything('zqpenicillin'));
      expect(keyHolders(world.network, world.patient)).toEqual([await world.id(name)]);
    },
  );

  it('can read from a client that stayed open and failed to read during the suspension', async () => {
    using world = await World.open();
    await world.assign('alice');
    const alice = await world.as('alice');
    await writeDuringSuspension(world, 'alice', 'pat');
    await outcomeOf(alice.care.fetchKeys(world.patient));
    await world.reinstate('alice');
    expect(await world.read(alice)).toMatchObject(everything('zqpenicillin'));
  });

  it('can share the whole record with a ward and a delegate', async () => {
    using world = await World.open();
    await world.assign('alice');
    await writeDuringSuspension(world, 'alice', 'pat');
    await world.reinstate('alice');
    await world.refer('alice', 'ward');
    const grant = await world.share('alice', 'bob');
    expect(await world.read('nurse')).toMatchObject(everything('zqpenicillin'));
    expect(await world.read('bob', { grant })).toMatchObject(everything('zqpenicillin'));
    expect(await findingsOf(world, 'alice')).toEqual([]);
  });

  it('can read what a ward wrote before the discharge', async () => {
    using world = await World.open();
    await world.as('pat');
    await world.refer('pat', 'ward');
    await writeDuringSuspension(world, 'pat', 'nurse');
    const discharge = (await world.as('nurse')).carePeriods.end(world.patient, await world.team('ward'));
    expect(await discharge).toMatchObject({ wasLastKeyHolder: false });
    await world.reinstate('pat');
    await world.replaceKeys('pat');
    expect(await world.read('pat')).toMatchObject(everything('zqpenicillin'));
  });

  it('gets the keys under rules version 4 when a key holder next signs in, and is told who can help', async () => {
    using world = await World.open(4);
    await world.assign('alice');
    await writeDuringSuspension(world, 'alice', 'pat');
    await world.reinstate('alice');
    const alice = await world.id('alice');
    expect(await world.read('alice')).toMatchObject({ tokens: [], complete: false });
    expect(await findingsOf(world, 'alice')).toEqual([
      { kind: 'generation-missing', subject: alice, people: [world.patient], teams: [] },
    ]);
    expect(await findingsOf(world, 'pat')).toMatchObject([{ kind: 'box-missing', subject: alice }]);
    await world.signIn('pat');
    expect(await world.read('alice')).toMatchObject(everything('zqpenicillin'));
    expect(await findingsOf(world, 'pat')).toEqual([]);
  });
});

describe('the locked box kept for a suspended reader', () => {
  async function scene() {
    const world = await World.open();
    await world.assign('alice');
    await world.assign('carl');
    await writeDuringSuspension(world, 'alice', 'pat');
    const items = [{ patient: world.patient, serial: serialOf(world), position: 0 }];
    const request = async (name) =>
      await outcomeOf((await world.fresh(name)).submit('key.request', { networkKey: 1, items }));
    return { world, request };
  }

  it('the box cannot be opened with the reader’s keys alone, or by anybody else', async () => {
    const { world, request } = await scene();
    using _ = world;
    const seeds = await seedsOpenedWith(world.network, world.patient, [await world.as('alice')]);
    expect(new Set(seeds.map(({ generation }) => generation))).toEqual(new Set([0]));
    expect(await request('alice')).not.toBe('ok');
    expect(await request('carl')).toBe('not-in-care');
    await world.reinstate('alice');
    expect(await request('alice')).toBe('ok');
  });

  it.each([
    ['the reader’s account was recovered', (world) => world.recover('alice')],
    [
      'the reader’s assignment has ended',
      async (world) => world.administrator(0).care.endAssignment(world.patient, await world.id('alice')),
    ],
  ])('stays locked once %s', async (_, change) => {
    const { world, request } = await scene();
    using __ = world;
    await world.reinstate('alice');
    await change(world);
    expect(await request('alice')).toBe('not-in-care');
  });

  it('unlocking the box makes the reader a key holder, so removing her afterwards starts a new generation', async () => {
    const { world } = await scene();
    using _ = world;
    await world.reinstate('alice');
    await world.read('alice');
    await world.administrator(0).care.endAssignment(world.patient, await world.id('alice'));
    const before = serialOf(world);
    await world.signIn('pat');
    expect(serialOf(world)).toBe(before + 1);
  });

  it('a patient cannot request the box of her blocked card, although the card has the same id as her account', async () => {
    using world = await World.open();
    await world.enrol();
    const pat = await world.claim();
    const serial = serialOf(world);
    await pat.cards.block(world.patient);
    const { boxes } = readLockedBoxes(stateOf(world), world.patient, serial);
    const position = boxes.findIndex(({ reader }) => equalBytes(reader, world.patient));
    const items = [{ patient: world.patient, serial, position }];
    expect(await outcomeOf(pat.submit('key.request', { networkKey: 1, items }))).toBe('not-in-care');
  });

  it('keeping a locked box does not start any further key generation', async () => {
    const { world } = await scene();
    using _ = world;
    const before = serialOf(world);
    world.wait(3);
    await world.signIn('carl');
    await world.reinstate('alice');
    await world.signIn('carl');
    expect(serialOf(world)).toBe(before);
    expect(readLockedBoxes(stateOf(world), world.patient, before).boxes).toHaveLength(1);
  });
});

it('keeps working when the nodes do not unlock the box of a reinstated doctor, and catches up later', async () => {
  using world = await World.open();
  await world.assign('alice');
  await writeDuringSuspension(world, 'alice', 'pat');
  await world.reinstate('alice');
  const alice = await world.fresh('alice');
  world.wire.intercept = async (path, send) =>
    path === '/key-answers' ? Response.json({ code: 'forbidden' }, { status: 403 }) : await send();
  await world.write(alice, 'allergy', 'zqlatex');
  expect(await world.read(alice)).toMatchObject({ tokens: ['zqlatex'], complete: false });
  world.wire.intercept = undefined;
  await world.refer('alice', 'ward');
  expect(await world.read('nurse')).toMatchObject(everything('zqlatex', 'zqpenicillin'));
});

it('does not give keys to a new reader automatically, and reports who can give them', async () => {
  using world = await World.open();
  await world.assign('alice');
  await world.recover('pat');
  await world.signIn('alice');
  const [patient, alice] = [world.patient, await world.id('alice')];
  expect(await findingsOf(world, 'alice')).toEqual([
    { kind: 'not-given', subject: patient, people: [alice], teams: [] },
  ]);
  const serials = readKeyringEntries(stateOf(world), patient, patient).map(({ kitSerial }) => kitSerial);
  expect([serialOf(world), ...serials]).toEqual([1, 0]);
});

it('a guardian still receives new keys after her own institution has left the network', async () => {
  using world = await World.open();
  await world.assign('alice');
  await world.appoint('mum');
  await world.memberJoins();
  await world.memberLeaves();
  await (await world.as('alice')).care.startGeneration(world.patient);
  await world.write('alice', 'allergy', 'zqegg');
  expect(await world.read('mum')).toMatchObject(everything('zqegg'));
});

it('a covering doctor can still read new records after the patient who appointed him is suspended', async () => {
  using world = await World.open();
  await world.assign('alice');
  const cover = {
    patient: world.patient,
    doctors: [await world.id('carl')],
    untilMs: world.now + 86_400_000,
  };
  await (await world.as('pat')).guardians.cover(cover);
  await writeDuringSuspension(world, 'pat', 'alice');
  expect(await world.read('carl')).toMatchObject(everything('zqpenicillin'));
});

it.each([4, 5])('a doctor can revoke a suspended patient’s share under rules version %i', async (rules) => {
  using world = await World.open(rules);
  await world.assign('alice');
  const grant = await world.share('pat', 'bob');
  await world.suspend('pat');
  await (await world.as('alice')).sharing.revoke(grant);
  // Under version 4, no new key generation starts until the patient is reinstated.
  expect(serialOf(world)).toBe(rules === 5 ? 1 : 0);
});

it.each([
  ['a receptionist', 'trainee', 1],
  ['a nurse', 'nurse', 0],
])(
  'renews the keys immediately after an admission only if a receptionist made it: %s',
  async (_, name, started) => {
    using world = await World.open();
    await world.enrol();
    await world.write('gp', 'allergy', 'zqpenicillin');
    const ward = await world.team('ward');
    await (
      await world.as('chief')
    ).teams.addMembers(ward, [await world.id('trainee')], { job: 'receptionist' });
    await world.admit(name, 'ward');
    const before = serialOf(world);
    for (const token of ['zqone', 'zqtwo']) await world.write('night', 'lab', token);
    expect(serialOf(world)).toBe(before + started);
  },
);

describe('a nurse whose access is reduced to the summary scope', () => {
  async function scene() {
    const world = await World.open();
    await world.enrol();
    await world.team('ward');
    await world.setLeads('triage', ['chief']);
    await world.hire('chief', 'triage', 'nurse', 'trainee');
    await world.refer('gp', 'triage', 'summary');
    await world.admit('nurse', 'ward');
    await world.read('trainee');
    return world;
  }

  it('loses the full keys after a day, even if the team lead does not sign in', async () => {
    using world = await scene();
    const before = serialOf(world);
    world.wait(2);
    await world.write('gp', 'lab', 'zqcontrol');
    expect(serialOf(world)).toBe(before);
    await world.administrator(1).teams.removeMember(await world.team('ward'), await world.id('nurse'));
    expect(await findingsOf(world, 'gp')).toMatchObject([
      { kind: 'exposed', subject: await world.id('nurse') },
    ]);
    await world.write('gp', 'lab', 'zqbiopsy');
    expect(serialOf(world)).toBe(before + 1);
  });
});

describe('the last holder of a patient’s keys', () => {
  const LAST = { reason: 'last-key-holder' };
  const departures = {
    doctor: async (world) => {
      await world.assign('alice');
      const [client, id] = [await world.as('alice'), await world.id('alice')];
      return { client, leave: (options) => client.care.endAssignment(world.patient, id, options) };
    },
    guardian: async (world) => {
      await world.appoint('dad');
      const [client, id] = [await world.as('dad'), await world.id('dad')];
      return { client, leave: (options) => client.guardians.end(world.patient, id, options) };
    },
    ward: async (world) => {
      await world.refer('pat', 'ward');
      const [client, team] = [await world.as('chief'), await world.team('ward')];
      return { client, leave: (options) => client.carePeriods.end(world.patient, team, options) };
    },
  };

  it.each(Object.entries(departures))(
    'cannot leave until the patient has the keys back: %s',
    async (_, begin) => {
      using world = await World.open();
      await world.write('pat', 'allergy', 'zqpenicillin');
      const { client, leave } = await begin(world);
      await world.recover('pat');
      await expect(leave()).rejects.toMatchObject(LAST);
      await client.care.giveKeys(world.patient, world.patient);
      expect(await leave()).toMatchObject({ wasLastKeyHolder: false });
      expect(await world.read('pat')).toMatchObject(everything('zqpenicillin'));
    },
  );

  it('can leave anyway with allowKeyLoss', async () => {
    using world = await World.open();
    const { leave } = await departures.doctor(world);
    await world.recover('pat');
    expect(await leave({ allowKeyLoss: true })).toMatchObject({ wasLastKeyHolder: true });
  });

  it('can be removed by an administrator, who is warned and can choose to fail instead', async () => {
    using world = await World.open();
    await world.assign('alice');
    await world.recover('pat');
    const alice = await world.id('alice');
    const end = (options = {}) => world.administrator(0).care.endAssignment(world.patient, alice, options);
    await expect(end({ allowKeyLoss: false })).rejects.toMatchObject(LAST);
    expect(await end()).toMatchObject({ wasLastKeyHolder: true });
  });

  it('passes on the keys that another reader lacks before leaving', async () => {
    using world = await World.open(4);
    await world.assign('alice');
    await world.assign('carl');
    await writeDuringSuspension(world, 'carl', 'alice');
    await world.reinstate('carl');
    await world.recover('pat');
    const alice = await world.as('alice');
    expect(await alice.care.endAssignment(world.patient, alice.keys.id)).toMatchObject({
      wasLastKeyHolder: false,
    });
    expect(await world.read('carl')).toMatchObject(everything('zqpenicillin'));
  });

  it('an ordinary discharge reports no last key holder, and the check does not request any keys', async () => {
    using world = await World.open();
    await world.enrol();
    await world.refer('gp', 'ward');
    const nurse = await world.as('nurse');
    expect(await nurse.carePeriods.end(world.patient, await world.team('ward'))).toMatchObject({
      wasLastKeyHolder: false,
    });
    const sent = committedTransactions(world.network).filter(({ sender }) =>
      equalBytes(sender, nurse.keys.id),
    );
    expect(sent.map(({ kind }) => kind)).toEqual(['person.register', 'care.end']);
  });
});
