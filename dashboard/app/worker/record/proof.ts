import type { CallOptions, PhrClient } from '#node/client';
import { institutionsOf } from '../institutions.ts';

/** That an answer is whole: the block against which every part of it was proven, and who signed that block. */
export interface ProofView {
  height: number;
  signers: number;
  total: number;
}

/** Who signed a block, from its verified certificate. */
export async function proofAt(client: PhrClient, height: number, options: CallOptions): Promise<ProofView> {
  const total = institutionsOf(client).length;
  if (height === 0) return { height, signers: total, total };
  return { height, signers: await client.chain.signers(height, options), total };
}
