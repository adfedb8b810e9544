import { expect, it } from 'vitest';
import { deviceAnswer } from '#client/sdk';
import { World } from '../../../sim/lifetimes/world.ts';

it('gives writer kits to a patient’s 257th device', async () => {
  using world = await World.open();
  const pat = await world.as('pat');
  const { network, patient } = world;
  for (let i = 0; i < 256; i += 1) {
    const keys = network.person(`sensor ${i}`);
    await pat.submit(
      'device.enrol',
      deviceAnswer(network.backend, { chainId: network.chainId, patient }, keys),
    );
    await pat.submit('device.revoke', { device: keys.id });
  }
  await world.write(await world.device('pat', 'watch', 'allergy'), 'allergy', 'zqlatex');
  expect((await world.read('pat')).tokens).toEqual(['zqlatex']);
}, 60_000);
