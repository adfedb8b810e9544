import { describe, expect, it } from 'vitest';
import { exportForResearch, safeHarborFindings, type Resource } from '#client/clinical';

const exported = async (resources: readonly Resource[], dates?: 'moved' | 'times') => {
  const lines: string[] = [];
  let drawn = 0;
  const report = await exportForResearch(resources, {
    timeMs: Date.UTC(2026, 10, 22),
    ...(dates === undefined ? {} : { dates }),
    random: (length) => new Uint8Array(length).fill((drawn += 1)),
    write: (line) => void lines.push(new TextDecoder().decode(line)),
  });
  return { report, text: lines.join(''), resources: lines.map((line) => JSON.parse(line) as Resource) };
};

const pulse = {
  resourceType: 'Observation',
  status: 'final',
  code: { coding: [{ system: 'http://loinc.org', code: '8867-4' }] },
  subject: { reference: 'Patient/p1' },
  effectiveDateTime: '2026-03-13T08:10:00+01:00',
  valueQuantity: { value: 71, unit: '/min', system: 'http://unitsofmeasure.org', code: '/min' },
};
const patient = { resourceType: 'Patient', id: 'p1', gender: 'female', birthDate: '1958-03-14' };

/**
 * Builds a Patient and a reading with this text in every field where FHIR allows it or a careless user might
 * put it.
 */
const with_ = (secret: string): Resource[] => [
  {
    ...patient,
    identifier: [{ system: secret, value: secret }],
    name: [{ family: secret, text: secret }],
    telecom: [{ value: secret }],
    address: [{ line: [secret], city: secret, postalCode: secret, text: secret }],
    contact: [{ name: { text: secret } }],
    photo: [{ url: secret, data: secret }],
    text: { div: `<div>${secret}</div>` },
    extension: [{ url: secret, valueString: secret }],
  },
  {
    ...pulse,
    id: secret,
    identifier: [{ value: secret }],
    device: { display: secret, identifier: { value: secret } },
    performer: [{ display: secret }],
    encounter: { reference: `Encounter/${secret}` },
    note: [{ text: secret }],
    code: {
      text: secret,
      coding: [
        { ...pulse.code.coding[0], display: secret },
        { system: 'urn:x', code: secret },
      ],
    },
    contained: [{ resourceType: 'Device', serialNumber: secret }],
    subject: { reference: 'Patient/p1', display: secret },
  },
  { ...pulse, valueQuantity: undefined, valueString: secret },
  { ...pulse, status: secret },
  { ...patient, gender: secret },
];

describe('45 CFR 164.514(b)(2)(i): research exports', () => {
  it.each([
    ['A', 'names', 'Anna Muster'],
    ['B', 'geographic parts of a state', '10115 Berlin'],
    ['C', 'dates below the year', '1958-03-14'],
    ['D', 'telephone numbers', '+49 30 1234567'],
    ['E', 'fax numbers', '+49 30 7654321'],
    ['F', 'electronic mail addresses', 'anna@example.org'],
    ['G', 'social security numbers', '078-05-1120'],
    ['H', 'medical record numbers', 'MRN-4711'],
    ['I', 'health plan beneficiary numbers', 'A123456780'],
    ['J', 'account numbers', 'DE02120300000000202051'],
    ['K', 'certificate and licence numbers', 'B072RRE2I55'],
    ['L', 'vehicle identifiers and plates', 'B-AM 1958'],
    ['M', 'device identifiers and serial numbers', 'SN-20260313-77'],
    ['N', 'web addresses', 'https://anna.example.org/me'],
    ['O', 'internet protocol addresses', '192.0.2.17'],
    ['P', 'biometric identifiers', 'iris:9f3a77c1'],
    ['Q', 'photographs of a face', 'data:image/jpeg;base64,AAAA'],
    ['R', 'other unique numbers, characteristics or codes', 'Queen of the Netherlands'],
  ])('removes identifier (%s): %s', async (_letter, _what, secret) => {
    const resources = with_(secret);
    expect(JSON.stringify(resources).split(secret).length).toBeGreaterThan(20);
    const { text, report } = await exported(resources);
    expect(text).not.toContain(secret);
    for (const word of secret.split(/[ @]/).filter((part) => part.length > 4))
      expect(text).not.toContain(word);
    // The data that the study needs is still there.
    expect(report.written).toBeGreaterThanOrEqual(2);
    expect(text).toContain('"value":71');
  });

  it('reveals no age above 89, whether from a birth date, an old illness, a number or an age range', async () => {
    const years = (value: number, unit = 'a') => ({
      value,
      unit,
      system: 'http://unitsofmeasure.org',
      code: unit,
    });
    const age = (value: object) => ({
      ...pulse,
      code: { coding: [{ system: 'http://loinc.org', code: '30525-0' }] },
      ...value,
    });
    const old = [
      { ...patient, birthDate: '1931-05-01' },
      { resourceType: 'Condition', code: pulse.code, onsetDateTime: '1933' },
      {
        resourceType: 'Immunization',
        status: 'completed',
        vaccineCode: pulse.code,
        occurrenceDateTime: '1932-01',
      },
      {
        resourceType: 'Procedure',
        status: 'completed',
        code: pulse.code,
        performedPeriod: { start: '1934-02-03' },
      },
      { ...pulse, referenceRange: [{ low: { value: 50 }, age: { low: years(95) } }] },
      age({ valueQuantity: years(95) }),
      age({ valueQuantity: years(1_140, 'mo') }),
      age({ valueQuantity: undefined, valueInteger: 95 }),
    ];
    const { text: withIds } = await exported(old);
    const text = withIds.replaceAll(/[0-9a-f]{24}/g, '');
    expect(text).not.toMatch(/193[0-5]|\b95\b|1140/);
    expect(text.match(/"1936"/g)).toHaveLength(4);
    expect(text.match(/"value":90,"comparator":">="/g)).toHaveLength(3);
    // Younger people keep their age.
    const young = await exported([
      { ...patient, birthDate: '1938-05-01' },
      age({ valueQuantity: years(88) }),
    ]);
    expect(young.resources).toMatchObject([{ birthDate: '1938' }, { valueQuantity: { value: 88 } }]);
  });
});

