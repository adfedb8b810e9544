/** Tests of offloading that run against any S3 server. */
import { createHash } from 'node:crypto';
import { cpSync, rmSync, writeFileSync } from 'node:fs';
import type { RequestListener } from 'node:http';
import { basename, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { expect, onTestFinished, test, vi } from 'vitest';
import { linkOf } from '#crypto';
import { openBlockstore } from '#storage';
import { checkBucket, forgetBucket } from '../../../cli/commands/check/bucket.ts';
import { bucketAdvice } from '../../../node/bucket/bucket-advice.ts';
import { openBucket } from '../../../node/bucket/open-bucket.ts';
import { PackOffloader } from '../../../node/bucket/pack-offloader.ts';
import { DamageLog } from '../../../node/monitoring/damage-log.ts';
import { scratchDirectory } from '../../unit/storage/scratch-directory.ts';
import { holdsBytes } from '../packs.ts';
import { s3Error } from './mock-s3.ts';
import { createTestBucket, type BucketKind, type Fault, type TestBucket } from './test-bucket.ts';

type NewBucket = (kind?: BucketKind) => Promise<TestBucket>;

const HOUR_MS = 3_600_000;
const logger = { debug() {}, info() {}, warn() {}, error() {} };

function block(seed: number) {
  const bytes = new Uint8Array(createHash('shake256', { outputLength: 1000 }).update(String(seed)).digest());
  return { cid: linkOf('raw', bytes), bytes };
}
/** Three full packs. */
const BLOCKS = Array.from({ length: 9 }, (_, i) => block(i));
const FIRST = block(0);

async function openNode(
  settings: TestBucket['settings'] | undefined,
  { dataDir = scratchDirectory(), id = 1, packBytesMax = 3000, readTimeoutMs = 60_000 } = {},
) {
  const world = { aheadMs: 0, isEveryRecordHeld: true };
  const clock = { now: () => Date.now() + world.aheadMs, setTimeout: () => () => undefined };
  const config = { dataDir, bucket: settings };
  const owner = { chainId: new Uint8Array(32), nodeId: new Uint8Array(32).fill(id) };
  const bucket = openBucket(config, owner, { now: clock.now, readTimeoutMs });
  const store = await openBlockstore(join(dataDir, 'blocks'), { remote: bucket, packBytesMax });
  onTestFinished(() => store.close());
  const onInventoryChange = vi.fn();
  const offloader = new PackOffloader({
    config,
    clock,
    logger,
    bucket,
    onInventoryChange,
    blockstore: store,
    requireSpace: () => Promise.resolve(),
    isSettled: () => true,
    isEveryRecordHeld: () => world.isEveryRecordHeld,
  });
  const round = async (afterHours = 0) => {
    world.aheadMs += afterHours * HOUR_MS;
    await offloader.runRound();
    return { ...offloader.status.bucket, isErasureLate: offloader.status.isErasureLate };
  };
  const readable = async (blocks = BLOCKS) =>
    (await Promise.all(blocks.map(({ cid }) => store.find(cid)))).filter(Boolean).length;
  const check = async () => (await checkBucket(dataDir, bucket, {}))[0]?.state;
  return { dataDir, bucket, world, store, offloader, onInventoryChange, round, readable, check };
}

async function offloadedNode(s3: TestBucket, options?: Parameters<typeof openNode>[1]) {
  const node = await openNode(s3.settings, options);
  await node.store.putBatch(BLOCKS);
  expect(await node.round()).toEqual({
    packs: 3,
    bytes: expect.any(Number),
    waiting: 0,
    orphans: 0,
    isErasureLate: false,
  });
  return node;
}

export function bucketScenarios(backend: () => RequestListener): void {
  for (const scenarios of [moving, outages, losses, erasures])
    scenarios((kind) => createTestBucket(backend(), kind));
}

function moving(newBucket: NewBucket): void {
  test('moves the oldest packs to the bucket, and downloads them back', async () => {
    const s3 = await newBucket();
    const node = await openNode({ ...s3.settings, localGigabytes: 4000 / 1e9 });
    await node.store.putBatch(BLOCKS);
    await node.round();
    expect(node.store.packs().map(({ place }) => place)).toEqual(['remote', 'remote', 'local']);
    expect([holdsBytes(node.dataDir, FIRST.bytes), await node.readable(), await node.check()]).toEqual([
      false,
      9,
      'ok',
    ]);
    await node.store.close();
    const recalling = await openNode({ ...s3.settings, recall: true }, node);
    expect(await recalling.round()).toMatchObject({ packs: 0, waiting: 0 });
    expect([await s3.keys(), await recalling.readable()]).toEqual([[], 9]);
  });

  test('recalls every pack from a bucket that refuses deletion', async () => {
    const s3 = await newBucket();
    const before = await offloadedNode(s3);
    await before.store.close();
    s3.link.fault = ({ method }) => (method === 'DELETE' ? s3Error(403, 'AccessDenied') : undefined);
    const node = await openNode({ ...s3.settings, recall: true }, before);
    for (let i = 0; i < 3; i += 1) expect(await node.round()).toMatchObject({ error: 'DeleteRefused' });
    expect(BLOCKS.filter(({ bytes }) => holdsBytes(node.dataDir, bytes))).toHaveLength(9);
  });

  test('reads 2,000 neighbouring blocks with a few requests', async () => {
    const s3 = await newBucket();
    const node = await openNode(s3.settings, { packBytesMax: 2_076_000 });
    const chart = Array.from({ length: 2000 }, (_, i) => block(i));
    await node.store.putBatch(chart);
    expect(await node.round()).toMatchObject({ packs: 1 });
    s3.link.requests = 0;
    expect(await node.readable(chart.toReversed())).toBe(2000);
    expect(s3.link.requests).toBeLessThanOrEqual(5);
  });

  test('keeps a pack locally if the bucket returns different bytes', async () => {
    const s3 = await newBucket();
    const node = await openNode(s3.settings);
    await node.store.putBatch(BLOCKS);
    s3.link.fault = ({ headers, url }) =>
      headers.range && url?.endsWith('.car') ? [206, 'x', { 'content-range': 'bytes 0-0/1' }] : undefined;
    expect(await node.round()).toMatchObject({ packs: 0, waiting: 3, error: 'UploadMismatch' });
    expect(await node.readable()).toBe(9);
  });

  test('rebuilds the index from the bucket, without blocking writes or restoring a deleted block', async () => {
    const s3 = await newBucket();
    const before = await offloadedNode(s3);
    await before.store.delete(FIRST.cid);
    await before.store.close();
    rmSync(join(before.dataDir, 'blocks', 'index.sqlite'));
    s3.link.requests = 0;
    const node = await openNode(s3.settings, before);
    await node.store.putBatch([block(99)]);
    expect(s3.link.requests).toBe(0);
    await node.store.compact();
    await node.round();
    expect([await node.readable(), await s3.holds(FIRST.bytes)]).toEqual([8, false]);
    expect(node.onInventoryChange).toHaveBeenCalled();
  });
}

function outages(newBucket: NewBucket): void {
  test.each<[string, Fault]>([
    ['drops connections', () => 'reset'],
    ['denies access', () => s3Error(403, 'AccessDenied')],
    ['is behind a proxy that answers 404', () => [404, 'not found']],
    ['is behind a maintenance page', () => [200, '<html></html>']],
  ])('a bucket that %s counts as neither lost nor damaged', async (_, fault) => {
    const s3 = await newBucket();
    const node = await offloadedNode(s3);
    await node.store.delete(block(1).cid);
    s3.link.fault = fault;
    await expect(node.store.find(FIRST.cid)).rejects.toMatchObject({ code: 'read-failed' });
    await expect(node.store.compact()).rejects.toMatchObject({ code: 'read-failed' });
    await node.round();
    expect(await node.round(25)).toMatchObject({ packs: 3, error: expect.any(String), isErasureLate: true });
    expect(await node.check()).toBe('skipped');
    s3.link.fault = undefined;
    await node.store.compact();
    expect(node.offloader.status.isErasureLate, 'before the next round').toBe(false);
    const { error, isErasureLate } = await node.round();
    expect([error, isErasureLate, await node.readable(), node.store.quarantined]).toEqual([
      undefined,
      false,
      8,
      0,
    ]);
  });

  test('a bucket that hangs blocks neither writes nor shutdown, and delays only the first three reads', async () => {
    const s3 = await newBucket();
    const node = await offloadedNode(s3, { readTimeoutMs: 50 });
    await node.store.putBatch([10, 11, 12].map(block));
    const hang = vi.fn(() => 'hang' as const);
    s3.link.fault = ({ url = '' }) => (/^[^?]*\.car$/.test(url) ? hang() : undefined);
    const uploading = node.round();
    await expect.poll(() => hang.mock.calls.length).toBe(1);
    await node.store.putBatch([block(13), ...BLOCKS]);
    expect(await node.readable([block(10), block(13), ...BLOCKS])).toBe(11);
    expect(hang.mock.calls.length).toBeLessThanOrEqual(4);
    await node.offloader.stop();
    expect(await uploading).toMatchObject({ packs: 3 });
  });

  test.each(['ENOSPC', 'EROFS', 'write-failed'])('blames the local disk for %s', (code) => {
    expect(bucketAdvice(code)).toContain('local disk');
  });

  test('brief throttling fails one read, but not the next', async () => {
    const s3 = await newBucket();
    const node = await offloadedNode(s3);
    s3.link.fault = () => [503, '<Error><Code>SlowDown</Code></Error>'];
    await expect(node.store.find(FIRST.cid)).rejects.toMatchObject({ code: 'read-failed' });
    s3.link.fault = undefined;
    expect(await node.readable([FIRST])).toBe(1);
  });

  test('wrong or missing bucket settings lose no pack unless the operator abandons the bucket', async () => {
    const s3 = await newBucket();
    const first = await offloadedNode(s3);
    await first.store.close();
    for (const [settings, error] of [
      [{ ...s3.settings, prefix: 'typo' }, 'LocationChanged'],
      [{ ...s3.settings, url: `${s3.settings.url}-typo` }, 'LocationChanged'],
      [undefined, 'NotConfigured'],
    ] as const) {
      const node = await openNode(settings, first);
      await expect(node.store.find(FIRST.cid)).rejects.toMatchObject({ code: 'read-failed' });
      await node.round();
      expect(await node.round(48)).toMatchObject({ packs: 3, error });
      await node.store.close();
    }
    await forgetBucket(first.dataDir);
    expect(await (await openNode(undefined, first)).readable()).toBe(0);
  });
}

function losses(newBucket: NewBucket): void {
  test.each(['plain', 'versioned'] as const)(
    'treats a pack as lost when it stays missing from a %s bucket',
    async (kind) => {
      const s3 = await newBucket(kind);
      const node = await offloadedNode(s3);
      await s3.send('DELETE', `/${(await s3.keys())[0]}`);
      expect(await node.check()).toBe('failed');
      expect(await node.round()).toMatchObject({ packs: 3, error: 'NoSuchKey' });
      expect(node.onInventoryChange).not.toHaveBeenCalled();
      expect(await node.round(1)).toMatchObject({ packs: 2 });
      expect(node.onInventoryChange).toHaveBeenCalled();
      await node.round(12);
      expect([await node.readable(), (await s3.keys()).length]).toEqual([6, 2]);
    },
  );

  test('finds a flipped bit within a month, and keeps the rest of the pack', async () => {
    const s3 = await newBucket();
    const node = await offloadedNode(s3);
    const path = `/${(await s3.keys())[2]}`;
    const pack = await s3.send('GET', path);
    pack.writeUInt8(pack.readUInt8(500) ^ 1, 500);
    await s3.send('PUT', path, pack);
    expect(await node.check()).toBe('failed');
    for (let i = 0; i < 3; i += 1) await node.round(10 * 24);
    expect(node.onInventoryChange).toHaveBeenCalledOnce();
    expect([await node.readable(), await node.check()]).toEqual([8, 'ok']);
  });

  test('reports an archived pack until it can be verified', async () => {
    const s3 = await newBucket();
    const node = await offloadedNode(s3);
    s3.link.fault = ({ url }) =>
      url?.includes('/0000000001-') ? s3Error(403, 'InvalidObjectState') : undefined;
    for (const hours of [11 * 24, 1, 10 * 24])
      expect(await node.round(hours)).toMatchObject({ error: 'InvalidObjectState' });
    s3.link.fault = undefined;
    expect(await node.round()).not.toHaveProperty('error');
  });

  test('has a damaged pack repaired even if the bucket refuses to delete it', async () => {
    const s3 = await newBucket();
    const node = await offloadedNode(s3);
    const path = `/${(await s3.keys())[0]}`;
    await s3.send('PUT', path, (await s3.send('GET', path)).fill(0, 500, 510));
    s3.link.fault = ({ method }) => (method === 'DELETE' ? s3Error(403, 'AccessDenied') : undefined);
    await node.round(11 * 24);
    expect(node.onInventoryChange).toHaveBeenCalledOnce();
  });

  test('verifies packs and deletes orphans after the clock was a year ahead', async () => {
    const s3 = await newBucket();
    const node = await offloadedNode(s3);
    const path = `/${(await s3.keys())[0]}`;
    const pack = await s3.send('GET', path);
    await s3.send('PUT', path.replace('0000000001-', '0000000099-'), pack);
    expect(await node.round(365 * 24)).toMatchObject({ orphans: 1 });
    await node.round(-365 * 24);
    await s3.send('PUT', path, pack.fill(0, 500, 510));
    expect(await node.round(31 * 24)).toMatchObject({ orphans: 0 });
    expect(node.onInventoryChange).toHaveBeenCalledOnce();
  });

  test('does not keep retrying the missing packs of an abandoned bucket', async () => {
    const s3 = await newBucket();
    const before = await offloadedNode(s3);
    await s3.send('DELETE', `/${(await s3.keys())[0]}`);
    const retryMs = await before.offloader.runRound();
    await before.store.close();
    await forgetBucket(before.dataDir);
    const node = await openNode(undefined, before);
    expect(await node.offloader.runRound()).toBeGreaterThan(retryMs);
  });

  test('a check does not blame the bucket for a damaged local index', async () => {
    const { dataDir, bucket, store, check } = await offloadedNode(await newBucket());
    await store.close();
    {
      using index = new DatabaseSync(join(dataDir, 'blocks', 'index.sqlite'));
      index.prepare('DELETE FROM blocks WHERE digest = ?').run(FIRST.cid.multihash.digest);
    }
    expect(await checkBucket(dataDir, bucket, {})).toMatchObject([
      { state: 'failed', text: expect.stringContaining('local index') },
    ]);
    await checkBucket(dataDir, bucket, {}, 'live');
    expect(await check()).toBe('ok');
  });

  test('a repair records bucket damage for the next start, but a read-only check does not', async () => {
    const s3 = await newBucket();
    const { dataDir, bucket, store } = await offloadedNode(s3);
    await store.close();
    const loggedBy = async (mode: 'read' | 'live') => {
      await checkBucket(dataDir, bucket, {}, mode);
      return new DamageLog(dataDir).entries().map(({ part }) => part);
    };
    expect(await loggedBy('live')).toEqual([]);
    const path = `/${(await s3.keys())[0]}`;
    await s3.send('PUT', path, (await s3.send('GET', path)).fill(0, 500, 510));
    expect([await loggedBy('read'), await loggedBy('live')]).toEqual([[], ['records']]);
    await s3.send('DELETE', `/${(await s3.keys())[1]}`);
    await loggedBy('live');
    expect(await checkBucket(dataDir, bucket, {})).toMatchObject([{ state: 'failed' }]);
    expect(await checkBucket(dataDir, bucket, {}, 'read', 'warning')).toMatchObject([
      { state: 'warning', text: expect.not.stringContaining('--repair') },
    ]);
  });

  test('after a disk loss, a node deletes only its own orphaned packs, and only when no record needs them', async () => {
    const s3 = await newBucket();
    await offloadedNode(s3);
    const neighbour = await offloadedNode(s3, { id: 2 });
    const node = await openNode(s3.settings);
    await node.round();
    expect(await node.round(11)).toMatchObject({ orphans: 3 });
    node.world.isEveryRecordHeld = false;
    expect(await node.round(14)).toMatchObject({ orphans: 3, isErasureLate: true });
    await node.store.close();
    // The operator reclaims one pack, as docs/BUCKET.md describes.
    writeFileSync(
      join(node.dataDir, 'blocks', 'packs', `${basename((await s3.keys())[0] ?? '')}.remote`),
      '',
    );
    const restarted = await openNode(s3.settings, node);
    await restarted.store.compact();
    expect(await restarted.round(25)).toMatchObject({ packs: 1, orphans: 0, isErasureLate: false });
    expect([(await s3.keys()).length, await restarted.readable(), await neighbour.readable()]).toEqual([
      4, 3, 9,
    ]);
  });
}

function erasures(newBucket: NewBucket): void {
  test.each(['plain', 'versioned'] as const)('an erasure leaves no version in a %s bucket', async (kind) => {
    const s3 = await newBucket(kind);
    const node = await offloadedNode(s3);
    const [key] = await s3.keys();
    await s3.send('PUT', `/${key}`, await s3.send('GET', `/${key}`));
    expect([(await s3.keys()).length, await s3.holds(FIRST.bytes)]).toEqual([kind === 'plain' ? 3 : 4, true]);
    await node.store.delete(FIRST.cid);
    await node.store.compact();
    expect(await s3.keys()).not.toContain(key);
    expect([await s3.holds(FIRST.bytes), await node.readable()]).toEqual([false, 8]);
  });

  test('uploads no pack to a bucket with Object Lock', async () => {
    const s3 = await newBucket('locked');
    const node = await openNode(s3.settings);
    await node.store.putBatch(BLOCKS);
    expect(await node.round()).toMatchObject({ packs: 0, error: 'DeleteRefused' });
    expect(await s3.keys()).toEqual([]);
  });

  // The requests for the pack, in order: list, upload, read back; then download, list, delete, list.
  test.each([1, 2, 3, 4, 5, 6, 7])(
    'a crash at request %i loses nothing and leaves no erased bytes',
    async (step) => {
      const s3 = await newBucket('versioned');
      const crashing = await openNode(s3.settings);
      const dataDir = scratchDirectory();
      let requests = 0;
      s3.link.fault = ({ url }) => {
        if (!url?.includes('.car')) return undefined;
        if ((requests += 1) === step) cpSync(crashing.dataDir, dataDir, { recursive: true });
        return requests > step ? [400] : undefined;
      };
      await crashing.store.putBatch(BLOCKS.slice(0, 3));
      await crashing.round();
      await crashing.store.delete(FIRST.cid);
      await crashing.store.compact().catch(() => undefined);
      s3.link.fault = undefined;

      const node = await openNode(s3.settings, { dataDir });
      await node.store.delete(FIRST.cid);
      await node.round();
      await node.round(1);
      await node.store.compact();
      expect([await node.readable(), await s3.keys(), holdsBytes(dataDir, FIRST.bytes)]).toEqual([
        2,
        [],
        false,
      ]);
    },
  );
}
