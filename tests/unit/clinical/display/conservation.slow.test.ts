import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { displayResource, ENGLISH_DISPLAY_MESSAGES, renderDisplayLine, toR4 } from '#client/clinical';
import { fc } from '../../../seeded.ts';
import { readBundleEntries, SYNTHEA_BUNDLES } from '../synthea.ts';
import { CONSERVED_TYPES, lostFacts } from './conservation.ts';

type Json = Record<string, unknown>;

const lineOf = (resource: Json): string =>
  renderDisplayLine(displayResource(resource), ENGLISH_DISPLAY_MESSAGES);

function expectNothingLost(resource: Json): void {
  const line = lineOf(resource);
  expect(lostFacts(resource, line), line).toEqual([]);
}

const some = <T extends Json>(members: { [K in keyof T]: fc.Arbitrary<T[K]> }) =>
  fc.record(members, { requiredKeys: [], noNullPrototype: true });
const few = <T>(one: fc.Arbitrary<T>) => fc.array(one, { minLength: 1, maxLength: 3 });
const oneOf = (values: string) => fc.constantFrom(...values.split(' '));

const word = fc.stringMatching(/^[b-df-hj-km-np-rv-z]{7}$/);
const concept = fc.oneof(
  word.map((text) => ({ text })),
  word.map((display) => ({ coding: [{ system: 'https://north.example/codes', code: '7', display }] })),
);
const quantity = fc.record({ value: fc.integer({ min: 5, max: 999 }), unit: oneOf('mg mL U tablet') });
const ratio = fc.record({ numerator: quantity, denominator: quantity });
const notes = few(word.map((text) => ({ text })));
/** Texts with digits, frequencies and words that a parser could mistake for the whole dose. */
const sig = fc.oneof(
  word,
  fc.constantFrom('Inject at 22:00', '1-0-1', 'one daily', 'if needed', '2 x every week'),
);
const timing = (unit: string) =>
  fc.record({
    repeat: fc.record({
      frequency: fc.integer({ min: 5, max: 12 }),
      period: fc.integer({ min: 13, max: 21 }),
      [unit]: oneOf('h d wk'),
    }),
  });

const INSTRUCTION = {
  text: sig,
  route: concept,
  method: concept,
  asNeededCodeableConcept: concept,
  maxDosePerPeriod: ratio,
};
const r4Dosage = some({
  ...INSTRUCTION,
  sequence: fc.integer({ min: 1, max: 3 }),
  timing: timing('periodUnit'),
  site: concept,
  patientInstruction: word,
  additionalInstruction: few(concept),
  maxDosePerAdministration: quantity,
  maxDosePerLifetime: quantity,
  doseAndRate: few(some({ doseQuantity: quantity, rateRatio: ratio })),
});
const dstu2Dosage = some({
  ...INSTRUCTION,
  timing: timing('periodUnits'),
  siteCodeableConcept: concept,
  additionalInstructions: concept,
  doseQuantity: quantity,
  rateRatio: ratio,
});
const product = some({
  code: concept,
  form: concept,
  ingredient: few(fc.record({ itemCodeableConcept: concept, strength: ratio })),
}).map((members) => [{ resourceType: 'Medication', id: 'm', ...members }]);
const status = (codes: string) =>
  oneOf(codes).map((code) => ({
    coding: [
      { system: 'https://north.example/state', code: '4' },
      { system: 'http://terminology.hl7.org/CodeSystem/status', code },
    ],
  }));
const reactions = few(
  some({ substance: concept, manifestation: few(concept), description: word, note: notes }),
);

const GENERATORS: Readonly<Record<string, fc.Arbitrary<Json>>> = {
  MedicationRequest: some({
    status: oneOf('active on-hold stopped cancelled draft'),
    intent: oneOf('order plan'),
    doNotPerform: fc.boolean(),
    statusReason: concept,
    reasonCode: few(concept),
    contained: product,
    dosageInstruction: few(r4Dosage),
    note: notes,
  }).map((members) => ({ ...members, medicationReference: { reference: '#m' } })),
  MedicationOrder: some({
    status: oneOf('active on-hold stopped'),
    medicationCodeableConcept: concept,
    dosageInstruction: few(dstu2Dosage),
    reasonEnded: concept,
    note: word,
  }),
  MedicationStatement: some({
    taken: oneOf('y n unk'),
    reasonNotTaken: few(concept),
    medicationCodeableConcept: concept,
    dosage: few(fc.oneof(r4Dosage, dstu2Dosage)),
  }),
  MedicationAdministration: some({
    notGiven: fc.boolean(),
    medicationCodeableConcept: concept,
    dosage: some({ text: sig, dose: quantity, rateQuantity: quantity, route: concept, site: concept }),
  }),
  AllergyIntolerance: fc.oneof(
    some({
      code: concept,
      clinicalStatus: status('active inactive resolved'),
      verificationStatus: status('confirmed unconfirmed refuted'),
      criticality: oneOf('high low'),
      reaction: reactions,
      note: notes,
    }),
    some({
      substance: concept,
      status: oneOf('active resolved refuted'),
      criticality: oneOf('CRITH CRITL'),
      reaction: reactions,
    }),
  ),
  Condition: some({
    code: concept,
    clinicalStatus: status('active inactive resolved'),
    verificationStatus: status('confirmed provisional refuted'),
    severity: concept,
    bodySite: few(concept),
    note: notes,
  }),
  ServiceRequest: some({
    status: oneOf('active on-hold revoked draft'),
    intent: oneOf('order plan proposal'),
    doNotPerform: fc.boolean(),
    code: fc.tuple(oneOf('No Not Nicht Keine Do'), word).map((words) => ({ text: words.join(' ') })),
    orderDetail: few(concept),
    quantityQuantity: quantity,
    asNeededCodeableConcept: concept,
    patientInstruction: word,
  }),
};

