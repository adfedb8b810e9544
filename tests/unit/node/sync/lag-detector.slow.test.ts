import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { encode, utf8 } from '#crypto';
import { decodeCertificate, encodeCertificate } from '#consensus';
import { hashTransaction, type DecodedTransaction } from '#consensus/ledger';
import { readBackfillProgress, serveBackfill } from '../../../../node/sync/backfill.ts';
import { backfillRowsAt } from '../../../../node/startup/repair.ts';
import { StateStore } from '../../../../node/ledger/state-store.ts';
import { IdentityLog } from '../../../../node/services/identity-log.ts';
import { createNodeServices } from '#node/services';
import { copyLedger } from '#storage';
import { INSTITUTIONS, node, person } from '../../ledger/consortium.ts';
import { scratchDirectory } from '../../storage/scratch-directory.ts';
import { decodePeerMessage, encodePeerMessage } from '../../../../node/consensus/messages.ts';
import { silentLogger, TestChain } from '../test-chain.ts';
import {
  forgedResponses,
  HONEST,
  isOffer,
  LIAR,
  register,
  restartsAfterEachCrashPoint,
  SourceChain,
  type ResponseTamperer,
} from './sync-fixture.ts';
import { untilTrue } from '../../../until.ts';

const LEFT_AT = 4;
const OWN = utf8('own');
const source = new SourceChain();
const { syncInto, follow } = source;
/** The source's transactions, one for each block, starting with block 2. */
const transactions: Uint8Array[] = [];

async function goOn(blocks: number): Promise<void> {
  for (let i = 0; i < blocks; i += 1) transactions.push(await register(source, `a${transactions.length}`));
}

beforeAll(async () => {
  await source.commit();
  await goOn(11);
});

afterAll(() => source.store.close());

/** Creates a lagging member that has only the first blocks, plus one private row and a paged state. */
async function absent(): Promise<TestChain> {
  const chain = new TestChain();
  await follow(chain, LEFT_AT);
  chain.store.put('room', OWN, OWN);
  Array.from(new StateStore(chain).storeRows(chain.application.state.entries(), LEFT_AT));
  chain.restart(2);
  return chain;
}

function expectLevel({ application, store }: TestChain): void {
  expect(application.head()).toEqual(source.application.head());
  expect([...application.state.entries()]).toEqual([...source.application.state.entries()]);
  for (let at = 1; at <= LEFT_AT; at += 1) expect(store.blockAt(at)).toEqual(source.store.blockAt(at));
  expect(store.get('room', OWN)).toEqual(OWN);
}

/** Runs the backfill, and checks that the node has every block and can find each transaction. */
async function expectWhole(chain: TestChain): Promise<void> {
  const { backfill } = syncInto(chain);
  backfill.start();
  await untilTrue(() => backfill.isWhole);
  expectLevel(chain);
  for (let at = 1; at <= source.application.height; at += 1)
    expect(chain.store.blockAt(at)).toEqual(source.store.blockAt(at));
  for (const [i, wire] of transactions.entries())
    expect(chain.store.findTransaction(hashTransaction(wire))).toEqual({ height: i + 2, index: 0 });
  chain.store.close();
}

async function expectUntouched(chain: TestChain): Promise<void> {
  expect([chain.application.height, readBackfillProgress(chain.store)]).toEqual([LEFT_AT, undefined]);
  await follow(chain);
  await expectWhole(chain);
}

test('a node with rebuilt indexes backfills its own blocks while no member is reachable', async () => {
  const chain = await absent();
  chain.store.write(backfillRowsAt(LEFT_AT));
  const { backfill } = syncInto(chain, { peers: [] });
  backfill.start();
  await untilTrue(() => backfill.isWhole);
  await backfill.stop();
  expect(backfill.progress).toBeUndefined();
  chain.store.close();
});

