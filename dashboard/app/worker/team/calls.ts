import { parseHexId } from '../directory.ts';
import { transaction } from '../rpc/context.ts';
import { admit, getCare, refer } from './care.ts';
import { addMember, getMembers, listAllTeams, listOwnTeams, renewKeys } from './teams.ts';
import { getWardList } from './ward-list.ts';

interface PeriodInput {
  patient: string;
  team: string;
}

/** What the members of a care team do, and how a patient ends their access. */
export const teamCalls = {
  'team.mine': listOwnTeams,
  'team.all': listAllTeams,
  'team.members': getMembers,
  'team.add-member': addMember,
  'team.remove-member': transaction(({ client, options }, input: { team: string; person: string }) =>
    client.teams.removeMember(parseHexId(input.team), parseHexId(input.person), options),
  ),
  'team.renew-keys': renewKeys,
  'team.patients': getWardList,
  'team.care': getCare,
  'team.admit': admit,
  'team.refer': refer,
  'team.discharge': transaction(({ client, options }, { patient, team }: PeriodInput) =>
    client.carePeriods.end(parseHexId(patient), parseHexId(team), options),
  ),
  'team.bar': transaction(({ client, options }, { team }: { team: string }) =>
    client.carePeriods.bar(client.keys.id, parseHexId(team), options),
  ),
  'team.block-card': transaction(({ client, options }) => client.cards.block(client.keys.id, options)),
  'team.extend': transaction(({ client, options }, { patient, team }: PeriodInput) =>
    client.carePeriods.extend(parseHexId(patient), parseHexId(team), options),
  ),
};
