/** Builders of laboratory results and vital signs for the tests of screening. */
import { readFileSync } from 'node:fs';
import { LOINC, parseLocalCodes, type Resource } from '#client/clinical';

export const RESULT_TIME = '2026-11-22T07:00:00Z';
export const SAMPLE_CODES_FILE = new URL('../../../examples/local-codes.json', import.meta.url);
export const sampleCodes = () => parseLocalCodes(readFileSync(SAMPLE_CODES_FILE));

export const coded = (system: string, code: string, text?: string) => ({ coding: [{ system, code }], text });
export const snomed = (code: string) => coded('http://snomed.info/sct', code);
export const mdc = (code: string) => coded('urn:iso:std:iso:11073:10101', code);
/** A code as the HL7 feed stores it for the facility NORTH. */
export const northCode = (code: string, text?: string) => coded('urn:phr-mesh:hl7:code:NORTH:L', code, text);
/** A vital sign's concept with the code of the whole panel, as Epic sends it. */
export const besidePanel = (concept: { coding: readonly object[]; text?: string | undefined }) => ({
  ...concept,
  coding: [{ system: LOINC, code: '8716-3' }, ...concept.coding],
});

/** A test is a concept, a LOINC code or a name. A value is a text, or a number with a unit and a comparator. */
export function part(test: string | object, value: string | readonly [number | string, string?, string?]) {
  const code = typeof test !== 'string' ? test : /^\d+-\d$/.test(test) ? coded(LOINC, test) : { text: test };
  if (typeof value === 'string') return { code, valueString: value };
  return { code, valueQuantity: { value: value[0], unit: value[1], comparator: value[2] } };
}

export const observation = (...members: object[]): Resource =>
  JSON.parse(
    JSON.stringify(
      Object.assign(
        {
          resourceType: 'Observation',
          status: 'final',
          category: [{ coding: [{ code: 'laboratory' }] }],
          effectiveDateTime: RESULT_TIME,
        },
        ...members,
      ),
    ),
  ) as Resource;

export const result = (
  test: string | object,
  value: Parameters<typeof part>[1],
  ...more: object[]
): Resource => observation(part(test, value), ...more);

export const flag = (code: string, text?: string) => ({ interpretation: [{ coding: [{ code }], text }] });
export const range = (text: string) => ({ referenceRange: [{ text }] });
export const VITAL = { category: [{ coding: [{ code: 'vital-signs' }] }] };
export const SENSED = { ...VITAL, device: { display: 'Home monitor' } };

export const pressure = (upper: number, lower: number, ...more: object[]): Resource =>
  observation(
    {
      code: coded(LOINC, '85354-9'),
      component: [part('8480-6', [upper, 'mmHg']), part('8462-4', [lower, 'mmHg'])],
    },
    VITAL,
    ...more,
  );
