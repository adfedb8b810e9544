/** Long Synthea charts, and a laboratory's HL7 messages. */
import { hash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DAY_MS } from '#base';
import { FHIR_FIXTURES } from '../../../scripts/devnet/entry-points.ts';

export interface WardPatient {
  readonly id: string;
  readonly given: string;
  readonly family: string;
  readonly birthDate: string;
  readonly number: string;
}

interface Entry {
  readonly resource: { readonly resourceType: string; readonly id: string };
}

const UUID = /[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}/g;
const DAYS_APART = 37;

/** A Synthea bundle about this patient, whose history of 220 entries is repeated under new ids and later dates. */
export function syntheaChart({ id, given, family, birthDate }: WardPatient, years: number): string {
  const file = readdirSync(FHIR_FIXTURES).find((name) => name.startsWith('Luna'))!;
  const bundle = JSON.parse(readFileSync(join(FHIR_FIXTURES, file), 'utf8')) as { entry: Entry[] };
  const isSingle = ({ resource }: Entry): boolean =>
    ['Patient', 'Organization', 'Practitioner'].includes(resource.resourceType);
  const singles = bundle.entry.filter(isSingle).map((one) => {
    if (one.resource.resourceType !== 'Patient') return one;
    const details = { name: [{ given: [given], family }], birthDate, identifier: undefined };
    return { ...one, resource: { ...one.resource, ...details } };
  });
  const keptIds = new Set(singles.map(({ resource }) => resource.id));
  const history = JSON.stringify(bundle.entry.filter((one) => !isSingle(one)));
  const copies = Array.from({ length: years }, (_, copy) => {
    const newId = (old: string): string =>
      hash('md5', `${old}${copy}${id}`).replace(/(.{8})(.{4}).(.{3}).(.{3})/, '$1-$2-4$3-8$4-');
    const newDay = (day: string): string =>
      new Date(Date.parse(day) + copy * DAYS_APART * DAY_MS).toISOString().slice(0, 10);
    const text = history
      .replaceAll(UUID, (old) => (keptIds.has(old) ? old : newId(old)))
      .replaceAll(/(?<=")\d{4}-\d\d-\d\d(?=[T"])/g, newDay);
    return JSON.parse(text) as Entry[];
  });
  return JSON.stringify({ ...bundle, entry: [...singles, ...copies.flat()] });
}

/** LOINC code, name, value and range, in mmol/L. */
const PANEL = [
  ['2823-3', 'Potassium', 4.1, '3.5-5.1'],
  ['2951-2', 'Sodium', 139, '135-145'],
  ['2075-0', 'Chloride', 101, '98-107'],
  ['22664-7', 'Urea', 5, '2.5-7.8'],
  ['14749-6', 'Glucose', 5.2, '3.9-7.8'],
  ['2000-8', 'Calcium', 2.3, '2.2-2.6'],
  ['2028-9', 'Bicarbonate', 24, '22-29'],
  ['2601-3', 'Magnesium', 0.9, '0.7-1.0'],
] as const;

/** A message with eight normal results. */
export function resultMessage({ given, family, birthDate, number }: WardPatient, order: string): string {
  const time = `${new Date(Date.now() - 60_000).toISOString().replaceAll(/\D/g, '').slice(0, 14)}+0000`;
  return [
    `MSH|^~\\&|LAB|H|PHR|H|${time}||ORU^R01|${order}|P|2.5.1`,
    `PID|1||${number}^^^H^MR||${family}^${given}||${birthDate.replaceAll('-', '')}`,
    `OBR|1||${order}|BMP^Basic panel^L|||${time}|||||||||||||||${time}||CH|F`,
    ...PANEL.map(
      ([code, name, value, range], i) =>
        `OBX|${i + 1}|NM|${code}^${name}^LN||${value}|mmol/L^^UCUM|${range}|N|||F`,
    ),
    '',
  ].join('\r');
}

export const WEIGHT_CODE = '29463-7';

/** A new body weight. */
export const weighing = ({ id }: WardPatient): object => ({
  resourceType: 'Observation',
  status: 'final',
  category: [
    {
      coding: [{ system: 'http://terminology.hl7.org/CodeSystem/observation-category', code: 'vital-signs' }],
    },
  ],
  code: { coding: [{ system: 'http://loinc.org', code: WEIGHT_CODE }] },
  subject: { reference: `Patient/${id}` },
  effectiveDateTime: new Date().toISOString(),
  valueQuantity: { value: 70, unit: 'kg', system: 'http://unitsofmeasure.org', code: 'kg' },
});
