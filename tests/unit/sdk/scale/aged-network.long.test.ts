/**
 * To run a subset, use a filter such as `-t "on an old network|the write call"`; the first pattern is needed
 * to age the network. The cases build on each other, so the subset's first write also pays for a key renewal
 * that a skipped case would have done.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { toHex, wrapRoot } from '#crypto';
import { readAuditCount, readNextSequence } from '#consensus/ledger';
import { CHAIN_BLOCKS_MAX } from '#node/api';
import { verifyAudit } from '#client/sdk';
import { dataLayout } from '#node/config';
import { openJournal } from '#storage';
import { COMMON_HANDLERS, loadStaffHandlers } from '../../../../dashboard/app/worker/calls.ts';
import { phrCommandLine } from '../../../../cli/program.ts';
import { HOME_PAGE_CALLS } from '../../../bench/dashboard/home-page-calls.ts';
import {
  benchWorkerContext,
  browserLikeClient,
  type TrafficCounts,
} from '../../../bench/dashboard/worker-context.ts';
import { writeLedgerFiles, writeNodeFiles } from '../../cli/node-files.ts';
import {
  COMMAND_BUDGETS,
  FULL_COMMAND_BUDGETS,
  FULL_PAGE_BUDGETS,
  MEGABYTES_MAX,
  PAGE_BUDGETS,
  TEAM_BUDGETS,
  UNMEASURED,
  WRITE_BUDGETS,
  WRITING_COMMAND_BUDGETS,
  type CostBudget,
} from './cost-budgets.ts';
import type { MeasuredTask } from './measured-process.ts';
import { openCostMeter } from './cost-meter.ts';
import { wearableReadings } from '../support/clinic.ts';
import type { FakeNetwork } from '../support/fake-network.ts';
import { LONG_LIST_LENGTH } from './long-lists.ts';
import {
  addCareTeam,
  addKeys,
  AGED_BLOCK_COUNT,
  AGED_KEY_COUNT,
  AGED_RECORD_COUNT,
  fillLists,
  idleUntil,
  IS_FULL,
  openAgedClinic,
  writeLifetimeRecords,
  type AgedClinic,
} from './aged-network.ts';

/** Proofs grow with the logarithm of the state's size. */
const BYTES_GROWTH_MAX = 2;
const REQUESTS_MORE_MAX = 2;
/** Enough blocks to expose a call that reads the whole chain, long before the network is fully aged. */
const SOME_BLOCKS = 1_000;
const HONEST = { chainBlocksMax: CHAIN_BLOCKS_MAX };
/** The timeout for the steps that are slow with `AGE=full`. */
const LONG_MS = 3_600_000;
const ROLES: Readonly<Record<string, string>> = {
  olga: 'patient',
  rita: 'researcher',
  ada: 'auditor',
  alice: 'doctor',
  dora: 'doctor',
  bob: 'doctor',
  walter: 'doctor',
  nina: 'staff',
};

/** No page scans the blocks, but this SDK call does at a node that has no lists. */
const LISTING: (typeof HOME_PAGE_CALLS)[number] = [
  'listing',
  'administrator 0 0',
  (context) => context.signedIn().client.people.listed([network.nodes[0]!.id], ['doctor']),
];

const cwd = mkdtempSync(join(tmpdir(), 'phr-age-'));
let clinic: AgedClinic;
let network: FakeNetwork;
let meter: Awaited<ReturnType<typeof openCostMeter>>;
let node: ReturnType<typeof writeNodeFiles>;
const ids: Record<string, string> = {};
const young = new Map<string, TrafficCounts>();

async function spentOn([, name, open]: (typeof HOME_PAGE_CALLS)[number]): Promise<TrafficCounts> {
  const { client, spent } = browserLikeClient(network, name, {
    backend: network.backend,
    clock: { now: () => network.timeMs },
  });
  await client.signIn();
  await open(benchWorkerContext(client));
  return spent;
}

async function excessOf(page: (typeof HOME_PAGE_CALLS)[number]): Promise<string[]> {
  const [old, before] = [await spentOn(page), young.get(page[0])!];
  return [
    ...(old.requests > before.requests + REQUESTS_MORE_MAX ? [`${old.requests} requests`] : []),
    ...(old.bytes > before.bytes * BYTES_GROWTH_MAX ? [`${old.bytes} bytes`] : []),
  ];
}

