/** Adds the held HL7 messages to the worklist. They are read beside the charts, so they cost no round trip of their own. */
import type { HeldSummary } from '../held/held-messages.ts';
import type { TeamworkClient } from '../teamwork-client.ts';
import type { Worklist } from './items.ts';
import { listWork } from './list.ts';
import type { WorklistOptions, WorklistQuery } from './worklist.ts';

export async function listWithHeld(
  client: TeamworkClient,
  query: WorklistQuery,
  { onPartial, ...options }: WorklistOptions,
): Promise<Worklist> {
  const wantsResults = query.kinds?.some((kind) => kind === 'urgent-value' || kind === 'results') ?? true;
  let held: HeldSummary | undefined;
  const withHeld = (list: Worklist): Worklist =>
    held ? { ...list, held, complete: list.complete && held.complete && held.urgent === 0 } : list;
  const [list] = await Promise.all([
    listWork(client, query, {
      ...options,
      ...(onPartial && { onPartial: (part) => onPartial(withHeld(part)) }),
    }),
    wantsResults ? client.heldMessages.list(options).then((found) => (held = found)) : undefined,
  ]);
  return withHeld(list);
}
