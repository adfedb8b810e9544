import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DAY_MS, MINUTE_MS } from '#base';
import {
  encodeResource,
  HEART_RATE,
  HEIGHT,
  LOINC,
  measure,
  measureBloodPressure,
  OBSERVATION_CATEGORY,
  parseBundle,
  recordBloodGroup,
  UCUM,
  WEIGHT,
  type Authored,
} from '#client/clinical';
import { FHIR_FIXTURES } from '../entry-points.ts';
import { lastAppointment } from './clinic-documents.ts';
import { clinicIdentifier, type ClinicPerson } from './clinic-people.ts';
import {
  CHART_PROFILES,
  LABORATORY_TESTS,
  type ChartProfile,
  type LaboratoryTest,
} from './clinic-profiles.ts';
import { seededDraws, type SeededDraws } from './seeded-random.ts';
import { resourceRecord, type UploadRecord } from '#client/sdk';

const SNOMED = 'http://snomed.info/sct';
const RXNORM = 'http://www.nlm.nih.gov/research/umls/rxnorm';
const SYNTHEA: Readonly<Record<string, string>> = {
  'luna-mccullough': 'Luna60_McCullough561_6662f0ca-b617-4e02-8f55-7275e9f49aa0.json',
  'johnnie-hermiston': 'Johnnie679_Hermiston71_2cd30bd6-3a87-4191-af90-6daa70f58f55.json',
};
/** Billing resources are omitted: no page shows them, and they make up a fifth of a Synthea bundle. */
const LEFT_OUT = new Set(['Claim', 'ExplanationOfBenefit']);
/** The invented town of each institution. */
const TOWNS: Readonly<Record<string, string>> = {
  north: 'Northwick',
  east: 'Eastholm',
  south: 'Southmere',
  west: 'Westcombe',
};
const STREETS = ['Mill Lane', 'Harbour Road', 'Orchard Close', 'Station Street', 'Birch Avenue'];
/** This year's visits, in days before the last reading. */
const VISITS = [301, 214, 122, 48, 6];

/**
 * A patient's chart up to today: from Synthea if there is one, and otherwise generated from the patient's
 * profile.
 */
export function generateChart(person: ClinicPerson, init: { seed: string; endMs: number }): UploadRecord[] {
  const file = SYNTHEA[person.account];
  if (file !== undefined) return syntheaChart(file);
  const profile = CHART_PROFILES[person.account];
  return [patientOf(person), ...(profile === undefined ? [] : [...authored(person, profile, init)])].map(
    (resource) => resourceRecord(resource, { bytes: encodeResource(resource) }),
  );
}

/** Keeps the bytes unchanged except for the name, from which Synthea's digits are removed. */
function syntheaChart(file: string): UploadRecord[] {
  const { entries } = parseBundle(new Uint8Array(readFileSync(join(FHIR_FIXTURES, file))));
  return entries
    .filter(({ resource }) => !LEFT_OUT.has(resource.resourceType))
    .map(({ bytes, resource }) => {
      if (resource.resourceType !== 'Patient') return resourceRecord(resource, { bytes });
      const text = new TextDecoder()
        .decode(bytes)
        .replaceAll(/(?<="[A-Z][a-z]+(?:[A-Z][a-z]+)?)\d{1,3}(?=")/g, '');
      return resourceRecord(resource, { bytes: new TextEncoder().encode(text) });
    });
}

const subjectOf = ({ account }: ClinicPerson): string => `Patient/${account}`;

function patientOf(person: ClinicPerson): Authored<'Patient'> {
  const { account, given, family, birthDate, gender } = person;
  const house = seededDraws(`address/${account}`).between(1, 90);
  const phone = CHART_PROFILES[account]?.phone;
  return {
    resourceType: 'Patient',
    id: account,
    identifier: [{ system: 'urn:phr-mesh:clinic', value: clinicIdentifier(person) }],
    name: [{ use: 'official', family, given: [given] }],
    ...(gender === undefined ? {} : { gender }),
    ...(birthDate === undefined ? {} : { birthDate }),
    ...(phone === undefined ? {} : { telecom: [{ system: 'phone', value: phone }] }),
    address: [
      { line: [`${house} ${STREETS[house % STREETS.length]}`], city: TOWNS[person.home] ?? person.home },
    ],
  };
}

function* authored(
  person: ClinicPerson,
  profile: ChartProfile,
  init: { seed: string; endMs: number },
): Generator<
  | Authored<'Condition'>
  | Authored<'MedicationStatement'>
  | Authored<'AllergyIntolerance'>
  | Authored<'Observation'>
