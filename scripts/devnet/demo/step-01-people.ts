import { fetchNodeStatus } from '#cli';
import type { ActorProcess } from '../actor/actor-process.ts';
import { assertEqual, assertSameItems, assertThat, type DemoStep } from './step.ts';
import { assertRefused, type DemoContext } from './context.ts';

const APPLICANTS = [
  { name: 'maria', home: 'north', role: 'patient' },
  { name: 'tom', home: 'north', role: 'patient' },
  { name: 'alice', home: 'north', role: 'doctor' },
  { name: 'bob', home: 'east', role: 'doctor' },
  { name: 'carl', home: 'east', role: 'doctor' },
  { name: 'mallory', home: 'north', role: 'doctor' },
] as const;
const OTHERS = [
  { name: 'gateway', home: 'south' },
  { name: 'north-admin-1', home: 'north' },
  { name: 'north-admin-2', home: 'north' },
  { name: 'east-admin-1', home: 'east' },
  { name: 'east-admin-2', home: 'east' },
] as const;
const NOT_ACTIVE = ['sender-not-active', 'forbidden'];

/** Genesis, registration, approval; and that nobody can do anything before it, or after a refusal. */
export const peopleStep: DemoStep = {
  number: 1,
  title: 'nobody can do anything until their institution approves',
  needs: [],
  async run(world) {
    await assertGenesis(world);
    await Promise.all([...APPLICANTS, ...OTHERS].map(({ name, home }) => world.begin(name, home)));
    await Promise.all(
      APPLICANTS.map(async ({ name, home, role }) => {
        const { status } = await world.actor(name).call('register', { role, home: world.nodeId(home) });
        assertEqual(status, 'pending', `${name} after registering`);
      }),
    );
    await assertNoAccessBeforeApproval(world);
    await Promise.all([
      approvePatients(world),
      approveDoctor(world, 'bob', 'east'),
      approveDoctor(world, 'alice', 'north'),
    ]);
    await approveDoctor(world, 'carl', 'east');
    await assertRejectedHasNoAccess(world);
    for (const name of ['maria', 'tom', 'alice', 'bob', 'carl']) {
      assertEqual((await world.actor(name).call('myself', {})).status, 'active', name);
    }
    return `${world.plan.nodes.length} institutions, chain ${world.chainId.slice(0, 12)}; 5 of 6 applicants approved (doctors by two administrators), early, foreign and repeated tries refused, the refused one stays out`;
  },
};

async function assertGenesis(world: DemoContext): Promise<void> {
  assertEqual(world.genesis.institutions.length, world.plan.nodes.length, 'institutions in the genesis');
  for (const node of world.plan.nodes) {
    const answer = await fetchNodeStatus(node.apiUrl, 5_000);
    assertThat(answer.ok, `${node.name} answers`, answer.ok ? '' : answer.reason);
    assertEqual(answer.status.chainId, world.chainId, `chain of ${node.name}`);
    assertEqual(answer.status.node, world.nodeId(node.name), `id of ${node.name}`);
  }
}

async function assertNoAccessBeforeApproval(world: DemoContext): Promise<void> {
  const [maria, alice, bob] = [world.actor('maria'), world.actor('alice'), world.actor('bob')];
  const answer = await world.actor('gateway').call('answerPatient', { patient: maria.person });
  const device = { ...answer, categories: ['vital-signs'], months: ['2026-11'] };
  await assertRefused(maria, 'enrolDevice', device, NOT_ACTIVE, 'a device enrolled before approval');
  const request = { patient: maria.person, to: alice.person, message: 'now' };
  await assertRefused(bob, 'requestAccess', request, NOT_ACTIVE, 'a request before approval');
  const { people } = await world.actor('north-admin-1').call('waiting', { home: world.nodeId('north') });
  const applied = APPLICANTS.filter(({ home }) => home === 'north').map(
    ({ name }) => world.actor(name).person,
  );
  assertSameItems(people, applied, 'applications that wait at north');
  const foreign = world.actor('east-admin-1');
  await assertRefused(
    foreign,
    'approve',
    { person: maria.person },
    ['other-institution'],
    'approval by a foreign administrator',
  );
}

async function approvePatients(world: DemoContext): Promise<void> {
  for (const name of ['maria', 'tom']) {
    await approve(world.actor('north-admin-1'), world.actor(name), 0);
  }
}

async function approveDoctor(world: DemoContext, name: string, home: string): Promise<void> {
  const [first, second, doctor] = [
    world.actor(`${home}-admin-1`),
    world.actor(`${home}-admin-2`),
    world.actor(name),
  ];
  await approve(first, doctor, 1);
  assertEqual((await doctor.call('myself', {})).status, 'pending', `${name} after one approval`);
  const again = { person: doctor.person };
  await assertRefused(
    first,
    'approve',
    again,
    ['already-decided-by-sender'],
    'a second approval by the same administrator',
  );
  await approve(second, doctor, 0);
}

async function approve(administrator: ActorProcess, person: ActorProcess, remaining: number): Promise<void> {
  const answer = await administrator.call('approve', { person: person.person });
  assertEqual(answer.remaining, remaining, `approvals that ${person.name} still needs`);
}

async function assertRejectedHasNoAccess(world: DemoContext): Promise<void> {
  const [mallory, first, second] = [
    world.actor('mallory'),
    world.actor('north-admin-1'),
    world.actor('north-admin-2'),
  ];
  const person = mallory.person;
  await first.call('refuse', { person, reason: 'not employed here' });
  assertEqual((await first.call('statusOf', { person })).status, 'refused', 'mallory');
  await assertRefused(mallory, 'myself', {}, NOT_ACTIVE, 'reading the ledger as a refused applicant');
  const late = {
    patient: world.actor('maria').person,
    to: world.actor('alice').person,
    message: 'let me in',
  };
  await assertRefused(mallory, 'requestAccess', late, NOT_ACTIVE, 'a request by a refused applicant');
  await assertRefused(second, 'approve', { person }, ['wrong-status'], 'approval after a refusal');
}
