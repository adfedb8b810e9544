import { expect, it } from 'vitest';
import {
  createRecordContext,
  encodeSummary,
  ENGLISH_DISPLAY_MESSAGES,
  resourceListLines,
  HEART_RATE,
  limitsResource,
  measure,
  measureSamples,
  OXYGEN_SATURATION,
  linkSummaryEntries,
  SummaryCollector,
  type Resource,
} from '#client/clinical';
import { readBundleEntries, SYNTHEA_BUNDLES } from './synthea.ts';

/**
 * The requirements of the profiles Bundle-uv-ips, Composition-uv-ips, Patient-uv-ips and those of the entries
 * (https://github.com/HL7/fhir-ips, input/fsh): the types that each section may refer to, and the required
 * elements.
 */
const SECTIONS: Readonly<Record<string, RegExp>> = {
  '11450-4': /^Condition$/,
  '48765-2': /^AllergyIntolerance$/,
  '10160-0': /^Medication(?:Statement|Request|Administration|Dispense)$/,
  '11369-6': /^Immunization$/,
  '30954-2': /^(?:Observation|DiagnosticReport)$/,
  '47519-4': /^Procedure$/,
  '46264-8': /^DeviceUseStatement$/,
  '42348-3': /^Consent$/,
  '104605-1': /^Flag$/,
  '11348-0': /^Condition$/,
  '10162-6': /^Observation$/,
  '29762-2': /^Observation$/,
  '8716-3': /^Observation$/,
};
const REQUIRED = ['11450-4', '48765-2', '10160-0'];
const ONCE: Readonly<Record<string, readonly RegExp[]>> = {
  Patient: [/^name$/, /^_?birthDate$/],
  AllergyIntolerance: [/^code$/, /^patient$/],
  Condition: [/^code$/, /^subject$/],
  MedicationStatement: [/^medication/, /^subject$/, /^_?effective/],
  MedicationRequest: [/^medication/, /^subject$/],
  Immunization: [/^vaccineCode$/, /^patient$/, /^_?occurrence/],
  Procedure: [/^code$/, /^subject$/, /^_?performed/],
  DeviceUseStatement: [/^device$/, /^subject$/, /^_?timing/],
};

interface Section {
  title?: string;
  code?: { coding?: { code: string }[] };
  text?: object;
  section?: unknown;
  entry?: { reference: string }[];
  emptyReason?: object;
}
interface Document {
  identifier?: object;
  timestamp?: string;
  entry: { fullUrl: string; resource: Resource }[];
}

function faultsOf({ identifier, timestamp, entry }: Document): string[] {
  const faults: string[] = [];
  const want = (is: boolean, what: string): void => void (is || faults.push(what));
  want(identifier !== undefined && timestamp !== undefined, 'Bundle: identifier and timestamp');
  const types = new Map(entry.map(({ fullUrl, resource }) => [fullUrl, resource.resourceType]));
  want(types.size === entry.length, 'Bundle: a full URL for each entry');
  const [composition, patient] = entry;
  want(entry.filter(({ resource }) => resource.resourceType === 'Composition').length === 1, 'bdl-ips-1');
  want(patient?.resource.resourceType === 'Patient', 'a Patient');
  const {
    subject,
    section = [],
    ...own
  } = (composition?.resource ?? { resourceType: '' }) as Resource & {
    subject?: { reference: string };
    section?: Section[];
  };
  want(subject?.reference === patient?.fullUrl, 'Composition.subject');
  for (const member of ['status', 'type', 'date', 'author', 'title', 'text'])
    want(member === 'text' || own[member] !== undefined, `Composition.${member}`);
  const codes = section.map(({ code }) => code?.coding?.[0]?.code ?? '');
  for (const code of REQUIRED) want(codes.filter((one) => one === code).length === 1, `section ${code} once`);
  for (const [i, { title, text, entry: named = [], emptyReason, ...more }] of section.entries()) {
    const code = codes[i] ?? '';
    want(
      title !== undefined && text !== undefined && more.code !== undefined,
      `section ${title}: text, code`,
    );
    want(more.section === undefined && codes.indexOf(code) === i, `section ${title} once`);
    for (const { reference } of named)
      want(
        (SECTIONS[code] ?? /./).test(types.get(reference) ?? ''),
        `section ${title}: ${types.get(reference)}`,
      );
    if (REQUIRED.includes(code)) want(named.length > 0 || emptyReason !== undefined, `ips-comp-1: ${title}`);
  }
  for (const { resource } of entry) {
    for (const member of ONCE[resource.resourceType] ?? [])
      want(
        Object.keys(resource).some((name) => member.test(name)),
        `${resource.resourceType}: ${member.source}`,
      );
    const about = (resource['subject'] ?? resource['patient']) as { reference?: string } | undefined;
    want(about === undefined || about.reference === patient?.fullUrl, `${resource.resourceType}: whose`);
  }
  return faults;
}

