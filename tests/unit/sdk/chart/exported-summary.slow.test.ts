/** Every line of the key information is in the exported patient summary, whoever exports it. */
import { afterAll, expect, it, vi } from 'vitest';
import { toHex } from '#crypto';
import { CATEGORIES, encodeSummary, escapeMarkup } from '#client/clinical';
import { FhirRouter, PersonAccount } from '#servers/fhir';
import { runExport } from '../../../../cli/commands/export/run.ts';
import { createFhirClient } from '../../servers/fhir/ward.ts';
import { World } from '../../../sim/lifetimes/world.ts';

// An export is the same in every zone, while the key information shows the reader's days.
vi.stubEnv('TZ', 'UTC');
const world = await World.open();
afterAll(() => world[Symbol.dispose]());
await world.assign('alice');
await world.appoint('dad');
const { patient } = world;
const [pat, alice] = [await world.as('pat'), await world.as('alice')];
await pat.carePeriods.setHomeTeam({ patient, team: await world.team('practice') });
const [doctor, own] = [alice.chart({ patient }), pat.chart()];
const subject = { reference: `Patient/${toHex(patient)}` };

const drug = (text, dose) => ({
  resourceType: 'MedicationRequest',
  status: 'active',
  intent: 'order',
  subject,
  medicationCodeableConcept: { text },
  dosageInstruction: [{ text: dose }],
});
const bloodGroup = { text: 'Blood group', coding: [{ system: 'http://loinc.org', code: '882-1' }] };
const corrected = [
  [drug('Warfarin', '3 mg'), drug('Warfarin', '9 mg')],
  [drug('Lithium', '400 mg'), { status: 'stopped' }],
  [{ ...drug('Digoxin', 'one'), status: 'stopped' }, { status: 'active' }],
  [
    { resourceType: 'AllergyIntolerance', patient: subject, code: { text: 'Latex' } },
    { criticality: 'high' },
  ],
  [{ resourceType: 'Condition', subject, code: { text: 'Asthma' } }, { code: { text: 'Bronchitis' } }],
  [
    { resourceType: 'Flag', subject, status: 'active', code: { text: 'MRSA' } },
    { status: 'entered-in-error' },
  ],
  [
    { resourceType: 'Observation', subject, status: 'final', code: bloodGroup, valueString: 'A positive' },
    { valueString: 'O negative' },
  ],
];
for (const [entry, change] of corrected) {
  const resource = { ...entry, id: crypto.randomUUID() };
  await own.update(await doctor.create(resource), { ...resource, ...change });
}

// A stop survives a later import of the same prescription, so two current entries have one id.
const id = crypto.randomUUID();
const send = (lastUpdated) => {
  const resource = { ...drug('Naproxen', '500 mg'), id, meta: { lastUpdated } };
  const entry = [{ fullUrl: `https://hospital.example/fhir/MedicationRequest/${id}`, resource }];
  return doctor.import({ resourceType: 'Bundle', type: 'collection', entry });
};
await send('2020-01-01T00:00:00Z');
await doctor.stopMedication('Naproxen', { reason: 'ulcer' });
world.wait(1);
await send(new Date(world.now).toISOString());

// This stop has no line, and appears only as a remark on the first entry.
await doctor.create({ ...drug('Sotalol', 'one'), authoredOn: '2020-01-01' });
await doctor.create({ ...drug('Sotalol tablet', 'one'), authoredOn: '2021-01-01', status: 'stopped' });
await doctor.create({ ...drug('Sotalol tablet', 'two'), authoredOn: '2022-01-01' });
await doctor.confirmMedication();
await pat.emergencies.allow(patient);

const lines = (await doctor.keyInformation()).sections.flatMap((section) => section.lines);
/** The FHIR server gives every entry an id of its own. */
const withoutIdRemark = (text) =>
  text.replaceAll(/ \(another entry has the same ID[^)]*\)|, another entry has the same ID[^)]*/g, '');
const parse = (bytes) => JSON.parse(new TextDecoder().decode(bytes));
const exportOf = async (name, target) =>
  parse((await (await (await world.as(name)).chart(target).export()).summary()).bytes);

