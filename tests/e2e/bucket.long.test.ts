import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { equalBytes } from '#crypto';
import { ClientError } from '#client/sdk';
import { openBlockstore } from '#storage';
import { nodeFiles } from '../../scripts/devnet/processes/spawn.ts';
import { S3Client } from '../../storage/bucket/s3-client.ts';
import { bucketScenarios } from '../support/bucket/scenarios.ts';
import { hasSeaweed, startSeaweed } from '../support/bucket/seaweed.ts';
import { createTestBucket, CREDENTIALS } from '../support/bucket/test-bucket.ts';
import { holdsBlock } from '../support/packs.ts';
import { phr } from '../unit/cli/run-phr.ts';
import { scratchDirectory } from '../unit/storage/scratch-directory.ts';
import { FourNodes, pollUntilDefined } from './support/four-nodes.ts';

const isInstalled = hasSeaweed();
if (!isInstalled)
  process.stderr.write(
    'Skipping the tests against a real S3 server: install SeaweedFS, so that "weed" is on the PATH.\n',
  );

const until = (what: string, isTrue: () => boolean | Promise<boolean>) =>
  pollUntilDefined(async () => (await isTrue()) || undefined, what, 120_000);

const record = (seed: number, outputLength: number) => ({
  resource: new Uint8Array(createHash('shake256', { outputLength }).update(String(seed)).digest()),
  category: 'document',
  month: '2026-11',
  keywords: [],
});

describe.skipIf(!isInstalled)('SeaweedFS', () => {
  let server: Awaited<ReturnType<typeof startSeaweed>>;
  beforeAll(async () => void (server = await startSeaweed()), 120_000);
  afterAll(() => server.stop());

  bucketScenarios(() => server.backend);

  test('verifies our request signatures', async () => {
    const { url } = (await createTestBucket(server.backend)).settings;
    const client = new S3Client({ ...CREDENTIALS, url, secretAccessKey: 'wrong' });
    await expect(client.list('', new AbortController().signal)).rejects.toMatchObject({
      code: 'SignatureDoesNotMatch',
    });
  });

  test(
    'a node keeps working while its bucket hangs, and supports erasing, backing up and refilling the bucket',
    { timeout: 600_000 },
    async () => {
      const s3 = await createTestBucket(server.backend);
      const nodes = await FourNodes.open('bucket', 29_700);
      onTestFinished(() => nodes.close(false));
      const { config } = nodeFiles(nodes.dataDir, 'north');
      const blocks = join(nodes.directoryOf('north'), 'data', 'blocks');
      const bucket = () => nodes.status('north')?.bucket;
      const run = (...words: string[]) => phr([...words, '--config', config]);
      /** A restart runs compaction and offloading immediately. */
      const restart = async (): Promise<void> => {
        await nodes.stop('north');
        await nodes.start('north');
        await until('working', () => nodes.status('north')?.condition === 'working');
      };
      const { keys } = await nodes.admit('maria', 'patient', 'north');
      const maria = () => nodes.client(keys, 'north');
      const upload = async (seed: number, bytes: number) =>
        (await maria().records.upload({ patient: keys.id, records: [record(seed, bytes)] }))[0]!;
      const [erased, kept] = [await upload(1, 100), await upload(2, 100)];
      const needle = await maria().get(erased.header);
      const opensKept = async (): Promise<void> => {
        const { records } = maria();
        const { hits } = await records.search({
          patient: keys.id,
          categories: ['document'],
          months: ['2026-11'],
          keywords: '*',
        });
        const opened = await records.open(hits.find(({ recordId }) => equalBytes(recordId, kept.recordId))!);
        expect(opened.resource).toEqual(record(2, 100).resource);
      };
      for (const seed of [3, 4, 5]) await upload(seed, 12_000_000);

      writeFileSync(
        config,
        JSON.stringify({ ...JSON.parse(readFileSync(config, 'utf8')), bucket: s3.settings }),
      );
      await restart();
      await until('offloaded', () => bucket()?.packs === 1);
      expect([holdsBlock(blocks, kept.header), await s3.holds(needle)]).toEqual([false, true]);
      await opensKept();
      expect((await run('doctor')).out).toContain('packs listed at');

      s3.link.fault = () => 'hang';
      await restart();
      await opensKept();
      await maria().erasure.erase(keys.id, [erased.recordId]);
      await upload(6, 100);
      await expect(maria().get(erased.header)).rejects.toThrow(ClientError);
      expect(await run('status')).toMatchObject({ code: 3, out: expect.stringContaining('Timeout') });
      expect(nodes.status('north')?.disk?.damaged).toBe(0);

      s3.link.fault = undefined;
      await restart();
      await until('deleted', async () => {
        await using store = await openBlockstore(blocks, { mode: 'read' });
        return !(await store.has(erased.header));
      });
      await restart();
      await until('erased in the bucket', async () => !(await s3.holds(needle)));
      // A stop before the bucket has confirmed the deletion would leave the old pack listed.
      await until('compacted', async () => {
        await using store = await openBlockstore(blocks, { mode: 'read' });
        return store.compactionPendingSinceMs === undefined;
      });
      await restart();
      await until('offloaded again', () => bucket()?.packs === 1);

      await nodes.stop('north');
      expect(await run('check')).toMatchObject({
        code: 0,
        out: expect.stringContaining('all packs in the bucket'),
      });
      const backup = join(scratchDirectory(), 'backup');
      expect(await run('backup', 'create', '--backup', backup)).toMatchObject({ code: 0 });
      expect([holdsBlock(blocks, kept.header), holdsBlock(join(backup, 'blocks'), kept.header)]).toEqual([
        false,
        true,
      ]);

      await s3.destroy();
      await restart();
      await until('noticed', () => bucket()?.error === 'NoSuchBucket');
      await opensKept();
      await s3.send('PUT');
      nodes.pass(10 * 60_000);
      await until('given up', () => bucket()?.packs === 0);
      // Records that still have enough copies are restored by the chart sweep, which runs hourly and at
      // start-up.
      await restart();
      await until('repaired', () => holdsBlock(blocks, kept.header));
      await until('a full pack', async () => {
        await using store = await openBlockstore(blocks, { mode: 'read' });
        return store.packs().length > 1;
      });
      await restart();
      await until('refilled', () => bucket()?.packs === 1 && bucket()?.error === undefined);
      await opensKept();

      await nodes.stop('north');
      expect(await run('backup', 'restore', '--backup', backup, '--yes')).toMatchObject({ code: 0 });
      await restart();
      await until('the earlier pack is an orphan', () => bucket()?.orphans === 1);
      await opensKept();
    },
  );
});
