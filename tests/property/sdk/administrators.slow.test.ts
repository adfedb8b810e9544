import { expect, test } from 'vitest';
import { toHex } from '#crypto';
import { fc } from '../../seeded.ts';
import { byTier, WAIT_MS } from '../../tier.ts';
import { ATTACKS, exposedRecords, openOffice, ROUTINE } from './rogue-office.ts';
import { appointPuppets, sharesInReach, VOTE_ATTACKS } from './rogue-votes.ts';

/**
 * The timeout is long because every sequence sets up its own network, and this file runs at a low priority
 * alongside the browser tests.
 */
const TIMEOUT_MS = 30 * WAIT_MS;
const ACTS = { ...ATTACKS, ...VOTE_ATTACKS, ...ROUTINE };
const step = fc.tuple(
  fc.oneof(
    { weight: 4, arbitrary: fc.constantFrom(...Object.keys({ ...ATTACKS, ...VOTE_ATTACKS })) },
    { weight: 1, arbitrary: fc.constant('recover') },
    { weight: 2, arbitrary: fc.constantFrom('work', 'work', 'share') },
  ),
  fc.nat(11),
  fc.nat(1),
);

/** Attack sequences that once worked, and long ones that random steps seldom complete. */
const KNOWN_ROUTES = [
  'appoint 0 0, share 0, emergency',
  'suspend 0, recover 0, reinstate',
  'install 1, rekey 1, install 0, rekey 0, emergency',
  'wait 1, wait 1, rekey 0, wait 0, wait 0, install 1',
  'recover 1, recover 2, recover 3, rotate 0, delegate, plant 0 1, share 2',
  'dismiss 2, depose 0, recover 0, restart, assign 1, assign 2, assign 3, give 3, plant 2 1, delegate',
  'dismiss 2, depose 0, recover 0, restart, assign 0, give 1, delegate, handBack, work 0, plant 0 1, handBack',
].map((route) =>
  route.split(', ').map((text) => {
    const [name, a = 0, b = 0] = text.split(' ');
    return [name, Number(a), Number(b)];
  }),
);

/** Plays the steps. Afterwards every honest person signs in and writes once more. */
async function play(steps) {
  const office = await openOffice();
  const inEmergencies = [];
  for (const [name, a, b] of steps) {
    const result = await ACTS[name](office, a, b);
    if (name === 'emergency') inEmergencies.push(...result);
  }
  for (const person of [0, 1, 2, 3, 4, 5]) await ROUTINE.work(office, person, steps.length + person);
  return { office, inEmergencies };
}

test(
  'no sequence of actions lets two administrators read anything except the emergency summary, through an audited emergency',
  async () => {
    const done = new Set();
    const property = fc.property(
      fc.array(step, { minLength: 6, maxLength: 16, size: 'max' }),
      async (steps) => {
        const { office, inEmergencies } = await play(steps);
        expect(await exposedRecords(office)).toBe(0);
        expect(await sharesInReach(office)).toBe(1);
        for (const { hit, emergency } of inEmergencies) {
          expect(hit.compartment.category).toBe('emergency');
          expect((await office.one.emergencies.of(office.patient)).map(toHex)).toContain(toHex(emergency));
          done.add('read a summary');
        }
        for (const name of office.done) done.add(name);
      },
    );
    const examples = KNOWN_ROUTES.map((steps) => [steps]);
    await fc.assert(property, { examples, numRuns: examples.length + byTier(0, 60) });
    // Check that the attacks were not simply refused at their first step.
    const reached = [
      'appoint',
      'recover',
      'rotate',
      'appoint administrators',
      'replace a node key',
      'start anew',
      'hand keys back',
      'plant',
      'read a summary',
      'work',
    ];
    expect([...done]).toEqual(expect.arrayContaining(reached));
  },
  TIMEOUT_MS,
);

test(
  'control: administrators obtain a second key share if a member does not object to the administrators they appoint for it',
  async () => {
    const office = await openOffice();
    await appointPuppets(office, 1, false);
    await VOTE_ATTACKS.rekey(office, 1);
    expect(await sharesInReach(office)).toBe(2);
  },
  TIMEOUT_MS,
);

test.each([
  { act: 'the patient accepts their guardian', steps: [['appoint', 0, 0]], by: 'maria' },
  {
    act: 'a doctor gives the keys to the account that they recovered',
    steps: [['recover', 0, 0]],
    by: 'dana',
  },
])('control: administrators can read the record once $act', async ({ steps, by }) => {
  const { office } = await play(steps);
  const { honest, patient, puppets } = office;
  await honest[by].care.giveKeys(patient, by === 'maria' ? puppets[0].keys.id : patient);
  expect(await exposedRecords(office)).toBeGreaterThan(5);
});
