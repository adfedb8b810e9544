/** A schedule is plain data, so that it can be printed, shrunk and stored. Nodes are numbered from 0. */
import { DAY_MS, HOUR_MS } from '#base';
import type { Files, Trigger } from './platform/disk.ts';
import type { Survival } from './platform/unsynced.ts';
import { Random } from './random.ts';

/** The power fails after the disk has counted `count` triggers. */
export interface PowerCut {
  readonly trigger: Trigger;
  readonly count: number;
  readonly survives: Survival;
}

export interface CommandCut extends PowerCut {
  /** How long the services run after the boot, before the operator is back. By default they stay stopped. */
  readonly unattendedMs?: number;
}

export interface StartCut extends PowerCut {
  /** The number of starts in a row that it hits, every second one a count later; one by default. */
  readonly starts?: number;
}

interface FailedCall {
  readonly count: number;
  readonly files?: Files;
}

export type DamagedPart = (typeof DAMAGED_PARTS)[number];
const DAMAGED_PARTS = [
  'chain',
  'database',
  'wal',
  'state',
  'packs',
  'index',
  'accounts',
  'journal',
  'backup',
] as const;

interface Damage {
  readonly part: DamagedPart;
  /** Seeds the choice of a file and a place in it. */
  readonly choice: number;
  /** Narrows that place to a table of the ledger's database, or to its `overflow` pages. */
  readonly table?: string;
  /** Overrides that place. */
  readonly offset?: number;
  /** Whether the operator learns of it from the system, before the node reports it. */
  readonly isNoticed?: boolean;
  /** Whether it happens after a clean stop, when a database has no log that could hide it. */
  readonly isStopped?: boolean;
  readonly atStart?: StartCut;
}

/** The settings of each kind of fault or event. faults.ts says what they do. */
export interface FaultSettings {
  power: PowerCut & { readonly atStart?: StartCut };
  'power-at-proposal': object;
  kill: { readonly count: number };
  /** With `afterBlocks`, the node is stopped in the middle of saves and erasures. */
  stop: { readonly afterBlocks?: number };
  pause: object;
  partition: { readonly way: 'both' | 'in' | 'out' };
  line: object;
  reset: object;
  'late-copy': { readonly bytes: number };
  delay: { readonly byMs: number };
  /** With `stepsEveryMs`, two time services keep setting the clock to and fro. */
  clock: { readonly byMs: number; readonly stepsEveryMs?: number };
  'slow-disk': { readonly syncMs: number };
  'full-disk': object;
  'low-disk': object;
  'short-writes': { readonly count: number };
  'failed-write': FailedCall;
  'failed-sync': FailedCall;
  'failed-read': FailedCall;
  'lossy-sync': FailedCall;
  'flipped-bit': Damage;
  'bad-sector': Damage;
  'zeroed-sector': Damage;
  'rotten-records': { readonly count: number };
  'cut-file': Damage;
  'lost-file': Damage;
  'lost-disk': {
    readonly part: '' | 'blocks' | 'ledger' | 'journal' | 'accounts';
    readonly atStart?: StartCut;
  };
  rollback: object;
  restore: object;
  'stale-restores': object;
  disaster: object;
  days: { readonly days: number; readonly isSwitchedOff: boolean };
  join: object;
  leave: object;
  rules: object;
}

export type FaultKind = keyof FaultSettings;

export type Fault<Kind extends FaultKind = FaultKind> = {
  [One in Kind]: FaultSettings[One] & {
    readonly kind: One;
    readonly atMs: number;
    /** Null if the fault lasts until the other nodes have saved again, because its end could hide a stall. */
    readonly forMs: number | null;
    readonly nodes: readonly number[];
  };
}[Kind];

export interface Schedule {
  readonly seed: number;
  readonly founders: number;
  /** The average pause between a patient's acts. */
  readonly pauseMs: number;
  /**
   * Makes the faults take turns, because a later one can hide a stall or excuse a loss. A `calm` fault waits for a save
   * after the last. A `stepwise` one waits for a full recovery, and comes `atMs` after a new consultation.
   */
  readonly pace?: 'calm' | 'stepwise';
  /** The nodes whose operators run the backup service. */
  readonly backups?: readonly number[];
  /** The power cuts during the operators' commands, in turn; null lets a command finish. */
  readonly commandCuts?: readonly (CommandCut | null)[];
  /** Whether each repair and restore meets those cuts from the first one on. */
  readonly repeatsCuts?: boolean;
  readonly faults: readonly Fault[];
}

