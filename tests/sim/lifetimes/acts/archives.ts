/** A team becomes its own archive, and collects what its members wrote. */
import { toHex } from '#crypto';
import { MemoryArchive } from '../../../unit/sdk/support/archive.ts';
import { CAST, DOCTORS, homeOfTeam, TEAM_NAMES } from '../cast.ts';
import { copiesOf } from '../checks/copies.ts';
import { must } from '../checks/failure.ts';
import type { Model } from '../model.ts';
import type { Acts } from './act.ts';

const ableLeadOf = (model: Model, team: string): string | undefined =>
  [...(model.teams.get(team)?.leads ?? [])].find((name) => model.isActive(name) && !model.isBehind(name));

export const ARCHIVE_ACTS: Acts = {
  archive: {
    weight: 12,
    args: [TEAM_NAMES],
    needs: ['found', 'assign', 'refer'],
    isGeneral: true,
    isFaultless: true,
    when: (model, team) => !model.archives.has(team) && ableLeadOf(model, team),
    apply(model, team) {
      model.archives.set(team, []);
      model.teamKeyCheckedBy(ableLeadOf(model, team)!, team);
    },
    async run(world, model, name) {
      const [team, lead] = [await world.team(name), ableLeadOf(model, name)!];
      const leads = [...model.teams.get(name)!.leads].map((one) => world.person(one).id);
      await world.administratorOf(lead).teams.propose({ team, name, leads, archive: team });
      await world.approvePending(world.administratorOf(lead, 1));
      await (await world.as(lead)).archives.agree(team, team);
      world.archives.set(name, new MemoryArchive(team));
    },
  },

  /** A member sends the archive all of the patient's entries that it may have. */
  fill: {
    weight: 2,
    args: [DOCTORS, TEAM_NAMES],
    needs: ['archive'],
    isFaultless: true,
    when: (model, by, team) =>
      model.archives.has(team) && model.jobOf(by, team) && model.readsAll(by) && !model.isBehind(by),
    apply: () => undefined,
    async run(world, model, by, team) {
      copiesOf(world).allowFill(team, model);
      await (await world.as(by)).archives.fill(world.patient, await world.team(team));
    },
  },

  collect: {
    weight: 2,
    args: [TEAM_NAMES],
    needs: ['archive'],
    isFaultless: true,
    afterRestart: 'lost',
    when: (model, team) => model.archives.has(team) && ableLeadOf(model, team),
    apply: () => undefined,
    async run(world, model, team) {
      const archive = world.archives.get(team)!;
      const { unopened } = await archive.collect(await world.as(ableLeadOf(model, team)!));
      must(unopened === 0, 'a copy does not open');
      const text = archive.textOf(world.patient);
      const missing = new Set(archive.missing.map(({ id }) => toHex(id)));
      for (const token of model.archives.get(team)!) {
        // "A save never fails for want of a copy" (docs/security/CARE.md), so a fault may leave a named gap.
        const id = world.written.get(token)?.recordId;
        const isNamed = world.hadFault && (id ? missing.has(toHex(id)) : missing.size > 0);
        must(new RegExp(`${token}\\b`).test(text) || isNamed, 'an archive lacks an entry', token);
      }
      copiesOf(world).check(team);
      for (const { writer } of archive.records.values()) {
        const [name = ''] = [...world.people].find(([, { id }]) => toHex(id) === toHex(writer)) ?? [];
        const isStaff = ['doctor', 'staff'].includes(CAST[name]?.role ?? '');
        must(isStaff && CAST[name]!.home === homeOfTeam(team), 'an archive has a stranger’s entry', name);
      }
    },
  },
};
