import { fromHex, passkeySalt } from '#crypto';
import { cachedNodeStatus } from './node-status.ts';

/** What a passkey of this node is asked with, 32 bytes. */
export async function nodePasskeySalt(signal: AbortSignal): Promise<Uint8Array> {
  const { chainId, node } = await cachedNodeStatus(signal);
  return passkeySalt({ chainId: fromHex(chainId), nodeId: fromHex(node) });
}
