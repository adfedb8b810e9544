/** Restores the previous keys after a recovery. */
import { rootFromRecoveryCode } from '#crypto';
import { callerOf, type WorkerContext } from '../rpc/context.ts';

/**
 * `height` is the block in which the user's record was re-encrypted for the new keys; null if there was
 * nothing to re-encrypt.
 */
export interface RestoreResult {
  height: number | null;
}

/** Restores the former keys with the old recovery code. @throws CryptoError, ClientError `record-invalid` */
export async function restoreWithCode(
  context: WorkerContext,
  { code, startAnew = false }: { code: string; startAnew?: boolean },
): Promise<RestoreResult> {
  const { client, options } = callerOf(context);
  const root = rootFromRecoveryCode(code);
  try {
    const { height } = await client.recoveries.regainWith(root, { ...options, startAnew });
    return { height };
  } finally {
    root.fill(0);
  }
}

/**
 * Restores the previous keys with the key that the user deposited with the institutions. Pass an empty
 * passphrase if the deposit has none.
 */
export async function restoreWithDeposit(
  context: WorkerContext,
  { passphrase, startAnew = false }: { passphrase: string; startAnew?: boolean },
): Promise<RestoreResult> {
  const { client, options } = callerOf(context);
  const { former, height } = await client.recoveries.regain(passphrase === '' ? null : passphrase, {
    ...options,
    startAnew,
  });
  former.root.fill(0);
  return { height };
}
