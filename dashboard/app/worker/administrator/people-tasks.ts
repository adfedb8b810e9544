/**
 * An administrator's pending tasks on the pages under "People", apart from applications and second approvals.
 */
import { equalBytes, toHex } from '#crypto';
import { PERSON_ROLES } from '#consensus/ledger';
import { callerOf, type WorkerContext } from '../rpc/context.ts';
import { listGuardianships } from './guardians.ts';
import { listPendingMoves } from './moves.ts';
import { ownInstitution } from './people.ts';
import { peopleAt } from './person-rows.ts';
import { listRecoveries } from './recovery.ts';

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
): Promise<Record<'moves' | 'guardians' | 'recovery' | 'reinstatements', PeopleTask>> {
  const { client, options } = callerOf(context);
  const { id: home } = await ownInstitution(client, options);
  const [moves, guardianships, recoveries, { people }, head] = await Promise.all([
    listPendingMoves(context),
    listGuardianships(context),
    listRecoveries(context),
    peopleAt(client, [home], PERSON_ROLES, options),
    client.head(options),
  ]);
  const proposed = guardianships.rows.filter(
    ({ state, renewal }) => state === 'proposed' || renewal?.state === 'proposed',
  );
  const halfReinstated = people.filter(
    ({ status, approvals }) => status === 'suspended' && approvals.length > 0,
  );
  const lacksMyVote = ({ approvals }: (typeof people)[number]): boolean =>
    !approvals.some((id) => equalBytes(id, client.keys.id));
  const reinstated = (halfReinstated.find(lacksMyVote) ?? halfReinstated[0])?.id;
  return {
    moves: tally(moves.coming, ({ isDue }) => isDue),
    guardians: tally(proposed, ({ isProposedByMe, needsConsent }) => !isProposedByMe && !needsConsent),
    recovery: tally(
      recoveries,
      (one) => !one.isStartedByMe && !one.isDisputed && !one.needsConsent && head.time >= one.finishFromMs,
    ),
    reinstatements: { ...tally(halfReinstated, lacksMyVote), person: reinstated && toHex(reinstated) },
  };
}
