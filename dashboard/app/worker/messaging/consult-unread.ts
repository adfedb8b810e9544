import { toHex } from '#crypto';
import { ClientError, type ConsultThread } from '#client/sdk';
import type { WorkerContext } from '../rpc/context.ts';

/** None where the node keeps no such notes: what else waits is still counted. */
export async function listConsultThreads({ signedIn, signal }: WorkerContext): Promise<ConsultThread[]> {
  try {
    return await signedIn().client.advice.threads({ signal });
  } catch (error) {
    if (error instanceof ClientError && error.api?.code === 'not-found') return [];
    throw error;
  }
}

/** Of each share under which something was written, by its id: how much of it is new. */
export const unreadByShare = async (context: WorkerContext): Promise<Record<string, number>> =>
  Object.fromEntries((await listConsultThreads(context)).map(({ grant, unread }) => [toHex(grant), unread]));

export const countUnreadConsults = (threads: readonly ConsultThread[]): number =>
  threads.reduce((sum, { unread }) => sum + unread, 0);
