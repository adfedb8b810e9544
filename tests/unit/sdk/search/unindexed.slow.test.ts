import { beforeAll, describe, expect, it, vi } from 'vitest';
import { DAY_MS } from '#base';
import { sha256, toHex, utf8 } from '#crypto';
import {
  INDEXED_KEYWORD,
  LOINC,
  MEASURED,
  OBSERVATION_CATEGORY,
  UCUM,
  URGENT_MEASURES,
} from '#client/clinical';
import type { Chart } from '#client/sdk';
import { INSTALLED_RELEASES, releasedClientOf } from '../../../support/released-programs.ts';
import { everyNth } from '../../../tier.ts';
import { NOVEMBER, openClinic, type Clinic } from '../support/clinic.ts';

const [SNOMED, MDC] = ['http://snomed.info/sct', 'urn:iso:std:iso:11073:10101'];

const part = (system: string, code: string, value: number, unit: string, more = {}) => ({
  code: { coding: [{ system, code }] },
  valueQuantity: { value, unit, system: UCUM, code: unit, ...more },
});
const observation = (id: string, body: object, category = 'vital-signs') => ({
  resourceType: 'Observation',
  id,
  status: 'final',
  category: [{ coding: [{ system: OBSERVATION_CATEGORY, code: category }] }],
  effectiveDateTime: '2026-11-02T10:00:00Z',
  ...body,
});
const pulse = (value: number) => part(LOINC, '8867-4', value, '/min');

const STORED = [
  observation('plain', pulse(120)),
  observation('snomed', part(SNOMED, '364075005', 130, '/min')),
  observation('calm', part(SNOMED, '364075005', 70, '/min')),
  observation('monitor', part(MDC, '147842', 131, '/min')),
  observation('named', { ...pulse(132), code: { text: 'Heart rate' } }),
  observation('bpm', { ...pulse(0), valueQuantity: { value: 133, unit: 'bpm' } }),
  observation('void', { ...part(SNOMED, '364075005', 134, '/min'), status: 'entered-in-error' }),
  observation('saturation', part(LOINC, '59407-7', 85, '%')),
  observation('text', {
    code: { coding: [{ system: LOINC, code: '85354-9' }] },
    valueString: '230/135 mmHg',
  }),
  observation('below', part(LOINC, '15074-8', 2.2, 'mmol/L', { comparator: '<' }), 'laboratory'),
  observation('potassium', part(SNOMED, '1000651000000109', 7, 'mmol/L'), 'laboratory'),
  observation('comatose', {
    code: { coding: [{ system: LOINC, code: '80288-4', display: 'Level of consciousness' }] },
    valueString: 'Comatose',
  }),
  // Its values need more tags than a record has.
  observation('panel', {
    code: { text: 'Ward round' },
    component: [
      part(LOINC, '8480-6', 120, 'mm[Hg]'),
      part(LOINC, '8462-4', 80, 'mm[Hg]'),
      part(LOINC, '9279-1', 16, '/min'),
      part(LOINC, '8310-5', 37, 'Cel'),
      part(LOINC, '29463-7', 70, 'kg'),
      part(LOINC, '8302-2', 170, 'cm'),
      part(LOINC, '59408-5', 88, '%'),
    ],
  }),
];

async function search(chart: Pick<Chart, 'search'>, text: string) {
  const { entries, complete } = await chart.search({ text });
  return {
    ids: entries
      .map(({ resource }) => String(resource['id']))
      .toSorted()
      .join(' '),
    complete,
  };
}

