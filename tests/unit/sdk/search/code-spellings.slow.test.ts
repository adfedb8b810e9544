import { expect, it } from 'vitest';
import { releasedClientOf } from '../../../support/released-programs.ts';
import { openClinic } from '../support/clinic.ts';

const LOINC = ['http://loinc.org', 'https://loinc.org', 'urn:oid:2.16.840.1.113883.6.1'];
const ICD_10 = [
  'http://hl7.org/fhir/sid/icd-10',
  'https://hl7.org/fhir/sid/icd-10/',
  'urn:oid:2.16.840.1.113883.6.3',
];

const coded = (systems, code, rest) =>
  [...systems, 'https://lab.example/codes'].map((system, i) => ({
    ...rest,
    id: `${code}-${i}`,
    code: { coding: [{ system, code }] },
  }));
const measured = (value, unit) => ({
  resourceType: 'Observation',
  status: 'final',
  effectiveDateTime: '2026-11-02',
  valueQuantity: { value, unit },
});

it.each(['this release', '0.7.0'])(
  'finds a code under every spelling of its system, as stored by %s',
  async (writer) => {
    const { network, maria, bob } = await openClinic();
    const client = writer === '0.7.0' ? await releasedClientOf(writer, network, maria.keys) : maria;
    for (const resource of [
      ...coded(LOINC, '2823-3', {
        ...measured(4, 'mmol/L'),
        category: [{ coding: [{ code: 'laboratory' }] }],
      }),
      ...coded(LOINC, '8867-4', measured(70, '/min')),
      ...coded(ICD_10, 'I10', { resourceType: 'Condition' }),
    ])
      await client.chart().create(resource);
    const { grant } = await maria.sharing.grant({
      patient: maria.keys.id,
      delegate: bob.keys.id,
      categories: ['laboratory', 'vital-signs', 'condition'],
      months: ['2026-11', 'all'],
      expiresAtMs: network.timeMs + 86_400_000,
    });
    for (const [text, code] of [
      ['loinc:2823-3', '2823-3'],
      ['https://loinc.org|2823-3', '2823-3'],
      ['loinc:8867-4', '8867-4'],
      ['icd-10:I10', 'I10'],
    ]) {
      const found = [await maria.chart().search({ text }), await bob.chart({ grant }).search({ text })];
      for (const { entries } of found)
        expect(entries.map(({ resource }) => String(resource.id)).toSorted()).toEqual(
          [0, 1, 2].map((i) => `${code}-${i}`),
        );
      expect(found[0].complete).toBe(true);
    }
  },
);