const summaryOf = (resources: readonly Resource[], known?: Resource): Document => {
  let count = 0;
  const freshUrl = () => `urn:uuid:00000000-0000-4000-8000-${String((count += 1)).padStart(12, '0')}`;
  const record = linkSummaryEntries(
    resources.map((resource) => ({ fullUrl: freshUrl(), resource })),
    { known, unknown: { resourceType: 'Patient' }, nowMs: Date.UTC(2026, 10, 22), freshUrl },
  );
  const init = { documentId: freshUrl(), compositionId: freshUrl(), author: record.patient.fullUrl };
  const bytes = encodeSummary({ ...init, timeMs: Date.UTC(2026, 10, 22), ...record });
  return JSON.parse(new TextDecoder().decode(bytes)) as Document;
};

it.each(SYNTHEA_BUNDLES)(
  'the summary of a whole record conforms to the IPS ($entries records)',
  ({ url }) => {
    const document = summaryOf(readBundleEntries(url).map(({ resource }) => resource));
    expect(document.entry.length).toBeGreaterThan(10);
    expect(faultsOf(document)).toEqual([]);
  },
);

/** Replaces each random full URL with the position of its first use. */
function comparable(record: ReturnType<typeof linkSummaryEntries>): unknown {
  const [documentId, compositionId] = [`urn:uuid:${crypto.randomUUID()}`, `urn:uuid:${crypto.randomUUID()}`];
  const init = { documentId, compositionId, author: record.patient.fullUrl, timeMs: Date.UTC(2026, 10, 22) };
  const places = new Map<string, number>();
  const text = new TextDecoder().decode(encodeSummary({ ...init, ...record }));
  return JSON.parse(
    text.replaceAll(/urn:uuid:[0-9a-f-]{36}/g, (url) => {
      if (!places.has(url)) places.set(url, places.size);
      return `url ${places.get(url)}`;
    }),
  );
}

