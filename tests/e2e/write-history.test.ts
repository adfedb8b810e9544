import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { decodeRecordHeader, recordIdOf, sha256, utf8, type CID, type PersonKeys } from '#crypto';
import { ClientError, isLedgerRefusal, type PhrClient } from '#client/sdk';
import { FourNodes, LONG_RETRY, NODE_NAMES, pollUntilDefined, type NodeName } from './support/four-nodes.ts';
import { HistoryChecker } from './support/history-checker.ts';
import { damageBlock, holdsBlock } from '../support/packs.ts';

const PATIENTS = ['maria', 'omar'];
const PAUSE_MS = 1_500;
/**
 * Records are sent in batches, as a device sends them. Some turns also include a document, or a record that
 * is erased later.
 */
const TOGETHER = 5;
const LARGE_EACH = 7;
const ERASED_EACH = 5;
const PATIENCE_MS = 180_000;
const TEST_MS = 600_000;

const history = new HistoryChecker();
let nodes: FourNodes;
let isOver = false;
/** The last error that caused a retry. */
let trouble = '';

const dataOf = (name: NodeName): string => join(nodes.directoryOf(name), 'data');

/** A patient who uses whichever node is available. */
class Patient {
  readonly name: string;
  readonly keys: PersonKeys;
  readonly #clients = new Map<NodeName, PhrClient>();
  #turn = 0;

  constructor(name: string) {
    this.name = name;
    this.keys = nodes.person(name);
  }

  at(node: NodeName): PhrClient {
    const client = this.#clients.get(node) ?? nodes.client(this.keys, node);
    this.#clients.set(node, client);
    return client;
  }

  async live(): Promise<void> {
    while (!isOver) {
      await this.#write();
      await delay(PAUSE_MS);
    }
  }

  /** Tries one node after another until the records are acknowledged. */
  async #write(): Promise<void> {
    const turn = this.#turn++;
    const names = Array.from({ length: TOGETHER }, (_, i) => `${this.name}-${turn}-${i}`);
    const records = names.map((name, i) => ({
      resource: history.begin(name, i === 0 && turn % LARGE_EACH === 0 ? 200_000 : 400),
      category: 'vital-signs',
      month: '2026-11',
      keywords: [],
      nonce: sha256(utf8(name)),
    }));
    const ids = records.map(({ nonce }) => recordIdOf(this.keys.id, this.keys.id, nonce));
    await this.#persist(turn, async (client) => {
      const [known] = await client.records.anchored(ids);
      const [one = known] = known ? [] : await client.records.upload({ patient: this.keys.id, records });
      for (const name of names) history.written(name, one?.height ?? 0);
    });
    const [erased] = names;
    if (turn % ERASED_EACH !== 1 || erased === undefined) return;
    history.erasing(erased);
    await this.#persist(turn, async (client) => {
      const { height } = await client.erasure.erase(this.keys.id, ids.slice(0, 1)).catch((error: unknown) => {
        // An earlier attempt succeeded, at an unknown height.
        if (isLedgerRefusal(error, 'record-erased')) return { height: Number.MAX_SAFE_INTEGER };
        throw error;
      });
      history.erased(erased, height);
    });
  }

  async #persist(first: number, send: (client: PhrClient) => Promise<void>): Promise<void> {
    for (let i = first; ; i += 1) {
      try {
        return await send(this.at(NODE_NAMES[i % NODE_NAMES.length] ?? 'north'));
      } catch (error) {
        if (isOver) return;
        trouble = error instanceof Error ? error.message : '';
        await delay(PAUSE_MS);
      }
    }
  }

  /** Reads all of this person's records from one node. */
  async read(node: NodeName): Promise<string[]> {
    const client = this.at(node);
    const selection = { patient: this.keys.id, categories: ['vital-signs'], keywords: '*' };
    try {
      const { hits, height, complete } = await client.records.search({ ...selection, limit: 10_000 });
      const contents = (await client.records.openAll(hits)).map(({ resource }) => resource);
      const faults = history.problems(`${this.name}-`, { height, contents });
      return complete ? faults : [...faults, 'the search left something out'];
    } catch (error) {
      return [
        `not everything opens: ${error instanceof ClientError ? (error.api?.code ?? error.code) : String(error)}`,
      ];
    }
  }
}

/** A record's blocks: its header and those that the header links to. */
async function blocksOf(client: PhrClient, header: CID): Promise<CID[]> {
  return [header, decodeRecordHeader(await client.get(header)).bodyCid];
}

const storeOf = (name: NodeName): string => join(dataOf(name), 'blocks');

/** Waits until every node reports full replication, as an operator would between disk failures. */
async function repaired(): Promise<void> {
  const heights = NODE_NAMES.map((name) => nodes.status(name)?.height ?? 0);
  for (const name of NODE_NAMES) {
    await pollUntilDefined(
      () => {
        const status = nodes.status(name);
        const copies = status?.copies;
        const isWhole = copies !== undefined && copies.short + (copies.attachments ?? 0) === 0;
        const isThere = status?.condition === 'working' && status.height >= Math.max(...heights);
        return (isWhole && isThere && status.reachable === NODE_NAMES.length) || undefined;
      },
      `${name} says that all copies are there`,
      PATIENCE_MS,
    );
  }
}

/** The faults that can hit one node while the others keep running. */
const FAULTS = {
  async disk(name: NodeName) {
    await nodes.stop(name);
    rmSync(dataOf(name), { recursive: true });
    await nodes.start(name);
  },
  async kill(name: NodeName) {
    await nodes.kill(name, () => progress(20));
    await progress(10);
    await nodes.start(name);
  },
} satisfies Record<string, (name: NodeName) => Promise<void>>;
type Fault = keyof typeof FAULTS;

