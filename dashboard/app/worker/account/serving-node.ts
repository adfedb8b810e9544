import { fromBase64Url, fromHex } from '#crypto';
import { decodeGenesis, type Genesis } from '#consensus/ledger';
import { parseAnswer, genesisSchema, TRUST_NODE, type AccountNode } from '#client/sdk';
import { cachedNodeStatus, fetchFromNode } from './node-status.ts';
import { workerBackend } from './worker-backend.ts';

/** The node that serves this page, and the network that it belongs to. */
export interface ServingNode extends AccountNode {
  readonly genesisBytes: Uint8Array;
  readonly genesis: Genesis;
}

let known: ServingNode | undefined;

/**
 * Fetched once for the life of the worker. The genesis comes from the node that also serves this code; to
 * check the node itself, compare its chain id with a genesis file from elsewhere. For the same reason the
 * pages accept that node's certified member changes without asking for a fingerprint.
 */
export async function getServingNode(signal: AbortSignal): Promise<ServingNode> {
  if (known !== undefined) return known;
  const status = await cachedNodeStatus(signal);
  const genesisBytes = fromBase64Url(
    parseAnswer(genesisSchema, await fetchFromNode('/genesis', signal), 'genesis').genesis,
  );
  known = {
    baseUrl: globalThis.location.origin,
    backend: workerBackend,
    genesisBytes,
    genesis: decodeGenesis(genesisBytes),
    chainId: fromHex(status.chainId),
    nodeId: fromHex(status.node),
    members: TRUST_NODE,
  };
  return known;
}