it('a summary of a long record is the same when it is read in small batches', async () => {
  const [nowMs, unknown] = [Date.UTC(2026, 10, 22), { resourceType: 'Patient' }];
  const freshUrl = (): string => `urn:uuid:${crypto.randomUUID()}`;
  const [hers, his] = SYNTHEA_BUNDLES.map(({ url }) =>
    readBundleEntries(url).map(({ resource }) => resource),
  ) as [Resource[], Resource[]];
  const subject = { reference: `Patient/${String(hers[0]?.['id'])}` };
  const pulse = (i: number, more: object = {}): Resource => ({
    resourceType: 'Observation',
    id: `pulse-${i}`,
    status: 'final',
    category: [{ coding: [{ code: 'vital-signs' }] }],
    code: { coding: [{ system: 'http://loinc.org', code: '8867-4' }] },
    subject,
    effectiveDateTime: new Date(nowMs - (i + 1) * 3_600_000).toISOString(),
    valueQuantity: { value: 60 + (i % 40), system: 'http://unitsofmeasure.org', code: '/min' },
    ...more,
  });
  // The other person has more records than the patient, not counting her pulses. The patient's newest pulse
  // was later marked as entered in error, and the next one belongs to a fetus.
  const all = [
    ...his,
    pulse(0),
    pulse(1, { focus: [{ reference: 'RelatedPerson/fetus' }] }),
    ...hers,
    ...Array.from({ length: 1_500 }, (_, i) => pulse(i + 2)),
    pulse(0, { status: 'entered-in-error' }),
    { resourceType: 'RelatedPerson', id: 'fetus', patient: subject },
  ];
  const urlOf = ({ id }: Resource): string =>
    String(id).length === 36 ? `urn:uuid:${String(id)}` : freshUrl();
  const entries = all.map((resource) => ({ fullUrl: urlOf(resource), resource }));
  const sieve = new SummaryCollector<number>((place) => [structuredClone(all[place]!)], nowMs);
  for (const [place, resource] of all.entries()) sieve.add(place, [resource]);
  const sifted = await sieve.record({ known: undefined, unknown, freshUrl });
  expect(comparable(sifted)).toEqual(
    comparable(linkSummaryEntries(entries, { known: undefined, unknown, nowMs, freshUrl })),
  );
  expect(JSON.stringify(comparable(sifted)).match(/pulse-\d+/g)).toEqual(['pulse-2']);
  expect(sifted.entries.length).toBeLessThan(hers.length + his.length);
});

it("a summary is about the record's patient, links its entries and states what is unknown", () => {
  const about = (id: string) => ({ reference: `Patient/${id}` });
  const named = (id: string, given: string, birthDate: string) => ({
    resourceType: 'Patient',
    id,
    name: [{ family: 'Keller', given: [given] }],
    birthDate,
  });
  const maria = { resourceType: 'Patient', name: [{ given: ['Maria'] }], birthDate: '1971-03-14' };
  const status = { coding: [{ code: 'active' }] };
  const document = summaryOf(
    [
      named('n', 'Nils', '2020-01-01'),
      named('m', 'Maria', '1971-03-14'),
      {
        resourceType: 'Condition',
        id: 'c1',
        code: { text: 'Measles' },
        clinicalStatus: status,
        subject: about('n'),
      },
      {
        resourceType: 'Condition',
        id: 'c2',
        code: { text: 'Asthma' },
        clinicalStatus: status,
        subject: about('m'),
      },
      { resourceType: 'Medication', id: 'd', code: { text: 'Salbutamol' } },
      {
        resourceType: 'MedicationStatement',
        status: 'active',
        medicationReference: { reference: 'Medication/d' },
        subject: about('m'),
      },
      { resourceType: 'Flag', status: 'active', code: { text: 'Allergy to latex' }, subject: about('m') },
    ],
    maria,
  );
  expect(faultsOf(document)).toEqual([]);
  const text = JSON.stringify(document);
  expect(text).not.toMatch(/Nils|Measles/);
  const find = (type: string) => document.entry.find(({ resource }) => resource.resourceType === type);
  expect(find('MedicationStatement')?.resource).toMatchObject({
    medicationReference: { reference: find('Medication')?.fullUrl },
    _effectiveDateTime: { extension: [{ valueCode: 'unknown' }] },
  });
});

