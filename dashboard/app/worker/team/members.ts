import { equalBytes, toHex } from '#crypto';
import { readPerson, stateKeys, TEAM_MEMBERS_MIN, type Team } from '#consensus/ledger';
import { ClientError, type CallOptions, type PhrClient } from '#client/sdk';
import { lookUpPeople, parseHexId } from '../directory.ts';
import { listChoices } from '../people/choices.ts';
import { callerOf, type WorkerContext } from '../rpc/context.ts';
import { areJobsAvailable, byName, isLeadOf } from './teams.ts';

/** A team's members and receptionists and, for a lead, the colleagues who could be added. */
export async function getMembers(context: WorkerContext, input: { team: string }) {
  const { client, options } = callerOf(context);
  const [team] = await client.teams.find([parseHexId(input.team)], options);
  if (team === undefined) throw new ClientError('not-found', { what: 'team' });
  const people = [
    ...team.members,
    ...team.receptionists.map(
      (person) => ({ person, role: 'staff', isLead: false, job: 'receptionist' }) as const,
    ),
  ];
  const ids = people.map(({ person }) => toHex(person));
  const canManage = isLeadOf(client, team);
  const [who, { get }, hasJobs] = await Promise.all([
    lookUpPeople(client, ids, options),
    client.read(
      people.map(({ person }) => stateKeys.person(person)),
      options,
    ),
    areJobsAvailable(client, options),
  ]);
  const eligible = { roles: ['doctor', 'staff'], home: toHex(team.home), except: ids } as const;
  const candidates = canManage
    ? await listChoices({ client, options }, eligible)
    : { people: [], search: null };
  const canRemove = canManage || context.signedIn().person.role === 'administrator';
  const members = people.map(({ person, role, isLead, job }) => ({
    ...who(person),
    role,
    isLead,
    job,
    isSuspended: readPerson(get, person)?.status === 'suspended',
  }));
  members.sort(byName);
  const { renewal, earlierKeyHolders } = await pendingKeyWork(client, team, members, options);
  const isMember = team.members.some(({ person }) => equalBytes(person, client.keys.id));
  const canFillRoster = isMember && hasJobs;
  const hasNoSpare = team.members.length <= TEAM_MEMBERS_MIN;
  return {
    canManage,
    canRemove,
    hasNoSpare,
    canFillRoster,
    hasJobs,
    members,
    candidates,
    renewal,
    earlierKeyHolders,
  };
}

/**
 * Lists who can renew a team key that is due, and who is the sole holder of earlier keys. `renewal` is null
 * if the signed-in user can renew it, because opening the page does so.
 */
async function pendingKeyWork(
  client: PhrClient,
  team: Team,
  members: readonly { id: string; name: string; isLead: boolean; isSuspended: boolean }[],
  options: CallOptions,
) {
  const [{ isDue, holders, earlierKeyHolders = [] }, mayAnyMember] = await Promise.all([
    client.teams.keyStatus(team.id, options),
    areJobsAvailable(client, options),
  ]);
  const among = (ids: readonly Uint8Array[]) =>
    members.filter(({ id }) => ids.some((one) => toHex(one) === id));
  const people = among(holders);
  const leads = people.filter(({ isLead }) => isLead);
  const by: 'leads' | 'holders' | 'members' | 'nobody' =
    leads.length > 0
      ? 'leads'
      : people.length === 0
        ? 'nobody'
        : mayAnyMember && members.some(({ isLead, isSuspended }) => isLead && !isSuspended)
          ? 'holders'
          : 'members';
  const isSettled = !isDue || team.keyNumber === 0 || leads.some(({ id }) => id === toHex(client.keys.id));
  return {
    renewal: isSettled ? null : { by, people: leads.length > 0 ? leads : people },
    earlierKeyHolders: among(earlierKeyHolders),
  };
}
