/** An institution's teams, as its administrators create and change them. */
import { toHex, type Scope } from '#crypto';
import { isSameId } from '#consensus/ledger';
import { ClientError } from '#client/sdk';
import { lookUpPeople, ownPerson, parseHexId } from '../directory.ts';
import { callerOf, transaction, type WorkerContext } from '../rpc/context.ts';
import { areTeamsAvailable, canTakePatients, leadsOf, lookUpTeams } from './teams.ts';
import { describeChoices, listChoices, type PeopleChoices } from '../people/choices.ts';
import { describeTeams, listAllTeams, teamIdsAt } from './team-choices.ts';

/** Ids are hex. `team` is empty for a new team, and `successor` if there is none. */
export interface TeamSettings {
  team: string;
  name: string;
  scope: Scope;
  leads: string[];
  successor: string;
  /** Empty for none. Without it, the team keeps its archive. */
  archive?: string | undefined;
}

export async function listInstitutionTeams(context: WorkerContext) {
  const { client, options } = callerOf(context);
  const { home } = await ownPerson(client, options);
  const teams = await describeTeams({ client, options }, (get) => teamIdsAt(get, home));
  const who = await lookUpPeople(
    client,
    teams.flatMap(({ team }) => leadsOf(team)),
    options,
  );
  const rows = teams.map(({ team, row }) => ({
    ...row,
    leads: leadsOf(team).map(who),
    members: team.members.length,
    canTakePatients: canTakePatients(team),
  }));
  return { isAvailable: await areTeamsAvailable(client, options), teams: rows };
}

/** A team's settings and the choices for them. Once it has a key, its scope is fixed and only members can lead it. */
export async function getTeamSettings(context: WorkerContext, input: { team: string }) {
  const { client, options } = callerOf(context);
  const { home } = await ownPerson(client, options);
  const [team] = input.team === '' ? [] : await client.teams.find([parseHexId(input.team)], options);
  if (input.team !== '' && !isSameId(team?.home, home)) throw new ClientError('not-found', { what: 'team' });
  const hasKey = team !== undefined && team.keyNumber > 0;
  const members = team?.members.map(({ person }) => person) ?? [];
  const eligible = { roles: ['doctor', 'staff'], home: toHex(home) } as const;
  const listCandidates = async (): Promise<PeopleChoices> =>
    hasKey
      ? { people: await describeChoices({ client, options }, eligible, members), search: null }
      : await listChoices({ client, options }, eligible, async () => members);
  const named = team?.successor ? [team.successor] : [];
  const [candidates, teams, teamOf] = await Promise.all([
    listCandidates(),
    listAllTeams(context),
    lookUpTeams(client, named, options),
  ]);
  const settings: TeamSettings = {
    team: input.team,
    name: team?.name ?? '',
    scope: team?.scope ?? 'full',
    leads: (team ? leadsOf(team) : [])
      .map(toHex)
      .filter((lead) => candidates.people.some(({ id }) => id === lead)),
    successor: named.map(toHex)[0] ?? '',
  };
  return { settings, hasKey, candidates, teams, named: named.map(teamOf) };
}

export const proposeTeam = transaction(
  ({ client, options }, { team, name, scope, leads, successor, archive }: TeamSettings) =>
    client.teams.propose(
      {
        ...(team === '' ? {} : { team: parseHexId(team) }),
        name,
        scope,
        leads: leads.map(parseHexId),
        successor: successor === '' ? null : parseHexId(successor),
        ...(archive !== undefined && { archive: archive === '' ? null : parseHexId(archive) }),
      },
      options,
    ),
);
