import { isObject, textOf, type JsonObject, type Resource } from '#client/clinical';
import { parseDateSpan } from '../search/element-values.ts';
import { exactJsonNumber } from './exact-json.ts';
import type { OutcomeIssue } from '../fhir-error.ts';
import { STRUCTURE_TABLE } from './structure-table.ts';

interface Element {
  readonly isRequired: boolean;
  readonly isList: boolean;
  /** `[x]`: one of the elements that begin with this name. */
  readonly type: string;
  readonly codes: readonly string[] | undefined;
}
type Elements = ReadonlyMap<string, Element>;

const lines = new Map(
  STRUCTURE_TABLE.split('\n').map((line) => [
    line.slice(0, line.indexOf(' ')),
    line.slice(line.indexOf(' ') + 1),
  ]),
);
const parsed = new Map<string, Elements>();

const WORD = /^([A-Za-z]+)(!?)(\*?):([^{]+)(?:\{(.*)\})?$/;
const ISSUES_MAX = 50;
const DEPTH_MAX = 32;
/** Of every element, and of every resource. */
const EVERYWHERE = new Set(['id', 'extension', 'modifierExtension', 'fhir_comments']);
const OF_RESOURCES = new Set(['resourceType', 'meta', 'implicitRules', 'language', 'text', 'contained']);

/** Elements of `Observation`, or of `Observation.component`; undefined for a type without any. */
function elementsOf(type: string, part = ''): Elements | undefined {
  const name = part === '' ? type : `${type}.${part}`;
  const known = parsed.get(name);
  if (known !== undefined) return known;
  const groups = lines.get(type)?.split('; ') ?? [];
  const group =
    part === '' ? groups[0] : groups.find((one) => one.startsWith(`.${part} `))?.slice(part.length + 2);
  if (group === undefined) return undefined;
  const elements = new Map(
    group.split(' ').flatMap((word) => {
      const [, element, required, list, of = '', codes] = WORD.exec(word) ?? [];
      if (element === undefined) return [];
      return [
        [
          element,
          { isRequired: required === '!', isList: list === '*', type: of, codes: codes?.split('|') },
        ] as const,
      ];
    }),
  );
  parsed.set(name, elements);
  return elements;
}

/** Where the elements of something are defined: a type, or a part of one. */
export interface ElementPath {
  readonly type: string;
  readonly part: string;
}

/** The elements at a place in their order, each with the place of its own. */
export const childElements = ({ type, part }: ElementPath): ReadonlyMap<string, ElementPath> =>
  new Map([...(elementsOf(type, part) ?? [])].map(([name, { type: of }]) => [name, placeWithin(type, of)]));

const placeWithin = (type: string, of: string): ElementPath =>
  of.startsWith('.') ? { type, part: of.slice(1) } : { type: of, part: '' };

/** A single value where the definition has a list, as some programs write it, in a list. */
export function normalizeLists(value: unknown, place?: ElementPath, depth = 0): unknown {
  if (!isObject(value) || depth > DEPTH_MAX) return value;
  const { type, part } = place ?? { type: textOf(value['resourceType']) ?? '', part: '' };
  const elements = elementsOf(type, part);
  if (elements === undefined) return value;
  const members = Object.entries(value).map(([name, member]) => {
    const element = elements.get(name);
    if (element === undefined) return [name, member];
    const inner = placeWithin(type, element.type);
    const inLists = (one: unknown): unknown => normalizeLists(one, inner, depth + 1);
    if (Array.isArray(member)) return [name, member.map(inLists)];
    return [name, element.isList ? [inLists(member)] : inLists(member)];
  });
  return Object.fromEntries(members);
}

/** The codes that an element of a type may have, where its definition lists them. */
export const allowedCodes = (type: string, element: string): readonly string[] =>
  elementsOf(type)?.get(element)?.codes ?? [];

/** What is wrong with a resource by its type's definition, each with the element that is at fault. */
export function validateStructure(resource: Resource): OutcomeIssue[] {
  const issues: OutcomeIssue[] = [];
  const { resourceType: type } = resource;
  checkObject(resource, { type, part: '', path: type, depth: 0 }, issues);
  return issues.slice(0, ISSUES_MAX);
}

interface Place {
  readonly type: string;
  readonly part: string;
  readonly path: string;
  readonly depth: number;
}

function checkObject(object: JsonObject, { type, part, path, depth }: Place, issues: OutcomeIssue[]): void {
  const elements = elementsOf(type, part);
  if (elements === undefined || issues.length >= ISSUES_MAX) return;
  if (depth > DEPTH_MAX) return void issues.push(fault('structure', path, 'is nested too deeply'));
  for (const [name, { isRequired, type: of }] of elements) {
    const isThere =
      of === '[x]'
        ? Object.keys(object).some((key) => key.replace(/^_/, '').startsWith(name))
        : object[name] !== undefined || object[`_${name}`] !== undefined;
    if (isRequired && !isThere) issues.push(fault('required', `${path}.${name}`, 'is missing'));
  }
  for (const [name, value] of Object.entries(object)) {
    if (EVERYWHERE.has(name) || name.startsWith('_') || (depth === 0 && OF_RESOURCES.has(name))) continue;
    const element = elements.get(name);
    const here = `${path}.${name}`;
    if (element === undefined || element.type === '[x]') {
      issues.push(fault('structure', here, 'is no element of this type'));
    } else if (element.isList !== Array.isArray(value)) {
      issues.push(fault('structure', here, element.isList ? 'must be a list' : 'must not be a list'));
    } else if (Array.isArray(value)) {
      if (value.length === 0) issues.push(fault('structure', here, 'must not be an empty list'));
      for (const [i, one] of value.entries())
        if (one !== null) checkValue(one, element, { type, part, path: `${here}[${i}]`, depth }, issues);
    } else checkValue(value, element, { type, part, path: here, depth }, issues);
  }
}

function checkValue(
  value: unknown,
  { type: of, codes }: Element,
  place: Place,
  issues: OutcomeIssue[],
): void {
  const isPart = of.startsWith('.');
  if (!isPart && elementsOf(of) === undefined) {
    const wrong = primitiveError(of, value);
    if (wrong !== undefined) issues.push(fault('value', place.path, wrong));
    else if (codes !== undefined && !codes.includes(String(value)))
      issues.push(fault('value', place.path, `must be one of ${codes.join(', ')}`));
  } else if (!isObject(value) || Object.keys(value).length === 0) {
    issues.push(fault('structure', place.path, 'must be an object with elements'));
  } else {
    checkObject(value, { ...placeWithin(place.type, of), path: place.path, depth: place.depth + 1 }, issues);
  }
}

const fault = (code: 'structure' | 'required' | 'value', expression: string, what: string): OutcomeIssue => ({
  code,
  diagnostics: `${expression} ${what}`,
  expression,
});

/** What a primitive is not; undefined when it is right: http://hl7.org/fhir/R4/datatypes.html#primitive */
function primitiveError(type: string, value: unknown): string | undefined {
  switch (type) {
    case 'boolean':
      return typeof value === 'boolean' ? undefined : 'must be true or false';
    case 'decimal':
      return exactJsonNumber(value) === undefined ? 'must be a number' : undefined;
    case 'integer':
    case 'unsignedInt':
    case 'positiveInt': {
      const least = { integer: Number.NEGATIVE_INFINITY, unsignedInt: 0, positiveInt: 1 }[type];
      return Number.isInteger(value) && Number(value) >= least
        ? undefined
        : 'must be a whole number in its range';
    }
    case 'date':
    case 'dateTime':
    case 'instant':
      return isTime(type, value)
        ? undefined
        : 'must be a date as FHIR writes it, such as 2026-12-11T08:30:00+01:00';
    case 'Resource':
    case 'xhtml':
      return undefined;
    default:
      return typeof value === 'string' && value.trim() !== ''
        ? undefined
        : 'must be a text that is not empty';
  }
}

function isTime(type: 'date' | 'dateTime' | 'instant', value: unknown): boolean {
  if (typeof value !== 'string' || parseDateSpan(value) === undefined) return false;
  if (type === 'date') return !value.includes('T');
  // A time of day says in which zone.
  return value.includes('T') ? /(?:Z|[+-]\d{2}:\d{2})$/.test(value) : type === 'dateTime';
}
