import { toHex } from '#crypto';
import type { WorkerContext } from '../rpc/context.ts';
import { parseHexId } from '../directory.ts';
import { ClientError, type ConsultThread } from '#client/sdk';

export interface ConsultView {
  /** The oldest first. */
  notes: { id: string; isOwn: boolean; text: string; timeMs: number }[];
  /** The number of notes that the user's keys cannot decrypt. */
  unopened: number;
}

export interface ConsultInput {
  grant: string;
  text: string;
  /** Id of the newest note on the page; empty for none. */
  after: string;
}

export async function getConsult(
  { signedIn, signal }: WorkerContext,
  input: { grant: string },
): Promise<ConsultView> {
  const all = await signedIn().client.advice.read(parseHexId(input.grant), { signal });
  const notes = all.flatMap(({ id, isOwn, said }) =>
    said === null ? [] : [{ id: toHex(id), isOwn, ...said }],
  );
  return { notes, unopened: all.length - notes.length };
}

export async function sendConsultNote(
  { signedIn, signal }: WorkerContext,
  input: ConsultInput & { submission?: string },
): Promise<true> {
  const after = input.after === '' ? undefined : parseHexId(input.after);
  await signedIn().client.advice.send(
    { grant: parseHexId(input.grant), text: input.text.trim(), after, key: input.submission },
    { signal },
  );
  return true;
}

/** Empty if the node does not support these notes, so that other tasks are still counted. */
export async function listConsultThreads({ signedIn, signal }: WorkerContext): Promise<ConsultThread[]> {
  try {
    return await signedIn().client.advice.threads({ signal });
  } catch (error) {
    if (error instanceof ClientError && error.api?.code === 'not-found') return [];
    throw error;
  }
}

/** The number of unread notes for each share that has notes, by its id. */
export const unreadByShare = async (context: WorkerContext): Promise<Record<string, number>> =>
  Object.fromEntries((await listConsultThreads(context)).map(({ grant, unread }) => [toHex(grant), unread]));

export const countUnreadConsults = (threads: readonly ConsultThread[]): number =>
  threads.reduce((sum, { unread }) => sum + unread, 0);