/** Faults that lose nothing that was synced. They may hit any number of nodes. */
const OUTAGES = [
  'power',
  'kill',
  'stop',
  'pause',
  'partition',
  'line',
  'reset',
  'late-copy',
  'delay',
  'clock',
  'slow-disk',
  'full-disk',
  'low-disk',
  'short-writes',
  'failed-write',
  'failed-sync',
] as const;

const SECTOR_FAULTS = ['flipped-bit', 'bad-sector', 'zeroed-sector'] as const;
const FILE_FAULTS = [...SECTOR_FAULTS, 'cut-file', 'lost-file'] as const;
export type FileFault = (typeof FILE_FAULTS)[number];

/** The tables with notes and refusals, and those with the chain and its state. */
const OWN_TABLES = ['private', 'private', 'recent'] as const;
const CHAIN_TABLES = ['state', 'base', 'blocks', 'changes', 'positions'] as const;

/** Faults that destroy data. A network of four tolerates them at one node, the schedule's victim. */
const LOSSES = ['failed-read', 'lossy-sync', ...FILE_FAULTS, 'lost-disk', 'rollback'] as const;

const LASTING = ['power', 'power', 'power', 'partition', 'pause', 'clock', 'slow-disk'] as const;

const afterRename = (count: number): PowerCut => ({ trigger: 'rename', count, survives: 'sizes' });

class Drawing {
  readonly random: Random;
  readonly founders: number;
  readonly victim: number;

  constructor(random: Random, founders: number) {
    this.random = random;
    this.founders = founders;
    this.victim = random.between(0, Math.min(founders, 4) - 1);
  }

  nodes(count: number): number[] {
    return this.random.shuffled([...Array(this.founders).keys()]).slice(0, count);
  }

  someNodes(): number[] {
    return this.nodes(this.random.pick([1, 1, 1, 2, this.founders, this.founders]));
  }

  cut(triggers: readonly Trigger[], operationsMax: number): PowerCut {
    const { random } = this;
    const trigger = random.pick(triggers);
    const count = random.between(
      1,
      trigger === 'operation' || trigger === 'backup' ? operationsMax : trigger === 'rename' ? 6 : 3,
    );
    return { trigger, count, survives: random.pick(['none', 'prefix', 'sectors', 'sizes']) };
  }

  cutAtStart(probability: number, operationsMax: number): { atStart?: StartCut } {
    const triggers = ['operation', 'operation', 'rename'] as const;
    if (!this.random.chance(probability)) return {};
    return {
      atStart: this.random.chance(0.4) ? { ...afterRename(1), starts: 7 } : this.cut(triggers, operationsMax),
    };
  }

  /** Most calls are on the journal and the chain, so half of the faults wait for other files. */
  failedCall(countMax: number): FailedCall {
    const { random } = this;
    if (random.chance(0.5)) return { count: random.logUniform(1, countMax) };
    return {
      count: random.between(1, 3),
      files: random.pick(['state', 'database', 'accounts', 'blocks', 'backup']),
    };
  }

  damage(): Damage & { nodes: number[] } {
    const { random } = this;
    return {
      nodes: [this.victim],
      part: random.pick([...DAMAGED_PARTS, 'chain', 'database', 'packs']),
      choice: random.uint32(),
      ...(random.chance(0.6) && { table: random.pick([...OWN_TABLES, ...CHAIN_TABLES]) }),
      ...(random.chance(0.15) && { offset: 0 }),
      isNoticed: random.chance(0.5),
      isStopped: random.chance(0.5),
      ...this.cutAtStart(0.5, 100),
    };
  }

  fault(kind: FaultKind, atMs: number): Fault {
    return { kind, atMs, forMs: this.random.logUniform(1_000, 50_000), ...DRAWS[kind](this) } as Fault;
  }

  /** Overlapping faults of only a few kinds, so that these meet often. */
  faults(kinds: readonly FaultKind[], count: number): Fault[] {
    const chosen = this.random.shuffled(kinds).slice(0, this.random.between(2, 4));
    if (kinds.includes('power') && this.random.chance(0.4)) chosen.push('power');
    let atMs = 2_000;
    return Array.from({ length: count }, () =>
      this.fault(this.random.pick(chosen), (atMs += this.random.logUniform(300, 20_000))),
    );
  }

