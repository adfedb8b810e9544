import { toHex } from '#crypto';
import type { WorkerContext } from '../rpc/context.ts';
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
