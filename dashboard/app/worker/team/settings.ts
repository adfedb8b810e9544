/** An institution's teams, as its administrators create and change them. */
import { toHex, type Scope } from '#crypto';
import { isSameId } from '#consensus/ledger';
import { ClientError } from '#client/sdk';
import { lookUpPeople, ownPerson, parseHexId } from '../directory.ts';
import { callerOf, transaction, type WorkerContext } from '../rpc/context.ts';
import {
  activeClinicians,
  areTeamsAvailable,
  byName,
  canTakePatients,
  leadsOf,
  listAllTeams,
  lookUpTeams,
  teamRow,
} from './teams.ts';

/** Ids are hex. `team` is empty for a new team, and `successor` if there is none. */
export interface TeamSettings {
  team: string;
  name: string;
  scope: Scope;
  leads: string[];
  successor: string;
}

export async function listInstitutionTeams(context: WorkerContext) {
  const { client, options } = callerOf(context);
  const teams = await client.teams.at((await ownPerson(client, options)).home, options);
  const who = await lookUpPeople(client, teams.flatMap(leadsOf), options);
  const rows = teams.map((team) => ({
    ...teamRow(client, team),
    leads: leadsOf(team).map(who),
    members: team.members.length,
    canTakePatients: canTakePatients(team),
  }));
  return { isAvailable: await areTeamsAvailable(client, options), teams: rows.toSorted(byName) };
}

/** A team's settings and the choices for them. Once it has a key, its scope is fixed and only members can lead it. */
export async function getTeamSettings(context: WorkerContext, input: { team: string }) {
  const { client, options } = callerOf(context);
  const { home } = await ownPerson(client, options);
  const [team] = input.team === '' ? [] : await client.teams.find([parseHexId(input.team)], options);
  if (input.team !== '' && !isSameId(team?.home, home)) throw new ClientError('not-found', { what: 'team' });
  const hasKey = team !== undefined && team.keyNumber > 0;
  const members = new Set(team?.members.map(({ person }) => toHex(person)));
  const named = team?.successor ? [team.successor] : [];
  const [candidates, all, teamOf] = await Promise.all([
    activeClinicians(client, home, (id) => !hasKey || members.has(id), options),
    listAllTeams(context),
    lookUpTeams(client, named, options),
  ]);
  const settings: TeamSettings = {
    team: input.team,
    name: team?.name ?? '',
    scope: team?.scope ?? 'full',
    leads: (team ? leadsOf(team) : []).map(toHex).filter((lead) => candidates.some(({ id }) => id === lead)),
    successor: named.map(toHex)[0] ?? '',
  };
  const others = all.filter(
    ({ id, scope }) => scope === 'full' && id !== input.team && id !== settings.successor,
  );
  return { settings, hasKey, candidates, successors: [...named.map(teamOf), ...others] };
}

export const proposeTeam = transaction(
  ({ client, options }, { team, name, scope, leads, successor }: TeamSettings) =>
    client.teams.propose(
      {
        ...(team === '' ? {} : { team: parseHexId(team) }),
        name,
        scope,
        leads: leads.map(parseHexId),
        successor: successor === '' ? null : parseHexId(successor),
      },
      options,
    ),
);
