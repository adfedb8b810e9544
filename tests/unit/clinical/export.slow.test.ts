import { describe, expect, it } from 'vitest';
import {
  bundleOf,
  exportForResearch,
  ndjsonOf,
  parseBundle,
  safeHarborFindings,
  type Resource,
} from '#client/clinical';
import { fhirPackageErrors } from './fhir-validators.ts';
import { readBundleEntries, SYNTHEA_BUNDLES } from './synthea.ts';

const utf8 = (text: string): Uint8Array => new TextEncoder().encode(text);
const text = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);
const timeMs = Date.UTC(2026, 10, 22);

async function joined(parts: AsyncIterable<Uint8Array>): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  for await (const part of parts) chunks.push(part);
  return new Uint8Array(await new Blob(chunks as BlobPart[]).arrayBuffer());
}

describe('a full export bundle', () => {
  it.each(SYNTHEA_BUNDLES)(
    'opens in other tools and returns every resource of $name byte for byte',
    async ({ url }) => {
      const entries = readBundleEntries(url);
      const bytes = await joined(bundleOf(entries, { timeMs }));
      expect(parseBundle(bytes).entries.map((entry) => text(entry.bytes))).toEqual(
        entries.map((entry) => text(entry.bytes)),
      );
      const bundle = JSON.parse(text(bytes)) as { entry: { fullUrl: string }[] };
      expect(new Set(bundle.entry.map(({ fullUrl }) => fullUrl)).size).toBe(entries.length);
      expect(fhirPackageErrors({ ...bundle, entry: [] })).toEqual([]);
    },
  );

  it('keeps number formats and unusual white space, and is valid FHIR when empty', async () => {
    const odd = '{ "resourceType":"Observation",\n "value": 1.50e+0 }';
    expect(text(await joined(bundleOf([{ bytes: utf8(odd) }], { timeMs })))).toContain(odd);
    expect(JSON.parse(text(await joined(bundleOf([], { timeMs }))))).not.toHaveProperty('entry');
  });

  it('gives entries URLs under which their references resolve', async () => {
    const entries = [
      '{"resourceType":"Patient","id":"12"}',
      '{"resourceType":"Condition","id":"c","subject":{"reference":"Patient/12"}}',
    ];
    const bytes = await joined(
      bundleOf(
        entries.map((one) => ({ bytes: utf8(one) })),
        { timeMs },
      ),
    );
    const { entry } = JSON.parse(text(bytes)) as {
      entry: { fullUrl: string; resource: { subject?: { reference: string } } }[];
    };
    const [patient, condition] = entry;
    // References resolve against the base of the referring entry:
    // http://hl7.org/fhir/R4/bundle.html#references
    const base = condition?.fullUrl.replace(/Condition\/c$/, '');
    expect(`${base}${condition?.resource.subject?.reference}`).toBe(patient?.fullUrl);
  });

  it('uses each URL once, and refuses an entry that is not a resource', async () => {
    const one = { bytes: utf8('{"resourceType":"Basic"}'), fullUrl: 'urn:uuid:1' };
    const bundle = JSON.parse(text(await joined(bundleOf([one, one], { timeMs })))) as {
      entry: { fullUrl: string }[];
    };
    expect(bundle.entry.map(({ fullUrl }) => fullUrl)).toEqual([
      'urn:uuid:1',
      expect.stringMatching(/^urn:uuid:[0-9a-f-]{36}$/),
    ]);
    await expect(joined(bundleOf([{ bytes: utf8('{"a":1}') }], { timeMs }))).rejects.toThrow('not-a-bundle');
  });
});

describe('ndjson', () => {
  it.each(SYNTHEA_BUNDLES)(
    'writes one line for every resource of $name, changing only white space',
    async ({ url }) => {
      const entries = readBundleEntries(url);
      const lines = text(await joined(ndjsonOf(entries))).split('\n');
      expect(lines.pop()).toBe('');
      expect(lines.map((line) => JSON.parse(line) as unknown)).toEqual(
        entries.map(({ resource }) => resource),
      );
    },
  );

  it('preserves number formats, escapes and spaces inside strings', async () => {
    const odd = '{ "resourceType" : "Basic",\n\t"v" : 1.50e+0, "t":"a \\" \\\\ b\\n\\u0041 " }';
    const line = '{"resourceType":"Basic","v":1.50e+0,"t":"a \\" \\\\ b\\n\\u0041 "}\n';
    expect(text(await joined(ndjsonOf([{ bytes: utf8(odd) }])))).toBe(line);
  });
});