const generated = (resourceType: string, members: fc.Arbitrary<Json>) =>
  members.map((one): Json => ({ resourceType, ...one }));

describe('the display line of a resource', () => {
  it.each(Object.entries(GENERATORS))(
    'keeps every dose, substance, instruction and modifier of a %s',
    async (type, members) => {
      await fc.assert(fc.property(generated(type, members), expectNothingLost), { numRuns: 60 });
    },
  );

  it('keeps every dose, substance, instruction and modifier of every sample', () => {
    const folder = new URL('../../../fixtures/reading/', import.meta.url);
    const cases = readdirSync(folder)
      .filter((name) => name.endsWith('.jsonl'))
      .flatMap((name) => readFileSync(new URL(name, folder), 'utf8').trim().split('\n'))
      .flatMap((line) => (JSON.parse(line) as { record: Json[] }).record);
    const patients = SYNTHEA_BUNDLES.flatMap(({ url }) =>
      readBundleEntries(url).map(({ resource }) => resource),
    );
    const samples = [...cases, ...patients].filter(({ resourceType }) =>
      CONSERVED_TYPES.test(String(resourceType)),
    );
    expect(samples.length).toBeGreaterThan(300);
    expect(
      samples.flatMap((one) => lostFacts(one, lineOf(one)).map((fact) => `${fact} in ${lineOf(one)}`)),
    ).toEqual([]);
  });

  it('control: a line that omits one of these facts is detected', () => {
    const request = {
      resourceType: 'MedicationRequest',
      doNotPerform: true,
      medicationCodeableConcept: { text: 'Insulin' },
      dosageInstruction: [{ text: 'At night', doseAndRate: [{ doseQuantity: { value: 24 } }] }],
    };
    expect(lostFacts(request, 'Do not give: Insulin: At night, 24')).toEqual([]);
    expect(lostFacts(request, 'Prescribed: 240')).toHaveLength(4);
  });
});

describe('toR4', () => {
  it('reads "as needed" from the XML of an older type', () => {
    const [text, read] = [{ asNeededBoolean: 'true' }, { asNeededBoolean: true }];
    expect(toR4({ resourceType: 'MedicationOrder', dosageInstruction: text })).toMatchObject({
      dosageInstruction: read,
    });
    expect(toR4({ resourceType: 'ProcedureRequest', ...text })).toMatchObject(read);
  });

  it('returns an R4 resource unchanged, preserving its identity and origin', () => {
    for (const { resource } of readBundleEntries(SYNTHEA_BUNDLES[0].url))
      expect(toR4(resource)).toBe(resource);
  });

  it('is idempotent, and never mutates its input', async () => {
    const any = fc.oneof(...Object.entries(GENERATORS).map(([type, members]) => generated(type, members)));
    await fc.assert(
      fc.property(any, (resource) => {
        const before = JSON.stringify(resource);
        expect(toR4(toR4(resource))).toBe(toR4(resource));
        expect(JSON.stringify(resource)).toBe(before);
      }),
    );
  });

  it('reads members of any shape without an error', async () => {
    const types = oneOf(
      `${Object.keys(GENERATORS).join(' ')} Medication Immunization Consent Device DeviceUsage DiagnosticOrder Observation Encounter Order`,
    );
    const names = oneOf(
      'status substance reaction dosage dosageInstruction dateEnded medication adherence taken product ingredient explanation vaccinationProtocol except decision provision udi name device item related comment reason notes note notDone contained concept reference coding text code timing repeat',
    );
    const { value } = fc.letrec((tie) => ({
      value: fc.oneof(
        { maxDepth: 3 },
        fc.constantFrom<unknown>(null, true, 7, 'deny', 'n'),
        fc.array(tie('value'), { maxLength: 2 }),
        fc.dictionary(names, tie('value'), { maxKeys: 3 }),
      ),
    }));
    await fc.assert(
      fc.property(types, fc.dictionary(names, value), (resourceType, members) => {
        expect(typeof lineOf({ ...members, resourceType })).toBe('string');
      }),
      { numRuns: 300 },
    );
  });
});
