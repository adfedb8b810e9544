import { toHex } from '#crypto';
import { PackBucket, type PackBucketOptions } from '#storage';
import { readClientSecret } from '../client-secret.ts';
import type { Config } from '../config.ts';

/**
 * The configured bucket, if any. The folder is named after the network and the node, so nodes that share a bucket and a
 * prefix never see each other's packs.
 * @throws ConfigError `config-invalid` if the secret is not given, and cannot be read
 */
export function openBucket(
  { bucket }: Pick<Config, 'bucket'>,
  { chainId, nodeId }: { chainId: Uint8Array; nodeId: Uint8Array },
  options: Partial<Pick<PackBucketOptions, 'signal' | 'now' | 'readTimeoutMs' | 'secretAccessKey'>> = {},
): PackBucket | undefined {
  if (bucket === undefined) return undefined;
  const { url, region, accessKeyId, secretKeyFile, prefix } = bucket;
  return new PackBucket({
    ...options,
    url: url.replace(/\/$/, ''),
    region,
    accessKeyId,
    secretAccessKey: options.secretAccessKey ?? readClientSecret(secretKeyFile, 'bucket.secretKeyFile'),
    folder: `${prefix}/${toHex(chainId.subarray(0, 8))}/${toHex(nodeId.subarray(0, 16))}/`,
  });
}
