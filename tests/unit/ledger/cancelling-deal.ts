import { readInstitution } from '#consensus/ledger';
import { lagrangeAtZero } from '../../../crypto/grant/polynomial.ts';
import { invertScalar } from '../../../crypto/scalar.ts';
import { backend, node, type Consortium } from './consortium.ts';

/**
 * Returns the last dealer's commitments, changed so that their highest term cancels those of the other dealers.
 * The joined polynomial then has a lower degree than its threshold requires.
 */
export function cancelHighestTerm(
  chain: Consortium,
  dealers: readonly string[],
  commitments: readonly (readonly Uint8Array[])[],
): Uint8Array[] {
  const { numerators } = lagrangeAtZero(
    dealers.map((name) => readInstitution(chain.get, node(name).id)!.index),
  );
  const inverse = invertScalar(numerators.at(-1)!);
  const others = commitments
    .slice(0, -1)
    .map((list, i) => ({ coefficient: -numerators[i]! * inverse, point: list.at(-1)! }));
  return commitments.at(-1)!.with(-1, backend.group.sum(others));
}