test('a backfill yields to other work even if each batch is verified within a time slice', async () => {
  const chain = await absent();
  await syncInto(chain).lagDetector.installSnapshot();
  chain.store.write(backfillRowsAt(chain.application.height));
  const pausedAt: unknown[] = [];
  const { backfill, woken } = syncInto(chain, {
    onPause: (): void => void pausedAt.push(backfill.progress?.done),
  });
  const now = vi.spyOn(performance, 'now').mockImplementation(() => woken() * 20);
  onTestFinished(() => now.mockRestore());
  backfill.start();
  await untilTrue(() => backfill.isWhole);
  expect(pausedAt).toContain(LEFT_AT);
  chain.store.close();
});

test('an unfinished duplicate check in a block that a snapshot skipped is listed after the backfill', async () => {
  const [others, chain] = [new SourceChain(), new TestChain()];
  const [patient, sender, home] = [person('erna').id, person('north-admin-1').id, node('north').id];
  await register(others, 'erna');
  others.application.mempool.admit(
    others.signer.sign('north-admin-1', 'person.approve', { person: patient, reason: null }),
    true,
  );
  await others.commit();
  // This chain's rules have no enrolments, so its transactions stand in for one.
  const transaction = { kind: 'person.enrol', sender, body: { patient, identifiers: [] } };
  const log = new IdentityLog({
    nodeId: home,
    clock: Date,
    state: () => chain.application.state,
    rows: chain.store,
  });
  const { snapshotSync, backfill } = others.syncInto(chain, {
    onVerified: (block) => log.backfilled(block, () => ({ transaction }) as unknown as DecodedTransaction),
  });
  await snapshotSync.run();
  backfill.start();
  await untilTrue(() => backfill.isWhole);
  expect(log.untagged({ id: sender, role: 'administrator', home })).toEqual([patient]);
  for (const { store } of [chain, others]) store.close();
});

