import type { CallOptions, PhrClient, SearchResult } from '#client/sdk';
import { currentInstitutions } from '../institutions.ts';

/** That an answer is whole: the block against which every part of it was proven, and who signed that block. */
export interface ProofView {
  height: number;
  signers: number;
  total: number;
  /** Why the answer is not whole after all; absent when it is. */
  gap?: 'keys-missing' | 'share-outdated' | 'partial';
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

/** The proof of a search, which says so when the search may have missed records. */
export async function searchProofView(
  client: PhrClient,
  { height, complete, gap }: Pick<SearchResult, 'height' | 'complete' | 'gap'>,
  options: CallOptions,
): Promise<ProofView> {
  const proof = await proofAtHeight(client, height, options);
  return complete ? proof : { ...proof, gap: gap === undefined || gap === 'not-shared' ? 'partial' : gap };
}
