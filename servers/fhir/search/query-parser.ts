import { elementsOf } from '#client/clinical';
import { FhirError, fhirError } from '../fhir-error.ts';
import { parseDateSpan } from './element-values.ts';
import { createMatcher, SEARCH_MODIFIERS, splitEscaped } from './matchers.ts';
import {
  isSupportedType,
  searchParametersFor,
  SUPPORTED_RESOURCE_TYPES,
  type SearchParameter,
} from './parameters.ts';

const COUNT_DEFAULT = 100;
export const SEARCH_COUNT_MAX = 1_000;
const PARAMETERS_MAX = 64;
const VALUES_MAX = 256;
const CHAIN_MAX = 3;

/** The search parameters common to all types. */
export const COMMON_PARAMETERS: readonly SearchParameter[] = [
  { name: '_id', kind: 'token', paths: ['id'] },
  { name: '_lastUpdated', kind: 'date', paths: ['meta.lastUpdated'] },
  { name: '_profile', kind: 'uri', paths: ['meta.profile'] },
  { name: '_security', kind: 'token', paths: ['meta.security'] },
  { name: '_source', kind: 'uri', paths: ['meta.source'] },
  { name: '_tag', kind: 'token', paths: ['meta.tag'] },
];
const COMMON = new Map(COMMON_PARAMETERS.map((one) => [one.name, one]));

/** One search condition, which matches if any of its values does. */
export interface FhirSearchFilter {
  readonly parameter: SearchParameter;
  readonly modifier?: string;
  /** For `subject:Patient`: the type that the reference must have. */
  readonly target?: string;
  /** For `patient.name`: the rest of the chain, for each type that can be searched by it. */
  readonly chained?: ReadonlyMap<string, FhirSearchFilter>;
  /** For `_has:Observation:patient:code`: the type that refers to the resource through this parameter. */
  readonly from?: string;
  /** The values, still escaped. */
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
  /** The snapshot time and the total length of the list, carried over from the first page. */
  readonly untilMs: number | undefined;
  readonly length: number | undefined;
  /** The only records that can hold a match, once `RecordSet.resolve` has found them. */
  readonly patients?: readonly string[] | undefined;
  /** The patients that a chain such as `patient.identifier` names. */
  readonly identified?: readonly string[];
  /** Whether the search may be about a patient whose record is not searched. */
  readonly hasUnknownPatient?: boolean;
  readonly sort: readonly { readonly parameter: SearchParameter; readonly isDescending: boolean }[];
  readonly includes: readonly FhirSearchInclude[];
  readonly reverse: readonly FhirSearchInclude[];
  readonly summary: 'true' | 'false' | 'text' | 'data' | 'count';
  readonly elements: readonly string[];
  /**
   * Parameters that were ignored, which the response reports: empty ones, and unknown ones if the caller is
   * lenient.
   */
  readonly ignored: readonly string[];
  /** Parameters that became filters. One can also be in `ignored`, if it is repeated or only some types have it. */
  readonly applied: readonly string[];
}

const SUMMARIES = ['true', 'false', 'text', 'data', 'count'] as const;
/** Parameters that control the response format rather than the search. */
const FORM = new Set(['_format', '_pretty', '_total', '_totalMethod', '_']);

const refuse = (expression: string, diagnostics: string): never => {
  throw fhirError(400, 'invalid', diagnostics, expression);
};

const listOf = (value: string): string[] => splitEscaped(value, ',').filter((one) => one !== '');

/** The value of a parameter that must not be repeated. */
export function singleValue(parameters: URLSearchParams, name: string): string | undefined {
  const [value, ...others] = new Set(parameters.getAll(name));
  return others.length === 0 ? value : refuse(name, `${name} accepts only one value`);
}

/** Splits a relative URL at its first question mark. */
export function splitUrl(url: string): [path: string, query: string] {
  const [path = '', ...rest] = url.split('?');
  return [path, rest.join('?')];
}

/** The types in `_type`, which may be repeated. */
export function parseTypes(parameters: URLSearchParams): string[] | undefined {
  const types = [...new Set(parameters.getAll('_type').flatMap(listOf))];
  const unknown = types.find((one) => !isSupportedType(one));
  if (unknown !== undefined)
    throw fhirError(
      400,
      'not-supported',
      `the resource type ${unknown.slice(0, 64)} is not supported`,
      '_type',
    );
  return types.length === 0 ? undefined : types;
}

export function parseSince(parameters: URLSearchParams): number {
  const since = singleValue(parameters, '_since');
  if (since === undefined) return 0;
  return (
    parseDateSpan(since.replace(' ', '+'))?.fromMs ?? refuse('_since', '_since must be a date or an instant')
  );
}

