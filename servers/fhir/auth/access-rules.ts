/** Applies the operator's access rules. One rule's scopes are never combined with another rule's teams. */
import type { OpenIdClaims } from '#node/api/openid.ts';
import type { Principal } from './access.ts';
import type { RegisteredClient } from './registered-clients.ts';
import { coversAll, grantedScopes } from './scopes.ts';
import type { AccessRule, OpenIdSettings } from './settings.ts';

export interface Rights extends Pick<Principal, 'teams' | 'purpose'> {
  readonly scopes: readonly string[];
}

export function matchingRules(settings: OpenIdSettings, subject: string, claims: OpenIdClaims): AccessRule[] {
  const groups = [claims[settings.groups_claim]].flat();
  return settings.access.filter((rule) =>
    rule.group === undefined ? rule.subject === subject : groups.includes(rule.group),
  );
}

/**
 * Whether the token omits the user's groups. Above 200 groups, Entra ID replaces the claim with a link to its
 * directory.
 */
export function hasTooManyGroups(settings: OpenIdSettings, claims: OpenIdClaims): boolean {
  const elsewhere = claims['_claim_names'];
  const isPointer = typeof elsewhere === 'object' && elsewhere !== null && settings.groups_claim in elsewhere;
  return isPointer || claims['hasgroups'] === true;
}

/**
 * The requested record scopes that a user's rules allow, and the teams for which all of those scopes are
 * allowed.
 */
export function rightsUnder(rules: readonly AccessRule[], asked: readonly string[]): Rights {
  const covering = (scopes: readonly string[]): AccessRule[] =>
    rules.filter((rule) => coversAll(limitOf(rule), scopes));
  const parts = rules.map((rule) => grantedScopes(asked.join(' '), ['patient', 'user'], limitOf(rule)));
  const widest = parts.find((part) => coversAll(part.join(' '), parts.flat()));
  const scopes = widest ?? parts.find((part) => part.length > 0) ?? [];
  const applied = covering(scopes);
  const teams = applied.flatMap((rule) => rule.teams);
  return {
    scopes,
    teams: teams.includes('all') ? undefined : [...new Set(teams)],
    purpose: applied[0]?.purpose,
  };
}

/**
 * The principal fields for access through a registered client. The user's teams are limited to the client's
 * teams, and the client's purpose of use takes precedence.
 */
export function throughClient(
  client: RegisteredClient,
  user?: Rights,
): Pick<Principal, 'client' | 'teams' | 'purpose'> {
  const own = client.teams === 'all' ? undefined : client.teams;
  return {
    client: client.client_id,
    teams: own?.filter((team) => user?.teams?.includes(team) ?? true) ?? user?.teams,
    purpose: client.purpose ?? user?.purpose,
  };
}

/** Each `user/` scope in a rule also allows the matching `patient/` scope. */
const limitOf = ({ scope }: AccessRule): string =>
  `${scope} ${scope.replaceAll(/(?<=^| )user\//g, 'patient/')}`;
