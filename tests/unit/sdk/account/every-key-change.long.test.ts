/**
 * Each role goes through every kind of key change. The people who can help then complete the remaining tasks,
 * after which the role's everyday work must succeed.
 */
import { describe, expect, it } from 'vitest';
import { toHex } from '#crypto';
import type { KeyChangeTask, PhrClient } from '#client/sdk';
import { DAY_MS, World } from '../../../sim/lifetimes/world.ts';

interface Role {
  readonly name: string;
  /** The ledger accepts no recovery deposit from a team's member. */
  readonly isInTeam?: boolean;
  readonly setUp?: (world: World) => Promise<unknown>;
  /** The tasks that remain if the user still has the former keys, and if those keys are lost. */
  readonly remaining: readonly [kept: string[], lost: string[]];
  readonly work: (world: World, client: PhrClient) => Promise<unknown>;
}

async function readAndWrite(world: World, client: PhrClient): Promise<void> {
  await world.write(client, 'condition', 'zqafter');
  for (const reader of [client, 'pat'])
    expect(await world.read(reader)).toMatchObject({ tokens: ['zqafter', 'zqbefore'], complete: true });
}

async function readWriteAndShare(world: World, client: PhrClient): Promise<void> {
  await readAndWrite(world, client);
  const terms = { patient: world.patient, categories: ['allergy'], expiresAtMs: world.now + DAY_MS };
  const { grant } = await client.sharing.grant({ ...terms, delegate: await world.id('erik') });
  expect((await world.read('erik', { grant })).tokens).toEqual(['zqbefore']);
}

const ROLES: Record<string, Role> = {
  patient: {
    name: 'pat',
    async setUp(world) {
      await world.assign('alice');
      await (await world.as('pat')).emergencies.allow(world.patient);
    },
    remaining: [[], ['own-record']],
    async work(world, client) {
      await readWriteAndShare(world, client);
      expect(await client.profiles.of((await client.people.myself())!)).toMatchObject({ given: 'pat' });
      await world.assign('carl');
      const opened = await world.readEmergency('erik', await world.emergency('erik'));
      expect(opened.tokens).toEqual(['zqafter', 'zqbefore']);
    },
  },
  guardian: {
    name: 'dad',
    setUp: (world) => world.appoint('dad'),
    remaining: [[], ['record']],
    work: readWriteAndShare,
  },
  doctor: {
    name: 'alice',
    setUp: (world) => world.assign('alice'),
    remaining: [[], ['record']],
    work: readWriteAndShare,
  },
  'covering doctor': {
    name: 'carl',
    async setUp(world) {
      const cover = {
        patient: world.patient,
        doctors: [await world.id('carl')],
        untilMs: world.now + 60 * DAY_MS,
      };
      await (await world.as('pat')).guardians.cover(cover);
    },
    remaining: [[], ['record']],
    work: readAndWrite,
  },
  'team lead': {
    name: 'gp',
    isInTeam: true,
    setUp: (world) => world.refer('pat', 'practice'),
    remaining: [[], ['team']],
    async work(world, client) {
      await readWriteAndShare(world, client);
      await world.hire('gp', 'practice', 'locum');
      expect((await world.read('locum')).tokens).toEqual(['zqafter', 'zqbefore']);
    },
  },
  nurse: {
    name: 'nurse',
    isInTeam: true,
    setUp: (world) => world.refer('pat', 'ward'),
    remaining: [['team-key'], ['team']],
    work: readAndWrite,
  },
  receptionist: {
    name: 'trainee',
    isInTeam: true,
    async setUp(world) {
      const [ward, trainee] = [await world.team('ward'), await world.id('trainee')];
      await (await world.as('chief')).teams.addMembers(ward, [trainee], { job: 'receptionist' });
    },
    remaining: [['team-key'], ['team']],
    async work(world, client) {
      const team = await world.team('ward');
      await client.cards.enrol({ profile: { given: 'Erna', family: 'Berg' }, team, emergency: false });
      expect((await client.roster.list(team)).entries).toMatchObject([{ family: 'Berg' }]);
    },
  },
  researcher: {
    name: 'rosa',
    setUp: (world) => world.share('pat', 'rosa'),
    remaining: [['share'], ['share']],
    async work(world, client) {
      const grant = (await client.sharing.received()).at(-1)!.id;
      expect((await world.read(client, { grant })).tokens).toEqual(['zqbefore']);
      const patient = await world.as('pat');
      await client.sharing.requestAccess({ patient: world.patient, to: world.patient, message: 'Join?' });
      const [request] = await patient.sharing.requests();
      expect(await patient.sharing.message(request!)).toBe('Join?');
      await patient.sharing.refuseRequest(request!, 'No');
      expect(await client.sharing.refusal((await client.sharing.sent())[0]!)).toBe('No');
    },
  },
  auditor: {
    name: 'audrey',
    setUp: async (world) => (await world.as('pat')).emergencies.allow(world.patient),
    remaining: [[], []],
    async work(world, client) {
      const emergency = await world.emergency('chief');
      await (await world.as('chief')).emergencies.end(emergency);
      await client.emergencies.review(emergency, 'justified');
      expect((await client.emergencies.find(emergency))?.reviews).toHaveLength(1);
    },
  },
  administrator: {
    name: 'third',
    async setUp(world) {
      await world.as('third');
      await apply(world, 'Early');
    },
    remaining: [[], ['applications']],
    async work(world, client) {
      await apply(world, 'Late');
      for (const person of await client.people.waiting(client.nodeId)) {
        expect(await client.profiles.of(person)).toBeDefined();
        await client.people.approve(person.id);
      }
    },
  },
};

