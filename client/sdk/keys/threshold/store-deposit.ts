import { compareBytes, createSharing, linkOf, type SharedSecret } from '#crypto';
import { DEPOSIT_THRESHOLD_LEAST, grantThresholdLeast, type EmergencyShareBody } from '#consensus/ledger';
import type { Connection } from '../../network/connection.ts';
import { Consortium } from '../../network/consortium/consortium.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

/**
 * Splits a secret among all members and stores the sealed shares (SCHEME 7). Any `threshold` of them
 * (default: the consortium's minimum) can release it. Returns the body of the deposit transaction. The
 * holders re-share it automatically when the members change.
 */
export async function storeDeposit(
  connection: Connection,
  init: { readonly patient: Uint8Array; readonly secret: SharedSecret; readonly threshold?: number },
  options: CallOptions,
): Promise<EmergencyShareBody> {
  const { backend, genesis, keys, blocks } = connection;
  const { patient, secret } = init;
  const members = await new Consortium(connection).members(options);
  const least = Math.max(DEPOSIT_THRESHOLD_LEAST, grantThresholdLeast(genesis, members.length));
  const threshold = init.threshold ?? least;
  const { nonce, commitments, lock, sealed, boxes } = createSharing(backend, {
    issuer: keys,
    patient,
    secret,
    threshold,
    holders: members.map(({ id, index, sealKey }) => ({ id, index, seal: sealKey })),
  });
  const sorted = boxes.toSorted((a, b) => compareBytes(a.id, b.id));
  const stored = [sealed, ...sorted.map(({ box }) => box)];
  await blocks.put(
    stored.map((bytes) => ({ codec: 'raw', bytes })),
    options,
  );
  return {
    patient,
    nonce,
    threshold,
    commitments,
    lock,
    sealed: linkOf('raw', sealed),
    shares: sorted.map(({ id, box }) => ({ node: id, box: linkOf('raw', box) })),
  };
}
