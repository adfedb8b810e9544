import { exportJWK, generateKeyPair, SignJWT, type CryptoKey, type JWK } from 'jose';

/**
 * The algorithm that every client must support:
 * https://hl7.org/fhir/smart-app-launch/scopes-and-launch-context.html
 */
export const ID_TOKEN_ALGORITHM = 'RS256';
const LIFETIME = '1h';

/** The person who approved an app. */
export interface IdentityClaims {
  readonly iss: string;
  readonly sub: string;
  /** The URL of the user's Practitioner or Patient, if the app requested it. */
  readonly fhirUser: string | undefined;
}

interface Keys {
  readonly privateKey: CryptoKey;
  readonly jwk: JWK;
}

/**
 * Issues OpenID Connect ID tokens, which tell an app who approved it. The key is generated on first use and
 * kept only in memory.
 */
export class IdTokenIssuer {
  #keys: Promise<Keys> | undefined;

  #made(): Promise<Keys> {
    this.#keys ??= makeKeys();
    return this.#keys;
  }

  async keySet(): Promise<{ keys: JWK[] }> {
    return { keys: [(await this.#made()).jwk] };
  }

  async issue(identity: IdentityClaims, clientId: string, nonce: string | undefined): Promise<string> {
    const { privateKey, jwk } = await this.#made();
    return await new SignJWT({ ...identity, profile: identity.fhirUser, nonce })
      .setProtectedHeader({ alg: ID_TOKEN_ALGORITHM, kid: jwk.kid ?? '' })
      .setAudience(clientId)
      .setIssuedAt()
      .setExpirationTime(LIFETIME)
      .sign(privateKey);
  }
}

async function makeKeys(): Promise<Keys> {
  const { privateKey, publicKey } = await generateKeyPair(ID_TOKEN_ALGORITHM);
  const jwk = await exportJWK(publicKey);
  return { privateKey, jwk: { ...jwk, kid: crypto.randomUUID(), use: 'sig', alg: ID_TOKEN_ALGORITHM } };
}
