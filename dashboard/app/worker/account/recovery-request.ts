import { derivePersonKeys, fromHex, recoveryCodeOf, toBase64Url } from '#crypto';
import { signKeyChange } from '#consensus/ledger';
import type { WorkerContext } from '../rpc/context.ts';
import { recoveryKeyFingerprint } from './recovery-fingerprint.ts';
import { getServingNode } from './serving-node.ts';

/**
 * The file that a user who lost all keys takes to the institution: the new public keys, with proof that their
 * holder requests the recovery.
 */
export interface RecoveryRequestFile {
  format: 'phr-mesh-recovery-request';
  version: 1;
  person: string;
  keys: { sign: string; seal: string; delegate: string; possession: string };
  signature: string;
}

export interface PreparedRecovery {
  request: RecoveryRequestFile;
  /** The new keys as a recovery code. There is no other copy until the recovery is finished. */
  recoveryCode: string;
  /** The start of the new keys' id, to compare with the one that the administrator sees. */
  fingerprint: string;
}

/**
 * Generates new keys for a user who has lost all credentials. The institution starts the recovery with the
 * resulting file.
 */
export async function requestRecovery(
  { signal }: WorkerContext,
  { person }: { person: string },
): Promise<PreparedRecovery> {
  const { backend, chainId } = await getServingNode(signal);
  const keys = derivePersonKeys(backend, backend.random(32));
  const { sign, seal, delegate, possession } = keys.publicKeys;
  const signature = signKeyChange(backend, chainId, fromHex(person), keys.publicKeys, keys.sign.secretKey);
  const recoveryCode = recoveryCodeOf(keys.root);
  keys.root.fill(0);
  return {
    request: {
      format: 'phr-mesh-recovery-request',
      version: 1,
      person,
      keys: {
        sign: toBase64Url(sign),
        seal: toBase64Url(seal),
        delegate: toBase64Url(delegate),
        possession: toBase64Url(possession),
      },
      signature: toBase64Url(signature),
    },
    recoveryCode,
    fingerprint: recoveryKeyFingerprint(keys.id),
  };
}
