import { isLoopback } from '#client/sdk';
import type { FhirRequest } from '../request-response.ts';
import { AUTH_PATHS } from './discovery.ts';
import { OAuthError, postedForm } from './oauth-messages.ts';
import { RegisteredClients, SECRET_LENGTH_MIN, type RegisteredClient } from './registered-clients.ts';

const ASSERTION_TYPE = 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer';

export interface CallingClient {
  /** The `client_id`; empty if the caller sent none. */
  readonly id: string;
  /** Present if the caller authenticated with a key or a secret. */
  readonly authenticated: RegisteredClient | undefined;
}

export const isLoopbackUrl = (address: string): boolean => isLoopback(URL.parse(address) ?? { hostname: '' });

/**
 * @param hasFixedUrl whether the operator set the server's address
 * @throws OAuthError if a confidential client's proof is wrong or missing
 */
export async function identifyClient(
  clients: RegisteredClients,
  request: FhirRequest,
  hasFixedUrl: boolean,
): Promise<CallingClient> {
  const form = postedForm(request);
  const assertion = form.get('client_assertion');
  if (assertion === null) {
    const { id, secret } = parseClientCredentials(request, form);
    const named = clients.find(id);
    if (named === undefined || !RegisteredClients.isConfidential(named))
      return { id, authenticated: undefined };
    if (RegisteredClients.knowsSecret(named, secret)) return { id, authenticated: named };
    throw new OAuthError(
      'invalid_client',
      named.client_secret_sha256 === undefined
        ? 'this client signs in with client_assertion'
        : `the secret is missing, wrong or shorter than ${SECRET_LENGTH_MIN} characters`,
    );
  }
  // The caller controls the Host header, so the base URL is trusted as an audience only if it is configured
  // or loopback. Otherwise an assertion for another server would be accepted here.
  const isOurs = hasFixedUrl || isLoopbackUrl(request.base);
  const audiences = [
    `${request.base}/${AUTH_PATHS.token}`,
    `${request.base}/${request.path}`,
    request.publicBase,
  ];
  const client =
    isOurs && form.get('client_assertion_type') === ASSERTION_TYPE
      ? await clients.verifyAssertion(assertion, audiences)
      : undefined;
  if (client === undefined)
    throw new OAuthError(
      'invalid_client',
      'client_assertion must be a fresh JWT for this address, signed with a registered key; a jku must be the registered jwks_uri',
    );
  return { id: client.client_id, authenticated: client };
}

/**
 * Parses client credentials from the header (RFC 6749, 2.3.1) or the form. An unregistered app may send any
 * secret.
 */
function parseClientCredentials(request: FhirRequest, form: URLSearchParams): { id: string; secret: string } {
  const [, basic] = /^Basic +([\w+/=-]{1,2048})$/i.exec(request.header('authorization') ?? '') ?? [];
  if (basic === undefined)
    return { id: form.get('client_id') ?? '', secret: form.get('client_secret') ?? '' };
  const [id = '', ...secret] = Buffer.from(basic, 'base64').toString().split(':');
  // Both parts are form-encoded.
  const [first = '', second = ''] = [id, secret.join(':')].map(
    (text) => new URLSearchParams(`_=${text}`).get('_') ?? '',
  );
  return { id: first, secret: second };
}
