import { toHex } from '#crypto';
import type { WorkerContext } from '../rpc/context.ts';
import { parseHexId } from '../directory.ts';

export interface ConsultView {
  /** The oldest first. */
  notes: { id: string; isOwn: boolean; text: string; timeMs: number }[];
  /** Notes that do not open with the reader's keys. */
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
  input: ConsultInput,
): Promise<true> {
  const after = input.after === '' ? undefined : parseHexId(input.after);
  await signedIn().client.advice.send(
    { grant: parseHexId(input.grant), text: input.text.trim(), after },
    { signal },
  );
  return true;
}
