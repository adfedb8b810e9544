import { availableParallelism } from 'node:os';
import { fetchNodeStatus } from '#cli';
import { mapConcurrently } from '#client/sdk';
import type { Actor } from '../actor/actor-process.ts';
import { waitForAgreement } from './network-state.ts';
import { assertEqual, assertSameItems, assertThat, type DemoStep } from './step.ts';
import { OVE, VITAL_SIGNS } from './records.ts';
import { assertRefused, type DemoContext } from './context.ts';

const APPLICANTS = [
  { name: 'ove', home: 'north', role: 'patient' },
  { name: 'tom', home: 'north', role: 'patient' },
  { name: 'alice', home: 'north', role: 'doctor' },
  { name: 'bob', home: 'east', role: 'doctor' },
  { name: 'rita', home: 'east', role: 'researcher' },
  { name: 'mallory', home: 'north', role: 'doctor' },
] as const;
const OTHERS = [
  { name: 'monitor', home: 'south' },
  { name: 'north-admin-1', home: 'north' },
  { name: 'north-admin-2', home: 'north' },
  { name: 'east-admin-1', home: 'east' },
  { name: 'east-admin-2', home: 'east' },
] as const;
/** Whoever holds keys to Ove's record has a separate process. The others share one, which saves time. */
const KEY_HOLDERS = new Set(['ove', 'monitor', 'alice', 'bob', 'rita']);
const NOT_ACTIVE = ['sender-not-active', 'forbidden'];

/** Checks genesis, registration and approval, and that nobody can act before approval or after a refusal. */
export const peopleStep: DemoStep = {
  number: 1,
  title: 'The hospitals approve two patients, two doctors and a researcher, and turn Mallory away.',
  needs: [],
  async run(demo) {
    await assertGenesis(demo);
    // Limit concurrency: if all processes started at once on a busy machine, none would be ready before its
    // timeout.
    await mapConcurrently(
      [...Map.groupBy([...APPLICANTS, ...OTHERS], ({ name }) => (KEY_HOLDERS.has(name) ? name : 'others'))],
      ([name, people]) => demo.begin(name, people),
      availableParallelism(),
    );
    await Promise.all(
      APPLICANTS.map(async ({ name, home, role }) => {
        const profile = name === 'ove' ? OVE : undefined;
        const status = await demo.actor(name).call('register', { role, home: demo.nodeId(home), profile });
        assertEqual(status, 'pending', `${name} after registering`);
      }),
    );
    await waitForAgreement(demo);
    await assertNoAccessBeforeApproval(demo);
    await assertApplicantReadsNothing(demo);
    await Promise.all([
      approvePatients(demo),
      approveDoctor(demo, 'bob', 'east'),
      approveDoctor(demo, 'alice', 'north'),
    ]);
    await approve(demo.actor('east-admin-1'), demo.actor('rita'), 0);
    await assertRejectedHasNoAccess(demo);
    for (const name of ['ove', 'tom', 'alice', 'bob', 'rita']) {
      assertEqual(await demo.actor(name).call('ownStatus'), 'active', name);
    }
    await assertOutsideScope(
      demo.actor('tom').call('whoHasSeen', demo.actor('ove').person),
      'Ove’s audit log, by Tom',
    );
    return {
      evidence: [
        `All ${demo.plan.nodes.length} nodes are on chain ${demo.chainId.slice(0, 12)}.`,
        'Five of six applicants were approved. Each doctor needed two administrators.',
        'Acting before approval, approving twice and approving for another hospital were refused.',
        'While she waited, Mallory asked for Ove’s account, his audit log, a block and the chain. The node refused all four.',
        'Once turned away, she could neither sign in nor request access.',
        'Tom is approved, and still cannot read Ove’s audit log.',
      ],
    };
  },
};

async function assertGenesis(demo: DemoContext): Promise<void> {
  assertEqual(demo.genesis.institutions.length, demo.plan.nodes.length, 'institutions in the genesis');
  for (const node of demo.plan.nodes) {
    const answer = await fetchNodeStatus(node.apiUrl, 5_000);
    assertThat(answer.ok, `${node.name} answers`, answer.ok ? '' : answer.reason);
    assertEqual(answer.status.chainId, demo.chainId, `chain of ${node.name}`);
    assertEqual(answer.status.node, demo.nodeId(node.name), `id of ${node.name}`);
  }
}