beforeAll(async () => {
  clinic = await openAgedClinic();
  ({ network } = clinic);
  ids['$record'] = toHex(await writeLifetimeRecords(clinic));
  network.tampering = HONEST;
  for (const page of [...HOME_PAGE_CALLS, LISTING]) young.set(page[0], await spentOn(page));
  idleUntil(network, network.height + SOME_BLOCKS);
  meter = await openCostMeter(network);
  node = writeNodeFiles(network, cwd, meter.ports[0]);
}, LONG_MS);
afterAll(async () => {
  await meter.close();
  rmSync(cwd, { recursive: true });
});

test('control: a call that has to scan the blocks costs more than one that does not', async () => {
  expect(await excessOf(LISTING)).toEqual([]);
  network.tampering = { ...HONEST, isWithoutDirectory: true };
  onTestFinished(() => void (network.tampering = HONEST));
  expect(await excessOf(LISTING)).toHaveLength(2);
});

describe('with many blocks and keys', () => {
  beforeAll(async () => {
    // Unless `AGE=full` is set, write the ledger files before ageing the network. With a million keys on
    // disk, each command would take as long as the rest of this file.
    if (!IS_FULL) writeLedgerFiles(network, node.ledger);
    idleUntil(network, AGED_BLOCK_COUNT);
    addKeys(network, AGED_KEY_COUNT);
    if (IS_FULL) writeLedgerFiles(network, node.ledger);
  }, LONG_MS);

  test.each(HOME_PAGE_CALLS)('%s costs about the same on an old network as on a new one', async (...page) => {
    expect(await excessOf(page)).toEqual([]);
  });
});