it('a summary marks a value by the patient’s own urgent limits', async () => {
  const [subject, timeMs] = ['Patient/p', Date.UTC(2026, 10, 2)];
  const unknown = { resourceType: 'Patient', id: 'p' };
  const freshUrl = (): string => `urn:uuid:${crypto.randomUUID()}`;
  const textOf = async (...all: Resource[]): Promise<string> => {
    const collector = new SummaryCollector<Resource>((one) => [one], timeMs);
    for (const one of [unknown, ...all]) collector.add(one, [one]);
    const record = await collector.record({ known: undefined, unknown, freshUrl });
    const ids = { documentId: freshUrl(), compositionId: freshUrl(), author: record.patient.fullUrl };
    return new TextDecoder().decode(encodeSummary({ ...record, ...ids, timeMs }));
  };
  const pulse = measure(HEART_RATE, { value: 115 }, { subject, effective: '2026-11-01T08:00:00Z' });
  const limits = limitsResource({ [HEART_RATE.code]: { low: null, high: 110 } }, { subject, timeMs });
  expect(await textOf(pulse)).not.toMatch(/critical|urgent/i);
  expect(await textOf(pulse, limits)).toMatch(/115[^<]*(critical|urgent)/i);
});

it('a result in a summary keeps the specimen of a report that the summary leaves out', async () => {
  const finding = (id: string, text: string, day: number, more: object): Resource => ({
    resourceType: 'result' in more ? 'DiagnosticReport' : 'Observation',
    id,
    status: 'final',
    category: [
      {
        coding: [
          { system: 'http://terminology.hl7.org/CodeSystem/observation-category', code: 'laboratory' },
        ],
      },
    ],
    code: { text },
    effectiveDateTime: `2026-10-0${day}`,
    ...more,
  });
  const urine = (id: string) => ({
    specimen: [{ display: 'Urine' }],
    result: [{ reference: `Observation/${id}` }],
  });
  const collector = new SummaryCollector<Resource>((one) => [one], Date.UTC(2026, 10, 22));
  for (const one of [
    finding('a', 'Glucose', 1, { valueQuantity: { value: 95, unit: 'mg/dL' } }),
    finding('b', 'Glucose', 3, { valueQuantity: { value: 15, unit: 'mg/dL' } }),
    finding('c', 'Protein', 5, { valueString: 'trace' }),
    finding('d', 'Dipstick', 3, urine('b')),
    finding('e', 'Dipstick', 5, urine('c')),
  ])
    collector.add(one, [one]);
  const freshUrl = (): string => `urn:uuid:${crypto.randomUUID()}`;
  const record = await collector.record({ known: undefined, unknown: { resourceType: 'Patient' }, freshUrl });
  expect(JSON.stringify(comparable(record)).match(/<li>Glucose[^<]*/g)).toEqual([
    expect.stringMatching(/urine.*15/i),
    expect.stringContaining('95'),
  ]);
  // Only the older report tells a program that reads the entries that the glucose is not the blood's.
  const ids = { documentId: freshUrl(), compositionId: freshUrl(), author: record.patient.fullUrl };
  const bytes = encodeSummary({ ...ids, ...record, timeMs: Date.UTC(2026, 10, 22) });
  const { entry } = JSON.parse(new TextDecoder().decode(bytes)) as Document;
  const [glucose, report] = ['b', 'd'].map((id) => entry.find(({ resource }) => resource['id'] === id));
  expect(report?.resource['result']).toEqual([{ reference: glucose?.fullUrl }]);
});

it('summarises more than 1,000 repeat prescriptions', () => {
  const issues = Array.from({ length: 1_001 }, (_, i) => ({
    resourceType: 'MedicationRequest',
    id: `m${i}`,
    status: 'active',
    intent: 'order',
    medicationCodeableConcept: { text: `Medicine ${'ABCDEFGHIJ'[i % 10]}` },
    authoredOn: new Date(Date.UTC(2018, Math.floor(i / 10))).toISOString(),
  }));
  expect(summaryOf(issues).entry).toHaveLength(1_003);
});

it.each([
  { resourceType: 'DetectedIssue', code: { text: 'Interaction' }, reference: 'https://example.org/a' },
  {
    resourceType: 'Immunization',
    vaccineCode: { text: 'MMR' },
    education: [{ reference: 'https://example.org/a' }],
  },
])('keeps the web link in a summary’s $resourceType', (resource) => {
  expect(summaryOf([resource]).entry[2]?.resource).toMatchObject(resource);
});

