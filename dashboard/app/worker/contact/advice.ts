import { toHex } from '#crypto';
import { ClientError } from '#node/client';
import type { AdviceThread } from '#node/client';
import type { WorkerContext } from '../context.ts';
import { idOf } from '../directory.ts';

export interface AdviceView {
  /** The oldest first. */
  notes: { id: string; isOwn: boolean; text: string; timeMs: number }[];
  /** Notes that do not open with the reader's keys. */
  unopened: number;
}

export interface AdviceInput {
  grant: string;
  text: string;
  /** Id of the newest note on the page; empty for none. */
  after: string;
}

/** None where the node keeps no such notes: what else waits is still counted. */
export async function adviceThreads({ signedIn, signal }: WorkerContext): Promise<AdviceThread[]> {
  try {
    return await signedIn().client.advice.threads({ signal });
  } catch (error) {
    if (error instanceof ClientError && error.api?.code === 'not-found') return [];
    throw error;
  }
}

/** Of each share under which something was written, by its id: how much of it is new. */
export const unreadByShare = async (context: WorkerContext): Promise<Record<string, number>> =>
  Object.fromEntries((await adviceThreads(context)).map(({ grant, unread }) => [toHex(grant), unread]));

export const unreadIn = (threads: readonly AdviceThread[]): number =>
  threads.reduce((sum, { unread }) => sum + unread, 0);

export async function advice(
  { signedIn, signal }: WorkerContext,
  input: { grant: string },
): Promise<AdviceView> {
  const all = await signedIn().client.advice.read(idOf(input.grant), { signal });
  const notes = all.flatMap(({ id, isOwn, said }) =>
    said === null ? [] : [{ id: toHex(id), isOwn, ...said }],
  );
  return { notes, unopened: all.length - notes.length };
}

export async function sendAdvice({ signedIn, signal }: WorkerContext, input: AdviceInput): Promise<true> {
  const after = input.after === '' ? undefined : idOf(input.after);
  await signedIn().client.advice.send(
    { grant: idOf(input.grant), text: input.text.trim(), after },
    { signal },
  );
  return true;
}
