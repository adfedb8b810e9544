/** The client side of https://hl7.org/fhir/smart-app-launch/backend-services.html */
import { createPrivateKey, createPublicKey, randomUUID, type KeyObject } from 'node:crypto';
import { calculateJwkThumbprint, SignJWT } from 'jose';
import { objectsOf, textOf, type JsonObject } from '#client/clinical';
import { describeRefusal, PullError, readJson, type TokenSource } from './remote-server.ts';

/** SMART allows five minutes. One minute is left as a margin for clock skew. */
const ASSERTION_LIFETIME = '4 minutes';
const TOKEN_SECONDS_DEFAULT = 300;

export interface ClientKey {
  readonly key: KeyObject;
  readonly alg: 'RS384' | 'ES384';
  readonly kid: string;
}

interface BackendClient {
  readonly clientId: string;
  readonly key: ClientKey;
  /** Defaults to read access for every type. */
  readonly scope?: string | undefined;
  /** Defaults to the token endpoint in the server's SMART configuration. */
  readonly tokenUrl?: string | undefined;
}

/** Reads PEM, a JWK or a JWK Set. Undefined unless it holds a private RSA or P-384 key. */
export async function parseClientKey(text: string): Promise<ClientKey | undefined> {
  try {
    const json = text.trimStart().startsWith('{') ? (JSON.parse(text) as JsonObject) : undefined;
    const jwk = objectsOf(json?.['keys'] ?? json).find((one) => 'd' in one);
    const key = createPrivateKey(jwk === undefined ? text : { key: jwk, format: 'jwk' });
    const isRsa = key.asymmetricKeyType === 'rsa';
    if (!isRsa && key.asymmetricKeyDetails?.namedCurve !== 'secp384r1') return undefined;
    const kid = textOf(jwk?.['kid']) ?? (await calculateJwkThumbprint(createPublicKey(key)));
    return { key, alg: isRsa ? 'RS384' : 'ES384', kid };
  } catch {
    return undefined;
  }
}

/** The JWK Set that a server registers for this key. */
export const publicKeySet = ({ key, alg, kid }: ClientKey): { keys: object[] } => ({
  keys: [{ ...createPublicKey(key).export({ format: 'jwk' }), alg, kid }],
});

export function backendServicesToken(client: BackendClient): TokenSource {
  let configuration: JsonObject | undefined =
    client.tokenUrl === undefined ? undefined : { token_endpoint: client.tokenUrl };
  let current = { token: '', renewMs: 0 };
  return async (server, isRejected) => {
    if (!isRejected && Date.now() < current.renewMs) return current.token;
    const headers = { accept: 'application/json' };
    configuration ??= await readJson(
      await server.request('.well-known/smart-configuration', { headers, isAnonymous: true }),
    );
    const endpoint = textOf(configuration['token_endpoint']);
    if (endpoint === undefined)
      throw new PullError(
        `${server.base} publishes no SMART configuration: check the address, or give --token-url`,
      );
    const isVersion2 = [configuration['capabilities']].flat().includes('permission-v2');
    const response = await server.request(endpoint, {
      method: 'POST',
      isAnonymous: true,
      headers: { ...headers, 'content-type': 'application/x-www-form-urlencoded' },
      body: async () =>
        new URLSearchParams({
          grant_type: 'client_credentials',
          scope: client.scope ?? (isVersion2 ? 'system/*.rs' : 'system/*.read'),
          client_assertion_type: 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer',
          client_assertion: await signAssertion(client, endpoint),
        }).toString(),
    });
    const answer = await readJson(response);
    const token = textOf(answer['access_token']) ?? '';
    if (!response.ok || !/^[\x21-\x7e]{1,16384}$/.test(token))
      throw new PullError(
        `${server.base} gave ${client.clientId} no token (${describeRefusal(response.status, answer)})`,
      );
    const lifetimeMs = (Number(answer['expires_in']) || TOKEN_SECONDS_DEFAULT) * 1000;
    current = { token, renewMs: Date.now() + lifetimeMs * 0.8 };
    return token;
  };
}

const signAssertion = ({ clientId, key: { key, alg, kid } }: BackendClient, aud: string): Promise<string> =>
  new SignJWT({ iss: clientId, sub: clientId, aud, jti: randomUUID() })
    .setProtectedHeader({ alg, kid, typ: 'JWT' })
    .setExpirationTime(ASSERTION_LIFETIME)
    .sign(key);