it('codes oxygen samples and single readings independently of each other', () => {
  const context = { subject: 'Patient/p', effective: '2026-10-01T08:00:00Z' };
  const samples = measureSamples(OXYGEN_SATURATION, { startMs: 0, periodMs: 1, values: [97] }, context);
  expect(samples.code.coding).toHaveLength(1);
  expect(measure(OXYGEN_SATURATION, { value: 97 }, context).code.coding).toHaveLength(2);
});

it('keeps the warnings of a section that is shortened', () => {
  const medicines = Array.from({ length: 201 }, (_, i) => ({
    resourceType: 'MedicationStatement',
    status: 'active',
    medicationCodeableConcept: {
      text: String(i + 1_000).replaceAll(/\d/g, (n) => 'abcdefghij'.charAt(Number(n))),
    },
  }));
  expect(JSON.stringify(summaryOf(medicines).entry[0])).toMatch(/more in the coded.*interactions are not/);
});

/** The lines of a summary's coded entries. */
function readBack(...resources: Resource[]): string {
  const urls = new Map(
    summaryOf(resources)
      .entry.slice(1)
      .map(({ fullUrl, resource }) => [fullUrl, resource]),
  );
  const context = createRecordContext([...urls.values()], { nowMs: Date.UTC(2026, 10, 22), urls });
  return resourceListLines(context, ENGLISH_DISPLAY_MESSAGES).join('\n');
}

const sodium = {
  resourceType: 'Observation',
  id: 'na',
  status: 'final',
  category: [{ coding: [{ code: 'laboratory' }] }],
  code: { text: 'Sodium' },
  valueQuantity: { value: 110, unit: 'mmol/L' },
};

it('reads no specimen or medicine into a reference that a summary lacks', () => {
  expect(readBack({ ...sodium, specimen: { reference: 'Specimen/s' } })).toContain('critical');
  const medicationReference = { reference: 'Medication/m' };
  expect(
    readBack({ resourceType: 'MedicationStatement', status: 'active', medicationReference }),
  ).not.toContain('not included');
});

it.each([undefined, 'Embolism'])(
  'says that an entry outside the summary was refuted (label: %s)',
  (display) => {
    const verificationStatus = { coding: [{ code: 'refuted' }] };
    const resultingCondition = [{ reference: 'Condition/c', ...(display && { display }) }];
    expect(
      readBack(
        { resourceType: 'AdverseEvent', event: { text: 'Fall' }, resultingCondition },
        { resourceType: 'Condition', id: 'c', code: { text: 'Embolism' }, verificationStatus },
      ),
    ).toContain('Embolism (refuted)');
  },
);

it('keeps the report that gives a result its date', () => {
  const report = { resourceType: 'DiagnosticReport', status: 'final', code: { text: 'Chemistry' } };
  expect(
    readBack(
      sodium,
      { ...report, id: 'a', effectiveDateTime: '2019-01-01', result: [{ reference: 'Observation/na' }] },
      { ...report, id: 'b', effectiveDateTime: '2026-01-01', conclusion: 'Normal' },
    ),
  ).toContain('01-Jan-2019');
});

it('states normal confidentiality only if nothing is withheld', () => {
  const url = (): string => `urn:uuid:${crypto.randomUUID()}`;
  const patient = { fullUrl: url(), resource: { resourceType: 'Patient' } };
  const init = {
    documentId: url(),
    compositionId: url(),
    author: patient.fullUrl,
    patient,
    timeMs: 0,
    entries: [{ fullUrl: url(), resource: sodium }],
  };
  const summaries = [encodeSummary(init), encodeSummary(init, () => ({ restriction: 'other' }))];
  expect(summaries.map((one) => new TextDecoder().decode(one).includes('"confidentiality"'))).toEqual([
    true,
    false,
  ]);
});
