/**
 * Jobs in a team, and its roster. A receptionist is not among the team's members, because every lead's client, including
 * those of earlier releases, gives the team key to all members.
 */
import { equalBytes, toHex } from '#crypto';
import { TEAM_MEMBERS_MIN, TEAM_STAFF_MAX } from '../../bounds.ts';
import { findMember, isPresent, readJob, runningPeriods, worksFor } from '../../carers.ts';
import { readCare, readPerson, readTeamStaff, STATE } from '../../schema/index.ts';
import { allDistinct, append, includesId, refuse, require, type Rule } from '../rule.ts';
import { hasEnoughKeyHolders, putTeam, teamOf } from './team.ts';

/** Sets the job of staff, and gives receptionists the roster key. Clinicians and programs join by `team.change`. */
const assignJobs: Rule<'team.assign'> = (run, { body }) => {
  const { state, sender, context } = run;
  const team = teamOf(run, body.team);
  require(findMember(state.get, team.id, sender.id)?.isLead === true, 'not-a-lead');
  require(body.revision === team.revision, 'readers-changed');
  const named = body.people.map(({ person }) => person);
  require(allDistinct(named), 'duplicate', { field: 'people' });
  const assigned = body.people.map(({ person: id, signKey, job, rosterBox }) => {
    const person = readPerson(state.get, id) ?? refuse('person-unknown', { person: toHex(id) });
    require(person.role === 'staff', 'recipient-not-allowed', { recipient: toHex(id) });
    require(person.status === 'active', 'person-not-active', { status: person.status });
    require(equalBytes(person.home, team.home), 'other-institution');
    require(equalBytes(person.keys.sign, signKey), 'readers-changed');
    require(rosterBox === null || job === 'receptionist', 'malformed', { field: 'rosterBox' });
    return { person: id, job, sinceHeight: context.height, keyNumber: team.keyNumber, rosterBox };
  });
  const receptionists = assigned.flatMap(({ person, job }) => (job === 'receptionist' ? [person] : []));
  const members = team.members.filter(({ person }) => !includesId(receptionists, person));
  const isSmaller = members.length < team.members.length;
  const next = { ...team, members, isKeyOutdated: team.isKeyOutdated || isSmaller };
  require(!isSmaller || hasEnoughKeyHolders(run, next), 'team-too-small', { least: TEAM_MEMBERS_MIN });
  const memberIds = members.map(({ person }) => person);
  const kept = readTeamStaff(state.get, team.id).filter(
    (one) =>
      !includesId(named, one.person) &&
      (one.job === 'receptionist' ? isPresent(state.get, one) : includesId(memberIds, one.person)),
  );
  require(kept.length + assigned.length <= TEAM_STAFF_MAX, 'team-full', { max: TEAM_STAFF_MAX });
  for (const person of receptionists)
    if (!worksFor(state.get, team.id, person)) append(state, 'teams-of', person, team.id);
  STATE.teamStaff.write(state, team.id, { staff: [...kept, ...assigned] });
  return { ...putTeam(run, next), persons: [...memberIds, ...named] };
};

/**
 * A roster entry is a block about the patient, so it is erased with the patient. It is removed from the state
 * when the patient leaves the team's list.
 */
const setRosterEntry: Rule<'roster.set'> = (run, { body: { patient, keyNumber, entry, ...body } }) => {
  const { state, sender, context } = run;
  const team = teamOf(run, body.team);
  require(worksFor(state.get, team.id, sender.id), 'not-in-team');
  const periods = runningPeriods(readCare(state.get, patient), context.timeMs);
  require(periods.some((one) => equalBytes(one.team, team.id)), 'not-in-care');
  require(keyNumber === team.keyNumber, 'team-key-outdated');
  STATE.rosterEntry.write(state, team.id, patient, { keyNumber, entry, height: context.height });
  return { patient, audit: null };
};

/**
 * Only people who can acknowledge the team's urgent values may record that none is open. A time before the
 * recorded one is ignored.
 */
const recordCheck: Rule<'team.check'> = (run, { body: { throughMs, ...body } }) => {
  const { state, sender, context } = run;
  const team = teamOf(run, body.team);
  require(findMember(state.get, team.id, sender.id) !== undefined, 'not-in-team');
  require(team.scope === 'full' && readJob(state.get, team.id, sender.id) !== 'program', 'not-permitted');
  require(throughMs <= context.timeMs, 'malformed', { field: 'throughMs' });
  if (throughMs > (STATE.teamCheck.read(state.get, team.id)?.throughMs ?? -1))
    STATE.teamCheck.write(state, team.id, { throughMs, by: sender.id });
  return { patient: null, audit: null };
};

export const TEAM_STAFF_RULES = {
  'team.assign': assignJobs,
  'roster.set': setRosterEntry,
  'team.check': recordCheck,
};
