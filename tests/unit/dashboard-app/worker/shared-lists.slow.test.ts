import { afterEach, expect, it, vi } from 'vitest';
import { toHex } from '#crypto';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import { listStudies } from '../../../../dashboard/app/worker/researcher/studies.ts';
import { benchWorkerContext } from '../../../bench/dashboard/worker-context.ts';
import { NOVEMBER, openClinic, registerAndApprove } from '../../sdk/support/clinic.ts';

afterEach(() => vi.useRealTimers());

it.each([
  [['2022-03'], true],
  [['2022-03', NOVEMBER], false],
])(
  'tells a colleague and a researcher whether the months %j miss a current medicine',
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
    const { sections } = await recordCalls['record.holds'](benchWorkerContext(bob), {
      patient: '',
      grant: toHex(grant),
    });
    expect(sections.find(({ section }) => section === 'drugs')).toMatchObject({ gap: null, isPartial });

    await chart.share({ ...terms, delegate: rita.keys.id, purpose: 'HRESCH PHR-2026-1 Kidneys' });
    const [study] = await listStudies(benchWorkerContext(rita));
    expect(study?.shared).toMatchObject([{ incompleteLists: isPartial ? ['medication'] : [] }]);
  },
);
