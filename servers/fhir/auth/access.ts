import type { Resource } from '#client/clinical';
import { fhirError } from '../fhir-error.ts';
import { isIdentityScope, isInCategory, parseScopes, type Scope, type ScopeInteraction } from './scopes.ts';

/** The party that presented a token. Subscriptions belong to a principal and end with it. */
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

/** A member of staff, as identified by the hospital's OpenID provider. */
export interface StaffUser {
  /** The id of the user's Practitioner resource. */
  readonly id: string;
  readonly issuer: string;
  readonly subject: string;
  readonly name: string;
}

/** The resource that a user's `fhirUser` claim refers to. */
export const practitionerOf = ({ id, issuer, subject, name }: StaffUser): Resource => ({
  resourceType: 'Practitioner',
  id,
  identifier: [{ system: issuer, value: subject }],
  name: [{ text: name }],
});

/** A principal that matches no registered system, because a `client_id` is never empty. */
export const UNKNOWN_PRINCIPAL: Principal = { kind: 'system', id: '' };

/** A caller's permissions: https://hl7.org/fhir/smart-app-launch/scopes-and-launch-context.html */
export class AccessScopes {
  /** Everything that the account may do. */
  static readonly whole = new AccessScopes('system/*.cruds');
  static readonly none = new AccessScopes('');

  /** The only patient whom this caller can see. */
  readonly patient: string | undefined;
  readonly scopes: string;
  readonly principal: Principal;
  readonly #scopes: readonly Scope[];
  readonly #most: AccessScopes | undefined;

  constructor(scopes: string, patient?: string, principal = UNKNOWN_PRINCIPAL, most?: AccessScopes) {
    this.scopes = scopes;
    this.#scopes = parseScopes(scopes);
    this.patient = patient;
    this.principal = principal;
    this.#most = most;
  }

  /** Whether the app asked for the identity of the user who approved it. */
  get knowsUser(): boolean {
    return this.scopes.split(' ').some(isIdentityScope);
  }

  /** Whether this caller manages the subscriptions and exports of a principal. The server's token manages all. */
  owns({ kind, id }: Principal): boolean {
    return this.principal.kind === 'owner' || (this.principal.kind === kind && this.principal.id === id);
  }

  /** These scopes, further limited by `most`. */
  within(most: AccessScopes): AccessScopes {
    return new AccessScopes(this.scopes, this.patient, this.principal, most);
  }

  /** Whether a `?category=` scope limits this caller to some categories of a resource type. */
  get hasCategories(): boolean {
    return this.#scopes.some(({ category }) => category !== undefined) || this.#most?.hasCategories === true;
  }

  /**
   * These scopes without the category-limited ones. Writes use them, because ids and conditions must be
   * checked against whole records.
   */
  withoutCategories(): AccessScopes {
    if (!this.hasCategories) return this;
    const scopes = this.scopes.split(' ').filter((scope) => !scope.includes('?'));
    return new AccessScopes(scopes.join(' '), this.patient, this.principal, this.#most?.withoutCategories());
  }

  /** Whether the caller may read or search this resource's type, but only in other categories. */
  hidesCategoryOf(resource: Resource): boolean {
    const type = resource.resourceType;
    return (['r', 's'] as const).some((one) => this.allows(type, one) && !this.allows(type, one, resource));
  }

  /**
   * Whether the scopes allow an interaction.
   * @param type a resource type, or `*` for all types
   * @param resource if omitted, a scope for any category of the type is enough, because `RecordSet` hides the
   * other categories
   */
  allows(type: string, interaction: ScopeInteraction, resource?: Resource): boolean {
    const isHere = this.#scopes.some(
      (scope) =>
        (scope.type === '*' || scope.type === type) &&
        scope.letters.includes(interaction) &&
        (resource === undefined || isInCategory(resource, scope)),
    );
    return isHere && (this.#most?.allows(type, interaction, resource) ?? true);
  }

  /** @throws FhirError 403 that names the scope */
  require(type: string, ...interactions: readonly ScopeInteraction[]): void {
    const missing = interactions.filter((one) => !this.allows(type, one));
    if (missing.length === 0) return;
    const scope = `${type}.${missing.join('')}`;
    const diagnostics = missing.some((one) => this.#most?.allows(type, one) === false)
      ? `this server does not allow ${scope}, whatever the token's scopes`
      : `this token does not have the scope ${scope}`;
    throw fhirError(403, 'forbidden', diagnostics);
  }
}