async function progress(records: number): Promise<void> {
  const before = history.acknowledged;
  const hasGone = (): true | undefined => history.acknowledged >= before + records || undefined;
  await pollUntilDefined(hasGone, 'people go on writing', PATIENCE_MS).catch((cause: unknown) => {
    throw new Error(`nobody writes: ${trouble}`, { cause });
  });
}

/**
 * Three disk losses in sequence, each after the copies are restored, and one node killed while it is busy.
 */
const SCHEDULE: readonly [Fault, NodeName][] = [
  ['disk', 'west'],
  ['kill', 'south'],
  ['disk', 'east'],
  ['disk', 'north'],
];

describe('write durability', () => {
  let patients: Patient[];
  let failed = true;

  beforeAll(async () => {
    nodes = await FourNodes.open('history', 22_300);
    for (const name of PATIENTS) await nodes.admit(name, 'patient', 'north');
    patients = PATIENTS.map((name) => new Patient(name));
  });
  afterAll(async () => {
    isOver = true;
    await nodes.close(failed);
  });

  const check = async (after: string): Promise<void> => {
    for (const patient of patients)
      for (const node of NODE_NAMES)
        expect([after, node, await patient.read(node)]).toEqual([after, node, []]);
  };

  it(
    'every node has every write after several disks are lost in turn and a busy node is killed',
    async () => {
      const lives = patients.map((patient) => patient.live());
      await progress(20);
      for (const [turn, [fault, name]] of SCHEDULE.entries()) {
        await FAULTS[fault](name);
        await repaired();
        await check(`turn ${turn}: ${fault} of ${name}`);
      }
      isOver = true;
      await Promise.all(lives);
      await repaired();
      await check('all of it');
      const heads = NODE_NAMES.map((name) => nodes.status(name)?.stateRoot);
      expect(new Set(heads).size).toBe(1);
      expect(history.acknowledged).toBeGreaterThan(60);
      failed = false;
    },
    TEST_MS,
  );

  /** Writes some records separately from the main workload, and reports which disks hold their blocks. */
  const written = async (patient: Patient): Promise<{ blocks: CID[]; disks: () => NodeName[] }[]> => {
    const client = patient.at('north');
    const records = Array.from({ length: 8 }, (_, i) => {
      const name = `${patient.name}-apart-${i}`;
      return { resource: history.begin(name, 400), category: 'vital-signs', month: '2026-11', keywords: [] };
    });
    const anchored = await client.records.upload({ patient: client.keys.id, records }, LONG_RETRY);
    return await Promise.all(
      anchored.map(async ({ header, height }, i) => {
        history.written(`${patient.name}-apart-${i}`, height);
        const blocks = await blocksOf(client, header);
        const disks = (): NodeName[] =>
          NODE_NAMES.filter((name) => blocks.every((cid) => holdsBlock(storeOf(name), cid)));
        return { blocks, disks };
      }),
    );
  };

  it('records are re-replicated when an institution stays down, but not during a short outage', async () => {
    failed = true;
    const [patient] = patients as [Patient];
    const records = await written(patient);
    // The records were sent together, so they are on the same disks. Clients write through north.
    const [away] = records[0]?.disks().filter((name) => name !== 'north') ?? [];
    if (away === undefined) throw new Error('no copy but one');
    await nodes.stop(away);
    nodes.pass(11 * 60_000);
    const areElsewhere = (): boolean =>
      records.every(({ disks }) => disks().filter((name) => name !== away).length === 3);
    await pollUntilDefined(() => areElsewhere() || undefined, 'copies elsewhere', PATIENCE_MS);
    await nodes.start(away);
    await repaired();
    await check('an institution that stayed away');
    failed = false;
  });

  it('the check fails when a record is lost from every disk', async () => {
    const [patient] = patients as [Patient];
    const [record] = await written(patient);
    for (const cid of record?.blocks ?? [])
      for (const name of NODE_NAMES) if (holdsBlock(storeOf(name), cid)) damageBlock(storeOf(name), cid);
    const fresh = new Patient(patient.name);
    expect(await fresh.read('east')).toEqual(['not everything opens: block-unavailable']);
  });
});

describe('the history checker', () => {
  it('detects missing, altered, duplicated, erased and invented records', () => {
    const known = new HistoryChecker();
    const [a, b, c] = ['a-1', 'a-2', 'a-3'].map((name) => known.begin(name, 100)) as [
      Uint8Array,
      Uint8Array,
      Uint8Array,
    ];
    known.written('a-1', 4);
    known.written('a-2', 6);
    const altered = a.slice();
    altered[50] = 0;
    const faults = (height: number, ...contents: Uint8Array[]): number =>
      known.problems('a-', { height, contents }).length;
    expect([faults(6, a, b), faults(6, a, b, c), faults(5, a)]).toEqual([0, 0, 0]);
    expect([faults(6, a), faults(6, altered, b), faults(6, a, b, b), faults(6, a, b, utf8('a-9 '))]).toEqual([
      1, 1, 1, 1,
    ]);
    known.erasing('a-1');
    expect([faults(7, b), faults(7, a, b)]).toEqual([0, 0]);
    known.erased('a-1', 8);
    expect([faults(8, b), faults(7, a, b), faults(8, a, b)]).toEqual([0, 0, 1]);
  });
});