async function apply(world: World, given: string): Promise<void> {
  const applicant = world.clientOf(world.network.person(given), 0);
  await applicant.people.register({
    role: 'patient',
    home: applicant.nodeId,
    profile: { given, family: 'Example' },
  });
}

const codeOf = async (world: World, name: string): Promise<Uint8Array> =>
  (await world.as(name)).keys.root.slice();

async function recoverWithCode(world: World, name: string): Promise<void> {
  const code = await codeOf(world, name);
  await (await world.recover(name)).recoveries.regainWith(code);
}

const CHANGES: Record<string, (world: World, name: string) => Promise<unknown>> = {
  'a replacement': (world, name) => world.replaceKeys(name),
  'a recovery with the old code': recoverWithCode,
  async 'a replacement and then a recovery with the code'(world, name) {
    await world.replaceKeys(name);
    await recoverWithCode(world, name);
  },
  async 'two recoveries with a deposit'(world, name) {
    await (await world.as(name)).recoveries.deposit({ passphrase: null });
    for (let i = 0; i < 2; i += 1) await (await world.recover(name)).recoveries.regain(null);
  },
  'a recovery without the old keys': (world, name) => world.recover(name),
};

/** Completes the task as the first person who is listed as able to help. */
async function help(world: World, { name }: Role, task: KeyChangeTask): Promise<void> {
  const id = toHex(task.helpers[0]!);
  const known = [...world.people].find(([, person]) => toHex(person.id) === id)?.[0];
  const helper = known
    ? await world.as(known)
    : [0, 1].map((i) => world.administrator(0, i)).find(({ keys }) => toHex(keys.id) === id)!;
  const me = await world.id(name);
  if (task.kind === 'own-record' || task.kind === 'record') await helper.care.giveKeys(world.patient, me);
  else if (task.kind === 'team')
    await helper.teams.addMembers(
      task.team,
      [me],
      name === 'trainee'
        ? { job: 'receptionist' }
        : name === 'nurse'
          ? { job: 'clinician' }
          : { isLead: name === 'gp' },
    );
  else if (task.kind === 'team-key') await helper.teams.renewKey(task.team);
  else if (task.kind === 'share') await world.share(known!, name);
  else
    for (const person of await helper.people.waiting(helper.nodeId)) await helper.people.approve(person.id);
}

describe.each(Object.entries(ROLES))('the %s', (_, role) => {
  const changes = Object.entries(CHANGES).filter(
    ([change]) => !(role.isInTeam && change.includes('deposit')),
  );
  it.each(changes)('works again after %s', async (change, run) => {
    using world = await World.open();
    const { name } = role;
    await world.write('pat', 'allergy', 'zqbefore');
    await role.setUp?.(world);
    await run(world, name);

    const remaining = await (await world.fresh(name)).rotation.remaining();
    expect(remaining.map(({ kind }) => kind)).toEqual(role.remaining[change.includes('without') ? 1 : 0]);
    for (const task of remaining) await help(world, role, task);
    const client = await world.fresh(name);
    expect(await client.rotation.resume()).toMatchObject({ pending: [], remaining: [] });
    expect(await client.recoveries.outdated([{ patient: world.patient, holder: client.keys.id }])).toEqual([
      false,
    ]);

    const { height } = world.network;
    await (await world.fresh(name)).rotation.resume();
    expect(world.network.height).toBe(height);
    await role.work(world, client);
  });
});