  /**
   * Two faults that chance seldom aims well enough. The cut comes before the others, and the damage after them, so
   * that no repair or restore hides it.
   */
  aimedFaults(others: readonly Fault[]): Fault[] {
    const endMs = Math.max(...others.map(({ atMs, forMs }) => atMs + (forMs ?? 0)));
    return [
      { ...this.fault('power-at-proposal', this.random.between(500, 2_000)), forMs: 500 },
      this.fault('rotten-records', endMs + 5_000),
    ].filter(() => this.random.chance(0.7));
  }

  lastingFault(atMs: number): Fault {
    return { ...this.fault(this.random.pick(LASTING), atMs), forMs: null, nodes: [this.victim] };
  }

  /** Cuts after ever later renames, which visit the states between them whether a command resumes or begins again. */
  sweep(): CommandCut[] {
    const { random } = this;
    return [1, 1, 2, 2, 3, 3, 4, 5, 6].map((count) => ({
      ...afterRename(count),
      ...(random.chance(0.2) && { unattendedMs: random.logUniform(2_000, 10_000) }),
    }));
  }

  commandCuts(): (CommandCut | null)[] {
    const { random } = this;
    const draw = (): CommandCut => ({
      ...this.cut(['operation', 'rename', 'rename'], 200),
      ...(random.chance(0.4) && { unattendedMs: random.logUniform(2_000, 20_000) }),
    });
    if (random.chance(0.4)) return this.sweep();
    return Array.from({ length: 6 }, () => (random.chance(0.5) ? draw() : null));
  }
}

const DRAWS: { [Kind in FaultKind]: (drawing: Drawing) => FaultSettings[Kind] & { nodes: number[] } } = {
  power: (d) => ({
    nodes: d.someNodes(),
    ...d.cut(['operation', 'operation', 'vote', 'vote', 'rename', 'append', 'tombstone'], 60),
    ...d.cutAtStart(0.3, 150),
  }),
  'power-at-proposal': (d) => ({ nodes: d.nodes(d.founders) }),
  kill: (d) => ({ nodes: d.someNodes(), count: d.random.logUniform(1, 60) }),
  stop: (d) => ({
    nodes: d.someNodes(),
    ...(d.random.chance(0.7) && { afterBlocks: d.random.pick([1, 1, 2]) }),
  }),
  pause: (d) => ({ nodes: d.nodes(1) }),
  partition: (d) => ({
    nodes: d.nodes(d.random.between(1, d.founders >> 1)),
    way: d.random.pick(['both', 'both', 'in', 'out']),
  }),
  line: (d) => ({ nodes: d.nodes(2) }),
  reset: (d) => ({ nodes: d.someNodes() }),
  'late-copy': (d) => ({ nodes: d.nodes(2), bytes: d.random.pick([400, 400, 2_500_000]) }),
  delay: (d) => ({ nodes: d.nodes(1), byMs: d.random.logUniform(50, 4_000) }),
  clock: (d) => {
    const [min, max] = d.random.pick([
      [400, 29_000],
      [31_000, DAY_MS],
      [DAY_MS, 4_000 * DAY_MS],
      [700 * DAY_MS, 4_000 * DAY_MS],
    ]);
    return {
      nodes: d.nodes(1),
      byMs: d.random.pick([-1, 1]) * d.random.logUniform(min, max),
      ...(d.random.chance(0.3) && { stepsEveryMs: d.random.logUniform(20, 2_000) }),
    };
  },
  'slow-disk': (d) => ({ nodes: d.someNodes(), syncMs: d.random.logUniform(20, 3_000) }),
  'full-disk': (d) => ({ nodes: d.someNodes() }),
  'low-disk': (d) => ({ nodes: d.someNodes() }),
  'short-writes': (d) => ({ nodes: d.someNodes(), count: d.random.logUniform(1, 300) }),
  'failed-write': (d) => ({ nodes: d.someNodes(), ...d.failedCall(100) }),
  'failed-sync': (d) => ({ nodes: d.someNodes(), ...d.failedCall(20) }),
  'failed-read': (d) => ({ nodes: [d.victim], ...d.failedCall(100) }),
  'lossy-sync': (d) => ({ nodes: [d.victim], ...d.failedCall(20) }),
  'flipped-bit': (d) => d.damage(),
  'bad-sector': (d) => d.damage(),
  'zeroed-sector': (d) => d.damage(),
  'rotten-records': (d) => ({ nodes: [d.victim], count: d.random.between(2, 6) }),
  'cut-file': (d) => d.damage(),
  'lost-file': (d) => d.damage(),
  'lost-disk': (d) => ({
    nodes: [d.victim],
    part: d.random.pick(['', '', 'blocks', 'ledger', 'journal', 'accounts']),
    ...d.cutAtStart(0.5, 500),
  }),
  rollback: (d) => ({ nodes: [d.victim] }),
  restore: (d) => ({ nodes: [d.victim] }),
  'stale-restores': (d) => ({ nodes: d.nodes(d.founders - 1) }),
  disaster: (d) => ({ nodes: d.nodes(d.random.between(d.founders < 4 ? 1 : 2, d.founders)) }),
  days: (d) => ({ nodes: [], days: d.random.logUniform(1, 40), isSwitchedOff: d.random.chance(0.5) }),
  join: () => ({ nodes: [] }),
  leave: (d) => ({ nodes: [d.founders - 1] }),
  rules: () => ({ nodes: [] }),
};

