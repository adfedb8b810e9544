/** The authorization server's addresses, and the documents that announce them. */
import type { FhirRequest } from '../request-response.ts';
import { ID_TOKEN_ALGORITHM } from './id-tokens.ts';
import { CLIENT_ASSERTION_ALGORITHMS } from './registered-clients.ts';
import { CONTEXT_SCOPES } from './scopes.ts';

export const AUTH_PATHS = {
  smartConfiguration: '.well-known/smart-configuration',
  openIdConfiguration: '.well-known/openid-configuration',
  keys: 'auth/keys',
  authorize: 'auth/authorize',
  token: 'auth/token',
  revoke: 'auth/revoke',
  introspect: 'auth/introspect',
  launch: 'auth/launch',
  callback: 'auth/callback',
  staff: 'staff',
} as const;

/** https://hl7.org/fhir/smart-app-launch/conformance.html */
export const smartConfiguration = ({ base, publicBase }: FhirRequest): object => ({
  issuer: publicBase,
  jwks_uri: `${base}/${AUTH_PATHS.keys}`,
  subject_types_supported: ['public'],
  id_token_signing_alg_values_supported: [ID_TOKEN_ALGORITHM],
  authorization_endpoint: `${base}/${AUTH_PATHS.authorize}`,
  token_endpoint: `${base}/${AUTH_PATHS.token}`,
  revocation_endpoint: `${base}/${AUTH_PATHS.revoke}`,
  introspection_endpoint: `${base}/${AUTH_PATHS.introspect}`,
  management_endpoint: `${publicBase}/${AUTH_PATHS.staff}`,
  grant_types_supported: ['authorization_code', 'client_credentials', 'refresh_token'],
  response_types_supported: ['code'],
  code_challenge_methods_supported: ['S256'],
  token_endpoint_auth_methods_supported: [
    'none',
    'private_key_jwt',
    'client_secret_basic',
    'client_secret_post',
  ],
  token_endpoint_auth_signing_alg_values_supported: CLIENT_ASSERTION_ALGORITHMS,
  scopes_supported: [...['patient', 'user', 'system'].map((level) => `${level}/*.cruds`), ...CONTEXT_SCOPES],
  capabilities: [
    'sso-openid-connect',
    'launch-standalone',
    'launch-ehr',
    'context-ehr-patient',
    'context-ehr-encounter',
    'context-banner',
    'client-public',
    'client-confidential-asymmetric',
    'client-confidential-symmetric',
    'context-standalone-patient',
    'permission-patient',
    'permission-user',
    'permission-offline',
    'permission-online',
    'permission-v1',
    'permission-v2',
  ],
});

/**
 * The security section of the CapabilityStatement. It omits the sign-in endpoints for a caller whose token is
 * in the URL, because some clients would otherwise insist on signing in.
 */
export const capabilitySecurity = (base: string, isSignedIn: boolean): object =>
  isSignedIn ? { cors: true } : { cors: true, ...signInOf(base) };

const signInOf = (base: string): object => ({
  service: [
    {
      coding: [
        { system: 'http://terminology.hl7.org/CodeSystem/restful-security-service', code: 'SMART-on-FHIR' },
      ],
    },
  ],
  extension: [
    {
      url: 'http://fhir-registry.smarthealthit.org/StructureDefinition/oauth-uris',
      extension: [
        { url: 'authorize', valueUri: `${base}/${AUTH_PATHS.authorize}` },
        { url: 'token', valueUri: `${base}/${AUTH_PATHS.token}` },
        { url: 'revoke', valueUri: `${base}/${AUTH_PATHS.revoke}` },
        { url: 'introspect', valueUri: `${base}/${AUTH_PATHS.introspect}` },
      ],
    },
  ],
  description: 'Authorization: Bearer, with the token of this server or one from SMART sign-in',
});