describe('a study with shifted dates', () => {
  it("shifts all of a person's dates by the same amount, and exports no birthday, time of day or age over 89", async () => {
    const on = (effectiveDateTime: string, who = 'p1'): Resource => ({
      ...pulse,
      subject: { reference: `Patient/${who}` },
      effectiveDateTime,
    });
    const { resources } = await exported(
      [
        patient,
        on('2026-03-13T08:10:00+01:00'),
        on('2026-03-23'),
        on('2026-03-13', 'p2'),
        on('2025-07'),
        on('1930-01-01'),
      ],
      'moved',
    );
    const [person, ...days] = resources.map((one) => String(one['birthDate'] ?? one['effectiveDateTime']));
    const [first = '', second = '', , , other = ''] = days;
    expect([person, ...days.slice(2, 4)]).toEqual(['1958', '2025', '1936']);
    expect(first).toMatch(/^\d{4}-\d{2}-\d{2}$/);
    expect(Date.parse(second) - Date.parse(first)).toBe(10 * 24 * 3_600_000);
    expect(first < '2026-03-13' && first >= '2025-03-13' && other !== first).toBe(true);
    // Without that option, the Safe Harbor check rejects such dates.
    expect(resources.flatMap((one) => safeHarborFindings(one))).toHaveLength(3);
  });
});

it.each([
  [2, { identifier: { value: '1' } }, { identifier: { value: '2' } }],
  [
    2,
    { reference: 'Patient?identifier=https://a.example/mrn|7' },
    { reference: 'Patient?identifier=https://b.example/mrn|7' },
  ],
  [2, { display: 'Ann' }, { display: 'Bea' }],
  [2, { reference: 'https://a.example/Patient/1' }, { reference: 'https://b.example/Patient/1' }],
  [1, { reference: 'https://a.example/Patient/1' }, { reference: 'Patient/1' }],
])('gives %i pseudonyms to %j and %j', async (count, ...subjects) => {
  const { resources } = await exported(subjects.map((subject) => ({ ...pulse, subject })));
  expect(new Set(resources.map(({ subject }) => JSON.stringify(subject))).size).toBe(count);
});

it('does not count an organisation as a participant without rows', async () => {
  expect((await exported([pulse, { resourceType: 'Organization' }])).report.withoutRows).toBe(0);
});

it('finds nothing in an exported step count or an undated dose', async () => {
  const code = { coding: [{ system: 'http://loinc.org', code: '55423-8' }] };
  const { resources } = await exported([
    { resourceType: 'Observation', status: 'final', code, valueInteger: 12_000 },
    { resourceType: 'MedicationAdministration', status: 'completed' },
  ]);
  expect(resources).toHaveLength(2);
  expect(safeHarborFindings(resources)).toEqual([]);
});

it('tells contained patients apart, and finds a Patient by her identifier', async () => {
  const identifier = { system: 'urn:mrn', value: '7' };
  const inside = (family: string) => ({
    ...pulse,
    subject: { reference: '#p' },
    contained: [{ resourceType: 'Patient', id: 'p', name: [{ family }] }],
  });
  const { resources } = await exported([
    { ...patient, identifier: [identifier] },
    ...[pulse.subject, { identifier }, { reference: 'Patient?identifier=urn:mrn%7C7' }].map((subject) => ({
      ...pulse,
      subject,
    })),
    ...['Abel', 'Abel', 'Bell'].map(inside),
  ]);
  const people = Map.groupBy(resources.slice(1), ({ subject }) => JSON.stringify(subject));
  expect([...people.values()].map(({ length }) => length)).toEqual([3, 2, 1]);
});

it('counts a drug once, however many people there are', async () => {
  const { report } = await exported([patient, { ...patient, id: 'p2' }, { resourceType: 'Medication' }]);
  expect(report.omissions.find(({ type }) => type === 'Medication')?.entries).toBe(1);
});

it('accepts samples with a negative exponent', () => {
  expect(safeHarborFindings({ valueSampledData: { data: '1e-7 -5.5e-17' } })).toEqual([]);
});
