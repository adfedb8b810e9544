import { describe, expect, test } from 'vitest';
import { utf8 } from '#crypto';
import { parseConfig } from '#node/config';
import { parseXml } from '../../../storage/bucket/s3-xml.ts';
import { mockS3, s3Error, type Answer } from '../../support/bucket/mock-s3.ts';
import { bucketScenarios } from '../../support/bucket/scenarios.ts';
import { createTestBucket } from '../../support/bucket/test-bucket.ts';

const { signal } = new AbortController();
const page = (key: string, rest: string): string =>
  `<ListBucketResult><Contents><Key>${key}</Key></Contents>${rest}</ListBucketResult>`;
const LAST = '<IsTruncated>false</IsTruncated>';

describe('offloading', () => {
  bucketScenarios(mockS3);
});

describe('the S3 client', () => {
  test.each<[string, number, Answer]>([
    ['SlowDown', 3, s3Error(503, 'SlowDown')],
    ['RequestTimeout', 3, s3Error(400, 'RequestTimeout')],
    ['AccessDenied', 1, s3Error(403, 'AccessDenied')],
    ['Http400', 1, s3Error(400, 'not a plain word')],
    ['Http307', 1, [307, '', { location: '/elsewhere' }]],
    ['InvalidResponse', 1, [206, 'abcd', { 'content-range': 'bytes 1-4/9' }]],
    ['InvalidResponse', 1, [206, 'ab', { 'content-range': 'bytes 0-1/9' }]],
    ['InvalidResponse', 3, [200, 'more than was asked for']],
  ])('fails with %s after %i attempts', async (code, attempts, answer) => {
    const { link, client } = await createTestBucket(mockS3());
    Object.assign(link, { requests: 0, fault: () => answer });
    await expect(client.get('a', { offset: 0, length: 4 }, signal)).rejects.toMatchObject({ code });
    expect(link.requests).toBe(attempts);
  });

  test('lists objects on a server without versioning, and rejects a truncated listing', async () => {
    const { link, client } = await createTestBucket(mockS3());
    let second = page('p/b', LAST);
    link.fault = ({ url = '' }) => {
      if (url.includes('versions')) return s3Error(501, 'NotImplemented');
      const more = '<IsTruncated>true</IsTruncated><NextContinuationToken>t&amp;+</NextContinuationToken>';
      return [200, url.includes('continuation-token=t%26%2B') ? second : page('p/a', more)];
    };
    expect((await client.list('p/', signal)).map(({ key }) => key)).toEqual(['p/a', 'p/b']);
    for (let end = 0; end < second.length; end += 1)
      expect(parseXml(utf8(second.slice(0, end)))).toBeUndefined();
    second = page('p/b', '<IsTruncated>true</IsTruncated>');
    await expect(client.list('p/', signal)).rejects.toMatchObject({ code: 'InvalidResponse' });
  });
});

const parse = (changed: object) => {
  const bucket = { url: 'https://s3.example/phr', accessKeyId: 'a', secretKeyFile: 'secret', ...changed };
  return parseConfig({ name: 'north', listen: ['/ip4/127.0.0.1/tcp/1'], api: { port: 2 }, bucket }, '/etc')
    .bucket;
};

test('the bucket settings require TLS, explicit credentials and a plain prefix', () => {
  expect(parse({})).toMatchObject({ secretKeyFile: '/etc/secret', localGigabytes: 10, recall: false });
  for (const wrong of [
    { url: 'http://s3.example/phr' },
    { url: 'https://a:b@s3.example' },
    { accessKeyId: undefined },
    { prefix: '../a' },
  ])
    expect(() => parse(wrong)).toThrow(`bucket.${Object.keys(wrong)[0]}`);
});