it.each(
  Object.entries({
    'the patient': () => exportOf('pat', {}),
    'her guardian': () => exportOf('dad', { patient }),
    'her doctor': () => exportOf('alice', { patient }),
    'her care team': () => exportOf('gp', { patient }),
    'a delegate': async () =>
      exportOf('bob', { grant: await world.share('pat', 'bob', { categories: CATEGORIES }) }),
    'an emergency doctor': async () => exportOf('erik', { emergency: await world.emergency('erik') }),
    async 'phr export'() {
      const write = vi.fn();
      await runExport({ client: pat, patient, format: 'ips', timeMs: world.now, options: {}, write });
      return parse(write.mock.calls[0][0]);
    },
    async 'the FHIR server'() {
      const onFailure = (error) => expect.unreachable(String(error));
      const router = new FhirRouter({
        account: new PersonAccount(alice, onFailure),
        version: '1',
        onFailure,
      });
      const { body } = await createFhirClient(router).get(`${subject.reference}/$summary`);
      await router.close();
      return body;
    },
  }),
)('has every line and both versions of a corrected entry for %s', async (_, summarise) => {
  const [composition, ...entries] = (await summarise()).entry;
  const narrative = composition.resource.section
    .flatMap(({ text }) => text.div.match(/(<li|summary-omitted")>[^<]*/g))
    .join('\n');
  expect(
    lines.filter((line) => !withoutIdRemark(narrative).includes(escapeMarkup(withoutIdRemark(line)))),
    narrative,
  ).toEqual([]);
  for (const value of ['3 mg', '9 mg', 'Asthma', 'Bronchitis', 'A positive', 'O negative', 'ulcer'])
    for (const text of [lines.join(), JSON.stringify(entries)]) expect(text).toContain(value);
  expect(narrative).toMatch(/Blood group[^<]*A positive/);
  expect(new Set(entries.map(({ fullUrl }) => fullUrl)).size).toBe(entries.length);
});

it.each([
  [{}, false],
  [{ categories: CATEGORIES }, false],
  [{ months: ['2022-01'] }, true],
  [{ categories: ['medication'] }, true],
])('says whether the scope %j may cut its lists short', async (scope, isCut) => {
  const { bytes, complete } = await (await own.export(scope)).summary();
  const narrative = JSON.stringify(parse(bytes).entry[0].resource.section);
  expect([!complete, narrative.includes('share')]).toEqual([isCut, isCut]);
});

it('keeps a medicine that comes after hundreds of renewals of another', () => {
  const url = () => `urn:uuid:${crypto.randomUUID()}`;
  const [owner, ...entries] = [
    { resourceType: 'Patient', id: toHex(patient) },
    ...Array.from({ length: 510 }, () => drug('Metformin', '1 g')),
    drug('Warfarin', '3 mg'),
  ].map((resource) => ({ fullUrl: url(), resource }));
  const ids = { documentId: url(), compositionId: url(), author: owner.fullUrl };
  const { entry } = parse(encodeSummary({ ...ids, timeMs: world.now, patient: owner, entries }));
  expect(entry.at(-1).resource.medicationCodeableConcept.text).toBe('Warfarin');
});

it('keeps the digits of a decimal, and is still recognised by an import', async () => {
  const measured = (text, digits) => ({
    resourceType: 'Observation',
    id: 'measured',
    identifier: [{ value: digits }],
    status: 'final',
    category: [{ coding: [{ code: 'laboratory' }] }],
    code: { text },
    effectiveDateTime: new Date(world.now).toISOString(),
    valueQuantity: { value: JSON.rawJSON(digits), unit: 'mmol/L' },
  });
  const report = {
    resourceType: 'DiagnosticReport',
    status: 'final',
    code: { text: 'Booking tests' },
    contained: [
      { ...measured('', '2.0'), code: { coding: [{ system: 'http://loinc.org', code: '890-4' }] } },
    ],
    result: [{ reference: '#measured' }],
  };
  const lines = [measured('Potassium', '4.10'), report].map((one) => JSON.stringify({ ...one, subject }));
  await own.import(new File([lines.join('\n')], 'results.ndjson'));
  const { bytes } = await (await own.export({})).summary();
  const text = new TextDecoder().decode(bytes);
  for (const part of ['{"value":4.10,', '[{"value":"4.10"}]', '4.10 mmol/L', '{"value":2.0,'])
    expect(text).toContain(part);
  expect(text).not.toMatch(/"value":"[\d.]+","unit"/);
  expect(await own.import(new File([bytes], 'summary.json'))).toMatchObject({ stored: 0 });
});
