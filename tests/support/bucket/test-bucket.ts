import { hash } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { AwsClient } from 'aws4fetch';
import { onTestFinished } from 'vitest';
import { S3Client } from '../../../storage/bucket/s3-client.ts';
import { scratchDirectory } from '../../unit/storage/scratch-directory.ts';
import type { Answer } from './mock-s3.ts';

export const CREDENTIALS = { region: 'us-east-1', accessKeyId: 'test', secretAccessKey: 'test' };
export type Fault = (request: IncomingMessage) => Answer | 'hang' | 'reset' | undefined;
export type BucketKind = 'plain' | 'versioned' | 'locked';

const VERSIONING = '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>';
const LOCK =
  '<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>';
let serial = 0;

/** A new bucket for one test, behind a loopback server that counts requests and injects faults. */
export async function createTestBucket(backend: RequestListener, kind: BucketKind = 'plain') {
  const link: { fault?: Fault | undefined; requests: number } = { requests: 0 };
  const server = createServer((request, response) => {
    link.requests += 1;
    const fault = link.fault?.(request);
    if (fault === undefined) backend(request, response);
    else if (fault === 'reset') response.destroy();
    else if (fault !== 'hang') response.writeHead(fault[0], fault[2]).end(fault[1]);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/bucket-${(serial += 1)}`;
  const aws = new AwsClient({ ...CREDENTIALS, service: 's3' });
  const send = async (method: string, path = '', body?: string | Buffer, more = {}): Promise<Buffer> => {
    const headers = { ...more, ...(body && { 'content-md5': hash('md5', body, 'base64') }) };
    const response = await aws.fetch(url + path, { method, body: body ? Buffer.from(body) : null, headers });
    if (!response.ok) throw new Error(await response.text());
    return Buffer.from(await response.arrayBuffer());
  };
  await send('PUT', '', undefined, kind === 'locked' ? { 'x-amz-bucket-object-lock-enabled': 'true' } : {});
  if (kind === 'versioned') await send('PUT', '?versioning', VERSIONING);
  if (kind === 'locked') await send('PUT', '?object-lock', LOCK);
  const secretKeyFile = join(scratchDirectory(), 'secret');
  writeFileSync(secretKeyFile, CREDENTIALS.secretAccessKey, { mode: 0o600 });
  const client = new S3Client({ ...CREDENTIALS, url });
  /** The key of each version and delete marker of a pack. */
  const keys = async (): Promise<string[]> =>
    (await client.list('phr/', new AbortController().signal))
      .map(({ key }) => key)
      .filter((key) => key.endsWith('.car'));
  const { region, accessKeyId } = CREDENTIALS;
  return {
    link,
    client,
    send,
    keys,
    settings: { url, region, accessKeyId, secretKeyFile, prefix: 'phr', localGigabytes: 0, recall: false },
    /** Whether any object contains the bytes. Throws if a pack is hidden behind a delete marker. */
    async holds(bytes: Uint8Array): Promise<boolean> {
      for (const key of await keys())
        if ((await send('GET', `/${key}`)).includes(Buffer.from(bytes))) return true;
      return false;
    },
    async destroy(): Promise<void> {
      for (const key of await keys()) await send('DELETE', `/${key}`);
      await send('DELETE');
    },
  };
}
export type TestBucket = Awaited<ReturnType<typeof createTestBucket>>;