describe('a member after a long outage', () => {
  test('installs a snapshot, continues from it, and keeps its own data', async () => {
    const chain = await absent();
    const shares: number[] = [];
    const onPause = (): void => void shares.push(snapshotSync.progress!.done / snapshotSync.progress!.all);
    const { snapshotSync, lagDetector } = syncInto(chain, { onPause });
    expect(await lagDetector.installSnapshot()).toBe(true);
    expect([shares[0]! < 0.1, shares.at(-1), shares]).toEqual([true, 1, shares.toSorted((a, b) => a - b)]);
    expectLevel(chain);
    expect(readBackfillProgress(chain.store)).toEqual({ done: LEFT_AT, all: source.application.height });
    expect(chain.store.blockAt(LEFT_AT + 1)).toBeUndefined();
    await goOn(2);
    await follow(chain);
    // Simulate a crash, in which the database does not have the newest blocks yet.
    const crashed = new TestChain(chain.copy());
    chain.store.close();
    await expectWhole(crashed);
  });

  test('recovers from a kill at any moment, before or after the snapshot is installed', async () => {
    const heights = new Set<number>();
    const killed = await restartsAfterEachCrashPoint(source, await absent(), ({ lagDetector }) =>
      lagDetector.installSnapshot(),
    );
    expect(killed.length).toBeGreaterThan(5);
    for (const chain of killed) {
      heights.add(chain.application.height);
      await syncInto(chain).lagDetector.installSnapshot();
      await expectWhole(chain);
    }
    expect([...heights]).toEqual([LEFT_AT, source.application.height]);
  });

  test('installs a second snapshot before it has backfilled the blocks that the first snapshot skipped', async () => {
    const chain = await absent();
    await syncInto(chain).lagDetector.installSnapshot();
    await goOn(2);
    await follow(chain);
    await goOn(3);
    expect(await syncInto(chain).lagDetector.installSnapshot()).toBe(true);
    expect(readBackfillProgress(chain.store)).toEqual({ done: LEFT_AT, all: source.application.height });
    chain.restart(2);
    await expectWhole(chain);
  });

  test.each(['lacks', 'has'])(
    'can be restored from a backup made while it %s the missed blocks',
    async (what) => {
      const chain = await absent();
      const { lagDetector, backfill } = syncInto(chain);
      await lagDetector.installSnapshot();
      await goOn(1);
      await follow(chain);
      if (what === 'has') backfill.start();
      await untilTrue(() => backfill.isWhole);
      const backup = scratchDirectory();
      await chain.store.allSynced();
      await copyLedger(join(chain.directory, 'ledger.sqlite'), join(backup, 'ledger.sqlite'));
      chain.store.close();
      await expectWhole(new TestChain(backup));
    },
  );

  test('drops a pending transaction that a missed block includes', async () => {
    const chain = await absent();
    expect(chain.application.mempool.admit(transactions.at(-1)!, true).kind).toBe('new');
    await syncInto(chain).lagDetector.installSnapshot();
    expect(chain.application.mempool.size).toBe(0);
    chain.store.close();
  });

  test('does not report a nonce as used while the block with that transaction may be missing', async () => {
    const chain = await absent();
    const { lagDetector, backfill } = syncInto(chain);
    await lagDetector.installSnapshot();
    const { application, store } = chain;
    const relay = { submit: (wire: Uint8Array) => application.mempool.admit(wire, true) };
    const parts = {
      application,
      store,
      backfill,
      relay,
      oracle: {},
      quorumInReach: () => true,
      setTimeout: () => () => undefined,
    };
    const services = createNodeServices(parts as unknown as Parameters<typeof createNodeServices>[0]);
    const again = () => services.submit(transactions[LEFT_AT]!, { signal: new AbortController().signal });
    await expect(again()).rejects.toMatchObject({ code: 'unavailable' });
    backfill.start();
    await untilTrue(() => backfill.isWhole);
    expect(await again()).toMatchObject({ height: LEFT_AT + 2 });
    store.close();
  });

  test.each(forgedResponses(source))('is not misled by %s', async (_name, lie) => {
    const chain = await absent();
    const tell: ResponseTamperer = (peer, said, request) => (peer === LIAR ? lie(said, request) : said);
    expect(await syncInto(chain, { tell, peers: [LIAR] }).lagDetector.installSnapshot()).toBe(false);
    expect(chain.application.height).toBe(LEFT_AT);
    expect(await syncInto(chain, { tell, peers: [LIAR, HONEST] }).lagDetector.installSnapshot()).toBe(true);
    expectLevel(chain);
    chain.store.close();
  });

  let slowMs = 0;
  test.each<[string, Parameters<typeof syncInto>[1]]>([
    [
      'fetching the blocks is faster than installing a snapshot',
      { costs: { blocksMin: 2, installMs: 0, stateByteMs: 0.04 } },
    ],
    ['the node missed only a few blocks', { costs: { blocksMin: 64, installMs: 0, stateByteMs: 0 } }],
    ['the disk is full', { requireDisk: () => Promise.reject(new Error('full')) }],
    [
      'the snapshot pieces arrive too slowly',
      { aheadMs: () => slowMs, onPause: () => void (slowMs += 60_000) },
    ],
    [
      'a peer serves blocks other than the missed ones',
      { tellPast: () => serveBackfill(source.application, encode(2)) },
    ],
  ])('replays block by block when %s', async (_name, init) => {
    const chain = await absent();
    expect(await syncInto(chain, init).lagDetector.installSnapshot()).toBe(false);
    await expectUntouched(chain);
  });

  test('refuses a snapshot of a chain that does not extend its own head', async () => {
    const chain = new TestChain();
    await chain.commit();
    await register(chain, 'somebody else');
    expect(await syncInto(chain).lagDetector.installSnapshot()).toBe(false);
    expect(chain.application.height).toBe(2);
    chain.store.close();
  });

  test('refuses a snapshot under unknown rules, and installs it after an upgrade', async () => {
    const newer = new SourceChain();
    await newer.commit();
    const chain = new TestChain();
    await newer.follow(chain);
    await newer.adopt();
    for (let i = 0; i < 4; i += 1) await newer.commit();
    chain.restart(1);
    expect(await newer.syncInto(chain).lagDetector.installSnapshot()).toBe(false);
    chain.restart(2);
    expect(await newer.syncInto(chain).lagDetector.installSnapshot()).toBe(true);
    for (const { store } of [chain, newer]) store.close();
  });

  test('detects that it is lagging while running, retries after a failure, and leaves no staged data behind', async () => {
    const chain = await absent();
    const rests: number[] = [];
    const events: string[] = [];
    let [newest, looks] = [LEFT_AT, 0];
    const { lagDetector, asked } = syncInto(chain, {
      newest: () => ((looks += 1), newest),
      logger: { ...silentLogger, warn: (_facts, event) => void events.push(event) },
      tell: (_peer, said, request): unknown => {
        if (isOffer(request)) rests.push([...chain.store.stagedSnapshot.rows()].length);
        return rests.length === 1 && asked.length > 12 ? null : said;
      },
    });
    lagDetector.start({
      onSnapshotInstalled: () => events.push('installed'),
      onFailure: () => events.push('failed'),
    });
    await untilTrue(() => looks > 3);
    expect(asked).toEqual([]);
    newest = source.application.height;
    await untilTrue(() => events.length === 2);
    await lagDetector.stop();
    expect([events, rests]).toEqual([
      ['state-not-taken', 'installed'],
      [0, 0],
    ]);
    expect(existsSync(join(chain.directory, 'coming.pages'))).toBe(false);
    await expectWhole(chain);
  });
});

