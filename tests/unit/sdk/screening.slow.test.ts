import { describe, expect, it } from 'vitest';
import { toHex, utf8 } from '#crypto';
import { at, displayResource, type Resource, type UnmappedCode } from '#client/clinical';
import { parseRecordResource, resourceRecord, type PhrClient } from '#client/sdk';
import {
  flag,
  northCode,
  observation,
  pressure,
  range,
  result,
  sampleCodes,
  SENSED,
  snomed,
} from '../clinical/results.ts';
import { openClinic } from './support/clinic.ts';
import {
  openResultsToReview,
  RESULTS_SHOWN_MAX,
} from '../../../dashboard/app/worker/alerts/results-to-review.ts';
import { fakeWorkerContext } from '../dashboard-app/worker/helpers.ts';

async function ward() {
  const clinic = await openClinic();
  const { maria, alice } = clinic;
  const patient = maria.keys.id;
  return {
    ...clinic,
    patient,
    write: (resources: Resource[], writer: PhrClient = maria) =>
      writer.records.upload({ patient, records: resources.map((resource) => resourceRecord(resource)) }),
    alerts: async () => (await alice.alerts.list({ patient })).alerts.map(({ resource }) => resource),
    toReview: async () =>
      (await alice.alerts.toReview({ patient })).hits.map(({ recordId }) => toHex(recordId)),
  };
}

const bundleFile = (...resources: object[]): File =>
  new File(
    [
      JSON.stringify({
        resourceType: 'Bundle',
        type: 'collection',
        entry: resources.map((resource) => ({ resource })),
      }),
    ],
    'results.json',
  );

describe("a doctor's lists", () => {
  it('the lists include every urgent value, however it is written', async () => {
    const { write, alerts } = await ward();
    const urgent = [
      result('777-3', [8, 'x10E3/uL']),
      result('15074-8', 'LO', flag('L')),
      result(northCode('K', 'Potassium'), [7.5, 'mmol/L']),
      result(snomed('1000661000000107'), [112, 'mmol/L']),
      result('6301-6', '>10.0'),
      result('Ammonia', [300, 'umol/L'], flag('H', 'Critical high')),
      result('14334-7', [3.8, 'mmol/L']),
      pressure(62, 18, SENSED),
    ];
    await write([...urgent, result('2823-3', [38, 'mmol/L'], { specimen: { display: 'Urine' } })]);
    expect(new Set(await alerts())).toEqual(new Set(urgent));
  });

  it('the lists include notable results that could not be checked, until a doctor has reviewed them', async () => {
    const { alice, patient, write, alerts, toReview } = await ward();
    const [, ...notable] = await write([
      result('Ammonia', [30, 'umol/L'], range('10-50')),
      result('Ammonia', '300 ! umol/L', range('10-50')),
      result('Ammonia', [300, 'umol/L'], flag('C')),
      result('718-7', [6.5]),
    ]);
    const ids = notable.map(({ recordId }) => recordId);
    expect(await alerts()).toEqual([]);
    expect(new Set(await toReview())).toEqual(new Set(ids.map(toHex)));
    await alice.alerts.acknowledge(patient, ids);
    expect(await toReview()).toEqual([]);
  });

  it('the unchecked results of one report share a row, and a report in words has its own', async () => {
    const { alice, patient, write, toReview } = await ward();
    const drugs = Array.from({ length: RESULTS_SHOWN_MAX }, (_, i) => `drug-${i}`);
    const [culture] = await write([
      observation({
        resourceType: 'DiagnosticReport',
        code: { text: 'Blood culture' },
        result: ['a', 'b', ...drugs].map((id) => ({ reference: `Observation/${id}` })),
      }),
      result('600-7', 'Staphylococcus aureus', { id: 'a' }),
      result('Gram stain', 'Cocci', { id: 'b' }),
      ...drugs.map((id) => result(id, 'Resistant', { id })),
    ]);
    const [film] = await write([
      observation({ resourceType: 'DiagnosticReport', conclusion: 'Blasts seen' }),
    ]);
    const { results } = await openResultsToReview(fakeWorkerContext(alice, 'doctor'), {
      patient: toHex(patient),
      records: await toReview(),
    });
    expect(results.map(({ id, report }) => report?.id ?? id).toSorted()).toEqual(
      [film, culture, culture, ...drugs.map(() => culture)].map((one) => toHex(one!.recordId)).toSorted(),
    );
  });

  it('results to review are in the order of their dates, whenever they were written', async () => {
    const { alice, patient, write, toReview } = await ward();
    const daysAgo = (days: number) => new Date(Date.now() - days * 86_400_000).toISOString();
    const taken = (days: number) => result('600-7', 'Growth', { effectiveDateTime: daysAgo(days) });
    const [fifth, first, ninth] = await write([5, 1, 9].map(taken));
    const [seventh] = await write([taken(7)]);
    const { results } = await openResultsToReview(fakeWorkerContext(alice, 'doctor'), {
      patient: toHex(patient),
      records: await toReview(),
    });
    expect(results.map(({ id }) => id)).toEqual(
      [first, fifth, seventh, ninth].map((one) => toHex(one!.recordId)),
    );
  });

  it('a value that a correction makes urgent raises an alert, and adding a label later does not raise it again', async () => {
    const { maria, alice, patient, write, alerts } = await ward();
    const [first] = await write([result('2823-3', [4.5, 'mmol/L'])]);
    await maria.records.upload({
      patient,
      records: [{ ...resourceRecord(result('2823-3', [7.5, 'mmol/L'])), amends: first! }],
    });
    expect(await alerts()).toMatchObject([{ valueQuantity: { value: 7.5 } }]);
    const { hit } = (await alice.alerts.list({ patient })).alerts[0]!;
    await alice.alerts.acknowledge(patient, [hit.recordId]);
    await maria.records.label([hit], ['study-heart']);
    expect(await alerts()).toEqual([]);
  });

  it('screening uses the age of a newborn whose Patient resource arrives together with the values', async () => {
    const { write, alerts } = await ward();
    await write([
      { resourceType: 'Patient', birthDate: '2026-11-20' },
      result('9279-1', [10, '/min']),
      result('8867-4', [150, '/min']),
    ]);
    expect(await alerts()).toMatchObject([{ valueQuantity: { value: 10 } }]);
  });
});