describe.each([...INSTALLED_RELEASES, 'today'] as const)('values written by the SDK of %s', (release) => {
  let clinic: Clinic;
  let grant: Uint8Array;
  beforeAll(async () => {
    clinic = await openClinic();
    const { network, maria, bob } = clinic;
    const writer =
      release === 'today'
        ? maria
        : await releasedClientOf(release, network, maria.keys, { members: 'trust-node' });
    for (const resource of STORED) await writer.createResource(resource);
    ({ grant } = await maria.chart().share({
      delegate: bob.keys.id,
      categories: ['vital-signs', 'laboratory'],
      expiresAtMs: network.timeMs + DAY_MS,
    }));
  }, 120_000);

  it.each(
    everyNth(3, [
      ['8867-4>=100', 'bpm monitor named plain snomed'],
      ['2708-6<=90', 'panel saturation'],
      ['8480-6>200', 'text'],
      ['15074-8<2.2', 'below'],
      ['15074-8<2', ''],
      ['spo2', 'panel saturation'],
      ['pulse high', 'bpm monitor named plain snomed'],
      ['loinc:2823-3', 'potassium'],
      ['consciousness critical', 'comatose'],
      ['potassium critical', 'potassium'],
    ]),
  )('are found by %s, for the patient and for a delegate', async (text, ids) => {
    for (const chart of [clinic.maria.chart(), clinic.bob.chart({ grant })])
      expect(await search(chart, text)).toEqual({ ids, complete: true });
  });

  it('cost the same requests as any other search once they have been checked', async () => {
    const { network, maria } = clinic;
    const sent: string[] = [];
    const fetch = network.fetchOf(0);
    vi.spyOn(network, 'fetchOf').mockReturnValueOnce((url, init) => {
      sent.push(JSON.stringify([url, init?.body]));
      return fetch(url, init);
    });
    const client = network.client(maria.keys);
    const requestsOf = async (keywords: string): Promise<string[]> => {
      await client.records.search({ patient: maria.keys.id, categories: ['vital-signs'], keywords });
      return sent.splice(0);
    };
    await requestsOf('8867-4>=100');
    const usual = await requestsOf('asthma');
    expect(usual).not.toEqual([]);
    expect(await requestsOf('8867-4>=100')).toEqual(usual);
  });

  it('stay out of a delegate’s search once they are withheld', async () => {
    const chart = clinic.maria.chart();
    const { entries } = await chart.search({ text: '2708-6=85' });
    await chart.withhold(entries[0]!);
    expect(await search(clinic.bob.chart({ grant }), '2708-6<=90')).toEqual({
      ids: 'panel',
      complete: false,
    });
  });
});

it('finds a value by its right side, although 0.6.0 compared it with a range in another unit', async () => {
  const { network, maria } = await openClinic();
  const fever = { ...part(LOINC, '8310-5', 37.8, 'Cel'), referenceRange: [{ text: '97.0-99.0 F' }] };
  const released = await releasedClientOf('0.6.0', network, maria.keys);
  await released.createResource(observation('fever', fever));
  await released.createResource(observation('slow', pulse(38)));
  expect((await search(released.chart(), 'flag:low')).ids).toBe('fever slow');
  for (const [text, ids] of [
    ['flag:high', 'fever'],
    ['flag:low', 'slow'],
    ['loinc:8310-5 high', 'fever'],
    ['flag:abnormal', 'fever slow'],
  ])
    expect(await search(maria.chart(), text), text).toEqual({ ids, complete: true });
});

it('is incomplete until it has checked every value that a program stored under its own keywords', async () => {
  const { network, maria } = await openClinic();
  const records = Array.from({ length: 513 }, (_, i) => ({
    resource: utf8(JSON.stringify(observation(`n${i}`, pulse(i === 0 ? 150 : 60)))),
    category: 'vital-signs',
    month: NOVEMBER,
    keywords: ['mine'],
  }));
  await maria.records.upload({ patient: maria.keys.id, records });
  expect(await search(maria.chart(), '8867-4>=100')).toEqual({ ids: '', complete: false });
  expect(await search(maria.chart(), '8867-4>=100')).toEqual({ ids: 'n0', complete: true });
  const once = await network
    .client(maria.keys)
    .chart()
    .search({ text: '8867-4>=100' }, { isExhaustive: true });
  expect([once.entries.length, once.complete]).toEqual([1, true]);
}, 120_000);

it('raises the number of the index marker whenever the vital signs or the limits change', () => {
  const tables = toHex(sha256(utf8(JSON.stringify([MEASURED, URGENT_MEASURES])))).slice(0, 8);
  expect([INDEXED_KEYWORD, tables]).toEqual(['index:2', '232128da']);
});

it('is complete at once, however many reports the last release stored', async () => {
  const { network, maria } = await openClinic();
  const potassium = observation('k', part(LOINC, '2823-3', 4.2, 'mmol/L'), 'laboratory');
  const records = Array.from({ length: 520 }, (_, i) => {
    const inside = i === 0 && { contained: [potassium], result: [{ reference: '#k' }] };
    return {
      resource: utf8(JSON.stringify({ resourceType: 'DiagnosticReport', id: `r${i}`, ...inside })),
      category: 'laboratory',
      month: NOVEMBER,
      keywords: ['type:DiagnosticReport', 'codes:1'],
    };
  });
  await maria.records.upload({ patient: maria.keys.id, records });
  const { records: reader } = network.client(maria.keys);
  const opened = vi.spyOn(reader, 'openAvailable');
  const query = { patient: maria.keys.id, categories: ['laboratory'] } as const;
  await reader.search({ ...query, keywords: ['loinc:2823-3', 'type:Observation'] });
  expect(opened).not.toHaveBeenCalled();
  expect(await search(maria.chart(), 'loinc:2823-3')).toEqual({ ids: 'r0', complete: true });
}, 120_000);
