const ADVICE = new Map<string, string>([
  ['NotConfigured', 'Some packs are in a bucket, but none is configured. Restore the bucket settings.'],
  [
    'LocationChanged',
    'The new location lacks packs of this node. Restore bucket.url and bucket.prefix, or copy the packs there.',
  ],
  [
    'DeleteRefused',
    'Erasure needs permanent deletion. Turn off Object Lock and MFA delete, and allow s3:DeleteObjectVersion.',
  ],
  ['NoSecret', "Check bucket.secretKeyFile, which the node's user must be able to read."],
  ['NoSuchBucket', 'Check bucket.url, or create the bucket.'],
  [
    'NoSuchKey',
    'Packs are missing from the bucket. The node fetches their records from the other members. Find out what deleted them.',
  ],
  ['AccessDenied', 'Allow the access key to list, read, write and delete objects and their versions.'],
  ['InvalidAccessKeyId', 'Check bucket.accessKeyId.'],
  ['SignatureDoesNotMatch', 'Check bucket.secretKeyFile and bucket.region.'],
  ['AuthorizationHeaderMalformed', 'Check bucket.region.'],
  ['PermanentRedirect', "Use the endpoint of the bucket's region in bucket.url."],
  ['RequestTimeTooSkewed', 'Check the clocks of this machine and of the storage server.'],
  ['InvalidObjectState', 'Restore the archived packs, and remove the lifecycle rule that archives them.'],
  ...['disk-full', 'ENOSPC', 'EDQUOT'].map((code) => [code, 'Free some space on the local disk.'] as const),
  ...['read-failed', 'write-failed', 'EIO', 'EROFS'].map((code) => [code, 'Check the local disk.'] as const),
]);

/** Returns advice for the operator on a bucket error code. */
export const bucketAdvice = (code: string): string =>
  ADVICE.get(code) ?? 'Check bucket.url, the connection and the storage server.';
