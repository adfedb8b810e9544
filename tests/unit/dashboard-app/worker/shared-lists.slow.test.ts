import { afterEach, expect, it, vi } from 'vitest';
import { toHex } from '#crypto';
import {
  defaultShare,
  toShareInput,
  withRecipient,
} from '../../../../dashboard/app/pages/sharing/share-values.ts';
import { patientCalls } from '../../../../dashboard/app/worker/patient/calls.ts';
import { exportStudy } from '../../../../dashboard/app/worker/researcher/export.ts';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import { listStudies } from '../../../../dashboard/app/worker/researcher/studies.ts';
import { benchWorkerContext } from '../../../bench/dashboard/worker-context.ts';
import { NOVEMBER, openClinic, registerAndApprove } from '../../sdk/support/clinic.ts';
import { fakeWorkerContext } from './helpers.ts';

afterEach(() => vi.useRealTimers());

it.each([
  [['2022-03'], true],
  [['2022-03', NOVEMBER], false],
])(
  'tells a colleague and a researcher whether the months %j omit a current medicine',
  async (months, isPartial) => {
    const { network, maria, bob } = await openClinic();
    const rita = await registerAndApprove(network, 'rita', 'researcher');
    vi.setSystemTime(network.timeMs);
    const chart = maria.chart();
    const drug = {
      resourceType: 'MedicationStatement',
      status: 'active',
      effectivePeriod: { start: '2022-03-01' },
    };
    await chart.create({ ...drug, medicationCodeableConcept: { text: 'Ramipril' } }, { month: '2022-03' });
    await chart.create({ ...drug, medicationCodeableConcept: { text: 'Warfarin' } });
    const terms = { categories: ['medication'], months, expiresAtMs: network.timeMs + 86_400_000 };

    const { grant } = await chart.share({ ...terms, delegate: bob.keys.id });
    const { sections } = await recordCalls['record.getKeyInformation'](benchWorkerContext(bob), {
      patient: '',
      grant: toHex(grant),
    });
    expect(sections.find(({ section }) => section === 'drugs')).toMatchObject({ gap: null, isPartial });

    await chart.share({ ...terms, delegate: rita.keys.id, purpose: 'HRESCH PHR-2026-1 Kidneys' });
    const [study] = (await listStudies(benchWorkerContext(rita))).studies;
    expect(study?.shared).toMatchObject([{ incompleteLists: isPartial ? ['medication'] : [] }]);
  },
);

it('a study can receive a medicine that was started years ago, and both sides are warned if a category has no records in the shared months', async () => {
  const { network, maria } = await openClinic();
  const rita = await registerAndApprove(network, 'rita', 'researcher');
  vi.setSystemTime(network.timeMs);
  const old = { month: '2022-03' };
  const drug = {
    resourceType: 'MedicationStatement',
    status: 'active',
    medicationCodeableConcept: { text: 'Ramipril' },
  };
  await maria.chart().create({ ...drug, effectivePeriod: { start: '2022-03-01' } }, old);
  await maria
    .chart()
    .create({ resourceType: 'Procedure', status: 'completed', performedDateTime: '2022-03-01' }, old);
  const delegate = toHex(rita.keys.id);
  const preset = withRecipient(
    defaultShare(network.timeMs),
    [{ id: delegate, role: 'researcher' }],
    delegate,
    network.timeMs,
  );
  const input = toShareInput(
    { ...preset, categories: ['medication', 'procedure'], includeCurrent: true },
    undefined,
    network.timeMs,
  );
  const her = fakeWorkerContext(maria, 'patient');
  const { categories, months } = input;
  const emptyWith = async (includeCurrent: boolean) =>
    (
      await patientCalls['share.previewShare'](her, { categories, months, includeCurrent })
    ).emptyCategories.toSorted();
  expect(await emptyWith(false)).toEqual(['medication', 'procedure']);
  expect(await emptyWith(true)).toEqual(['procedure']);

  await patientCalls['patient.share'](her, { ...input, includeCurrent: true });
  const exported = await exportStudy(benchWorkerContext(rita), { protocol: '' });
  expect(await exported.ndjson.text()).toContain('MedicationStatement');
  expect(exported.emptyCategories).toEqual([{ category: 'procedure', patients: 1 }]);
});
