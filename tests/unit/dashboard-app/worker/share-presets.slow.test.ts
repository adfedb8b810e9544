import { afterEach, expect, it, vi } from 'vitest';
import { toHex, utf8 } from '#crypto';
import {
  defaultShare,
  presetScope,
  toShareInput,
  type PresetName,
} from '../../../../dashboard/app/pages/sharing/share-values.ts';
import { patientCalls } from '../../../../dashboard/app/worker/patient/calls.ts';
import { benchWorkerContext } from '../../../bench/dashboard/worker-context.ts';
import { NOVEMBER, openClinic } from '../../sdk/support/clinic.ts';

afterEach(() => vi.useRealTimers());

const record = (category: string, month: string) => ({
  resource: utf8(JSON.stringify({ resourceType: 'Basic', code: { text: `${category} ${month}` } })),
  category,
  month,
  keywords: ['type:basic'],
});

const OPINION = [`laboratory ${NOVEMBER}`, 'laboratory 2026-12'];

it.each<[PresetName, string[]]>([
  ['opinion', OPINION],
  ['everything', [...OPINION, 'laboratory 1998-04', `survey ${NOVEMBER}`]],
])(
  'the preset %s shares what it describes, including records written next month',
  async (preset, expected) => {
    const { network, maria, bob } = await openClinic();
    const nowMs = network.timeMs;
    vi.setSystemTime(nowMs);
    const patient = maria.keys.id;
    const records = ['laboratory', 'survey', 'other'].map((category) => record(category, NOVEMBER));
    await maria.records.upload({ patient, records: [...records, record('laboratory', '1998-04')] });
    const values = { ...defaultShare(nowMs), ...presetScope(preset, nowMs), delegate: toHex(bob.keys.id) };
    const her = benchWorkerContext(maria, 'patient');
    await patientCalls['patient.share'](her, toShareInput(values, undefined, nowMs));
    await maria.records.upload({ patient, records: [record('laboratory', '2026-12')] });

    const [grant] = await bob.sharing.received();
    const { hits } = await bob.sharing.search({ grant: grant!.id, keywords: 'type:basic' });
    const found = hits.map(({ compartment }) => `${compartment.category} ${compartment.period}`);
    expect(found.toSorted()).toEqual(expected.toSorted());
    expect(await (await patientCalls['patient.downloadAll'](her)).file.text()).toContain(toHex(grant!.id));
    const [listed] = await patientCalls['patient.listGrants'](her);
    expect(listed?.scope.find(({ categories }) => categories.includes('laboratory'))?.months[0]).toBe(
      preset === 'everything' ? '1998-04' : '2026-06',
    );
  },
);
