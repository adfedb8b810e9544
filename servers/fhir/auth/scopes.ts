/**
 * Parses, compares and intersects SMART scopes:
 * https://hl7.org/fhir/smart-app-launch/scopes-and-launch-context.html
 */
import type { Resource } from '#client/clinical';
import { createMatcher, matchesAnyValue } from '../search/matchers.ts';
import { isSupportedType, searchParametersFor } from '../search/parameters.ts';

/** Scopes that give context, identity or a refresh token instead of records. */
export const CONTEXT_SCOPES = [
  'openid',
  'fhirUser',
  'profile',
  'launch',
  'launch/patient',
  'offline_access',
  'online_access',
];

/** Create, read, update, delete, search. */
export type ScopeInteraction = 'c' | 'r' | 'u' | 'd' | 's';

export interface Scope {
  readonly level: string;
  readonly type: string;
  readonly letters: readonly string[];
  /** One `code` or `system|code`. */
  readonly category: string | undefined;
}

const SCOPE =
  /^(patient|user|system)\/(\*|[A-Z][A-Za-z]{1,63})\.(\*|read|write|(?=[cruds])c?r?u?d?s?)(?:\?category=((?:[\w:/.-]{1,200}\|)?[\w.-]{1,64}))?$/;
/** The suffixes of SMART 1. */
const WORDS: Readonly<Record<string, string>> = { read: 'rs', write: 'cud', '*': 'cruds' };

/**
 * Parses a scope. Returns undefined for a context scope, an unknown type, or a constraint that the server
 * cannot enforce.
 */
export function parseScope(text: string): Scope | undefined {
  const [whole, level = '', type = '', letters = '', category] = SCOPE.exec(text) ?? [];
  if (whole === undefined || !(['*', 'Group', 'Subscription'].includes(type) || isSupportedType(type)))
    return undefined;
  if (category !== undefined && searchParametersFor(type).get('category')?.kind !== 'token') return undefined;
  return { level, type, letters: (WORDS[letters] ?? letters).split(''), category };
}

export const parseScopes = (text: string): Scope[] => text.split(' ').flatMap((one) => parseScope(one) ?? []);

/** `profile` is the name that SMART 1 gave to `fhirUser`. */
export const isIdentityScope = (scope: string): boolean => scope === 'fhirUser' || scope === 'profile';

export const isPatientScope = (scope: string): boolean => scope.startsWith('patient/');

/** A token cannot be only partly restricted to a patient, so one patient scope converts all the others. */
export const confinedScopes = (scopes: readonly string[]): readonly string[] =>
  scopes.some(isPatientScope) ? scopes.map((scope) => scope.replace(/^user/, 'patient')) : scopes;

/** The requested scopes that are recognised and at these levels, each narrowed to `most`. */
export function grantedScopes(asked: string, levels: readonly string[], most?: string): readonly string[] {
  const within = most === undefined ? undefined : parseScopes(most);
  const granted = asked.split(/\s+/).flatMap((text) => {
    const scope = parseScope(text);
    if (scope === undefined || !levels.includes(scope.level)) return [];
    const parts = (within ?? [scope]).flatMap((wide) => intersection(scope, wide) ?? []);
    return parts.some((part) => covers(part, scope)) ? text : parts.map(formatScope);
  });
  return [...new Set(granted)];
}

/** Whether `most` allows everything that these scopes do. */
export function coversAll(most: string, scopes: readonly string[]): boolean {
  const within = parseScopes(most);
  return parseScopes(scopes.join(' ')).every((scope) =>
    scope.letters.every((letter) => within.some((wide) => covers(wide, { ...scope, letters: [letter] }))),
  );
}

export function isInCategory(resource: Resource, { type, category }: Scope): boolean {
  if (category === undefined) return true;
  const parameter = searchParametersFor(type).get('category');
  return (
    parameter !== undefined &&
    matchesAnyValue(resource, parameter, createMatcher(parameter, undefined, category))
  );
}

/** A code without a system stands for that code in every system. */
const coversCategory = ({ category: wide }: Scope, { category: narrow }: Scope): boolean =>
  wide === undefined || wide === narrow || wide === narrow?.split('|')[1];

const covers = (wide: Scope, narrow: Scope): boolean =>
  wide.level === narrow.level &&
  (wide.type === '*' || wide.type === narrow.type) &&
  coversCategory(wide, narrow) &&
  narrow.letters.every((letter) => wide.letters.includes(letter));

/** A scope with a category allows only read and search. */
function intersection(a: Scope, b: Scope): Scope | undefined {
  const { category } = coversCategory(a, b) ? b : a;
  const letters = a.letters.filter(
    (letter) => b.letters.includes(letter) && (category === undefined || 'rs'.includes(letter)),
  );
  const shared = { level: a.level, type: a.type === '*' ? b.type : a.type, letters, category };
  return letters.length > 0 && covers(b, shared) ? shared : undefined;
}

const formatScope = ({ level, type, letters, category }: Scope): string =>
  `${level}/${type}.${letters.join('')}${category === undefined ? '' : `?category=${category}`}`;