/**
 * Parses the paging parameters of a list that is not a search.
 * @param others the list's own parameters; any other parameter is rejected
 */
export function parsePagingQuery(parameters: URLSearchParams, others: readonly string[]): FhirSearchQuery {
  const unknown = [...parameters.keys()].find(
    (name) => !FORM.has(name) && !PAGING.includes(name) && !others.includes(name),
  );
  if (unknown !== undefined)
    refuse(unknown, `this request supports only the parameters ${['_count', ...others].join(', ')}`);
  return parseFhirSearch(
    'Patient',
    new URLSearchParams([...parameters].filter(([name]) => CONTROLS.has(name))),
    false,
  );
}

/**
 * Parses the search of a conditional write or reference. Empty values are rejected, because they would match
 * unrelated resources.
 */
export function parseCondition(type: string, text: string, place: string): FhirSearchQuery {
  const query = parseFhirSearch(type, new URLSearchParams(text.replace(/^[^?=]*\?/, '')), false);
  const lacksValue = ({ values }: FhirSearchFilter): boolean =>
    values.length === 0 || values.some((value) => splitEscaped(value, '|').at(-1) === '');
  if (query.filters.length === 0 || query.ignored.length > 0 || query.filters.some(lacksValue))
    throw fhirError(412, 'invalid', `${place}: the condition is empty or has an empty value`, place);
  return query;
}

/** @throws FhirError that names the parameter */
export function parseFhirSearch(
  type: string,
  parameters: URLSearchParams,
  isLenient: boolean,
): FhirSearchQuery {
  if (parameters.size > PARAMETERS_MAX) refuse('', `a search can have at most ${PARAMETERS_MAX} parameters`);
  const filters: FhirSearchFilter[] = [];
  const ignored: string[] = [];
  const applied: string[] = [];
  const one = (name: string): string | undefined => singleValue(parameters, name);
  for (const [key, value] of parameters) {
    if (FORM.has(key) || CONTROLS.has(key)) continue;
    const filter = value === '' ? undefined : new FilterParser(key, value).parse(type);
    if (filter !== undefined) {
      filters.push(filter);
      applied.push(key);
    } else if (isLenient || value === '') ignored.push(key);
    else
      refuse(
        key,
        `${type} has no search parameter ${key.slice(0, 64)}; GET metadata lists the supported parameters`,
      );
  }
  const summary = one('_summary') ?? 'false';
  const [until, length] = [one('_until'), one('_length')];
  return {
    type,
    filters,
    count: numberOf('_count', one('_count'), COUNT_DEFAULT),
    offset: numberOf('_offset', one('_offset'), 0),
    untilMs: until === undefined ? undefined : numberOf('_until', until, 0),
    length: length === undefined ? undefined : numberOf('_length', length, 0),
    sort: parameters
      .getAll('_sort')
      .flatMap(listOf)
      .map((word) => sortOf(type, word)),
    includes: includesOf(type, parameters, '_include'),
    reverse: includesOf(type, parameters, '_revinclude'),
    summary:
      SUMMARIES.find((known) => known === summary) ??
      refuse('_summary', `_summary must be one of ${SUMMARIES.join(', ')}`),
    elements: parameters.getAll('_elements').flatMap(listOf),
    ignored,
    applied,
  };
}

const PAGING = ['_count', '_offset', '_until', '_length'];
const CONTROLS = new Set([
  ...PAGING,
  '_sort',
  '_summary',
  '_elements',
  ...['_include', '_revinclude'].flatMap((name) => [name, `${name}:iterate`, `${name}:recurse`]),
]);

function numberOf(name: string, text: string | undefined, otherwise: number): number {
  if (text === undefined) return otherwise;
  if (!/^\d{1,15}$/.test(text)) refuse(name, `${name} must be a whole number`);
  return name === '_count' ? Math.min(Number(text), SEARCH_COUNT_MAX) : Number(text);
}

const parameterOf = (type: string, name: string): SearchParameter | undefined =>
  COMMON.get(name) ?? searchParametersFor(type).get(name);

/** Parses one parameter with its whole chain, so that an invalid query is refused regardless of the data. */
class FilterParser {
  readonly #key: string;
  readonly #values: readonly string[];
  /** An untyped link can lead to any type, so each remainder of the chain is parsed only once per type. */
  readonly #parsed = new Map<string, FhirSearchFilter | undefined>();
  /** The first refusal by one of the types that an untyped link can lead to. */
  #fault: FhirError | undefined;

