import { expect, it } from 'vitest';
import { toHex } from '#crypto';
import { writeOwnerOnce } from '#client/sdk';
import { copyCorrection } from '../../../../dashboard/app/worker/account/copy-correction.ts';
import { setChartName } from '../../../../dashboard/app/worker/desk/registration.ts';
import { World } from '../../../sim/lifetimes/world.ts';
import { fakeWorkerContext } from './helpers.ts';

it('copies each correction once into the chart of a patient who was enrolled at a desk', async () => {
  using world = await World.open();
  const { patient, card } = await world.enrol();
  const office = world.administrator(0);
  const pat = await world.recover('pat', (subject) => office.cards.consent({ patient, subject, card }));
  await pat.cards.claimKeys(card);
  const [gp, profile] = [await world.as('gp'), (await pat.profiles.of((await pat.people.myself())!))!];
  const afterSignIn = async () => {
    await copyCorrection(pat);
    const { resources } = await gp.searchResources({
      patient,
      type: 'Patient',
      categories: ['demographics'],
    });
    return resources.flatMap(({ birthDate, identifier = [] }) => [
      birthDate,
      ...identifier.map(({ value }) => value),
    ]);
  };
  await office.people.correct(patient, { ...profile, birthDate: '1941-03-03' });
  expect(await afterSignIn()).toEqual(['1941-03-03']);

  await writeOwnerOnce(pat, patient);
  const later = { ...profile, patient: toHex(patient), birthDate: '1941-03-04' };
  await setChartName(fakeWorkerContext(gp, 'doctor'), later);
  expect(await afterSignIn()).toEqual(['1941-03-04']);

  // The first changes only her number, and the last undoes the one before.
  for (const [birthDate, shown = birthDate] of [
    ['1941-03-03', '1941-03-04'],
    ['1941-03-05'],
    ['1941-03-03'],
  ] as const) {
    await office.people.correct(patient, { ...profile, birthDate, number: '77' });
    expect(await afterSignIn()).toEqual([shown, '77']);
  }
});
