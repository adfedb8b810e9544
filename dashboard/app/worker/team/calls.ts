import { parseHexId } from '../directory.ts';
import { departure, transaction } from '../rpc/context.ts';
import { admit, getCare, refer } from './care.ts';
import { endCover, listCover, nameCover } from './cover.ts';
import { approveAct, listPendingActs } from './pending-acts.ts';
import { fillRoster, getRoster } from './roster.ts';
import { getTeamSettings, listInstitutionTeams, proposeTeam } from './settings.ts';
import { addMember, getMembers, listOwnTeams, renewKeys } from './teams.ts';
import { getWardList } from './ward-list.ts';

interface PeriodInput {
  patient: string;
  team: string;
}

/** Calls for care teams: their members' and their administrators'. */
export const teamCalls = {
  'team.mine': listOwnTeams,
  'team.members': getMembers,
  'team.add-member': addMember,
  'team.remove-member': departure(({ client, options }, input: { team: string; person: string }) =>
    client.teams.removeMember(parseHexId(input.team), parseHexId(input.person), options),
  ),
  'team.renew-keys': renewKeys,
  'team.patients': getWardList,
  'team.roster': getRoster,
  'team.fill-roster': fillRoster,
  'team.care': getCare,
  'team.cover': listCover,
  'team.name-cover': nameCover,
  'team.end-cover': endCover,
  'team.admit': admit,
  'team.refer': refer,
  'team.discharge': departure(({ client, options }, { patient, team }: PeriodInput) =>
    client.carePeriods.end(parseHexId(patient), parseHexId(team), options),
  ),
  'team.extend': transaction(({ client, options }, { patient, team }: PeriodInput) =>
    client.carePeriods.extend(parseHexId(patient), parseHexId(team), options),
  ),
  'team.institution': listInstitutionTeams,
  'team.settings': getTeamSettings,
  'team.propose': proposeTeam,
  'team.queue': listPendingActs,
  'team.approve': approveAct,
};