describe('with long lists and a long chart as well', { timeout: LONG_MS }, () => {
  const homeOf = (who: string): number => (['bob', 'rita', 'administrator 1 0'].includes(who) ? 1 : 0);
  const urlOf = (who: string): string => `http://127.0.0.1:${meter.ports[homeOf(who)]}`;

  async function over(
    task: MeasuredTask,
    [requests, kilobytes, megabytes = MEGABYTES_MAX]: CostBudget,
  ): Promise<string[]> {
    const { failure, ...cost } = await meter.costOf(task);
    const ceiling = { requests, kilobytes, megabytes };
    const names = (['requests', 'kilobytes', 'megabytes'] as const).filter(
      (name) => cost[name] > ceiling[name],
    );
    if (names.length > 0 && requests > 0) process.stderr.write(`${cost.trace.join('\n')}\n`);
    return [failure ?? [], names.map((name) => `${cost[name]} ${name}`)].flat();
  }

  beforeAll(async () => {
    const grant = await fillLists(clinic);
    Object.assign(ids, {
      $grant: grant,
      $olga: toHex(clinic.olga.keys.id),
      $bob: toHex(clinic.bob.keys.id),
      $dora: toHex(clinic.dora.keys.id),
    });
    writeFileSync(join(cwd, 'letter.txt'), 'Dear colleague');
    writeFileSync(join(cwd, 'reading.json'), wearableReadings(1, Date.UTC(2027, 9))[0]!.resource);
    writeFileSync(join(cwd, 'passphrase'), 'a long enough passphrase');
    for (const who of ['olga', 'administrator 1 0']) {
      const { root } = network.person(who);
      writeFileSync(join(cwd, who), await wrapRoot({ root, passphrase: 'a long enough passphrase' }));
    }
    // A node that has been running has a journal and accounts, so create them.
    const { journal, accounts } = dataLayout(node.dataDir);
    const votes = openJournal(journal);
    await votes.rewrite([new Uint8Array(1)]);
    await votes.close();
    mkdirSync(dirname(accounts));
    using database = new DatabaseSync(accounts);
    database.exec('CREATE TABLE wraps (lookup BLOB)');
  });

  test('control: reports each cost limit that is exceeded', async () => {
    const words = ['status', '--config', node.config];
    const excess = await over({ words, cwd, nowMs: network.timeMs }, [0, 0, Number.NEGATIVE_INFINITY]);
    expect(excess.map((one) => one.split(' ')[1])).toEqual(['requests', 'kilobytes', 'megabytes']);
  });

  test('the network has the stated size', () => {
    const [get, patient] = [(key: Uint8Array) => network.state.get(key), clinic.olga.keys.id];
    expect(network.height).toBeGreaterThan(AGED_BLOCK_COUNT);
    expect(readAuditCount(get, patient)).toBe(LONG_LIST_LENGTH);
    expect(readNextSequence(get, patient, patient)).toBeGreaterThanOrEqual(AGED_RECORD_COUNT);
  });

  async function pageOver([who, call, given, ...ceiling]: (typeof PAGE_BUDGETS)[number]): Promise<string[]> {
    const input: unknown =
      given && JSON.parse(JSON.stringify(given).replaceAll(/\$[a-z]+/g, (name) => ids[name] ?? ''));
    const nodeId = toHex(network.nodes[homeOf(who)]!.id);
    const session = {
      name: who,
      role: ROLES[who] ?? 'administrator',
      baseUrl: urlOf(who),
      nodeId,
      genesis: network.genesisBytes,
    };
    return await over(
      { call, input, nowMs: network.timeMs, ...(who === 'then' ? {} : { session }) },
      ceiling,
    );
  }

  test.for([...PAGE_BUDGETS, ...(IS_FULL ? FULL_PAGE_BUDGETS : [])])(
    '%s: %s stays within its cost limits',
    async (page) => expect(await pageOver(page)).toEqual([]),
  );

  async function commandOver([who, line, ...ceiling]: (typeof COMMAND_BUDGETS)[number]): Promise<string[]> {
    const person = [
      '--node',
      urlOf(who),
      '--genesis',
      'genesis.cbor',
      '--keystore',
      who,
      '--passphrase-file',
      'passphrase',
    ];
    const words = [
      ...line.split(' ').map((word) => ids[word] ?? word),
      ...(who === '' ? [] : who === 'node' ? ['--config', node.config] : person),
    ];
    return await over({ words, cwd, nowMs: network.timeMs }, ceiling);
  }

  test.for([...COMMAND_BUDGETS, ...(IS_FULL ? FULL_COMMAND_BUDGETS : [])])(
    '%s: phr %s stays within its cost limits',
    async (command) => expect(await commandOver(command)).toEqual([]),
  );

  test.for([
    ['broken off', (bytes: Buffer) => bytes.subarray(0, 0.9 * bytes.length), 850],
    ['whole, and not renamed', (bytes: Buffer) => bytes, 100],
    [
      'damaged in its middle',
      (bytes: Buffer) => bytes.fill(0, bytes.length >> 1, (bytes.length >> 1) + 64),
      2_700,
    ],
    ['no audit', () => Buffer.from('something else'), 4_400],
  ] as const)(
    'phr audit save resumes from the valid prefix of a partial file that is %s',
    async ([, leave, kilobytes]) => {
      rmSync(join(cwd, 'again.cbor'), { force: true });
      writeFileSync(join(cwd, 'again.cbor.part'), leave(readFileSync(join(cwd, 'audit.cbor'))));
      expect(await commandOver(['olga', 'audit save --out again.cbor', 30, kilobytes])).toEqual([]);
      const saved = new Uint8Array(readFileSync(join(cwd, 'again.cbor')));
      expect(verifyAudit(network.backend, network.genesisBytes, saved).lines.length).toBeGreaterThanOrEqual(
        LONG_LIST_LENGTH,
      );
    },
  );

  test.for(WRITING_COMMAND_BUDGETS)(
    '%s: the write command phr %s stays within its cost limits',
    async (command) => expect(await commandOver(command)).toEqual([]),
  );

  test.for(WRITE_BUDGETS)('%s: the write call %s stays within its cost limits', async (page) =>
    expect(await pageOver(page)).toEqual([]),
  );

  describe('with a care team as well', () => {
    beforeAll(async () => void Object.assign(ids, await addCareTeam(clinic)), LONG_MS);

    test.for(TEAM_BUDGETS)('%s: %s stays within its cost limits', async (page) =>
      expect(await pageOver(page)).toEqual([]),
    );
  });
});

test('every page call and command has a cost limit, or a stated reason for having none', async () => {
  const { commands } = phrCommandLine(() => Promise.reject(new Error('no node here')));
  const exempt = Object.values(UNMEASURED).flatMap((names) => names.trim().split(/\s+/));
  const named = new Set([
    ...[...PAGE_BUDGETS, ...FULL_PAGE_BUDGETS, ...WRITE_BUDGETS, ...TEAM_BUDGETS].map(([, call]) => call),
    ...[...COMMAND_BUDGETS, ...FULL_COMMAND_BUDGETS, ...WRITING_COMMAND_BUDGETS].map(
      ([, words]) => words.split(' ')[0],
    ),
    ...exempt,
  ]);
  const all = [
    ...COMMON_HANDLERS.keys(),
    ...(await loadStaffHandlers()).keys(),
    ...commands.map(({ name }) => name),
  ];
  expect(all.filter((name) => !named.has(name) && !named.has(name.replace(/\..*/, '.*')))).toEqual([]);
  expect(exempt.filter((name) => !name.endsWith('.*') && !all.includes(name))).toEqual([]);
});
