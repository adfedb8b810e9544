import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { toHex, utf8 } from '#crypto';
import { at } from '#client/clinical';
import {
  isAtLeast,
  INSTALLED_RELEASES,
  releasedClientOf,
  releasedSdk,
} from '../../../support/released-programs.ts';
import { northCode, result, sampleCodes, VITAL } from '../../clinical/results.ts';
import { openClinic } from '../support/clinic.ts';

const TABLES = [
  ['Date,Timestamp,Pulse', '14/11/2026,,61', '15/11/2026,2026-11-15T08:30:00Z,62'],
  ['Date,WeightKg,WeightPound', '2026-11-16,80,176.4', '2026-11-17,,178'],
  ['Date,Pulse,TempF,Mood', '2026-11-18,63,98.6,calm'],
  [
    'Date,Test,Result,Unit,Range,Ward',
    '2026-11-21,Potassium,7.4E+00,mmol/L,3.5E+00-5.1E+00,7',
    '2026-11-21,Sodium,112,mmol/L,1.35E+02-1.45E+02,7',
    '2026-11-21,Platelets,250E9/L,,,7',
    '2026-11-21,Creatinine,.4,mg/dL,.5-1.1,7',
  ],
].map((rows, i) => new File([rows.join('\n')], `table-${i}.csv`));

const DOCUMENTS = [
  new File(
    [
      [result('69000-8', [170, '/min'], VITAL), result(northCode('KS'), [7.5])]
        .map((one) => JSON.stringify(one))
        .join('\n'),
    ],
    'results.ndjson',
  ),
  new File(
    [
      '<ClinicalDocument xmlns="urn:hl7-org:v3"><title>Letter</title><effectiveTime value="20261101"/><component><structuredBody><component><section><code code="48765-2"/><title>Latex allergy</title><text>None</text></section></component></structuredBody></component></ClinicalDocument>',
    ],
    'letter.xml',
  ),
];

/** The SDK of 0.3.0 has no importer, so the fixture holds what that release's parser made of the same files and answers. */
async function parsedByCommand(patient: Uint8Array) {
  const { sdk } = await releasedSdk('0.3.0');
  const lines = readFileSync(
    new URL('../../../fixtures/import/parsed-by-0.3.0.jsonl', import.meta.url),
    'utf8',
  );
  return lines
    .trim()
    .split('\n')
    .map((line) => {
      const { json, origin } = JSON.parse(line.replaceAll('PATIENT', toHex(patient)));
      return { ...sdk.resourceRecord(JSON.parse(json), { bytes: utf8(json) }), origin };
    });
}

it('reads optional timestamps, units in names, exponents and a missing zero', async () => {
  const { maria, alice } = await openClinic();
  for (const table of TABLES) await maria.chart().import(table, { zone: 'UTC' });
  const { entries } = await maria.chart().search();
  const readings = entries
    .filter(({ resource }) => resource?.resourceType === 'Observation')
    .map(
      ({ resource }) =>
        `${String(at(resource, 'effectiveDateTime')).slice(8, 16)} ${Number(at(resource, 'valueQuantity', 'value')).toFixed(1)}`,
    );
  expect(readings.toSorted()).toEqual([
    '14 61.0',
    '15T08:30 62.0',
    '16 80.0',
    '17 80.7',
    '18 37.0',
    '18 63.0',
    '21 0.4',
    '21 112.0',
    '21 250.0',
    '21 7.4',
  ]);
  expect((await alice.alerts.list({ patient: maria.keys.id })).alerts).toHaveLength(2);
});

it.each(INSTALLED_RELEASES)(
  'adds only what %s left out, and repeats no alert, also with confirmed codes',
  async (release) => {
    const { network, maria, alice } = await openClinic();
    const patient = maria.keys.id;
    const count = async (type: string) =>
      (await maria.chart().search()).entries.filter(({ resource }) => resource?.resourceType === type).length;
    const open = async () => [
      (await alice.alerts.list({ patient })).alerts.flatMap(({ hits }) => hits).length,
      (await alice.alerts.toReview({ patient })).hits.length,
    ];
    const released = await releasedClientOf(release, network, maria.keys);
    if (release === '0.3.0')
      await released.records.uploadOnce({ patient, records: await parsedByCommand(patient) });
    else
      for (const file of [...TABLES, ...DOCUMENTS])
        await released.chart().import(file, {
          zone: 'UTC',
          ...(file === TABLES[1] && { people: ['Pound'], units: [{ unit: 'lb' }] }),
        });
    // The fixture of 0.3.0 lacks the creatinine, which today's import then adds for review.
    const lacking = Number(release === '0.3.0');
    expect(await count('Observation')).toBe(isAtLeast(release, '0.5.0') ? 12 : 10 - lacking);
    const before = await open();

    const today = network.client(maria.keys, { localCodes: sampleCodes() });
    for (const file of [...TABLES, ...DOCUMENTS]) await today.chart().import(file, { zone: 'UTC' });
    expect([await count('Observation'), await count('DocumentReference')]).toEqual([12, 1]);
    expect(await open()).toEqual([before[0], before[1] + lacking]);
    expect(JSON.stringify((await today.chart().keyInformation()).sections)).toContain('Latex allergy: None');
  },
);

it('adds no copy of a row that 0.4.0 dated by the row above, and loses no equal value of another day', async () => {
  const { network, maria } = await openClinic();
  const rows = ['14,2026-11-14T08:30:00Z,60', '14,,61', '15,,61', '16,,62', '17,,62'];
  const file = new File(['Date,Timestamp,Pulse', ...rows.map((row) => `\n2026-11-${row}`)], 'pulse.csv');
  const released = await releasedClientOf('0.4.0', network, maria.keys);
  const stored: number[] = [];
  for (const client of [released, maria, maria])
    stored.push((await client.chart().import(file, { zone: 'UTC' })).stored);
  expect(stored).toEqual([3, 2, 0]);
});
