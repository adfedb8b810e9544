import { equalBytes } from '#crypto';
import type { TeamJob } from '#consensus/ledger';
import { hasReason, type CallOptions, type PhrClient } from '#client/sdk';

/** Two administrators create a team, and its lead adds the other members. All must use one node. Returns the team's id. */
export async function foundTeam(
  name: string,
  [first, second]: readonly [PhrClient, PhrClient],
  [lead, ...members]: readonly [PhrClient, ...PhrClient[]],
  options: CallOptions,
): Promise<Uint8Array> {
  const { team } = await first.teams.propose({ name, leads: [lead.keys.id] }, options);
  for (const act of await second.teams.pending(second.nodeId, options))
    if (act.kind === 'team.set' && equalBytes(act.by, first.keys.id))
      await second.teams.approve(act, options);
  await lead.teams.addMembers(
    team,
    members.map(({ keys }) => keys.id),
    options,
  );
  return team;
}

/**
 * Adds a member of staff with a job. A devnet created by an earlier release has no jobs, so the job is
 * omitted there.
 */
export async function addStaff(
  lead: PhrClient,
  team: Uint8Array,
  { keys }: PhrClient,
  job: TeamJob,
  options: CallOptions,
): Promise<void> {
  await lead.teams.addMembers(team, [keys.id], { ...options, job }).catch(async (error: unknown) => {
    if (!hasReason(error, 'jobs-need-vote')) throw error;
    await lead.teams.addMembers(team, [keys.id], options);
  });
}
