import { fhirError } from '../fhir-error.ts';
import { SEARCH_MODIFIERS } from './matchers.ts';
import { isSupportedType, searchParametersFor, type SearchParameter } from './parameters.ts';

const COUNT_DEFAULT = 100;
export const SEARCH_COUNT_MAX = 1_000;
const PARAMETERS_MAX = 64;
const VALUES_MAX = 256;
const CHAIN_MAX = 3;

/** What every type can be searched by. */
export const COMMON_PARAMETERS: readonly SearchParameter[] = [
  { name: '_id', kind: 'token', paths: ['id'] },
  { name: '_lastUpdated', kind: 'date', paths: ['meta.lastUpdated'] },
  { name: '_profile', kind: 'uri', paths: ['meta.profile'] },
  { name: '_security', kind: 'token', paths: ['meta.security'] },
  { name: '_source', kind: 'uri', paths: ['meta.source'] },
  { name: '_tag', kind: 'token', paths: ['meta.tag'] },
];
const COMMON = new Map(COMMON_PARAMETERS.map((one) => [one.name, one]));

/** One condition: any of its values is enough. */
export interface FhirSearchFilter {
  readonly parameter: SearchParameter;
  readonly modifier?: string;
  /** Of `subject:Patient`: what is referred to must be one. */
  readonly target?: string;
  /** Of `patient.name`: what is referred to is asked. */
  readonly chained?: { readonly name: string; readonly value: string };
  /** Of `_has:Observation:patient:code`: what refers to it by this parameter is asked. */
  readonly from?: string;
  readonly values: readonly string[];
}

export interface FhirSearchInclude {
  readonly source: string;
  readonly parameter: string;
  readonly target: string | undefined;
  readonly isRepeated: boolean;
}

export interface FhirSearchQuery {
  readonly type: string;
  readonly filters: readonly FhirSearchFilter[];
  readonly count: number;
  readonly offset: number;
  /** Of the first page: later ones leave out what was created since. */
  readonly untilMs: number | undefined;
  readonly sort: readonly { readonly parameter: SearchParameter; readonly isDescending: boolean }[];
  readonly includes: readonly FhirSearchInclude[];
  readonly reverse: readonly FhirSearchInclude[];
  readonly summary: 'true' | 'false' | 'text' | 'data' | 'count';
  readonly elements: readonly string[];
  /** Asked for, and not understood: the answer says so. Only when the caller wants it that way. */
  readonly ignored: readonly string[];
}

const SUMMARIES = ['true', 'false', 'text', 'data', 'count'] as const;
/** How an answer is written, which is not searched for. */
const FORM = new Set(['_format', '_pretty', '_total', '_totalMethod', '_']);

const refuse = (expression: string, diagnostics: string): never => {
  throw fhirError(400, 'invalid', diagnostics, expression);
};

/** At the commas that no backslash stands before. */
const listOf = (value: string): string[] =>
  (value.match(/(?:\\.|[^,\\])+/g) ?? []).map((one) => one.replaceAll(/\\([$,|\\])/g, '$1'));

/** @throws FhirError that names the parameter */
export function parseFhirSearch(
  type: string,
  parameters: URLSearchParams,
  isLenient: boolean,
): FhirSearchQuery {
  if (parameters.size > PARAMETERS_MAX) refuse('', `at most ${PARAMETERS_MAX} parameters`);
  const filters: FhirSearchFilter[] = [];
  const ignored: string[] = [];
  const one = (name: string): string | undefined => parameters.get(name) ?? undefined;
  for (const [key, value] of parameters) {
    if (FORM.has(key) || CONTROLS.has(key) || value === '') continue;
    const filter = parseSearchFilter(type, key, value);
    if (filter !== undefined) filters.push(filter);
    else if (isLenient) ignored.push(key);
    else refuse(key, `${type} is not searched by ${key.slice(0, 64)}; metadata lists what it is searched by`);
  }
  const summary = one('_summary') ?? 'false';
  const until = one('_until');
  return {
    type,
    filters,
    count: numberOf('_count', one('_count'), COUNT_DEFAULT),
    offset: numberOf('_offset', one('_offset'), 0),
    untilMs: until === undefined ? undefined : numberOf('_until', until, 0),
    sort: listOf(one('_sort') ?? '').map((word) => sortOf(type, word)),
    includes: includesOf(type, parameters, '_include'),
    reverse: includesOf(type, parameters, '_revinclude'),
    summary:
      SUMMARIES.find((known) => known === summary) ??
      refuse('_summary', `_summary takes ${SUMMARIES.join(', ')}`),
    elements: listOf(one('_elements') ?? ''),
    ignored,
  };
}

