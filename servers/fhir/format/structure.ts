/** Validates a resource against the R4 definition of its type. */
import {
  elementsOf,
  isObject,
  textOf,
  type ElementDefinition,
  type JsonObject,
  type Resource,
} from '#client/clinical';
import { parseDateSpan } from '../search/element-values.ts';
import { exactJsonNumber } from './exact-json.ts';
import type { OutcomeIssue } from '../fhir-error.ts';

const ISSUES_MAX = 50;
export const DEPTH_MAX = 32;
/** Inherited elements, which the table does not list: those of every element, and those of every resource. */
const EVERYWHERE = new Set(['id', 'extension', 'modifierExtension', 'fhir_comments']);
const OF_RESOURCES = new Set(['resourceType', 'meta', 'implicitRules', 'language', 'text', 'contained']);

/** Wraps single values in an array where the definition requires one, since some clients omit it. */
export function normalizeLists(value: unknown, type?: string, depth = 0): unknown {
  if (!isObject(value) || depth > DEPTH_MAX) return value;
  const elements = elementsOf(type ?? textOf(value['resourceType']) ?? '');
  if (elements === undefined) return value;
  const members = Object.entries(value).map(([name, member]) => {
    const element = elements.get(name);
    if (element === undefined) return [name, member];
    const inLists = (one: unknown): unknown => normalizeLists(one, element.type, depth + 1);
    if (Array.isArray(member)) return [name, member.map(inLists)];
    return [name, element.isList ? [inLists(member)] : inLists(member)];
  });
  return Object.fromEntries(members);
}

/** The allowed codes of an element, if its definition lists them. */
export const allowedCodes = (type: string, element: string): readonly string[] =>
  elementsOf(type)?.get(element)?.codes ?? [];

/** Validates a resource against its type's definition. Each issue names the element at fault. */
export function validateStructure(resource: Resource): OutcomeIssue[] {
  const issues: OutcomeIssue[] = [];
  const { resourceType: type } = resource;
  checkObject(resource, { type, path: type, depth: 0 }, issues);
  return issues.slice(0, ISSUES_MAX);
}

interface Place {
  readonly type: string;
  readonly path: string;
  readonly depth: number;
}

function checkObject(object: JsonObject, { type, path, depth }: Place, issues: OutcomeIssue[]): void {
  const elements = elementsOf(type);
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
      issues.push(fault('structure', here, 'is not an element of this type'));
    } else if (element.isList !== Array.isArray(value)) {
      issues.push(fault('structure', here, element.isList ? 'must be a list' : 'must not be a list'));
    } else if (Array.isArray(value)) {
      if (value.length === 0) issues.push(fault('structure', here, 'must not be an empty list'));
      for (const [i, one] of value.entries())
        if (one !== null) checkValue(one, element, `${here}[${i}]`, depth, issues);
    } else checkValue(value, element, here, depth, issues);
  }
}

function checkValue(
  value: unknown,
  { type, codes }: ElementDefinition,
  path: string,
  depth: number,
  issues: OutcomeIssue[],
): void {
  if (elementsOf(type) === undefined) {
    const wrong = primitiveError(type, value);
    if (wrong !== undefined) issues.push(fault('value', path, wrong));
    else if (codes !== undefined && !codes.includes(String(value)))
      issues.push(fault('value', path, `must be one of ${codes.join(', ')}`));
  } else if (!isObject(value) || Object.keys(value).length === 0) {
    issues.push(fault('structure', path, 'must be a non-empty object'));
  } else {
    checkObject(value, { type, path, depth: depth + 1 }, issues);
  }
}

const fault = (code: 'structure' | 'required' | 'value', expression: string, what: string): OutcomeIssue => ({
  code,
  diagnostics: `${expression} ${what}`,
  expression,
});

/**
 * Describes why a primitive is invalid, or returns undefined: http://hl7.org/fhir/R4/datatypes.html#primitive
 */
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
        : 'must be a whole number within the range of its type';
    }
    case 'date':
    case 'dateTime':
    case 'instant':
      return isTime(type, value)
        ? undefined
        : `must be a valid FHIR ${type}, such as 2026-12-11${type === 'date' ? '' : 'T08:30:00+01:00'}`;
    case 'Resource':
    case 'xhtml':
      return undefined;
    default:
      return typeof value === 'string' && value.trim() !== '' ? undefined : 'must be a non-empty string';
  }
}

function isTime(type: 'date' | 'dateTime' | 'instant', value: unknown): boolean {
  if (typeof value !== 'string' || !parseDateSpan(value) || !parseDateSpan(value.slice(0, 10))) return false;
  if (type === 'date') return !value.includes('T');
  // A value that includes a time must also have a time zone.
  return value.includes('T') ? /(?:Z|[+-]\d{2}:\d{2})$/.test(value) : type === 'dateTime';
}
