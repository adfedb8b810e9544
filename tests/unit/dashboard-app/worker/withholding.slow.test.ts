import { expect, it } from 'vitest';
import { DAY_MS } from '#base';
import { toHex } from '#crypto';
import { HEART_RATE, measure } from '#client/clinical';
import { patientCalls } from '../../../../dashboard/app/worker/patient/calls.ts';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import { allergy, medicine, now, openScene, potassium, wordsIn } from '../../sdk/withholding/scene.ts';
import { fakeWorkerContext } from './helpers.ts';

const OWN = { patient: '' };

it("previews the colleague's pages without using or changing the patient's cached views", async () => {
  using scene = await openScene();
  const { own, pat, bob } = scene;
  const [her, him] = [fakeWorkerContext(pat, 'patient'), fakeWorkerContext(bob, 'doctor')];
  const { recordId } = await own.create(allergy('zqlatex'));
  await own.create(medicine('zqramipril'));
  await own.create(potassium());
  const grant = toHex((await scene.share('allergy', 'medication')).grant);
  const pages = async (context: typeof her, chartRef: typeof OWN & Record<string, unknown>) => {
    const { proof: _, ...key } = await recordCalls['record.getKeyInformation'](context, chartRef);
    const { results } = await recordCalls['record.getLatestMeasurements'](context, chartRef);
    const { rows } = await recordCalls['record.buildRecordList'](context, { ...chartRef, count: 60 });
    return { ...key, results, rows };
  };
  const before = await pages(her, OWN);
  await own.withhold(recordId);

  const preview = await pages(her, { ...OWN, preview: { share: grant, visit: 1 } });
  expect(preview).toEqual(await pages(him, { ...OWN, grant }));
  expect(wordsIn(preview)).toBe('zqramipril');
  expect(preview.banner.partialLists).toEqual(['allergy']);
  expect(preview.sections.find(({ section }) => section === 'allergies')?.gap).toBe('partial');

  const after = await pages(her, OWN);
  expect([after.sections, after.results]).toEqual([before.sections, before.results]);
  expect(after.withheld).toEqual([toHex(recordId)]);
  expect(wordsIn(after.rows.filter(({ isWithheld }) => isWithheld))).toBe('zqlatex');
});

it("warns only about entries that matter for safety, and offers a doctor no way to lift the patient's mark", async () => {
  using scene = await openScene();
  const { own, alice } = scene;
  const [doctor, patient] = [fakeWorkerContext(alice, 'doctor'), toHex(scene.patient)];
  const [drug, result] = [await own.create(medicine('zqramipril')), await own.create(potassium())];
  const at = ({ recordId }: typeof drug) => ({ patient, record: toHex(recordId), isWithheld: true });
  const switchOf = async (entry: typeof drug) =>
    (await recordCalls['record.recordView'](doctor, at(entry))).withholding;
  expect(await patientCalls['share.planWithholding'](doctor, at(drug))).toMatchObject({
    isSafetyRelevant: true,
  });
  expect(await patientCalls['share.planWithholding'](doctor, at(result))).toMatchObject({
    isSafetyRelevant: false,
  });
  expect(await patientCalls['share.listWithheldCategories'](doctor, { patient })).toEqual([]);

  await patientCalls['share.setWithheld'](doctor, at(drug));
  expect(await patientCalls['share.listWithheldCategories'](doctor, { patient })).toEqual(['medication']);
  await own.withhold(
    await own.create({ resourceType: 'Flag', status: 'active', code: { text: 'zqairway' } }),
  );
  expect(await patientCalls['share.listWithheldCategories'](doctor, { patient })).toContain('condition');
  await own.withhold(result);
  expect(await switchOf(drug)).toEqual({ isWithheld: true, canChange: true });
  expect(await switchOf(result)).toEqual({ isWithheld: true, canChange: false });
});

it('hides the switch before the vote, and tells the share form', async () => {
  using scene = await openScene(5);
  const her = fakeWorkerContext(scene.pat, 'patient');
  const record = toHex((await scene.own.create(allergy('zqlatex'))).recordId);
  expect((await recordCalls['record.recordView'](her, { ...OWN, record })).withholding.canChange).toBe(false);
  expect(await patientCalls['share.listWithheldCategories'](her, OWN)).toBeNull();
});

it('plots the measurements of a past month although the share also brings a current medicine', async () => {
  using scene = await openScene();
  const { own, bob, world } = scene;
  await own.create(medicine('zqramipril', { effectiveDateTime: now() }));
  await own.create(
    measure(
      HEART_RATE,
      { value: 70 },
      { subject: `Patient/${toHex(scene.patient)}`, effective: '2024-03-10T10:00:00Z' },
    ),
  );
  const { grant } = await own.share({
    delegate: bob.keys.id,
    categories: ['vital-signs', 'medication'],
    months: ['2024-03'],
    includeCurrent: true,
    includeNew: false,
    expiresAtMs: world.now + DAY_MS,
  });
  const input = { ...OWN, grant: toHex(grant), code: 'all', days: 92 };
  const { found } = await recordCalls['record.loadSeriesPlots'](fakeWorkerContext(bob, 'doctor'), input);
  expect(found).toHaveLength(1);
});
