/**
 * An administrator's pending tasks on the pages under "People", apart from applications and second approvals.
 */
import { equalBytes, toHex } from '#crypto';
import type { Person } from '#consensus/ledger';
import { callerOf, type Caller, type WorkerContext } from '../rpc/context.ts';
import { findGuardianships } from './guardians.ts';
import { listPendingMoves } from './moves.ts';
import { ownInstitution } from './people.ts';
import { appointedAt } from './person-rows.ts';
import { listRecoveries } from './recovery.ts';
import { unconfirmed, type Older } from '../people/lists.ts';
import { readPeople } from '../people/scan.ts';

/** The number of newest entries of each list in which tasks are looked for. */
const TASK_SCAN_LIMIT = 128;

interface PeopleTask {
  /** How many the signed-in administrator can decide now. */
  due: number;
  /** The number of tasks that are waiting for a date or for somebody else. */
  later: number;
  /** Hex id of the first person concerned, where only a person's own page offers the decision. */
  person?: string | undefined;
}

function tally<T>(rows: readonly T[], isDue: (row: T) => boolean): PeopleTask {
  const due = rows.filter(isDue).length;
  return { due, later: rows.length - due };
}

export async function countPeopleTasks(
  context: WorkerContext,
): Promise<
  Record<'moves' | 'guardians' | 'recovery' | 'reinstatements', PeopleTask> & { isPartial: boolean }
> {
  const { client, options } = callerOf(context);
  const { id: home } = await ownInstitution(client, options);
  const limit = TASK_SCAN_LIMIT;
  const [moves, proposed, recoveries, { people, older }, head] = await Promise.all([
    listPendingMoves(context, { limit }),
    findGuardianships(
      context,
      limit,
      ({ state, renewal }) => state === 'proposed' || renewal?.state === 'proposed',
    ),
    listRecoveries(context, { limit }),
    recentlyReinstated({ client, options }, home),
    client.head(options),
  ]);
  const halfReinstated = people.filter(
    ({ status, approvals }) => status === 'suspended' && approvals.length > 0,
  );
  const lacksMyVote = ({ approvals }: Person): boolean =>
    !approvals.some((id) => equalBytes(id, client.keys.id));
  const reinstated = (halfReinstated.find(lacksMyVote) ?? halfReinstated[0])?.id;
  return {
    isPartial: [moves.older, proposed.older, recoveries.older, older].some((count) => count !== 0),
    moves: tally(moves.coming, ({ isDue, isStopped }) => isDue && !isStopped),
    guardians: tally(proposed.rows, ({ isProposedByMe, needsConsent }) => !isProposedByMe && !needsConsent),
    recovery: tally(
      recoveries.rows,
      (one) => !one.isStartedByMe && !one.isDisputed && !one.needsConsent && head.time >= one.finishFromMs,
    ),
    reinstatements: { ...tally(halfReinstated, lacksMyVote), person: reinstated && toHex(reinstated) },
  };
}

/** The ledger has no list of suspended people, so this reads the administrators' newest decisions. */
async function recentlyReinstated(
  caller: Caller,
  home: Uint8Array,
): Promise<{ people: Person[]; older: Older }> {
  const { client } = caller;
  const options = { ...caller.options, limit: TASK_SCAN_LIMIT };
  const registered = await client.people.listedIds([home], ['administrator'], options).catch(unconfirmed);
  if (registered.older === null) return { people: [], older: null };
  const lists = await Promise.all(
    [...appointedAt(client, home), ...registered.entries].map((id) =>
      client.people.acts(id, options).catch(unconfirmed),
    ),
  );
  const ids = lists.flatMap(({ entries }) =>
    entries.flatMap(({ kind, about }) => (kind === 'person.reinstate' ? about : [])),
  );
  const older = lists.reduce(
    (sum: Older, list) => (sum === null || list.older === null ? null : sum + list.older),
    registered.older,
  );
  return { people: await readPeople(caller, ids), older };
}
