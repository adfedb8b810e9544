import { expect, it, vi } from 'vitest';
import { openScene as openDuplicate } from '../merge/scene.ts';
import { allergy, openScene } from './scene.ts';

it('a nurse cannot withhold an entry, and a doctor cannot lift the patient’s mark from its merged copy', async () => {
  using scene = await openDuplicate();
  const { world, gp, patient, twin } = scene;
  const nurses = (await world.as('nurse')).chart({ patient: twin });
  const entry = await nurses.create(allergy('zqlatex'));
  await expect(nurses.withhold(entry, { dryRun: true })).rejects.toMatchObject({ reason: 'not-permitted' });
  const own = (await world.claim()).chart();
  await own.withhold(await own.create(allergy('zqsulfa')));
  await world.close('gp', { reason: 'duplicate', survivor: twin });
  await gp.cards.merge(patient);
  const chart = gp.chart({ patient: twin });
  const [copy] = (await chart.search({ text: 'zqsulfa' })).entries;
  await expect(chart.stopWithholding(copy)).rejects.toMatchObject({ reason: 'withheld-by-patient' });
});

it('withholding gives up if its mark is lifted again each time', async () => {
  using scene = await openScene();
  const entry = await scene.own.create(allergy('zqlatex'));
  const submit = scene.alice.submit.bind(scene.alice);
  let lifts = 0;
  vi.spyOn(scene.alice, 'submit').mockImplementation(async (kind, body, options) => {
    const committed = await submit(kind, body, options);
    if (kind === 'record.withhold' && lifts++ < 20)
      await submit(kind, { ...body, isWithheld: false }, options);
    return committed;
  });
  await expect(scene.doctors.withhold(entry)).rejects.toMatchObject({ code: 'contended' });
});