  constructor(key: string, value: string) {
    this.#key = key;
    this.#values = listOf(value);
    if (this.#values.length > VALUES_MAX) refuse(key, `a parameter can have at most ${VALUES_MAX} values`);
    if (key.split(/\.|_has:/).length > CHAIN_MAX + 1)
      refuse(key, `a chain can have at most ${CHAIN_MAX} links`);
  }

  /** Undefined for a parameter that the type does not have. @throws FhirError for a wrong modifier or value */
  parse(type: string, key = this.#key): FhirSearchFilter | undefined {
    const name = `${type} ${key}`;
    if (!this.#parsed.has(name))
      this.#parsed.set(name, key.startsWith('_has:') ? this.#reverse(key) : this.#forward(type, key));
    const filter = this.#parsed.get(name);
    if (filter === undefined && key === this.#key && this.#fault) throw this.#fault;
    return filter;
  }

  #forward(type: string, key: string): FhirSearchFilter | undefined {
    const values = this.#values;
    const [head = '', ...rest] = key.split('.');
    const [name = '', modifier, ...extra] = head.split(':');
    const parameter = parameterOf(type, name);
    if (parameter === undefined || extra.length > 0) return undefined;
    const isReference = parameter.kind === 'reference';
    const target = isReference && modifier !== undefined && isSupportedType(modifier) ? modifier : undefined;
    if (rest.length > 0) {
      if (!isReference || modifier !== target) return undefined;
      const only = target ?? parameter.target;
      const chained = this.#chain(only === undefined ? SUPPORTED_RESOURCE_TYPES : [only], rest.join('.'));
      return chained && { parameter, values, chained };
    }
    if (target !== undefined) return { parameter, values, target };
    const modifiers = SEARCH_MODIFIERS[parameter.kind];
    if (modifier !== undefined && !modifiers.includes(modifier))
      refuse(
        this.#key,
        `${name} does not support the modifier ${modifier.slice(0, 32)} (supported: ${modifiers.join(', ') || 'none'})`,
      );
    if (modifier !== 'missing') for (const value of values) createMatcher(parameter, modifier, value);
    else if (!['true', 'false'].includes(values.join())) refuse(this.#key, `${key} must be true or false`);
    return { parameter, values, ...(modifier !== undefined && { modifier }) };
  }

  #reverse(key: string): FhirSearchFilter | undefined {
    const [, from = '', name = '', ...rest] = key.split(':');
    const parameter = isSupportedType(from) ? searchParametersFor(from).get(name) : undefined;
    if (parameter?.kind !== 'reference' || rest.length === 0)
      return refuse(
        this.#key,
        '_has must have the form Type:reference:parameter, such as _has:Observation:patient:code',
      );
    const chained = this.#chain([from], rest.join(':'));
    return chained && { parameter, from, chained, values: this.#values };
  }

  /**
   * A parameter name can be a token in one type and a date in another, so the value only has to be valid for
   * one of the types.
   */
  #chain(types: readonly string[], key: string): FhirSearchFilter['chained'] {
    const filters = new Map<string, FhirSearchFilter>();
    for (const type of types) {
      try {
        const filter = this.parse(type, key);
        if (filter !== undefined) filters.set(type, filter);
      } catch (error) {
        if (types.length === 1 || !(error instanceof FhirError)) throw error;
        this.#fault ??= error;
      }
    }
    return filters.size === 0 ? undefined : filters;
  }
}

function sortOf(type: string, word: string): FhirSearchQuery['sort'][number] {
  const isDescending = word.startsWith('-');
  const name = isDescending ? word.slice(1) : word;
  const parameter = parameterOf(type, name);
  if (parameter === undefined || parameter.kind === 'composite')
    return refuse('_sort', `${type} cannot be sorted by ${name.slice(0, 64)}`);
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
  return words.flatMap(({ text, isRepeated }): FhirSearchInclude[] => {
    if (text === '*') {
      const sources = name === '_revinclude' || isRepeated ? SUPPORTED_RESOURCE_TYPES : [type];
      return sources.map((source) => ({ source, parameter: '*', target: undefined, isRepeated }));
    }
    const [source = '', parameter = '', target] = text.split(':');
    const isKnown =
      isSupportedType(source) &&
      (target === undefined || elementsOf(target) !== undefined) &&
      (parameter === '*' || searchParametersFor(source).get(parameter)?.kind === 'reference');
    if (!isKnown) refuse(name, `${name} must have the form Type:parameter, such as Observation:encounter`);
    return [{ source, parameter, target, isRepeated }];
  });
}