describe('a member that was offline while an institution joined and left', () => {
  let changed: SourceChain;

  beforeAll(async () => {
    changed = new SourceChain();
    const { signer } = changed;
    await changed.commit();
    await changed.decide(signer.sign('north-admin-1', 'membership.admit', signer.application('fifth', 6)));
    while (signer.height < 8) await changed.commit();
    const removal = { institution: node('fifth').id, fromHeight: 13 };
    await changed.decide(signer.sign('north-admin-1', 'membership.remove', removal), INSTITUTIONS);
    while (signer.height < 16) await changed.commit();
    expect(changed.application.changes()).toHaveLength(2);
  });

  afterAll(() => changed.store.close());

  test.each([1, 7])(
    'can immediately prove both membership changes to others after being offline since block %i',
    async (height) => {
      const chain = new TestChain();
      await changed.follow(chain, height);
      const { lagDetector, backfill } = changed.syncInto(chain);
      expect(await lagDetector.installSnapshot()).toBe(true);
      expect(chain.application.changes()).toEqual(changed.application.changes());
      backfill.start();
      await untilTrue(() => backfill.isWhole);
      chain.restart(2);
      expect(chain.application.head()).toEqual(changed.application.head());
      chain.store.close();
    },
  );

  test('refuses a snapshot from a member that omits the changes', async () => {
    const chain = new TestChain();
    const tell: ResponseTamperer = (_peer, said, request) => (isOffer(request) ? said.with(2, {}) : said);
    const { snapshotSync } = changed.syncInto(chain, { tell });
    const offers = await snapshotSync.findOffers();
    expect([offers.length, await snapshotSync.install(offers[0]!), chain.application.height]).toEqual([
      1,
      false,
      0,
    ]);
    chain.store.close();
  });

  test('does not store a forged certificate that a peer sends with the block of a membership change', async () => {
    const chain = new TestChain();
    const tellPast = (_peer: Uint8Array, bytes: Uint8Array): Uint8Array => {
      const said = decodePeerMessage(bytes);
      const blocks = (said.kind === 'range' ? said.blocks : []).map(({ block, certificate }) => ({
        block,
        certificate: encodeCertificate({ ...decodeCertificate(certificate), round: 1 }),
      }));
      return encodePeerMessage({ kind: 'range', blocks });
    };
    await changed.syncInto(chain, { tellPast }).snapshotSync.run();
    expect(chain.application.changes()).toEqual(changed.application.changes());
    chain.store.close();
  });
});
