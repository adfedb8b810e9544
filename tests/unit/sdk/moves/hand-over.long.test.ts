import { expect, it } from 'vitest';
import { HOUR_MS } from '#base';
import { RECEIPTS_PER_HOUR_MAX } from '../../../../client/sdk/teamwork/teams/hand-over.ts';
import { wait } from '../support/region.ts';
import { Scene } from './scene.ts';

it("receives a large practice within half of each hour's identity checks", async () => {
  const scene = await Scene.open();
  const { network, north, east } = scene;
  const total = RECEIPTS_PER_HOUR_MAX + 3;
  for (let i = 0; i < total; i++) {
    const profile = { given: 'Rut', family: 'Sandvik', birthDate: `${1900 + i}-01-01` };
    await north.doctor.cards.enrol({ profile, team: north.team, emergency: false });
  }
  await scene.nameSuccessor();
  const progress = [];
  await north.doctor.teams.handOver(north.team, { onProgress: (one) => progress.push(one) });
  expect([progress.at(0).done, progress.at(-1)]).toEqual([0, { step: 'hand-over', done: total, total }]);
  await north.admin.teams.handOver(north.team);
  scene.days(3);

  const receive = async () => {
    const { done, waiting, manual } = await network
      .client(east.admin.keys, { node: 1 })
      .teams.handOver(north.team);
    return [done.length, waiting.map(({ reason }) => reason), manual];
  };
  const postponed = Array(3).fill('hourly-limit');
  expect(await receive()).toEqual([RECEIPTS_PER_HOUR_MAX, postponed, []]);
  expect(await receive()).toEqual([0, postponed, []]);
  wait(network, HOUR_MS);
  expect(await receive()).toEqual([3, [], []]);
});
