/**
 * Generates two versions of a resource for every element of the clinical types, from FHIR's own definitions. A view shows
 * an element if it tells the two apart, so no wording is assumed.
 */
import { readJson } from '@medplum/definitions';

type Json = Record<string, unknown>;

export interface Probe {
  /** Such as `MedicationRequest.dispenseRequest.quantity`. */
  readonly path: string;
  /** `value`: the element's value differs. `second`: the second item of its list does. */
  readonly kind: 'value' | 'second';
  readonly pair: readonly [Json, Json];
}

interface Element {
  path: string;
  min: number;
  max: string;
  type?: { code: string }[];
  contentReference?: string;
  binding?: { strength: string; valueSet: string };
}
interface Concept {
  code: string;
  concept?: Concept[];
}
interface Definition {
  url: string;
  derivation?: string;
  snapshot?: { element: Element[] };
  concept?: Concept[];
  compose?: { include: { system: string; concept?: Concept[] }[] };
}

/** An element with one of its types. */
interface Member {
  readonly name: string;
  readonly type: string;
  readonly element: Element;
  /** The path under which its own members are defined. */
  readonly inner: string | undefined;
}

const TYPES = `AdverseEvent AllergyIntolerance Appointment CarePlan CareTeam ClinicalImpression Communication
  CommunicationRequest Condition Consent DetectedIssue Device DeviceRequest DeviceUseStatement DiagnosticReport
  DocumentReference Encounter FamilyMemberHistory Flag Goal ImagingStudy Immunization ImmunizationRecommendation List Media
  Medication MedicationAdministration MedicationDispense MedicationRequest MedicationStatement NutritionOrder Observation
  Procedure QuestionnaireResponse RelatedPerson RequestGroup RiskAssessment ServiceRequest Specimen SupplyRequest Task
  VisionPrescription`.split(/\s+/);
const BOOKKEEPING =
  /^(id|meta|implicitRules|language|contained|(modifierE|e)xtension|subject|patient|identifier|linkId)$/;
const NAMES =
  /^(code|(code|medication|item)CodeableConcept|vaccineCode|description|event|title|text|substance|actor|member|item)$/;
const USUAL =
  'active final completed current booked finished available in-progress order accepted actual'.split(' ');
/** The members without which their neighbours mean nothing. */
const COMPANIONS: Record<string, Json> = {
  'Timing.repeat': {
    frequency: 2,
    period: 1,
    periodUnit: 'd',
    duration: 9,
    durationUnit: 'min',
    count: 2,
    when: ['AC'],
  },
  Observation: { valueString: 'Seen' },
  'Observation.component': { valueString: 'Seen' },
};

const read = (name: string): Definition[] =>
  readJson(`fhir/r4/${name}.json`).entry.map(({ resource }) => resource);
const CHILDREN = Map.groupBy(
  [...read('profiles-resources'), ...read('profiles-types')]
    .filter(({ derivation }) => derivation === 'specialization')
    .flatMap(({ snapshot }) => snapshot?.element ?? []),
  ({ path }) => path.replace(/\.?[^.]*$/, ''),
);
const TERMS = new Map(read('valuesets').map((one) => [one.url, one]));

const codesIn = (concepts: Concept[] = []): string[] =>
  concepts.flatMap(({ code, concept }) => [code, ...codesIn(concept)]);

const codingsOf = ({ binding }: Element) =>
  (binding?.strength === 'required'
    ? (TERMS.get(binding.valueSet.split('|')[0]!)?.compose?.include ?? [])
    : []
  )
    .flatMap(({ system, concept }) =>
      codesIn(concept ?? TERMS.get(system)?.concept).map((code) => ({ system, code })),
    )
    .filter(({ code }) => !/error|unknown/.test(code));

