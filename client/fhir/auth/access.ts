import { elementsOf } from '#client/clinical';
import { fhirError } from '../fhir-error.ts';

/** What a scope can allow, by its letter: create, read, update, delete, search. */
export type ScopeInteraction = 'c' | 'r' | 'u' | 'd' | 's';

interface Scope {
  readonly level: string;
  readonly type: string;
  readonly letters: readonly string[];
}

const SCOPE = /^(patient|user|system)\/(\*|[A-Z][A-Za-z]{1,63})\.(\*|read|write|(?=[cruds])c?r?u?d?s?)$/;
/** How the first version of SMART says it. */
const WORDS: Readonly<Record<string, string>> = { read: 'rs', write: 'cud', '*': 'cruds' };

function parseScope(text: string): Scope | undefined {
  const [whole, level = '', type = '', letters = ''] = SCOPE.exec(text) ?? [];
  return whole === undefined ? undefined : { level, type, letters: (WORDS[letters] ?? letters).split('') };
}

const covers = (wide: Scope, narrow: Scope): boolean =>
  wide.level === narrow.level &&
  (wide.type === '*' || wide.type === narrow.type) &&
  narrow.letters.every((letter) => wide.letters.includes(letter));

function intersection(a: Scope, b: Scope): string | undefined {
  const type = a.type === '*' ? b.type : a.type;
  const letters = a.letters.filter((letter) => b.letters.includes(letter)).join('');
  const overlaps = a.level === b.level && (b.type === '*' || b.type === type) && letters !== '';
  return overlaps ? `${a.level}/${type}.${letters}` : undefined;
}

/** The requested scopes that are understood and at these levels, each cut down to its part within `most`. */
export function grantedScopes(asked: string, levels: readonly string[], most?: string): readonly string[] {
  const within = most?.split(' ').flatMap((text) => parseScope(text) ?? []);
  const granted = asked.split(/\s+/).flatMap((text) => {
    const scope = parseScope(text);
    if (scope === undefined || !levels.includes(scope.level)) return [];
    if (scope.type !== '*' && elementsOf(scope.type) === undefined) return [];
    if (within === undefined || within.some((wide) => covers(wide, scope))) return text;
    return within.flatMap((wide) => intersection(scope, wide) ?? []);
  });
  return [...new Set(granted)];
}

/** Who presented a token. Subscriptions belong to a principal and stop with it. */
export interface Principal {
  /** The holder of the server's own token, a registered system, or an app that a person approved. */
  readonly kind: 'owner' | 'system' | 'app';
  /** A hash of the server's token, a `client_id`, or the id of one approval. */
  readonly id: string;
  /** When an app's approval ends. */
  readonly endMs?: number | undefined;
  /** The `client_id` of the system or app. */
  readonly client?: string | undefined;
  readonly user?: StaffUser | undefined;
  /** A code of HL7's PurposeOfUse value set, such as `TREAT`, if the operator stated one. */
  readonly purpose?: string | undefined;
  /** Hex ids of the care teams whose patients the caller may see; undefined for all of the account's patients. */
  readonly teams?: readonly string[] | undefined;
}

/** A member of staff, as the hospital's OpenID provider names her. */
export interface StaffUser {
  /** The id of her Practitioner resource. */
  readonly id: string;
  readonly issuer: string;
  readonly subject: string;
  readonly name: string;
}

/** No `client_id` is empty, so this matches no registered system. */
export const UNKNOWN_PRINCIPAL: Principal = { kind: 'system', id: '' };

/** What one caller may do: https://hl7.org/fhir/smart-app-launch/scopes-and-launch-context.html */
export class AccessScopes {
  /** Everything that the account may do. */
  static readonly whole = new AccessScopes('system/*.cruds');
  static readonly none = new AccessScopes('');

  /** The only patient who exists for this caller. */
  readonly patient: string | undefined;
  readonly scopes: string;
  readonly principal: Principal;
  readonly #scopes: readonly Scope[];
  readonly #most: AccessScopes | undefined;

  constructor(scopes: string, patient?: string, principal = UNKNOWN_PRINCIPAL, most?: AccessScopes) {
    this.scopes = scopes;
    this.#scopes = scopes.split(' ').flatMap((text) => parseScope(text) ?? []);
    this.patient = patient;
    this.principal = principal;
    this.#most = most;
  }

  /** An app that asked who let it in. */
  get knowsUser(): boolean {
    return this.scopes.split(' ').includes('fhirUser');
  }

  /** Whether this caller manages the subscriptions and exports of a principal. The server's token manages all. */
  owns({ kind, id }: Principal): boolean {
    return this.principal.kind === 'owner' || (this.principal.kind === kind && this.principal.id === id);
  }

  /** As far as `most` allows it too. */
  within(most: AccessScopes): AccessScopes {
    return new AccessScopes(this.scopes, this.patient, this.principal, most);
  }

  /** @param type `*` for all of them */
  allows(type: string, interaction: ScopeInteraction): boolean {
    const isHere = this.#scopes.some(
      (scope) => (scope.type === '*' || scope.type === type) && scope.letters.includes(interaction),
    );
    return isHere && (this.#most?.allows(type, interaction) ?? true);
  }

  /** @throws FhirError 403 that names the scope */
  require(type: string, ...interactions: readonly ScopeInteraction[]): void {
    const missing = interactions.filter((one) => !this.allows(type, one));
    if (missing.length === 0) return;
    const diagnostics = `this token does not have the scope ${type}.${missing.join('')}`;
    throw fhirError(403, 'forbidden', diagnostics);
  }
}