const exported = async (resources: readonly Resource[]) => {
  const lines: string[] = [];
  let drawn = 0;
  const report = await exportForResearch(resources, {
    timeMs,
    random: (length) => new Uint8Array(length).fill((drawn += 1)),
    write: (line) => void lines.push(text(line)),
  });
  return { report, lines, resources: lines.map((line) => JSON.parse(line) as Record<string, unknown>) };
};

describe('an export for research', () => {
  it('removes every name, address, number, note and date more precise than a year from both real bundles', async () => {
    const all = SYNTHEA_BUNDLES.flatMap(({ url }) => readBundleEntries(url).map(({ resource }) => resource));
    const { report, lines, resources } = await exported(all);
    expect(report.written).toBe(lines.length);
    expect(report.written).toBeGreaterThan(200);
    expect(report.leftOut).toMatchObject({ Claim: expect.any(Number) as number });
    const everything = lines.join('');
    for (const person of all.filter(({ resourceType }) => resourceType === 'Patient')) {
      const { name, address, telecom, birthDate, id } = person as unknown as {
        name: { family: string; given: string[] }[];
        address: { city: string; line: string[]; postalCode?: string }[];
        telecom: { value: string }[];
        birthDate: string;
        id: string;
      };
      const secrets = [
        ...name.flatMap(({ family, given }) => [family, ...given]),
        ...address.flatMap(({ city, line }) => [city, ...line]),
        ...telecom.map(({ value }) => value),
        birthDate,
        id,
      ];
      for (const secret of secrets) expect(everything).not.toContain(secret);
    }
    expect(everything).not.toMatch(/\d{4}-\d{2}-\d{2}/);
    for (const resource of resources) expect(safeHarborFindings(resource)).toEqual([]);
  });

  it("keeps a wearable's samples with the date reduced to the year, and drops text hidden among them", async () => {
    const sampled = (data: string) => ({
      resourceType: 'Observation',
      status: 'final',
      subject: { reference: 'Patient/abc' },
      code: { coding: [{ system: 'http://loinc.org', code: '8867-4' }] },
      effectivePeriod: { start: '2026-11-20T00:00:00Z', end: '2026-11-20T23:55:00Z' },
      valueSampledData: {
        extension: [{ url: 'x', valueCode: '0 300000' }],
        origin: { value: 0, unit: 'beats/minute', system: 'http://unitsofmeasure.org', code: '/min' },
        period: 300_000,
        dimensions: 1,
        data,
      },
    });
    const { report, resources } = await exported([sampled('71 72.5 E 70'), sampled('71 +49 301234567')]);
    expect(report.leftOut).toEqual({ Observation: 1 });
    expect(resources[0]).toMatchObject({
      effectivePeriod: { start: '2026', end: '2026' },
      valueSampledData: { period: 300_000, data: '71 72.5 E 70' },
    });
    expect(JSON.stringify(resources[0])).not.toContain('extension');
    expect(safeHarborFindings({ valueSampledData: { data: 'Maria 12' } })).toHaveLength(1);
    expect(safeHarborFindings({ attachment: { data: '12 13' } })).toHaveLength(1);
  });

  it('turns the certainty in an extension into a verification status', async () => {
    const diagnosis = (letter: string) => ({
      resourceType: 'Condition',
      subject: { reference: 'Patient/abc' },
      code: {
        coding: [
          {
            extension: [
              {
                url: 'http://fhir.de/StructureDefinition/icd-10-gm-diagnosesicherheit',
                valueCoding: { code: letter },
              },
            ],
            system: 'http://hl7.org/fhir/sid/icd-10',
            code: 'I26.9',
          },
        ],
      },
    });
    const { lines } = await exported([diagnosis('G'), diagnosis('A'), diagnosis('V')]);
    expect(lines.map((line) => /refuted|provisional/.exec(line)?.[0])).toEqual([
      undefined,
      'refuted',
      'provisional',
    ]);
  });

  it('gives a person one pseudonym across all references, and a new one in the next export', async () => {
    const patient = { resourceType: 'Patient', id: 'abc', gender: 'female', birthDate: '1980-04-01' };
    const reading = (reference: string) => ({
      resourceType: 'Observation',
      status: 'final',
      subject: { reference },
      code: { coding: [{ system: 'http://loinc.org', code: '8867-4' }] },
      valueInteger: 70,
    });
    const { resources } = await exported([
      patient,
      reading('Patient/abc'),
      reading('urn:uuid:abc'),
      reading('https://clinic.example/fhir/Patient/abc'),
      reading('Patient/other'),
    ]);
    const names = resources.slice(1).map(({ subject }) => (subject as { reference: string }).reference);
    expect(new Set(names.slice(0, 3))).toEqual(new Set([`Patient/${String(resources[0]?.['id'])}`]));
    expect(names[3]).not.toBe(names[0]);
    const seen = new Set<string>();
    for (let i = 0; i < 2; i += 1) {
      await exportForResearch([patient], {
        timeMs,
        random: (length) => crypto.getRandomValues(new Uint8Array(length)),
        write: (line) => void seen.add(text(line)),
      });
    }
    expect(seen.size).toBe(2);
  });

  it('never changes the meaning of a statement by removing part of it', async () => {
    const coding = [{ system: 'http://loinc.org', code: '8867-4' }];
    const reading = { resourceType: 'Observation', status: 'final', code: { coding } };
    const drug = {
      medicationCodeableConcept: { coding: [{ system: 'http://www.whocc.no/atc', code: 'J01CE02' }] },
    };
    const { report, resources } = await exported([
      { resourceType: 'MedicationRequest', status: 'active', doNotPerform: true, ...drug },
      { resourceType: 'Immunization', status: 'completed', isSubpotent: true },
      { ...reading, valueRatio: { numerator: { value: 1 }, denominator: { value: 1280 } } },
      { ...reading, focus: [{ display: 'Fetus' }] },
      { ...reading, valueString: 'seen by Dr Lund' },
      { ...reading, modifierExtension: [{ url: 'x:y' }] },
    ]);
    expect(resources).toMatchObject([
      { doNotPerform: true },
      { isSubpotent: true },
      { valueRatio: { denominator: { value: 1280 } } },
    ]);
    expect(report.leftOut).toEqual({ Observation: 3 });
  });

  it('does not mistake a pseudonym for a telephone number', () => {
    const reference = `Patient/${'00123456789'.padEnd(24, 'a')}`;
    expect(safeHarborFindings({ subject: { reference } })).toEqual([]);
    expect(safeHarborFindings({ subject: { reference: '00123456789' } })).toHaveLength(1);
  });

  it('caps birth years that imply an age over 89', async () => {
    const born = (birthDate: string) => ({ resourceType: 'Patient', id: birthDate, birthDate });
    const { resources } = await exported([born('1937-06-01'), born('1936-06-01'), born('1899')]);
    expect(resources.map(({ birthDate }) => birthDate)).toEqual(['1937', '1936', '1936']);
  });

  it('drops local codes, free text and fields that are not on the allowlist', async () => {
    const { resources } = await exported([
      {
        resourceType: 'Observation',
        status: 'final',
        code: {
          text: 'Mr Smith’s pulse',
          coding: [
            { system: 'urn:clinic:smith', code: 'smith-1' },
            { system: 'http://loinc.org', code: '8867-4', display: 'as told by Dr Jones' },
          ],
        },
        note: [{ text: 'call +49 30 1234567' }],
        'x-new': 'unknown',
        valueInteger: 70,
      },
    ]);
    expect(resources[0]).toEqual({
      resourceType: 'Observation',
      id: expect.any(String),
      subject: { reference: `Patient/${'01'.repeat(12)}` },
      valueInteger: 70,
      status: 'final',
      code: { coding: [{ system: 'http://loinc.org', code: '8867-4' }] },
    });
  });

  it('computes k-anonymity over sex and year of birth only', async () => {
    const person = (id: number, gender: string, birthDate: string) => ({
      resourceType: 'Patient',
      id: `p${id}`,
      gender,
      birthDate,
    });
    const group = [person(1, 'female', '1980-01-01'), person(2, 'female', '1980-12-31')];
    const { report } = await exported(group);
    expect(report).toMatchObject({ k: 2, persons: 2 });
    expect(report.statement).toMatch(
      /at least 1 others.*recognised all the same.*not an expert determination/s,
    );
    const { report: alone } = await exported([...group, person(3, 'male', '1980')]);
    expect(alone.k).toBe(1);
    expect(alone.statement).toMatch(/alone/);
    expect((await exported([])).report).toMatchObject({ k: 0, persons: 0 });
    const { report: twice } = await exported([...group, group[0] ?? {}] as Resource[]);
    expect(twice.k).toBe(2);
  });
});

describe('the Safe Harbor check', () => {
  it.each([
    [{ name: [] }, 'identifying member'],
    [{ a: { b: [{ telecom: 1 }] } }, 'identifying member'],
    [{ a: '22.11.2026' }, 'date below the year'],
    [{ a: '10.0.0.1' }, 'contact or number'],
    [{ a: '078-05-1120' }, 'contact or number'],
    [{ a: '+49 30 1234567' }, 'contact or number'],
  ])('finds %j', (value, what) => {
    expect(safeHarborFindings(value).map((finding) => finding.what)).toEqual([what]);
  });
  it('finds nothing in a number with its unit', () => {
    expect(
      safeHarborFindings({ value: 71.5, unit: 'beats/minute', code: '8867-4', birthDate: '1980' }),
    ).toEqual([]);
  });
});