const membersOf = (path: string): Member[] =>
  (CHILDREN.get(path) ?? []).flatMap((element) => {
    const name = element.path.split('.').at(-1)!;
    if (BOOKKEEPING.test(name) || element.type?.[0]?.code === 'Narrative') return [];
    return (element.type ?? [{ code: 'BackboneElement' }]).map(({ code: type }) => ({
      name: name.replace('[x]', type[0]!.toUpperCase() + type.slice(1)),
      type,
      element,
      inner:
        element.contentReference?.replace(/.*#/, '') ??
        (type.endsWith('Element') ? element.path : ['Dosage', 'Timing'].includes(type) ? type : undefined),
    }));
  });

const words = new Map<string, string>();
function wordFor(key: string): string {
  if (!words.has(key))
    words.set(
      key,
      `Zq${String(words.size + 1_000).replaceAll(/\d/g, (digit) => 'bdfgjkmprv'[Number(digit)]!)}`,
    );
  return words.get(key)!;
}

/** The `n`th sample of a member; undefined for a type without samples. */
function valueOf({ type, element, name }: Member, n: number): unknown {
  const text = wordFor(`${element.path} ${name} ${n}`);
  const number = 3 + 4 * n;
  const day = `202${1 + 2 * n}-0${3 + n}-1${n}`;
  const quantity = (value: number, unit = /Age|Duration/.test(type) ? 'd' : 'mg') => ({
    value,
    unit,
    code: unit,
  });
  const codings = codingsOf(element);
  const coding = codings[n % codings.length];
  if (/^(integer|decimal|positiveInt|unsignedInt)$/.test(type)) return number;
  if (/^(Quantity|Age|Duration)$/.test(type)) return quantity(number);
  return {
    string: text,
    markdown: text,
    code: coding?.code ?? text,
    boolean: n === 1,
    time: `0${7 + n}:30:00`,
    date: day,
    dateTime: day,
    instant: `${day}T08:00:00Z`,
    CodeableConcept: coding ? { coding: [coding] } : { text },
    Coding: { system: 'https://north.example/codes', code: String(number), display: text },
    Reference: { display: text },
    Annotation: { text },
    HumanName: { text },
    Range: { low: quantity(number), high: quantity(number + 2) },
    Ratio: { numerator: quantity(number), denominator: quantity(5, 'mL') },
    Period: { start: day, end: `203${n}-01-01` },
    ContactPoint: { system: 'phone', value: `555 010${n}` },
    Attachment: { title: text },
  }[type];
}

/** Sets a member, in place of any other type of the same choice. */
function put(holder: Json, { name, type, element }: Member, ...values: unknown[]): Json {
  const isRival = (other: string) =>
    element.path.endsWith('[x]') && other.startsWith(name.slice(0, -type.length));
  const others = Object.entries(holder).filter(([other]) => !isRival(other));
  return { ...Object.fromEntries(others), [name]: element.max === '*' ? values : values[0] };
}

/** The least that an element needs: its required members and a name. */
function least(path: string): Json {
  const members = membersOf(path);
  const naming = members.find(
    ({ name, inner }) => NAMES.test(name) && !inner && !['Dosage', 'Timing'].includes(path),
  );
  const required = members.filter(({ element }) => element.min > 0).toReversed();
  let made: Json = {};
  for (const member of naming ? [...required, naming] : required) {
    const usual =
      member.type === 'code' &&
      USUAL.find((one) => codingsOf(member.element).some(({ code }) => code === one));
    const value = member.inner ? least(member.inner) : usual || valueOf(member, 0);
    if (value !== undefined) made = put(made, member, value);
  }
  return { ...made, ...COMPANIONS[path] };
}

function probesOf(definition: string, place: string, wrap: (element: Json) => Json): Probe[] {
  const base = least(definition);
  return membersOf(definition).flatMap((member): Probe[] => {
    const path = `${place}.${member.name}`;
    const having = (...values: unknown[]) => wrap(put(base, member, ...values));
    // A datatype's members are probed under one of its users.
    if (['Dosage', 'Timing'].includes(member.type) && !path.startsWith('MedicationRequest.')) {
      const sample = (n: number) =>
        member.type === 'Dosage'
          ? { text: wordFor(String(n)) }
          : { repeat: { frequency: 3 + n, period: 1, periodUnit: 'd' } };
      return [{ path, kind: 'value', pair: [having(sample(0)), having(sample(1))] }];
    }
    if (member.inner)
      return member.element.contentReference?.endsWith(definition) || path.split('.').length > 4
        ? []
        : probesOf(member.inner, path, having);
    const [a, b] = [0, 1].map((n) => valueOf(member, n));
    if (a === undefined) return [];
    const second: Probe = { path, kind: 'second', pair: [having(a), having(a, b)] };
    return [
      { path, kind: 'value', pair: [having(a), having(b)] },
      ...(member.element.max === '*' ? [second] : []),
    ];
  });
}

export const PROBES: readonly Probe[] = TYPES.flatMap((resourceType) =>
  probesOf(resourceType, resourceType, (members) => ({ resourceType, ...members })),
);
