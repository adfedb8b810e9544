/** Actions on team membership. */
import { CAST, DOCTORS, STAFF, TEAM_NAMES, TEAMS } from '../cast.ts';
import type { Job, Model } from '../model.ts';
import type { Acts } from './act.ts';

const WORKERS = [...DOCTORS, ...STAFF];

const foundersOf = (team: string): string[] => [...TEAMS[team]!.leads, ...TEAMS[team]!.members];

const leads = (model: Model, name: string, team: string): boolean =>
  model.isActive(name) && model.teams.get(team)?.leads.has(name) === true;

const mayHire = (model: Model, lead: string, team: string, name: string): boolean =>
  leads(model, lead, team) && model.isActive(name) && CAST[name]!.home === CAST[lead]!.home;

const canSpare = (model: Model, team: string, name: string): boolean =>
  model.cliniciansOf(team).filter((other) => other !== name && model.isActive(other)).length >= 2;

function joinTeam(model: Model, lead: string, team: string, name: string, job: Job): void {
  const { members, behind, since } = model.teams.get(team)!;
  if (!members.has(name)) since.set(name, model.step);
  const getsKey = job !== 'receptionist' && !model.cliniciansOf(team).includes(name);
  if (getsKey && model.rules >= 8) model.invited.add(`${team}/${name}`);
  members.set(name, job);
  if (behind.has(lead) && job !== 'receptionist') behind.add(name);
  model.teamKeyCheckedBy(lead, team);
}

export function leaveTeam(model: Model, team: string, name: string): void {
  for (const list of Object.values(model.teams.get(team)!)) list.delete(name);
}

export const TEAM_ACTS: Acts = {
  found: {
    weight: 8,
    args: [TEAM_NAMES],
    isGeneral: true,
    isFaultless: true,
    when: (model, team) =>
      model.rules >= 4 && !model.teams.has(team) && foundersOf(team).every((name) => model.isActive(name)),
    apply(model, team) {
      const members = new Map(foundersOf(team).map((name) => [name, 'clinician'] as const));
      const since = new Map(foundersOf(team).map((name) => [name, model.step]));
      model.teams.set(team, { leads: new Set(TEAMS[team]!.leads), members, behind: new Set(), since });
      for (const name of members.keys()) model.registered.add(name);
      // The first lead makes the team's key, and has thereby accepted it.
      if (model.rules >= 8)
        for (const name of foundersOf(team).slice(1)) model.invited.add(`${team}/${name}`);
    },
    run: (world, _model, team) => world.team(team),
  },

  hire: {
    weight: 4,
    args: [WORKERS, TEAM_NAMES, WORKERS],
    needs: ['found'],
    isGeneral: true,
    afterRestart: 'lost',
    when: (model, lead, team, name) =>
      mayHire(model, lead, team, name) && !model.teams.get(team)!.members.has(name),
    apply: (model, lead, team, name) => joinTeam(model, lead, team, name, 'clinician'),
    run: (world, _model, lead, team, name) => world.hire(lead, team, name),
  },

  'accept-team': {
    weight: 3,
    args: [DOCTORS, TEAM_NAMES],
    needs: ['found', 'archive'],
    isGeneral: true,
    afterRestart: 'lost',
    when: (model, name, team) => model.jobOf(name, team) && model.invited.has(`${team}/${name}`),
    apply: (model, name, team) => model.invited.delete(`${team}/${name}`),
    run: async (world, _model, name, team) =>
      await (await world.as(name)).teams.accept(await world.team(team)),
  },

  dismiss: {
    weight: 3,
    args: [[...WORKERS, 'office'], TEAM_NAMES, WORKERS],
    needs: ['hire'],
    isGeneral: true,
    afterRestart: 'repeated',
    when: (model, by, team, name) =>
      model.teams.get(team)?.members.has(name) &&
      (by === 'office' || leads(model, by, team) || (by === name && model.isActive(by))) &&
      canSpare(model, team, name),
    apply(model, by, team, name) {
      leaveTeam(model, team, name);
      model.teamKeyCheckedBy(by, team);
    },
    async run(world, _model, by, team, name) {
      const client = by === 'office' ? world.administratorOf(name) : await world.as(by);
      await client.teams.removeMember(await world.team(team), await world.id(name));
    },
  },

  /** Assigns a staff member a job in a team, replacing any current job there. */
  job: {
    weight: 4,
    args: [WORKERS, TEAM_NAMES, STAFF, ['receptionist', 'receptionist', 'program', 'clinician']],
    needs: ['found'],
    isGeneral: true,
    when: (model, lead, team, name, job) =>
      model.rules >= 5 &&
      mayHire(model, lead, team, name) &&
      !model.teams.get(team)!.leads.has(name) &&
      model.jobOf(name, team) !== job &&
      (job !== 'receptionist' || canSpare(model, team, name)),
    apply(model, lead, team, name, job) {
      if (job === 'receptionist') leaveTeam(model, team, name);
      joinTeam(model, lead, team, name, job as Job);
    },
    async run(world, _model, lead, team, name, job) {
      const { teams } = await world.as(lead);
      await teams.addMembers(await world.team(team), [await world.id(name)], { job: job as Job });
    },
  },

  promote: {
    weight: 1,
    args: [TEAM_NAMES, WORKERS],
    needs: ['found'],
    isGeneral: true,
    isFaultless: true,
    when: (model, team, name) => model.jobOf(name, team) === 'clinician' && !leads(model, name, team),
    apply(model, team, name) {
      model.teams.get(team)!.leads.clear();
      model.teams.get(team)!.leads.add(name);
    },
    run: (world, _model, team, name) => world.setLeads(team, [name]),
  },
};
