import { equalBytes, toHex } from '#crypto';
import type { Resharing } from '#consensus/ledger';

type Dealing = Pick<Resharing, 'deals' | 'confirmations'>;

/**
 * Selects the deals that a member confirms (SCHEME 7). Of the deals that are valid for this member, it takes
 * the `threshold` that the fewest other members left out, in ledger order. Members therefore agree even if a
 * dealer sent invalid boxes to some of them, and a member that objects to every deal does not affect the
 * others. Returns undefined while there are too few valid deals.
 */
export function selectDeals(
  resharing: Dealing,
  init: { readonly self: Uint8Array; readonly threshold: number; readonly good: ReadonlySet<string> },
): Uint8Array[] | undefined {
  const { self, threshold, good } = init;
  const others = resharing.confirmations.filter(({ node }) => !equalBytes(node, self));
  const candidates = resharing.deals
    .map((id, place) => ({
      id,
      place,
      objections: others.filter(({ deals }) => leavesOut(resharing, deals, place)).length,
    }))
    .filter(({ id }) => good.has(toHex(id)))
    .toSorted((a, b) => a.objections - b.objections || a.place - b.place)
    .slice(0, threshold);
  if (candidates.length < threshold) return undefined;
  return candidates.toSorted((a, b) => a.place - b.place).map(({ id }) => id);
}

/** A member objects to a deal if it skips that deal and names a later one. */
function leavesOut({ deals }: Dealing, named: readonly Uint8Array[], place: number): boolean {
  const places = named.map((id) => deals.findIndex((deal) => equalBytes(deal, id)));
  return !places.includes(place) && place < Math.max(...places);
}
