import type { CallOptions, ChartGap, Hit, PhrClient, SearchResult } from '#client/sdk';
import { currentInstitutions } from '../institutions.ts';
import type { ChartAccess } from './chart-access.ts';
import { toHex } from '#crypto';

/**
 * The proof that a result is complete: the block against which it was proven, and how many members signed
 * that block.
 */
export interface ProofView {
  height: number;
  signers: number;
  total: number;
  /** Why the result is incomplete; absent if it is complete. */
  gap?:
    | 'keys-missing'
    | 'share-outdated'
    | 'withheld'
    | 'duplicate'
    | 'partial'
    | 'unavailable'
    | 'unreadable';
  /** The records that were found but that the node cannot get, newest month first. */
  unavailable?: { category: string; month: string; count: number }[];
  /** The hex ids of the records that cannot be read. */
  unreadable?: string[];
}

export interface ChartWithGaps extends ChartAccess {
  /** Collects the records that the node cannot get, by hex id. Without it, such a record fails the call. */
  unavailable?: Map<string, Hit>;
  /** Collects the records that cannot be read, by hex id. They never fail a call. */
  unreadable?: Map<string, Hit>;
}

/** Adds the records that could not be opened so far to a proof. */
export function withUnavailable(proof: ProofView, chart: ChartWithGaps): ProofView {
  const gaps = (['unavailable', 'unreadable'] as const).map((reason) => ({
    reason,
    records: [...(chart[reason]?.values() ?? [])],
  }));
  return withGaps(
    proof,
    gaps.filter(({ records }) => records.length > 0),
  );
}

/** Collects the records that an opening has left out. */
export function noteLeftOut(
  chart: ChartWithGaps,
  opening: Record<'unavailable' | 'unreadable', readonly Hit[]>,
): void {
  for (const reason of ['unavailable', 'unreadable'] as const)
    for (const hit of opening[reason]) chart[reason]?.set(toHex(hit.recordId), hit);
}

/** Adds a chart's gaps to a proof, which keeps those that it has. The page explains the first one. */
export function withGaps(proof: ProofView, missing: readonly ChartGap[]): ProofView {
  const reason = missing[0]?.reason;
  if (reason === undefined) return proof;
  const isExplained =
    reason === 'keys-missing' ||
    reason === 'share-outdated' ||
    reason === 'withheld' ||
    reason === 'duplicate' ||
    reason === 'unavailable' ||
    reason === 'unreadable';
  const groups = Map.groupBy(
    missing.find((gap) => gap.reason === 'unavailable')?.records ?? [],
    ({ compartment }) => `${compartment.period}/${compartment.category}`,
  );
  const named = [...groups].map(([key, { length: count }]) => {
    const [month = '', category = ''] = key.split('/');
    return { category, month, count };
  });
  const unreadable = missing.find((gap) => gap.reason === 'unreadable')?.records ?? [];
  const ids = new Set([...(proof.unreadable ?? []), ...unreadable.map(({ recordId }) => toHex(recordId))]);
  return {
    ...(named.length > 0 && { unavailable: named.toSorted((a, b) => b.month.localeCompare(a.month)) }),
    ...proof,
    ...(ids.size > 0 && { unreadable: [...ids] }),
    gap: proof.gap ?? (isExplained ? reason : 'partial'),
  };
}

/** Who signed a block, from its verified certificate. */
export async function proofAtHeight(
  client: PhrClient,
  height: number,
  options: CallOptions,
): Promise<ProofView> {
  const total = currentInstitutions(client).length;
  if (height === 0) return { height, signers: total, total };
  return { height, signers: await client.chain.signers(height, options), total };
}

/** The proof of a search, marked as incomplete if the search may have missed records. */
export async function searchProofView(
  client: PhrClient,
  { height, complete, gap }: Pick<SearchResult, 'height' | 'complete' | 'gap'>,
  options: CallOptions,
): Promise<ProofView> {
  const proof = await proofAtHeight(client, height, options);
  return complete ? proof : withGaps(proof, [{ reason: gap ?? 'partial', records: [] }]);
}