it("reports an import's alerts and unchecked results, and raises none for an undated result of an old report", async () => {
  const { maria, alerts } = await ward();
  const report = await maria.chart().import(
    bundleFile(
      result('2823-3', [6.9, 'mmol/L'], { id: 'old', effectiveDateTime: undefined }),
      {
        resourceType: 'DiagnosticReport',
        id: 'r',
        status: 'final',
        code: { text: 'Electrolytes' },
        effectiveDateTime: '2014-05-06',
        result: [{ reference: 'Observation/old' }],
      },
      result('2951-2', [112, 'mmol/L'], { id: 'na' }),
      result(northCode('NH3', 'Ammonia'), [30, 'umol/L'], { id: 'nh3' }),
    ),
  );
  expect(report).toMatchObject({
    stored: 4,
    urgent: 1,
    unchecked: { test: 1 },
    unmapped: [{ facility: 'NORTH', code: 'NH3' }],
  });
  expect(await alerts()).toMatchObject([{ id: 'na' }]);
});

describe('local codes', () => {
  it('a reader without the mapping file interprets local codes the same way, and keeps them when correcting the entry', async () => {
    const { network, maria, alice, patient, write, alerts } = await ward();
    const unmapped: UnmappedCode[] = [];
    const laboratory = network.client(maria.keys, {
      localCodes: sampleCodes(),
      onUnmappedCode: (code) => unmapped.push(code),
    });
    const potassium = result(northCode('KS'), [7.5]);
    await write(
      [potassium, result('2823-3', [6.2, 'mmol/L']), result(northCode('NH3'), [30], flag('X'))],
      laboratory,
    );
    expect(unmapped).toMatchObject([
      { kind: 'code', code: 'NH3' },
      { kind: 'flag', code: 'X' },
    ]);
    expect((await alerts()).map((one) => displayResource(one).flags)).toEqual([['critical', 'high']]);

    const { hits } = await alice.records.search({
      patient,
      categories: ['laboratory'],
      keywords: 'loinc:2823-3',
    });
    const opened = await alice.records.openAll(hits);
    const critical = opened.filter((record) =>
      displayResource(parseRecordResource(record)).flags.includes('critical'),
    );
    expect(opened).toHaveLength(2);
    expect(critical.map(({ resource }) => resource)).toEqual([utf8(JSON.stringify(potassium))]);

    await alice.records.upload({
      patient,
      records: [{ ...resourceRecord(result(northCode('KS'), [2.1])), amends: critical[0]!.hit }],
    });
    expect((await alerts()).map((one) => at(one, 'valueQuantity', 'value'))).toContain(2.1);
  });

  it('mapping local codes does not make an import store its records again', async () => {
    const { network, maria } = await ward();
    const file = bundleFile(result(northCode('KS'), [4.5], { id: 'k' }));
    await network.client(maria.keys, { localCodes: sampleCodes() }).chart().import(file);
    expect(await maria.chart().import(file)).toMatchObject({ stored: 0, alreadyPresent: 1 });
  });
});
