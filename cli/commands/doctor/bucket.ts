import { statSync } from 'node:fs';
import type { Backend } from '#crypto';
import type { NodeStatus } from '#client/sdk';
import { bucketAdvice } from '#node/bucket/bucket-advice.ts';
import type { Config } from '#node/config';
import { findProblems } from '#node/monitoring/problems.ts';
import { BucketError } from '#storage';
import { openNodeBucket } from '../../node-bucket.ts';
import { diagnosticFromError, okDiagnostic, type Diagnostic } from './diagnostic.ts';

const TIMEOUT_MS = 20_000;

/**
 * Checks only that the bucket can be listed. A running node also tests writing and deleting, and reports that
 * in its status.
 */
export async function diagnoseBucket(
  configFile: string,
  { bucket: settings }: Config,
  backend: Backend,
  status: NodeStatus | undefined,
): Promise<Diagnostic[]> {
  const diagnostics = (status ? findProblems(status) : []).flatMap(({ part, ...rest }): Diagnostic[] =>
    part === 'bucket' || part === 'erasure' ? [{ part, ...rest }] : [],
  );
  try {
    const bucket = settings && openNodeBucket(configFile, backend, AbortSignal.timeout(TIMEOUT_MS));
    if (settings === undefined || bucket === undefined) return diagnostics;
    if (process.platform !== 'win32' && (statSync(settings.secretKeyFile).mode & 0o006) !== 0)
      diagnostics.push({
        part: 'bucket',
        state: 'warning',
        text: 'other users of this machine have access to the secret key',
        mend: `Run "chmod 600 ${settings.secretKeyFile}".`,
      });
    const { readable } = await bucket.list();
    return [okDiagnostic('bucket', `packs listed at ${bucket.location}: ${readable.size}`), ...diagnostics];
  } catch (error) {
    if (!(error instanceof BucketError)) return [diagnosticFromError('bucket', error), ...diagnostics];
    const text = `the bucket cannot be listed (${error.code})`;
    return [{ part: 'bucket', state: 'failed', text, mend: bucketAdvice(error.code) }, ...diagnostics];
  }
}
