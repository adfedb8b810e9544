import { linkOf, nobleBackend, sha256, utf8 } from '#crypto';
import type { Bodies } from '#consensus/ledger';

/** Commitments to the deposit's two degree-two polynomials, which share the secrets r and b. */
const COMMITMENTS = [1, 4].map((first) =>
  [0, 1, 2].map((k) => nobleBackend.group.multiplyBase(new Uint8Array(32).fill(first + k, 0, 31))),
);

/** An emergency deposit with a threshold of three. The ledger never sees what its boxes contain. */
export function depositBody(
  patient: Uint8Array,
  nonce: number,
  shares: Bodies['emergency.share']['shares'],
): Bodies['emergency.share'] {
  return {
    patient,
    nonce: new Uint8Array(16).fill(nonce),
    threshold: 3,
    commitments: COMMITMENTS,
    lock: sha256(utf8('lock')),
    sealed: linkOf('raw', utf8('sealed')),
    shares,
  };
}
