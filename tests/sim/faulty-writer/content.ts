/** Contents that decrypt, but that no honest program writes. */
import { utf8 } from '#crypto';
import { isObject, type Resource } from '#client/clinical';
import type { Random } from '../consensus/random.ts';

const ODD_VALUES: readonly unknown[] = [
  null,
  true,
  0,
  -1,
  1e308,
  '',
  'constructor',
  '__proto__',
  '\ud800',
  '<div',
  '#',
  'Patient',
  '0000-00-00',
  '9999-99-99T99:99:99Z',
  '+275760-09-13T00:00:00Z',
  [],
  {},
  [null],
  [[]],
  [{}],
  [1, 'a'],
  { reference: 7 },
  { reference: '#' },
  { text: {} },
  { coding: 'a' },
  { coding: [null] },
  { value: 'a', unit: 3 },
  { toString: 1, valueOf: 1 },
  { start: 1, end: [] },
  { resourceType: 'Bundle', entry: 1 },
];

/** Members that readers look for in many types of resource. */
const MEMBERS =
  `id meta text contained extension modifierExtension identifier status clinicalStatus verificationStatus category
  code subject patient encounter note reaction dosage dosageInstruction medicationReference component hasMember result
  referenceRange interpretation valueQuantity valueSampledData valueCodeableConcept effectivePeriod effectiveDateTime issued
  derivedFrom basedOn relatesTo section entry content presentedForm name birthDate telecom address provision date start
  participant payload for owner period data`.split(/\s+/);

const TYPES =
  `Patient AllergyIntolerance Condition MedicationRequest MedicationStatement MedicationOrder Medication Observation
  DiagnosticReport DocumentReference Composition Bundle Binary List Consent Flag Immunization Procedure Device Encounter
  Appointment Communication Task ServiceRequest constructor`.split(/\s+/);

const json = (value: unknown): Uint8Array => utf8(JSON.stringify(value));

/** Replaces one value somewhere inside another. */
function withOddValue(value: unknown, random: Random): unknown {
  if (Array.isArray(value) && value.length > 0 && random.chance(0.8))
    return value.map((one) => withOddValue(one, random));
  if (!isObject(value) || random.chance(0.3)) return random.pick(ODD_VALUES);
  const name = random.pick([...Object.keys(value), 'extension']);
  return { ...value, [name]: withOddValue(value[name], random) };
}

function mistyped(resource: Resource, random: Random): Resource {
  const changed: Record<string, unknown> = { ...resource };
  for (let left = random.between(1, 8); left > 0; left -= 1) {
    const name = random.pick(random.chance(0.5) ? MEMBERS : Object.keys(resource));
    changed[name] = withOddValue(changed[name], random);
  }
  return { ...changed, resourceType: resource.resourceType };
}

/** Builds the text directly, because `JSON.stringify` would overflow the stack. */
function nested(resource: Resource, random: Random): Uint8Array {
  const name = random.pick(['extension', 'contained', 'section', 'component', 'provision', 'entry', 'item']);
  const depth = random.pick([20, 120, 1_000, 3_000, 20_000]);
  const level = `"${name}":[{"resourceType":"${resource.resourceType}","url":"a"`;
  const head = JSON.stringify({ ...resource, [name]: undefined }).slice(0, -1);
  return utf8(`${head}${`,${level}`.repeat(depth)}${'}]'.repeat(depth)}}`);
}

function huge(resource: Resource, random: Random): Uint8Array {
  const text = random.pick(['a', 'a ', '<p>', '1.', ' ', '(', 'no ']).repeat(100_000);
  const member = random.pick([
    'note',
    'extension',
    'identifier',
    'component',
    'section',
    'reaction',
    'contained',
  ]);
  return json({
    ...resource,
    ...random.pick([
      { code: { text } },
      { note: [{ text }] },
      { text: { status: 'additional', div: text } },
      { [member]: Array.from({ length: 2_000 }, (_, i) => ({ text: String(i) })) },
      { [member]: Array.from({ length: 150_000 }, () => 0) },
    ]),
  });
}

/** Contents in which no reader finds a resource. */
export const NO_RESOURCE: Readonly<Record<string, (resource: Resource, random: Random) => Uint8Array>> = {
  'no content': () => new Uint8Array(),
  'no UTF-8': (resource) => json(resource).with(3, 0xff),
  'JSON that is cut off': (resource, random) => json(resource).subarray(0, -random.between(1, 40)),
  'JSON that is no object': (_, random) =>
    json(random.pick([null, 7, 'Patient', [], [{ resourceType: 'Patient' }]])),
  'no type': (resource, random) => json({ ...resource, resourceType: random.pick([undefined, null, 7, {}]) }),
};

/** Contents that may still be read as a resource. */
export const ODD_RESOURCE: typeof NO_RESOURCE = {
  'mistyped members': (resource, random) => json(mistyped(resource, random)),
  'another type': (resource, random) =>
    json(mistyped({ ...resource, resourceType: random.pick(TYPES) }, random)),
  'deep nesting': nested,
  'a huge member': huge,
};

/** A resource whose links to other resources and versions all lead to `id`. */
export function linkedTo(resource: Resource, id: string): Resource {
  const link = { reference: `${resource.resourceType}/${id}` };
  const lists = ['hasMember', 'derivedFrom', 'basedOn', 'partOf', 'replaces', 'result'];
  return {
    ...resource,
    ...Object.fromEntries(lists.map((name) => [name, [link]])),
    priorPrescription: link,
    relatesTo: [{ code: 'replaces', target: link, targetReference: link, targetIdentifier: { value: id } }],
  };
}
