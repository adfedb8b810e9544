import { describe, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { readKitSerial, readRunningGrant, RULES_KNOWN } from '#consensus/ledger';
import { emptyProfile, receivedShares } from '#client/sdk';
import { resourceOf } from '../../../sim/lifetimes/entries.ts';
import { outcomeOf, World } from '../../../sim/lifetimes/world.ts';

const everything = (...tokens: string[]) => ({ tokens, complete: true });
const stateOf = (world: World) => (key: Uint8Array) => world.network.state.get(key);

describe('a recovered doctor', () => {
  it.each([4, RULES_KNOWN])(
    'regains access to her patients from her recovery deposit, under rules %i',
    async (rules) => {
      using world = await World.open(rules);
      await world.assign('alice');
      await world.write('alice', 'allergy', 'zqpenicillin');
      await (await world.as('alice')).recoveries.deposit({ passphrase: null });
      const alice = await world.recover('alice');
      expect(await alice.care.patients(alice.keys.id)).toMatchObject([{ hasKeys: false }]);
      expect(await outcomeOf(world.read(alice))).not.toBe('ok');
      expect(await alice.recoveries.regain(null)).toMatchObject({ pending: [], remaining: [] });
      expect(await alice.care.patients(alice.keys.id)).toMatchObject([{ hasKeys: true }]);
      // The new keys also work on their own, because the record was sealed to them.
      for (const reader of [alice, world.clientOf(world.person('alice').keys!, 0)])
        expect(await world.read(reader)).toMatchObject(everything('zqpenicillin'));
    },
  );

  it('is told to ask the patient for the keys under rules version 3, which cannot prove a recovery', async () => {
    using world = await World.open(3);
    await world.assign('alice');
    const code = (await world.as('alice')).keys.root.slice();
    const alice = await world.recover('alice');
    const { patient } = world;
    expect((await alice.recoveries.regainWith(code)).remaining).toEqual([
      { kind: 'record', patient, helpers: [patient] },
    ]);
    await (await world.as('pat')).care.giveKeys(patient, alice.keys.id);
    await world.write(alice, 'allergy', 'zqpenicillin');
    expect(await alice.rotation.remaining()).toEqual([]);
  });

  it('keeps an unused recovery deposit across repeated sign-ins', async () => {
    using world = await World.open();
    await (await world.as('alice')).recoveries.deposit({ passphrase: null });
    const alice = await world.recover('alice');
    expect(await alice.rotation.resume()).toMatchObject({ isDepositWithdrawn: false });
    expect(await alice.recoveries.isDeposited(alice.keys.id)).toBe(true);
  });
});

it.each(['pat', 'alice'])(
  'finishes an interrupted recovery of %s at the next sign-in, without the code',
  async (name) => {
    using world = await World.open();
    await world.assign('alice');
    await world.write('alice', 'allergy', 'zqpenicillin');
    const code = (await world.as(name)).keys.root.slice();
    const client = await world.recover(name);
    const stop = new AbortController();
    world.wire.intercept = async (path, send) => {
      const response = await send();
      if (path === '/wraps' && response.status === 204) stop.abort();
      return response;
    };
    expect(await outcomeOf(client.recoveries.regainWith(code, { signal: stop.signal }))).toBe('aborted');
    world.wire.intercept = undefined;
    const pair = [{ patient: world.patient, holder: client.keys.id }];
    expect(await client.recoveries.outdated(pair)).toEqual([true]);
    const serial = readKitSerial(stateOf(world), world.patient);
    await world.clientOf(world.person(name).keys!, 0).rotation.resume();
    expect(await client.recoveries.outdated(pair)).toEqual([false]);
    expect(readKitSerial(stateOf(world), world.patient)).toBe(serial + 1);
    expect(await world.read(name)).toMatchObject(everything('zqpenicillin'));
  },
);

it.each([
  ['pat', 'alice'],
  ['alice', 'pat'],
])(
  'gives %s access to records that %s wrote during the lockout, and reports them as missing until then',
  async (name, other) => {
    using world = await World.open();
    await world.assign('alice');
    await world.write('alice', 'allergy', 'zqbefore');
    const code = (await world.as(name)).keys.root.slice();
    const client = await world.recover(name);
    await world.write(other, 'allergy', 'zqmeanwhile');
    const { remaining } = await client.recoveries.regainWith(code);
    expect(remaining).toEqual([
      { kind: 'newer-records', patient: world.patient, helpers: [await world.id(other)] },
    ]);
    expect(await world.read(name)).toMatchObject({ tokens: ['zqbefore'], complete: false });
    await world.signIn(other);
    expect(await client.rotation.remaining()).toEqual([]);
    await world.write(client, 'allergy', 'zqafter');
    for (const reader of [name, other])
      expect(await world.read(reader)).toMatchObject(everything('zqafter', 'zqbefore', 'zqmeanwhile'));
  },
);

it('restores the record and personal details of a patient who claims her account', async () => {
  using world = await World.open();
  await world.enrol();
  await world.write('gp', 'allergy', 'zqpenicillin');
  const { patient, card } = world;
  const pat = await world.recover('pat', (subject) =>
    world.administrator(0).cards.consent({ patient, subject, card }),
  );
  expect(await pat.rotation.remaining()).toMatchObject([
    { kind: 'own-record', canUseCard: true, canStartAnew: false },
  ]);
  await pat.cards.claimKeys(card);
  expect(await pat.rotation.remaining()).toEqual([]);
  expect(await pat.profiles.of((await pat.people.myself())!)).toMatchObject({ birthDate: '1941-03-02' });
  expect(await world.read('pat')).toMatchObject(everything('zqpenicillin'));
});

it('keeps the card’s consent of a patient who claims her account after her only stay', async () => {
  using world = await World.open();
  const { patient, card } = await world.enrol('pat', { by: 'nurse', team: 'ward', stay: true });
  await world.write('chief', 'allergy', 'zqpenicillin');
  const nurse = await world.as('nurse');
  await nurse.carePeriods.end(patient, await world.team('ward'));
  const pat = await world.recover('pat', (subject) => nurse.cards.consent({ patient, subject, card }));
  expect(await pat.rotation.remaining()).toMatchObject([{ kind: 'own-record', canUseCard: true }]);
  expect(await outcomeOf(world.replaceKeys('pat'))).toMatch('input-invalid');
  await pat.cards.claimKeys(card);
  expect([await pat.rotation.remaining(), await pat.rotation.obstacle()]).toEqual([[], undefined]);
  expect(await world.read('pat')).toMatchObject(everything('zqpenicillin'));
});

it('lets the ward’s doctor restore the keys of an inpatient whose account was recovered', async () => {
  using world = await World.open();
  await world.write('pat', 'allergy', 'zqpenicillin');
  await world.refer('pat', 'ward');
  const [pat, chief] = [await world.recover('pat'), await world.as('chief')];
  expect(await pat.rotation.remaining()).toMatchObject([
    { kind: 'own-record', helpers: [chief.keys.id], canStartAnew: false },
  ]);
  expect(await outcomeOf(pat.recoveries.startAnew())).toBe('contended: somebody has the keys');
  await chief.care.giveKeys(world.patient, world.patient);
  expect(await pat.rotation.resume()).toMatchObject({ pending: [], remaining: [] });
  expect(await world.read('pat')).toMatchObject(everything('zqpenicillin'));
});

it.each(['reinstated', 'dismissed'])(
  'offers no new record while her only doctor is suspended, until he is %s',
  async (ending) => {
    using world = await World.open();
    await world.assign('alice');
    await world.write('pat', 'allergy', 'zqpenicillin');
    const pat = await world.recover('pat');
    await world.suspend('alice');
    const task = async () => (await pat.rotation.remaining())[0];
    expect(await task()).toMatchObject({ helpers: [], hasSuspendedHolder: true, canStartAnew: false });
    expect(await outcomeOf(pat.recoveries.startAnew())).toBe('contended: somebody has the keys');
    const alice = await world.id('alice');
    if (ending === 'reinstated') {
      await world.reinstate('alice');
      expect(await task()).toMatchObject({ helpers: [alice], hasSuspendedHolder: false });
    } else {
      await pat.care.endAssignment(world.patient, alice, { allowKeyLoss: true });
      expect(await task()).toMatchObject({ canStartAnew: true });
      await pat.recoveries.startAnew();
    }
  },
);

it('does not let a recovered inpatient start a new record under rules version 4', async () => {
  using world = await World.open(4);
  await world.write('pat', 'allergy', 'zqpenicillin');
  await world.refer('pat', 'ward');
  const pat = await world.recover('pat');
  expect(await pat.rotation.remaining()).toMatchObject([
    { kind: 'own-record', helpers: [], canStartAnew: false },
  ]);
});

describe('a patient who started a new record', () => {
  it.each([3, RULES_KNOWN])('can accept a doctor under rules %i', async (rules) => {
    using world = await World.open(rules);
    await world.write('pat', 'lab', 'zqold');
    const pat = await world.recover('pat');
    expect((await pat.rotation.remaining())[0]).toMatchObject({ kind: 'own-record', canStartAnew: true });
    await pat.recoveries.startAnew();
    // Before version 4, nobody can reseal the patient's profile to her new keys.
    expect((await pat.rotation.remaining()).map(({ kind }) => kind)).toEqual(rules < 4 ? ['profile'] : []);
    await world.assign('alice');
    const { resources } = await world.read('alice', { patient: world.patient, type: 'Patient' });
    expect(resources).toHaveLength(rules < 4 ? 0 : 1);
  });

  it('has an emergency summary that reflects erasures and corrections', async () => {
    using world = await World.open();
    await world.write('pat', 'lab', 'zqold');
    const pat = await world.recover('pat');
    await pat.recoveries.startAnew();
    await pat.emergencies.allow(world.patient);
    const amends = await world.write('pat', 'allergy', 'zqmistyped');
    await pat.createResource(resourceOf('allergy', 'zqright'), { amends });
    const wrong = await world.write('pat', 'allergy', 'zqwrong');
    await pat.erasure.erase(world.patient, [wrong.recordId]);
    expect(await pat.emergencies.summaryStatus(world.patient)).toBe('current');
    expect((await world.readEmergency('erik', await world.emergency('erik'))).tokens).toEqual(['zqright']);
    // The patient's own searches still report that her earlier record is missing.
    expect(await world.read('pat')).toMatchObject({ complete: false, gap: 'keys-missing' });
  });
});

it.each([3, RULES_KNOWN])(
  'keeps a deposit-based emergency open when the patient replaces her keys, under rules %i',
  async (rules) => {
    using world = await World.open(rules);
    await world.write('pat', 'allergy', 'zqpenicillin');
    await (await world.as('pat')).emergencies.optIn({ patient: world.patient });
    const emergency = await world.emergency('erik');
    const pat = await world.replaceKeys('pat');
    expect((await world.readEmergency('erik', emergency)).tokens).toEqual(['zqpenicillin']);
    const held = await pat.emergencies.deposit(world.patient);
    await pat.emergencies.end(emergency);
    await (await world.fresh('pat')).rotation.resume();
    expect((await pat.emergencies.deposit(world.patient))!.height).toBeGreaterThan(held!.height);
  },
);

it.each(['replaceKeys', 'recover'] as const)(
  'ends a share after its delegate’s %s, and notifies both parties',
  async (change) => {
    using world = await World.open();
    await world.write('pat', 'allergy', 'zqpenicillin');
    const [grant, control] = [await world.share('pat', 'bob'), await world.share('pat', 'erik')];
    const [pat, bob] = [await world.as('pat'), await world[change]('bob')];
    expect(await pat.sharing.running(world.patient)).toEqual([control]);
    expect((await pat.sharing.given(world.patient)).map(({ state }) => state)).toEqual([
      'running',
      'keys-changed',
    ]);
    expect(await receivedShares(bob, {})).toMatchObject([{ state: 'keys-changed' }]);
    expect(await bob.rotation.remaining()).toMatchObject([
      { kind: 'share', grant, helpers: [world.patient] },
    ]);
    await pat.care.startGeneration(world.patient);
    expect([grant, control].map((id) => readRunningGrant(stateOf(world), id)!.extensions.length)).toEqual([
      0, 1,
    ]);
  },
);

it('does not seal new applications to an administrator’s replaced keys', async () => {
  using world = await World.open();
  const first = world.administrator(0).keys;
  await world.replaceAdministratorKeys(0, 0);
  const person = (await (await world.as('pat')).people.myself())!;
  const { former: _, ...present } = world.administrator(0).keys;
  const withSeal = ({ publicKey, secretKey }: typeof first.seal) =>
    world.clientOf({ ...present, seal: { publicKey, secretKey } }, 0).profiles.of(person);
  expect(await withSeal(present.seal)).toMatchObject({ given: 'pat' });
  expect(await withSeal(first.seal)).toBeUndefined();
});

describe('a sealed note', () => {
  async function refusedRequest(world: World) {
    const [pat, rosa] = [await world.as('pat'), await world.as('rosa')];
    await rosa.sharing.requestAccess({ patient: world.patient, to: world.patient, message: 'Join?' });
    await pat.sharing.refuseRequest((await pat.sharing.requests())[0]!, 'No');
    return (await rosa.sharing.sent())[0]!;
  }

  it('opens after both people have replaced their keys', async () => {
    using world = await World.open();
    const request = await refusedRequest(world);
    const [pat, rosa] = [await world.replaceKeys('pat'), await world.replaceKeys('rosa')];
    expect([await pat.sharing.message(request), await rosa.sharing.refusal(request)]).toEqual([
      'Join?',
      'No',
    ]);
    // The note does not open with the keys that the sender had at another height.
    expect(await pat.sharing.message({ ...request, height: world.network.height + 1 })).toBeUndefined();
  });

  it('is reported as unreadable after a recovery instead of throwing, and opens with the old recovery code', async () => {
    using world = await World.open();
    const request = await refusedRequest(world);
    const code = (await world.as('rosa')).keys.root.slice();
    const rosa = await world.recover('rosa');
    expect(await rosa.sharing.refusal(request)).toBeUndefined();
    await rosa.recoveries.regainWith(code);
    expect(await (await world.fresh('rosa')).sharing.refusal(request)).toBe('No');
  });

  it('is reported as unreadable instead of throwing when no node has it', async () => {
    using world = await World.open();
    const request = await refusedRequest(world);
    world.network.blocks.delete(String(request.reason));
    expect(await (await world.fresh('rosa')).sharing.refusal(request)).toBeUndefined();
  });
});

it('asks again for a deposit whose holders have not seen the recovery yet', async () => {
  using world = await World.open();
  await (await world.as('alice')).recoveries.deposit({ passphrase: null });
  const alice = await world.recover('alice');
  const refusals = (await alice.consortium.members()).map(({ id }) => ({
    node: toHex(id),
    code: 'not-recoverable',
  }));
  world.wire.intercept = async (path, send) => {
    if (path !== '/releases') return await send();
    world.wire.intercept = undefined;
    return Response.json({ answers: [], refusals });
  };
  expect(await outcomeOf(alice.recoveries.regain(null))).toBe('ok');
});

it('tells a recovered administrator of a waiting move that she cannot read', async () => {
  using world = await World.open();
  const { nodeId: home } = await world.as('third');
  await world.move('pat', 1);
  await (
    await world.as('pat')
  ).people.move({ home, profile: { ...emptyProfile, given: 'Pat', family: 'Example' } });
  expect(await (await world.recover('third')).rotation.remaining()).toMatchObject([{ kind: 'applications' }]);
});
