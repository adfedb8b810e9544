import { equalBytes, toHex, type Scope } from '#crypto';
import type { Team } from '#consensus/ledger';
import { ClientError, mapConcurrently, type PhrClient } from '#client/sdk';
import { peopleAt } from '../administrator/person-rows.ts';
import { describeProfessional, institutionDisplayName, lookUpPeople, parseHexId } from '../directory.ts';
import { callerOf, type WorkerContext } from '../rpc/context.ts';
import { currentInstitutions } from '../institutions.ts';

export interface TeamRow {
  id: string;
  name: string;
  home: string;
  scope: Scope;
  isMine: boolean;
}

export const teamRow = (client: PhrClient, team: Team & { name: string }): TeamRow => ({
  id: toHex(team.id),
  name: team.name || toHex(team.id).slice(0, 8),
  home: institutionDisplayName(client, team.home),
  scope: team.scope,
  isMine: team.members.some(({ person }) => equalBytes(person, client.keys.id)),
});

const isLeadOf = (client: PhrClient, { members }: Team): boolean =>
  members.some(({ person, isLead }) => isLead && equalBytes(person, client.keys.id));

const byName = (a: { name: string }, b: { name: string }): number => a.name.localeCompare(b.name);

export async function listOwnTeams(context: WorkerContext): Promise<TeamRow[]> {
  const { client, options } = callerOf(context);
  return (await client.teams.mine(options)).map((team) => teamRow(client, team)).toSorted(byName);
}

/** Every team in the network that can take patients. */
export async function listAllTeams(context: WorkerContext): Promise<TeamRow[]> {
  const { client, options } = callerOf(context);
  const teams = await mapConcurrently(currentInstitutions(client), ({ id }) => client.teams.at(id, options));
  return teams
    .flat()
    .filter(({ keyNumber, members }) => keyNumber > 0 && members.length > 1)
    .map((team) => teamRow(client, team))
    .toSorted(byName);
}

/** A team's members and, for a lead, the colleagues whom she could add. */
export async function getMembers(context: WorkerContext, input: { team: string }) {
  const { client, options } = callerOf(context);
  const [team] = await client.teams.find([parseHexId(input.team)], options);
  if (team === undefined) throw new ClientError('not-found', { what: 'team' });
  const ids = team.members.map(({ person }) => toHex(person));
  const canManage = isLeadOf(client, team);
  const who = await lookUpPeople(client, ids, options);
  const colleagues = canManage
    ? (await peopleAt(client, [team.home], ['doctor', 'staff'], options)).people
    : [];
  const candidates = await mapConcurrently(
    colleagues.filter(({ id, status }) => status === 'active' && !ids.includes(toHex(id))),
    (person) => describeProfessional(client, person, options),
  );
  const members = team.members.map(({ person, role, isLead }) => ({ ...who(person), role, isLead }));
  return { canManage, members: members.toSorted(byName), candidates: candidates.toSorted(byName) };
}

export async function addMember(
  context: WorkerContext,
  { team, person, isLead }: { team: string; person: string; isLead: boolean },
): Promise<true> {
  const { client, options } = callerOf(context);
  await client.teams.addMembers(parseHexId(team), [parseHexId(person)], { ...options, isLead });
  return true;
}

/** Renews the keys that are due in the teams that the signed-in person leads. */
export async function renewKeys(context: WorkerContext): Promise<true> {
  const { client, options } = callerOf(context);
  for (const team of await client.teams.mine(options))
    if (isLeadOf(client, team)) await client.teams.renewKey(team.id, options);
  return true;
}
