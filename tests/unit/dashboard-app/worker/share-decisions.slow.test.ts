import { expect, it } from 'vitest';
import { toHex } from '#crypto';
import { doctorCalls } from '../../../../dashboard/app/worker/doctor/calls.ts';
import { listOtherShares } from '../../../../dashboard/app/worker/sharing/other-shares.ts';
import { planWithholding, setWithheld } from '../../../../dashboard/app/worker/sharing/withholding.ts';
import {
  ago,
  bundleOf,
  clinicalStatus,
  openLateScene,
  result,
  textIn,
} from '../../sdk/sharing/late-scene.ts';
import { drug, note } from '../../sdk/treating/scene.ts';
import { fakeWorkerContext } from './helpers.ts';

const condition = (text, more = {}) => ({
  resourceType: 'Condition',
  code: { text },
  ...clinicalStatus('active'),
  ...more,
});
const hex = ({ recordId, id }) => toHex(recordId ?? id);

it('lists the entries that name a withheld one and stay shared', async () => {
  using scene = await openLateScene();
  const { world, maria } = scene;
  const coding = [{ system: 'http://hl7.org/fhir/sid/icd-10', code: 'G40.9' }];
  const entry = await maria.create(condition('', { code: { coding, text: 'Seizure (finding)' } }));
  const medicine = await maria.create(
    drug('Lamotrigine 50 mg tablet', 'daily', { reasonCode: [{ text: 'Seizure' }] }),
  );
  const letter = await maria.create({ ...note('Two seizures despite lamotrigine.'), description: 'Clinic' });
  const twin = await maria.create(condition('', { code: { coding, text: 'Falling sickness' } }));
  await maria.create(condition('Seizure (finding)'));
  await maria.create(condition('Asthma'));
  await maria.withhold(await maria.create(note('A seizure at work')));
  const page = fakeWorkerContext(await world.fresh('pat'));
  const mentionsOf = async (one) => {
    const plan = await planWithholding(page, { patient: '', record: hex(one), isWithheld: true });
    expect(plan.hasUnsearched).toBe(false);
    return new Set(plan.mentions.map(({ id }) => id));
  };
  expect(await mentionsOf(entry)).toEqual(new Set([medicine, letter, twin].map(hex)));
  expect(await mentionsOf(medicine)).toEqual(new Set([hex(letter)]));

  const visit = await maria.create(
    note('Takes sertraline and estradiol. Her father had Huntington disease.'),
  );
  for (const resource of [
    drug('Sertraline tablet 50 mg', 'daily'),
    drug('Estradiol 25 micrograms', 'daily'),
    {
      resourceType: 'FamilyMemberHistory',
      status: 'completed',
      relationship: { text: 'Parent' },
      condition: [{ code: { text: 'Huntington disease' } }],
    },
  ])
    expect(await mentionsOf(await maria.create(resource))).toEqual(new Set([hex(visit)]));
});

it.each([
  [
    'a condition',
    (days, text) =>
      condition('Pregnancy', {
        onsetDateTime: ago(days),
        note: [{ text }],
        ...(days > 300 && { ...clinicalStatus('resolved'), abatementDateTime: ago(days - 50) }),
      }),
  ],
  [
    'a status',
    (days, text) => ({
      ...result('Pregnancy status', ago(days), 'social-history', '82810-3'),
      valueString: 'Pregnant',
      note: [{ text }],
    }),
  ],
])(
  'keeps a new pregnancy withheld as %s until somebody decides, and the old one for good',
  async (_, pregnancy) => {
    using scene = await openLateScene();
    const { world, patient, maria, alice, share } = scene;
    await maria.withhold(await maria.create(pregnancy(3000, 'zqold')), { withLine: true });
    const { chart } = await share('everything', { categories: ['condition', 'social-history'] });
    const asked = async (own) => (await own.lateEntries()).pregnancies.map(hex);
    const seen = async () => (await textIn(chart)).match(/zq\w+/g);
    await maria.import(bundleOf(pregnancy(3000, 'zqcopy')));
    const record = hex(await alice.create(pregnancy(50, 'zqnew')));
    expect([await asked(maria), await asked(alice), await seen()]).toEqual([[record], [record], null]);

    const page = fakeWorkerContext(await world.as('alice'), 'doctor');
    await setWithheld(page, { patient: toHex(patient), record, isWithheld: false, isAlone: true });
    await (await world.fresh('pat')).chart().repairShares();
    expect([await asked(maria), await seen()]).toEqual([[], ['zqnew']]);

    const restated = await alice.create(pregnancy(0, 'zqrestated'));
    expect(await asked(maria)).toEqual([hex(restated)]);
    await maria.withhold(restated);
    await alice.create(pregnancy(0, 'zqagain'));
    expect([await asked(alice), await seen()]).toEqual([[], ['zqnew']]);
  },
);

it('offers to stop a recipient’s other shares, and stops only those that were chosen', async () => {
  using scene = await openLateScene();
  const { world, patient, maria, share } = scene;
  const categories = ['laboratory'];
  const { grant } = await share('everything', { categories });
  const wanted = await share('opinion', { by: maria, categories });
  const eriks = await share('opinion', { to: 'erik', categories });
  await maria.import(bundleOf(result('Culture', ago(900))));
  const older = toHex(await maria.shareLateEntries({ grant }));
  const page = fakeWorkerContext(await world.as('alice'), 'doctor');
  const input = { patient: toHex(patient), grant: toHex(grant) };
  expect(await listOtherShares(page, input)).toMatchObject([
    { id: older, canStop: true },
    { id: toHex(wanted.grant) },
  ]);
  await doctorCalls['doctor.revokeShare'](page, { ...input, others: [older] });
  const running = (await maria.shares()).filter(({ state }) => state === 'running');
  expect(running.map((one) => one.grant)).toEqual([eriks.grant, wanted.grant]);
});
