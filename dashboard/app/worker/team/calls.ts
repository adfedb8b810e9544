import { parseHexId } from '../directory.ts';
import { departure, transaction } from '../rpc/context.ts';
import { admit, getCare, refer } from './care.ts';
import { arrangeCover, endAllCover, endCover, getCoverOverview, listCover } from './cover.ts';
import { getLatestObservations } from './latest-observations.ts';
import { approveAct, listPendingActs } from './pending-acts.ts';
import { acceptReferral, listChartReferrals, listReferrals, writeReferral } from './referrals.ts';
import { countMissingNames, fillRoster } from './roster.ts';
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
  'team.latest-observations': getLatestObservations,
  'team.roster': countMissingNames,
  'team.fill-roster': fillRoster,
  'team.care': getCare,
  'team.cover': listCover,
  'team.cover-overview': getCoverOverview,
  'team.arrange-cover': arrangeCover,
  'team.end-all-cover': endAllCover,
  'team.end-cover': endCover,
  'team.admit': admit,
  'team.refer': refer,
  'team.write-referral': writeReferral,
  'team.referrals': listReferrals,
  'team.chart-referrals': listChartReferrals,
  'team.accept-referral': acceptReferral,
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
