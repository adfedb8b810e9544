/** A team's members and newest key as the ledger has them, and whether that key must be renewed. */
import { equalBytes } from '#crypto';
import {
  isPresent,
  presentMembers,
  readFormerKeys,
  readNetworkRestarts,
  readPerson,
  readTeam,
  readTeamKey,
  RULES,
  rulesAt,
  TEAM_BOXES_MAX,
  type Get,
  type Moment,
  type Person,
  type Team,
} from '#consensus/ledger';
import { uniqueIds } from '../../network/collections.ts';
import { isRosterKeyExposed } from './jobs.ts';

export interface TeamRoster {
  readonly team: Team;
  readonly members: Team['members'];
  /** The members and those about to be added. `hasBox` says whether the newest key was sealed to the person. */
  readonly people: readonly (Person & { readonly hasBox: boolean })[];
  readonly needsNewKey: boolean;
}

/** Undefined for an unknown team. Use it with `followState`. */
export function readTeamRoster(
  get: Get,
  id: Uint8Array,
  added: readonly Uint8Array[],
): TeamRoster | undefined {
  const restarts = readNetworkRestarts(get);
  const team = readTeam(get, id);
  const members = presentMembers(get, team);
  const key = team && readTeamKey(get, id, team.keyNumber);
  // Read account keys and recoveries in one step, so that keys installed by a recovery cannot be mistaken for
  // a member's keys.
  const people = uniqueIds([...members.map(({ person }) => person), ...added]).flatMap((one) => {
    const keysChanged = readFormerKeys(get, one).at(-1)?.untilHeight ?? -1;
    const hasBox = key?.boxes.some((box) => equalBytes(box.person, one)) === true;
    const person = readPerson(get, one);
    return person ? { ...person, keysChanged, hasBox } : [];
  });
  if (team === undefined) return undefined;
  const needsNewKey =
    isRosterKeyExposed(get, team) ||
    key === undefined ||
    team.isKeyOutdated ||
    members.length < team.members.length ||
    key.boxes.length + people.length > TEAM_BOXES_MAX ||
    // After a restart from a backup, the ledger no longer shows which members got the key in the lost blocks.
    restarts.some(({ height }) => key.height <= height) ||
    people.some((one) => one.hasBox && (one.keysChanged >= key.height || one.status !== 'active'));
  return { team, members, people, needsNewKey };
}

/**
 * The members who can give the team's key to a member who lacks it, or renew it after a departure. Undefined if neither is
 * due. Unlike `readTeamRoster` it reads no member's account in that case, so it is cheap enough for every write.
 */
export function teamKeyRepairers(get: Get, id: Uint8Array, { height }: Moment): Uint8Array[] | undefined {
  const team = readTeam(get, id);
  const key = team && readTeamKey(get, id, team.keyNumber);
  if (team === undefined || key === undefined) return undefined;
  const active = (hasBox: boolean): Team['members'] =>
    team.members
      .filter(({ person }) => key.boxes.some((box) => equalBytes(box.person, person)) === hasBox)
      .filter((member) => isPresent(get, member) && readPerson(get, member.person)?.status === 'active');
  const isLacking = active(false).length > 0;
  if (!isLacking && !team.isKeyOutdated) return undefined;
  const mayAnyMember = isLacking && rulesAt(get, height + 1) >= RULES.teamJobs;
  return active(true).flatMap(({ person, isLead }) => (isLead || mayAnyMember ? [person] : []));
}
