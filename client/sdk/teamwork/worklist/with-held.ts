/** Adds the held HL7 messages to the worklist. They are read beside the charts, so they cost no round trip of their own. */
import { MINUTE_MS } from '#base';
import { nowOf } from '../../network/environment.ts';
import { mapPerClient } from '../../reading/cache/per-client.ts';
import type { HeldSummary } from '../held/held-messages.ts';
import type { TeamworkClient } from '../teamwork-client.ts';
import { savedCareIndex } from './care-index.ts';
import type { Worklist } from './items.ts';
import { listWork } from './list.ts';
import type { WorklistOptions, WorklistQuery } from './worklist.ts';

/** How long the absence of any HL7 server is believed. Only a server's very first report can be late by this much. */
const NO_SERVER_MS = MINUTE_MS;

/** When, and for which teams, the node last knew of no server. */
const absences = mapPerClient<{ readonly atMs: number; readonly teams: string }, 'last'>();

export async function listWithHeld(
  client: TeamworkClient,
  query: WorklistQuery,
  { onPartial, ...options }: WorklistOptions,
): Promise<Worklist> {
  const wantsResults = query.kinds?.some((kind) => kind === 'urgent-value' || kind === 'results') ?? true;
  if (!wantsResults) return await listWork(client, query, { ...options, ...(onPartial && { onPartial }) });
  let held: HeldSummary | undefined;
  const withHeld = (list: Worklist): Worklist =>
    held ? { ...list, held, complete: list.complete && held.complete && held.urgent === 0 } : list;
  const atMs = nowOf(client);
  const absence = absences(client).get('last');
  const isAbsent = absence !== undefined && Math.abs(atMs - absence.atMs) < NO_SERVER_MS;
  const [list] = await Promise.all([
    listWork(client, query, {
      ...options,
      ...(onPartial && { onPartial: (part) => onPartial(withHeld(part)) }),
    }),
    isAbsent ? undefined : client.heldMessages.list(options).then((found) => (held = found)),
  ]);
  const teams = (await savedCareIndex(client)).teamIds.join();
  if (isAbsent && teams === absence.teams) return list;
  if (isAbsent) held = await client.heldMessages.list(options);
  if (held === undefined) absences(client).set('last', { atMs, teams });
  else absences(client).clear();
  return withHeld(list);
}
