import { describe, expect, it } from 'vitest';
import { cohortTable, exportForResearch, safeHarborFindings, type Resource } from '#client/clinical';
import { OFFSETS } from '../../../client/clinical/vitals/sampled-data.ts';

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
    const { text, report } = await exported(old);
    expect(text).not.toMatch(/193[0-5]|\b95\b|1140/);
    expect(text.match(/"1936"/g)).toHaveLength(4);
    expect(report.leftOut).toEqual({ Observation: 3 });
    // Younger people keep their age.
    const young = await exported([
      { ...patient, birthDate: '1938-05-01' },
      age({ valueQuantity: years(88) }),
    ]);
    expect(young.resources).toMatchObject([{ birthDate: '1938' }, { valueQuantity: { value: 88 } }]);
  });

  it('removes a file number that is stored as a count', async () => {
    const { report } = await exported([{ ...pulse, valueQuantity: undefined, valueInteger: 10_115 }]);
    expect(report.refused).toEqual([
      { position: 1, findings: [{ path: 'valueInteger', what: 'contact or number' }] },
    ]);
  });
});

describe('a study with shifted dates', () => {
  it("shifts all of a person's dates by the same amount, and exports no birthday, time of day or age over 89", async () => {
    const on = (effectiveDateTime: string, who = 'p1'): Resource => ({
      ...pulse,
      subject: { reference: `Patient/${who}` },
      effectiveDateTime,
    });
    const { resources, report } = await exported(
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
    const [first = '', second = '', other = ''] = days;
    expect([person, ...days.slice(3)]).toEqual(['1958', '2025', '1936']);
    expect(first).toMatch(/^\d{4}-\d{2}-\d{2}$/);
    expect(Date.parse(second) - Date.parse(first)).toBe(10 * 24 * 3_600_000);
    expect(first < '2026-03-13' && first >= '2025-03-13' && other !== first).toBe(true);
    expect(report.refused).toEqual([]);
    // Without that option, the Safe Harbor check rejects such dates.
    expect(resources.flatMap((one) => safeHarborFindings(one))).toHaveLength(3);
  });
});

describe('the table of a cohort', () => {
  const tableOf = async (...resources: Resource[]) => {
    const { rows, csv } = cohortTable(
      (await exported([patient, ...resources])).resources,
      Date.UTC(2026, 10, 22),
    );
    return { rows, lines: csv.join('').trimEnd().split('\r\n') };
  };
  const valued = (more: object): Resource => ({
    ...pulse,
    valueQuantity: { ...pulse.valueQuantity, ...more },
  });

  it('summarises single values and sampled data by pseudonym, with only the year', async () => {
    const { valueQuantity, ...rest } = pulse;
    const origin = { ...valueQuantity, value: 0 };
    const sampled = { ...rest, valueSampledData: { origin, period: 1000, dimensions: 1, data: '60 E 109' } };
    const { rows, lines } = await tableOf(pulse, sampled);
    const person = '01'.repeat(12);
    const about = {
      person,
      sex: 'female',
      born: '1958',
      system: 'http://loinc.org',
      code: '8867-4',
      unit: '/min',
    };
    expect(rows).toEqual([{ ...about, name: 'Heart rate', count: 3, lowest: 60, mean: 80, highest: 109 }]);
    const head = `${Object.values(about).join(',')},2026,`;
    expect(lines.slice(1)).toEqual([71, 60, 109].map((value) => `${head},${value},"Heart rate",`));
  });

  it('does not mix units, count a bound as a value, or include entries made in error', async () => {
    const struck = { ...valued({ value: 200 }), status: 'entered-in-error' };
    const limit = valued({ value: 20, comparator: '<' });
    const { rows, lines } = await tableOf(pulse, struck, limit, valued({ value: 1.2, code: '/s' }));
    expect(rows.map(({ unit, count, mean }) => [unit, count, mean])).toEqual([
      ['/min', 1, 71],
      ['/s', 1, 1.2],
    ]);
    expect(lines.slice(1).map((line) => line.split(',').slice(7, 9).join(''))).toEqual(['71', '<20', '1.2']);
  });

  it('takes the name of a measure from our tables, never from the record', async () => {
    const coded = (code: string): Resource => ({
      ...pulse,
      code: { text: 'Keller', coding: [{ system: 'http://loinc.org', code, display: 'Keller' }] },
    });
    const { rows, lines } = await tableOf(coded('2823-3'), coded('99999-9'));
    expect(rows.map(({ name }) => name)).toEqual(['Potassium', '']);
    expect(lines.join()).not.toContain('Keller');
  });

  it('gives every sample its own time on a shifted day, if the study asks for times', async () => {
    const { valueQuantity, ...rest } = pulse;
    const uneven = (valueCode: string): Resource => ({
      ...rest,
      effectiveDateTime: '2026-03-13T23:59:00+01:00',
      valueSampledData: {
        extension: [
          { url: OFFSETS, valueCode },
          { url: 'urn:note', valueString: 'Keller' },
        ],
        origin: { ...valueQuantity, value: 0 },
        period: 1000,
        dimensions: 1,
        data: '60 61 62',
      },
    });
    const given = [patient, pulse, uneven('0 1500 7200000'), uneven('0 Keller 2')];
    const { resources, report, text } = await exported(given, 'times');
    const cells = cohortTable(resources, Date.UTC(2026, 10, 22))
      .csv.slice(1)
      .join('')
      .trimEnd()
      .split('\r\n')
      .map((line) => line.split(','));
    const times = cells.map((row) => row[10] ?? '');
    expect(times.map((time) => time.slice(10))).toEqual([
      'T08:10:00+01:00',
      'T23:59:00+01:00',
      'T23:59:01.500+01:00',
      'T01:59:00+01:00',
    ]);
    expect(cells.map((row) => row[6])).toEqual(times.map((time) => time.slice(0, 10)));
    expect(Date.parse(times[3] ?? '') - Date.parse(times[1] ?? '')).toBe(7_200_000);
    expect(report.refused).toEqual([]);
    expect(text).not.toMatch(/Keller|2026-03-13|1958-/);
    expect(safeHarborFindings(resources[2], [], 'moved').map(({ path }) => path)).toEqual([
      'effectiveDateTime',
      'valueSampledData.extension',
    ]);
    expect((await exported(given, 'moved')).text).not.toMatch(/T\d\d:|extension/);
  });

  it('escapes spreadsheet formulas', async () => {
    const { lines } = await tableOf(valued({ code: '=A1,"x"', value: -1 }));
    expect(lines[1]).toMatch(/,"'=A1,""x""",2026,,-1,"Heart rate",$/);
  });
});
