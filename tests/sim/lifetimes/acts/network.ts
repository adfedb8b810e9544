/** Actions on the network: time, delay and traffic, votes, membership changes, and restarts from a backup. */
import { NEWEST_RULES } from '../model.ts';
import type { Acts } from './act.ts';

const GENERAL = { args: [], isGeneral: true, isFaultless: true } as const;

export const NETWORK_ACTS: Acts = {
  wait: {
    ...GENERAL,
    weight: 5,
    args: [['1', '1', '2', '20', '35', '100', '400']],
    afterRestart: 'lost',
    when: () => true,
    apply: (model, days) => void (model.day += Number(days)),
    run: (world, _model, days) => world.wait(Number(days)),
  },

  /** Sets the round-trip time in milliseconds, and other people's blocks per second. */
  network: {
    ...GENERAL,
    weight: 3,
    args: [
      ['50', '50', '200'],
      ['0', '4', '4'],
    ],
    when: () => true,
    apply: () => undefined,
    run(world, _model, roundTripMs, blocks) {
      world.network.conditions = { roundTripMs: Number(roundTripMs), otherBlocksPerSecond: Number(blocks) };
    },
  },

  vote: {
    ...GENERAL,
    weight: 4,
    when: (model) => model.rules < NEWEST_RULES,
    apply(model) {
      // Before version 4, nobody confirms that the emergency summary is up to date (older-networks.md).
      model.summaryMayLag ||= model.rules < 4;
      model.rules += 1;
      if (model.rules === 8) model.stepOfVersion8 = model.step;
    },
    run: (world, model) => world.voteRules(model.rules + 1),
  },

  'member-joins': {
    ...GENERAL,
    weight: 1,
    when: (model) => model.consortium === 'founders',
    apply: (model) => void (model.consortium = 'joined'),
    run: (world) => world.memberJoins(),
  },

  'member-leaves': {
    ...GENERAL,
    weight: 3,
    needs: ['member-joins'],
    when: (model) => model.consortium === 'joined' && model.isActive('mum'),
    apply: (model) => void (model.consortium = 'left'),
    run: (world) => world.memberLeaves(),
  },

  /** Takes a backup. Everything between the backup and the restart is lost. */
  backup: {
    ...GENERAL,
    weight: 2,
    needs: ['restart'],
    when: (model) => model.rules >= 4 && model.isLiving,
    apply: (model) => void (model.backup = { model: model.clone() }),
    run: (world) => world.backUp(),
  },

  restart: {
    ...GENERAL,
    weight: 10,
    needs: ['backup'],
    afterRestart: 'lost',
    when: (model) => model.backup,
    apply(model) {
      const { day, entriesWritten, exposure, backup } = model;
      exposure.restart(backup!.model.exposure, day);
      Object.assign(model, backup!.model.clone(), { day, entriesWritten, exposure });
    },
    run: (world) => world.restart(),
  },
};
