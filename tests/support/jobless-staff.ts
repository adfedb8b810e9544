/** Staff without a job, as programs up to 0.10.0 add them, and as networks from before rules version 5 have them. */
import type { PhrClient } from '#client/sdk';
import { TeamJobs } from '../../client/sdk/keys/team-keys/jobs.ts';
import { foundTeam as foundTeamOfDoctors } from '../../scripts/devnet/found-team.ts';

export { addStaff } from '../../scripts/devnet/found-team.ts';

const check = Object.getOwnPropertyDescriptor(TeamJobs.prototype, 'requireNoneNeeded')!;
let running = 0;

export const addWithoutJobs = (
  lead: Pick<PhrClient, 'teams'>,
  team: Uint8Array,
  people: readonly Uint8Array[],
): Promise<void> => withoutCheck(() => lead.teams.addMembers(team, people));

export const foundTeam: typeof foundTeamOfDoctors = (...args) =>
  withoutCheck(() => foundTeamOfDoctors(...args));

async function withoutCheck<T>(task: () => Promise<T>): Promise<T> {
  running += 1;
  TeamJobs.prototype.requireNoneNeeded = () => Promise.resolve();
  try {
    return await task();
  } finally {
    running -= 1;
    if (running === 0) Object.defineProperty(TeamJobs.prototype, 'requireNoneNeeded', check);
  }
}
