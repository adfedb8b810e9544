import { fromHex, passkeySalt } from '#crypto';
import { ClientError, parseAnswer, statusSchema, type NodeStatus } from '#client/sdk';
import type { WorkerContext } from '../rpc/context.ts';

let known: NodeStatus | undefined;

/**
 * Fetches an unvalidated response from the node that serves this page.
 *
 * @throws ClientError `unreachable` if the node is down or too busy, or its answer breaks off
 */
export async function fetchFromNode(path: string, signal: AbortSignal): Promise<unknown> {
  const response = await fetch(`${globalThis.location.origin}/api/v1${path}`, {
    signal,
    cache: 'no-store',
  }).catch(() => undefined);
  const isServed = response !== undefined && response.status !== 429 && response.status < 500;
  const answer: unknown = isServed ? await response.json().catch(() => undefined) : undefined;
  signal.throwIfAborted();
  if (answer === undefined) throw new ClientError('unreachable');
  return answer;
}

/** The node's unverified status, fetched once for the life of the worker. */
export async function cachedNodeStatus(signal: AbortSignal): Promise<NodeStatus> {
  known ??= parseAnswer(statusSchema, await fetchFromNode('/status/details', signal), 'status');
  return known;
}

/** The 32-byte PRF salt for this node's passkeys. */
export async function nodePasskeySalt({ signal }: WorkerContext): Promise<Uint8Array> {
  const { chainId, node } = await cachedNodeStatus(signal);
  return passkeySalt({ chainId: fromHex(chainId), nodeId: fromHex(node) });
}