> {
  const subject = { reference: subjectOf(person) };
  const { newMedicine } = profile;
  // A diagnosis falls in the first half of its year, and so precedes a medicine of the same year.
  const dayIn = (year: number, code: string, firstMonth = 1): string =>
    dayOf(Date.UTC(year, firstMonth - 1, seededDraws(`${person.account}/${code}`).between(3, 180)));
  for (const [code, display, year] of profile.conditions) {
    yield {
      resourceType: 'Condition',
      id: `condition-${code}`,
      clinicalStatus: status('condition-clinical', 'active'),
      verificationStatus: status('condition-ver-status', 'confirmed'),
      code: { coding: [{ system: SNOMED, code, display }], text: display },
      subject,
      onsetDateTime: dayIn(year, code),
    };
  }
  for (const [code, display, text, year] of profile.medications) {
    yield {
      resourceType: 'MedicationStatement',
      id: `medication-${code}`,
      status: 'active',
      medicationCodeableConcept: { coding: [{ system: RXNORM, code, display }], text: display },
      subject,
      effectivePeriod: {
        start:
          code === newMedicine?.code
            ? dayOf(init.endMs - newMedicine.daysAgo * DAY_MS)
            : dayIn(year, code, 7),
      },
      dosage: [{ text }],
    };
  }
  for (const [code, display, criticality, manifestation] of profile.allergies) {
    yield {
      resourceType: 'AllergyIntolerance',
      id: `allergy-${code}`,
      clinicalStatus: status('allergyintolerance-clinical', 'active'),
      verificationStatus: status('allergyintolerance-verification', 'confirmed'),
      criticality,
      code: { coding: [{ system: SNOMED, code, display }], text: display },
      patient: subject,
      recordedDate: lastAppointment(init.endMs),
      reaction: [{ manifestation: [{ text: manifestation }] }],
    };
  }
  yield* visitsOf(person, profile, init);
}

const dayOf = (timeMs: number): string => new Date(timeMs).toISOString().slice(0, 10);

const status = (system: string, code: string) => ({
  coding: [{ system: `http://terminology.hl7.org/CodeSystem/${system}`, code }],
});

function* visitsOf(
  person: ClinicPerson,
  profile: ChartProfile,
  { seed, endMs }: { seed: string; endMs: number },
): Generator<Authored<'Observation'>> {
  const draw = seededDraws(`${seed}/chart/${person.account}`);
  const subject = subjectOf(person);
  const reviews = Array.from({ length: profile.earlierYears ?? 0 }, (_, i) => (i + 1) * 365 + 30);
  for (const [visit, daysAgo] of [...VISITS, ...reviews].entries()) {
    // Between eight in the morning and four in the afternoon.
    const effective = new Date(endMs - daysAgo * DAY_MS + draw.between(480, 960) * MINUTE_MS).toISOString();
    const context = (name: string) => ({ subject, effective, id: `visit-${visit}-${name}` });
    if (visit === 0) {
      yield recordBloodGroup(profile.bloodGroup, context('blood-group'));
      yield measure(HEIGHT, { value: profile.heightCm }, context('height'));
    }
    const systolic = profile.systolic + draw.between(-9, 9);
    yield measureBloodPressure(
      { value: systolic },
      { value: Math.round(systolic * 0.6) + draw.between(-5, 5) },
      context('blood-pressure'),
    );
    yield measure(HEART_RATE, { value: draw.between(62, 88) }, context('heart-rate'));
    yield measure(WEIGHT, { value: profile.weightKg + draw.between(-2, 2, 1) }, context('weight'));
    for (const [test, value] of Object.entries(profile.laboratory)) {
      yield laboratoryOf(test as LaboratoryTest, value, draw, context(test));
    }
  }
}

function laboratoryOf(
  test: LaboratoryTest,
  around: number,
  draw: SeededDraws,
  context: { subject: string; effective: string; id: string },
): Authored<'Observation'> {
  const [code, display, unit, digits, low, high] = LABORATORY_TESTS[test];
  const quantity = (value: number) => ({ value, unit, system: UCUM, code: unit });
  return {
    resourceType: 'Observation',
    id: context.id,
    status: 'final',
    category: [{ coding: [{ system: OBSERVATION_CATEGORY, code: 'laboratory', display: 'Laboratory' }] }],
    code: { coding: [{ system: LOINC, code, display }] },
    subject: { reference: context.subject },
    effectiveDateTime: context.effective,
    valueQuantity: quantity(draw.between(around * 0.93, around * 1.07, digits)),
    referenceRange: [{ low: quantity(low), high: quantity(high) }],
  };
}
