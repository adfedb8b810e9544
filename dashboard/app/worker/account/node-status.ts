import { fromHex, passkeySalt } from '#crypto';
import { ClientError, parseAnswer, statusSchema, type NodeStatus } from '#client/sdk';
import type { WorkerContext } from '../rpc/context.ts';

let known: NodeStatus | undefined;

/**
 * An answer of the node that serves this page, in the shape that it has not been checked for.
 * @throws ClientError `unreachable` when the node does not answer, or is too busy to
 */
export async function fetchFromNode(path: string, signal: AbortSignal): Promise<unknown> {
  const response = await fetch(`${globalThis.location.origin}/api/v1${path}`, {
    signal,
    cache: 'no-store',
  }).catch(() => undefined);
  signal.throwIfAborted();
  if (response === undefined || response.status === 429 || response.status >= 500)
    throw new ClientError('unreachable');
  return response.json();
}

/** What the node says of itself and its network: asked once for the life of the worker, its word, not proven. */
export async function cachedNodeStatus(signal: AbortSignal): Promise<NodeStatus> {
  known ??= parseAnswer(statusSchema, await fetchFromNode('/status/details', signal), 'status');
  return known;
}

/** What a passkey of this node is asked with, 32 bytes. */
export async function nodePasskeySalt({ signal }: WorkerContext): Promise<Uint8Array> {
  const { chainId, node } = await cachedNodeStatus(signal);
  return passkeySalt({ chainId: fromHex(chainId), nodeId: fromHex(node) });
}