async function assertNoAccessBeforeApproval(demo: DemoContext): Promise<void> {
  const [ove, alice, bob] = [demo.actor('ove'), demo.actor('alice'), demo.actor('bob')];
  const answer = await demo.actor('monitor').call('answerPatient', ove.person);
  const device = { ...answer, categories: [VITAL_SIGNS], months: [demo.month] };
  await assertRefused(ove.call('enrolDevice', device), NOT_ACTIVE, 'a device enrolled before approval');
  const request = { patient: ove.person, to: alice.person, message: 'now' };
  await assertRefused(bob.call('requestAccess', request), NOT_ACTIVE, 'a request before approval');
  const people = await demo.actor('north-admin-1').call('waiting', demo.nodeId('north'));
  const applied = APPLICANTS.filter(({ home }) => home === 'north').map(
    ({ name }) => demo.actor(name).person,
  );
  assertSameItems(people, applied, 'pending applications at north');
  const foreign = demo.actor('east-admin-1');
  await assertRefused(
    foreign.call('approve', ove.person),
    ['other-institution'],
    'approval by a foreign administrator',
  );
}

async function assertApplicantReadsNothing(demo: DemoContext): Promise<void> {
  const mallory = demo.actor('mallory');
  const { person } = demo.actor('ove');
  assertEqual(await mallory.call('ownStatus'), 'pending', 'mallory’s own status');
  await assertOutsideScope(mallory.call('statusOf', person), 'Ove’s account, by an applicant');
  await assertOutsideScope(mallory.call('whoHasSeen', person), 'Ove’s audit log, by an applicant');
  await assertOutsideScope(mallory.call('readBlock', 1), 'a block, by an applicant');
  await assertOutsideScope(mallory.call('readChain'), 'the chain, by an applicant');
  assertThat(
    await demo.actor('north-admin-1').call('readChain'),
    'an administrator reads the chain',
    'no block came',
  );
}

const assertOutsideScope = (call: Promise<unknown>, what: string): Promise<unknown> =>
  assertRefused(call, ['forbidden'], what);

async function approvePatients(demo: DemoContext): Promise<void> {
  for (const name of ['ove', 'tom']) {
    await approve(demo.actor('north-admin-1'), demo.actor(name), 0);
  }
}

async function approveDoctor(demo: DemoContext, name: string, home: string): Promise<void> {
  const [first, second, doctor] = [
    demo.actor(`${home}-admin-1`),
    demo.actor(`${home}-admin-2`),
    demo.actor(name),
  ];
  await approve(first, doctor, 1);
  assertEqual(await doctor.call('ownStatus'), 'pending', `${name} after one approval`);
  await assertRefused(
    first.call('approve', doctor.person),
    ['already-decided-by-sender'],
    'a second approval by the same administrator',
  );
  await approve(second, doctor, 0);
}

async function approve(administrator: Actor, person: Actor, remaining: number): Promise<void> {
  const needed = await administrator.call('approve', person.person);
  assertEqual(needed, remaining, `approvals that ${person.name} still needs`);
}

async function assertRejectedHasNoAccess(demo: DemoContext): Promise<void> {
  const [mallory, first, second] = [
    demo.actor('mallory'),
    demo.actor('north-admin-1'),
    demo.actor('north-admin-2'),
  ];
  const person = mallory.person;
  await first.call('refuse', { person, reason: 'not employed here' });
  assertEqual(await first.call('statusOf', person), 'refused', 'mallory');
  await assertRefused(mallory.call('ownStatus'), NOT_ACTIVE, 'reading the ledger as a refused applicant');
  const late = {
    patient: demo.actor('ove').person,
    to: demo.actor('alice').person,
    message: 'let me in',
  };
  await assertRefused(mallory.call('requestAccess', late), NOT_ACTIVE, 'a request by a refused applicant');
  await assertRefused(second.call('approve', person), ['wrong-status'], 'approval after a refusal');
}