const CONTROLS = new Set([
  '_count',
  '_offset',
  '_until',
  '_sort',
  '_summary',
  '_elements',
  ...['_include', '_revinclude'].flatMap((name) => [name, `${name}:iterate`, `${name}:recurse`]),
]);

function numberOf(name: string, text: string | undefined, otherwise: number): number {
  if (text === undefined) return otherwise;
  if (!/^\d{1,15}$/.test(text)) refuse(name, `${name} takes a whole number`);
  return name === '_count' ? Math.min(Number(text), SEARCH_COUNT_MAX) : Number(text);
}

const parameterOf = (type: string, name: string): SearchParameter | undefined =>
  COMMON.get(name) ?? searchParametersFor(type).get(name);

/** Undefined for a parameter that the type does not have. @throws FhirError for a modifier that it does not take */
export function parseSearchFilter(
  type: string,
  key: string,
  value: string,
  depth = 0,
): FhirSearchFilter | undefined {
  if (key.startsWith('_has:')) return reverseFilter(key, value, depth);
  const [head = '', ...rest] = key.split('.');
  const [name = '', modifier] = head.split(':');
  const parameter = parameterOf(type, name);
  if (parameter === undefined) return undefined;
  const values = listOf(value);
  if (values.length > VALUES_MAX) refuse(key, `at most ${VALUES_MAX} values`);
  const target = modifier !== undefined && isSupportedType(modifier) ? modifier : undefined;
  if (target !== undefined && parameter.kind !== 'reference') refuse(key, `${name} refers to nothing`);
  if (rest.length > 0) {
    if (parameter.kind !== 'reference' || depth === CHAIN_MAX) refuse(key, `${name} cannot be followed`);
    const chained = { name: rest.join('.'), value };
    return { parameter, values, chained, ...(target === undefined ? {} : { target }) };
  }
  if (target !== undefined) return { parameter, values, target };
  if (modifier === undefined) return { parameter, values };
  if (!SEARCH_MODIFIERS[parameter.kind].includes(modifier))
    refuse(
      key,
      `${name} takes no modifier ${modifier.slice(0, 32)}, but ${SEARCH_MODIFIERS[parameter.kind].join(', ')}`,
    );
  if (modifier === 'missing' && value !== 'true' && value !== 'false')
    refuse(key, `${key} takes true or false`);
  return { parameter, values, modifier };
}

function reverseFilter(key: string, value: string, depth: number): FhirSearchFilter {
  const [, from = '', name = '', ...rest] = key.split(':');
  const parameter = isSupportedType(from) ? searchParametersFor(from).get(name) : undefined;
  if (parameter?.kind !== 'reference' || rest.length === 0 || depth === CHAIN_MAX)
    return refuse(key, '_has takes Type:reference:parameter, such as _has:Observation:patient:code');
  return { parameter, from, chained: { name: rest.join(':'), value }, values: [] };
}

function sortOf(type: string, word: string): FhirSearchQuery['sort'][number] {
  const isDescending = word.startsWith('-');
  const name = isDescending ? word.slice(1) : word;
  const parameter = parameterOf(type, name);
  if (parameter === undefined || parameter.kind === 'composite')
    return refuse('_sort', `${type} is not sorted by ${name.slice(0, 64)}`);
  return { parameter, isDescending };
}

function includesOf(
  type: string,
  parameters: URLSearchParams,
  name: '_include' | '_revinclude',
): FhirSearchInclude[] {
  const words = ['', ':iterate', ':recurse'].flatMap((suffix) =>
    parameters.getAll(name + suffix).map((text) => ({ text, isRepeated: suffix !== '' })),
  );
  return words.map(({ text, isRepeated }) => {
    const [source = '', parameter = '', target] = text === '*' ? [type, '*'] : text.split(':');
    const isKnown =
      isSupportedType(source) &&
      (parameter === '*' || searchParametersFor(source).get(parameter)?.kind === 'reference');
    if (!isKnown) refuse(name, `${name} takes Type:parameter, such as Observation:encounter`);
    return { source, parameter, target, isRepeated };
  });
}