type Draw = (random: Random) => Omit<Schedule, 'seed' | 'pauseMs'> & { pauseMs?: number };

/** The families of schedules. Each stays within what the manual promises to survive. */
const PROFILES = {
  /** Any faults, and usually one node that stays faulty. */
  mixed: (random) => {
    const d = new Drawing(random, 4);
    const faults = d.faults([...OUTAGES, ...LOSSES], random.between(5, 11));
    if (random.chance(0.7))
      faults.push(d.lastingFault(random.pick(faults).atMs + random.logUniform(1, 20_000)));
    return { founders: 4, commandCuts: d.commandCuts(), faults: [...faults, ...d.aimedFaults(faults)] };
  },
  /** One node keeps losing data, and its operator repairs and restores it. */
  operator: (random) => {
    const d = new Drawing(random, 4);
    const losses = d.faults([...LOSSES, 'lost-disk', 'restore'], random.between(1, 3));
    // A node mends most losses by itself, so the last one is such that its operator acts.
    const last = d.fault(random.pick(['restore', ...FILE_FAULTS]), losses.at(-1)!.atMs);
    losses.push('isNoticed' in last ? { ...last, isNoticed: true } : last);
    const faults = [
      ...losses.map((fault, i) => ({ ...fault, atMs: fault.atMs + 15_000 * (i + 1) })),
      ...d.faults([...OUTAGES, 'days'], random.between(1, 4)).map((fault) => delayed(fault, random)),
    ];
    const cut = { ...d.fault('power', random.between(5_000, 40_000)), ...d.cut(['backup'], 80) };
    if (random.chance(0.5)) faults.push({ ...cut, nodes: [d.victim] } as Fault);
    const pauseMs = random.pick([5_000, 8_000, 12_000]);
    const commandCuts = d.commandCuts();
    return {
      founders: 4,
      pauseMs,
      backups: [d.victim],
      commandCuts,
      faults: [...faults, ...d.aimedFaults(faults)],
    };
  },
  /** The files that hold a node's own data are damaged one after another, and the power fails during the repairs. */
  repairs: (random) => {
    const d = new Drawing(random, 4);
    const hasBackup = random.chance(0.5);
    // Most damage is partial, because a database that is lost whole leaves a repair nothing to keep.
    const damage = (part: DamagedPart, kinds: readonly FileFault[], place: Partial<Damage> = {}) => ({
      kind: random.pick(kinds),
      atMs: random.logUniform(1, 4_000),
      nodes: [d.victim],
      part,
      choice: random.uint32(),
      isNoticed: random.chance(0.85),
      isStopped: random.chance(0.8),
      ...d.cutAtStart(0.5, 100),
      ...place,
    });
    // A node that starts empty takes a snapshot, so its state is in the database and not in its chain file.
    const afterSnapshot = [
      { kind: 'lost-disk', atMs: 0, nodes: [d.victim], part: 'ledger' },
      damage('database', SECTOR_FAULTS, { table: random.pick(['state', 'state', ...CHAIN_TABLES]) }),
    ];
    const others = random.shuffled([
      damage('chain', FILE_FAULTS, random.chance(0.4) ? { offset: 0 } : {}),
      damage('database', SECTOR_FAULTS, { table: random.pick(OWN_TABLES) }),
      damage('database', ['cut-file'], random.chance(0.3) ? { table: 'overflow' } : {}),
      damage('accounts', [...SECTOR_FAULTS, 'cut-file']),
      hasBackup ? d.fault(random.pick(['restore', 'restore', 'lost-disk']), 0) : damage('chain', FILE_FAULTS),
    ]);
    const faults = [...(!hasBackup && random.chance(0.6) ? afterSnapshot : []), ...others].slice(
      0,
      6,
    ) as Fault[];
    return {
      founders: 4,
      pace: 'stepwise',
      pauseMs: 40_000,
      backups: hasBackup ? [d.victim] : [],
      commandCuts: random.chance(0.7) ? d.sweep() : [],
      repeatsCuts: true,
      faults: faults.map((fault) => ({ ...fault, forMs: 1_000 })),
    };
  },
  /** One clock after another is wrong, and is corrected while the nodes are waiting to try something again. */
  clocks: (random) => {
    const d = new Drawing(random, 4);
    const faults = d.nodes(4).flatMap((node, i) => {
      const atMs = 8_000 + 14_000 * i;
      const other = d.fault(
        random.pick(['full-disk', 'low-disk', 'line', 'stop', 'power']),
        atMs - random.between(0, 4_000),
      );
      const wrongYear = random.chance(0.5) && { byMs: random.between(1, 10) * 365 * DAY_MS };
      const nodes = [(node + random.between(1, 3)) % 4, ...(other.kind === 'line' ? [node] : [])];
      return [
        { ...other, nodes, forMs: random.between(2_000, 8_000) },
        { ...d.fault('clock', atMs), ...wrongYear, nodes: [node], forMs: random.between(6_000, 13_000) },
      ];
    });
    return { founders: 4, faults };
  },
  /**
   * A node loses its records, and clocks are set to and fro while they are copied back over a slow line. Then it has no
   * room for new ones, and its clock is corrected while it waits to try again.
   */
  copies: (random) => {
    const d = new Drawing(random, 4);
    const nodes = [d.victim];
    const faults = random.shuffled([nodes, random.pick([nodes, d.nodes(1)])]).flatMap((withClock, i) => {
      const atMs = 12_000 + 18_000 * i;
      const clock = {
        byMs: random.pick([-1, 1]) * random.logUniform(HOUR_MS, 20 * DAY_MS),
        stepsEveryMs: random.logUniform(20, 400),
      };
      return [
        { kind: 'lost-disk', atMs, forMs: 1_000, nodes, part: 'blocks' },
        { kind: 'delay', atMs, forMs: 10_000, nodes, byMs: random.logUniform(20, 300) },
        d.fault('reset', atMs + random.between(2_000, 8_000)),
        { kind: 'clock', atMs, forMs: 14_000, nodes: withClock, ...clock },
      ];
    });
    const retries = [
      { kind: 'low-disk', atMs: 48_000, forMs: 15_000, nodes },
      { kind: 'clock', atMs: 48_000, forMs: 14_000, nodes, byMs: random.logUniform(HOUR_MS, 4_000 * DAY_MS) },
    ];
    return { founders: 4, pauseMs: 6_000, faults: [...faults, ...retries] as Fault[] };
  },
  /** The nodes are restarted in turn or together, as for an upgrade, in the middle of saves and erasures. */
  rolling: (random) => {
    const d = new Drawing(random, 4);
    const faults = Array.from({ length: 6 }, (_, i) => ({
      ...d.fault('stop', 5_000 + 6_000 * i),
      afterBlocks: random.pick([1, 1, 1, 2]),
      nodes: random.chance(0.5) ? [i % 4] : d.nodes(4),
      forMs: 100,
    }));
    return { founders: 4, pauseMs: 20_000, faults };
  },
  /** Single calls fail in each kind of file, at every node. */
  'io-errors': (random) => {
    const d = new Drawing(random, 4);
    const faults = (['failed-write', 'failed-sync'] as const).flatMap((kind) =>
      random.shuffled(['state', 'database', 'accounts', 'blocks'] as const).map((files, i) => ({
        ...d.fault(kind, 2_000 + 7_000 * i),
        nodes: d.nodes(random.between(2, 4)),
        count: random.between(1, 2),
        files,
        forMs: 6_900,
      })),
    );
    return { founders: 4, pauseMs: 2_000, faults: faults as Fault[] };
  },
  /** A node is restored or repaired and then restarted while it is cut off, and later loses its accounts. */
  isolated: (random) => {
    const d = new Drawing(random, 4);
    const nodes = [d.victim];
    const fromMs = random.between(8_000, 20_000);
    const forMs = random.between(15_000, 25_000);
    const loss = d.fault(random.pick(['restore', 'flipped-bit', 'bad-sector', 'cut-file']), fromMs + 1_000);
    const restart = { ...d.fault(random.pick(['stop', 'kill', 'power']), fromMs + forMs - 4_000), nodes };
    const faults = [
      { kind: 'partition', atMs: fromMs, forMs, nodes, way: 'both' },
      { ...loss, part: 'accounts', isNoticed: true },
      { ...restart, forMs: 1_000, trigger: 'operation', count: 1, afterBlocks: undefined },
      { kind: 'lost-disk', atMs: fromMs + forMs + 35_000, forMs: 1_000, nodes, part: 'accounts' },
    ];
    return {
      founders: 4,
      pauseMs: 20_000,
      backups: nodes,
      commandCuts: d.commandCuts().slice(0, 1),
      faults: faults as Fault[],
    };
  },
  /** More disks are lost than the network can spare, also in pilots. */
  disaster: (random) => {
    const d = new Drawing(random, random.pick([2, 3, 4, 4, 4]));
    const disaster = d.fault('disaster', random.between(15_000, 45_000));
    const faults = [...d.faults(OUTAGES, random.between(0, 3)).map((one) => delayed(one, random)), disaster];
    const backups = disaster.nodes.slice(0, random.between(1, 2));
    return { founders: d.founders, backups, commandCuts: d.commandCuts(), faults };
  },
  /** All members but one restore old backups, so the last copies of some records are in the data that they set aside. */
  'last-copies': (random) => {
    const d = new Drawing(random, 4);
    const restores = d.fault('stale-restores', random.between(2_000, 8_000));
    const outages = d.faults(['stop', 'power', 'line', 'delay'], random.between(0, 2));
    const faults = [restores, ...outages.map((one) => ({ ...one, atMs: one.atMs + 14_000 }))];
    return { founders: 4, pauseMs: 20_000, backups: restores.nodes, commandCuts: d.commandCuts(), faults };
  },
  /** A member joins or leaves, or the members vote on the rules, also in pilots. */
  members: (random) => {
    const [founders, kind] = random.pick([
      [2, 'join'],
      [3, 'join'],
      [4, 'join'],
      [5, 'leave'],
      [2, 'rules'],
      [4, 'rules'],
    ]);
    const d = new Drawing(random, founders);
    const faults = d.faults([...OUTAGES, 'days'], random.between(2, 6));
    return { founders, faults: [...faults, d.fault(kind, random.between(2_000, 15_000))] };
  },
  /** The power fails everywhere between two votes, again and again. */
  calm: (random) => {
    const d = new Drawing(random, 4);
    const faults = Array.from({ length: 5 }, () => ({
      ...d.fault('power', 0),
      ...d.cut(['vote'], 0),
      nodes: d.nodes(4),
      forMs: random.between(12_000, 40_000),
    }));
    return { founders: 4, pace: 'calm', faults: faults as Fault[] };
  },
  /** Short power cuts under steady writing, to reach many points in the stores. */
  storm: (random) => {
    const d = new Drawing(random, 4);
    const faults = Array.from({ length: 10 }, (_, i) => ({
      ...d.fault('power', 4_000 * (i + 1)),
      ...d.cut(['operation'], 120),
      nodes: i % 5 === 4 ? d.nodes(4) : [i % 4],
      forMs: 100,
    }));
    return { founders: 4, pauseMs: 700, faults: faults as Fault[] };
  },
} satisfies Record<string, Draw>;

const delayed = (fault: Fault, random: Random): Fault => ({
  ...fault,
  atMs: fault.atMs + random.between(0, 45_000),
});

export type Profile = keyof typeof PROFILES;
export const PROFILE_NAMES = Object.keys(PROFILES) as Profile[];

const WEIGHTS: Record<Profile, number> = {
  mixed: 5,
  operator: 6,
  repairs: 5,
  clocks: 1,
  copies: 1,
  rolling: 1,
  'io-errors': 1,
  isolated: 1,
  disaster: 3,
  'last-copies': 1,
  members: 2,
  calm: 1,
  storm: 1,
};

export function profileOf(seed: number): Profile {
  const lots = PROFILE_NAMES.flatMap((name) => Array<Profile>(WEIGHTS[name]).fill(name));
  return new Random(`profile ${seed}`).pick(lots);
}

export function drawSchedule(seed: number): Schedule {
  const random = new Random(`schedule ${seed}`);
  return { seed, pauseMs: random.pick([2_000, 5_000, 8_000]), ...PROFILES[profileOf(seed)](random) };
}
