import { expect, it } from 'vitest';
import { Scene } from '../moves/scene.ts';

it('starts a new record for a recovered patient with a card and emergency access, and ends both', async () => {
  const scene = await Scene.open();
  const ann = await scene.register('ann');
  const patient = ann.keys.id;
  await scene.write(ann, patient, 'Old');
  const { card } = await ann.cards.issue(patient);
  await ann.emergencies.allow(patient);
  const back = await scene.recover(patient, 'ann again');
  await back.recoveries.startAnew();
  await scene.write(back, patient, 'New');
  expect(await scene.read(back, patient)).toEqual(['New']);
  expect(await back.emergencies.summaryStatus(patient)).toBe('off');
  const { doctor, team } = scene.east;
  await expect(doctor.carePeriods.admit({ card, team })).rejects.toMatchObject({ name: 'ClientError' });
});
