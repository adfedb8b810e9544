import { describe, expect, test } from 'vitest';
import type { Faults } from './faults.ts';
import { Random } from './random.ts';
import { runSchedule, type Outcome } from './schedule.ts';
import type { Byzantine, Settings, SimSet } from './settings.ts';
import { byTier } from '../../tier.ts';

const SEED = Number(process.env['SIM_SEED'] ?? process.env['PHR_SEED'] ?? 20_261_123);
const SCHEDULES = Number(process.env['SIM_SCHEDULES'] ?? byTier(120, 450));
/** The simulator must detect each injected bug within this many schedules. */
const PLANTED_SCHEDULES_MAX = 300;
const FOUR = [0, 1, 2, 3];
const FIVE = [...FOUR, 4];
const BUSY: Partial<Settings> = { commands: 14, healsAtMs: 14_000 };

const between = (seed: number, least: number, most: number): number =>
  new Random(Math.imul(seed, 0x85ebca6b) ^ 0x165667b1).between(least, most);

/**
 * Replica 4 has a key but no running node. Its signatures must count only at heights where its institution is
 * a member.
 */
const SCENARIOS: Readonly<Record<string, (seed: number) => readonly SimSet[]>> = {
  'that has left': (seed) => [
    { fromHeight: 1, members: FIVE },
    { fromHeight: between(seed, 2, 5), members: FOUR },
  ],
  'that has not joined yet': (seed) => [
    { fromHeight: 1, members: FOUR },
    { fromHeight: between(seed, 4, 6), members: FIVE },
  ],
  'that was a member for some heights': (seed) => [
    { fromHeight: 1, members: FOUR },
    { fromHeight: between(seed, 2, 4), members: [4, ...FOUR] },
    { fromHeight: between(seed, 5, 7), members: FOUR },
  ],
};

const run = (seed: number, sets: readonly SimSet[], faults: Faults = {}): Outcome =>
  runSchedule(seed, {
    faults,
    settings: { ...BUSY, n: 5, sets, byzantine: new Map([[4, 'outsider']]) },
  });

describe('validly signed votes and certificates from an outside institution', () => {
  test.each(Object.entries(SCENARIOS))('votes from an institution %s break no invariant', (_, scenario) => {
    let met = 0;
    let counted = 0;
    for (let seed = SEED; seed < SEED + SCHEDULES / 3; seed++) {
      const { violation, seen } = run(seed, scenario(seed));
      if (violation !== undefined)
        throw new Error(`${violation.message}; repeat with SIM_SEED=${seed}`, { cause: violation });
      if ((seen.get('vote of an outsider refused') ?? 0) > 0) met++;
      if ((seen.get('vote of a parrot counted') ?? 0) > 0) counted++;
    }
    process.stdout.write(`refused in ${met}, counted as a member in ${counted} schedules\n`);
    // A schedule proves nothing unless such votes reach a node both during and outside the institution's
    // membership.
    expect(met).toBeGreaterThan(SCHEDULES / 4);
    expect(counted).toBeGreaterThan(SCHEDULES / 6);
  });
});

/**
 * Only two of the four members are honest, so every quorum needs the outsider's vote. Blocks are committed
 * while the outsider's institution is a member, and nothing is decided otherwise.
 */
describe('a quorum that is one vote short', () => {
  const byzantine = new Map<number, Byzantine>([
    [3, 'silent'],
    [4, 'outsider'],
    [5, 'silent'],
  ]);
  const WITH = [0, 1, 3, 4];
  const WITHOUT = [0, 1, 3, 5];
  const lacking = (seed: number, sets: readonly SimSet[], faults: Faults = {}): Outcome =>
    runSchedule(seed, { faults, settings: { ...CALM, n: 6, sets, byzantine } });
  const CALM: Partial<Settings> = {
    ...BUSY,
    deadLinks: new Set(),
    partitions: false,
    crashAtEffect: 0,
    crashesAtRandom: 0,
    allRestart: false,
  };
  const SEEDS = [1, 2, 3, 4, 5, 6, 7, 8].map((k) => SEED + k);
  const LAST = 3;
  const leaves: readonly SimSet[] = [
    { fromHeight: 1, members: WITH },
    { fromHeight: LAST + 1, members: WITHOUT },
  ];
  const joins: readonly SimSet[] = [
    { fromHeight: 1, members: WITHOUT },
    { fromHeight: LAST + 1, members: WITH },
  ];

  test.each(SEEDS)('a member’s vote completes the quorum (seed %i)', (seed) => {
    const { violation, height, seen } = lacking(seed, [{ fromHeight: 1, members: WITH }]);
    expect(violation?.message).toBeUndefined();
    expect(height).toBeGreaterThan(LAST);
    expect(seen.get('vote of a parrot counted') ?? 0).toBeGreaterThan(0);
  });

  test.each(SEEDS)('a former member’s vote does not complete the quorum (seed %i)', (seed) => {
    const { violation, height, seen } = lacking(seed, leaves);
    expect(violation?.invariant).toBe('liveness');
    // Every height up to the leaving member's last one is decided with its vote, and no later height is
    // decided.
    expect(height).toBe(LAST);
    expect(seen.get('vote of an outsider refused') ?? 0).toBeGreaterThan(0);
  });

  test.each(SEEDS)('a future member’s vote does not complete the quorum (seed %i)', (seed) => {
    const { violation, height, seen } = lacking(seed, joins);
    expect(violation?.invariant).toBe('liveness');
    expect(height).toBe(0);
    expect(seen.get('vote of an outsider refused') ?? 0).toBeGreaterThan(0);
  });

  test.each([
    ['has left', leaves],
    ['has not joined yet', joins],
  ] as const)(
    'control: a node that skips the membership check accepts the vote of an institution that %s',
    (_, sets) => {
      const found = SEEDS.map(
        (seed) => lacking(seed, sets, { countsSigner: () => true }).violation?.invariant,
      );
      for (const invariant of found) expect(FORGED).toContain(invariant);
    },
  );
});

/** The invariants that a forged quorum can break, as the oracle sees it. */
const FORGED = ['certificate', 'agreement', 'unjustified', 'evidence', 'two-values', 'lock-lost', 'linkage'];

const fromHeights = (signer: number, sets: readonly SimSet[]): number[] =>
  sets.filter(({ members }) => members.includes(signer)).map(({ fromHeight }) => fromHeight);

const PLANTED: readonly { name: string; scenario: string; faults: Faults }[] = [
  {
    name: 'any valid signature counts',
    scenario: 'that was a member for some heights',
    faults: { countsSigner: () => true },
  },
  {
    name: 'former members count forever',
    scenario: 'that has left',
    faults: {
      countsSigner: (signer, height, sets) => fromHeights(signer, sets).some((from) => from <= height),
    },
  },
  {
    name: 'future members count already',
    scenario: 'that has not joined yet',
    faults: {
      countsSigner: (signer, height, sets) => fromHeights(signer, sets).some((from) => from > height),
    },
  },
];

describe('the simulator detects each injected bug in the membership check', () => {
  test.each(PLANTED)('$name', ({ scenario, faults }) => {
    let found: string | undefined;
    let schedules = 0;
    while (found === undefined && schedules < PLANTED_SCHEDULES_MAX) {
      const seed = schedules++;
      found = run(seed, SCENARIOS[scenario]?.(seed) ?? [], faults).violation?.invariant;
    }
    process.stdout.write(`found by ${found ?? 'nothing'} after ${schedules} schedules\n`);
    expect(FORGED).toContain(found);
  });
});
