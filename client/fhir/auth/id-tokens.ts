import { exportJWK, generateKeyPair, SignJWT, type CryptoKey, type JWK } from 'jose';

/** The algorithm that every client knows: https://hl7.org/fhir/smart-app-launch/scopes-and-launch-context.html */
export const ID_TOKEN_ALGORITHM = 'RS256';
const LIFETIME = '1h';

interface Keys {
  readonly privateKey: CryptoKey;
  readonly jwk: JWK;
}

/** Tells apps who let them in, as OpenID Connect has it. The key is in memory alone and made when an app first asks. */
export class IdTokenIssuer {
  #keys: Promise<Keys> | undefined;

  #made(): Promise<Keys> {
    this.#keys ??= makeKeys();
    return this.#keys;
  }

  async keySet(): Promise<{ keys: JWK[] }> {
    return { keys: [(await this.#made()).jwk] };
  }

  /** @param user whose account it is, as `Practitioner/<account number>`; left out for who did not ask for it */
  async issue(init: {
    issuer: string;
    clientId: string;
    subject: string;
    user: string | undefined;
    nonce: string | undefined;
  }): Promise<string> {
    const { issuer, clientId, subject, user, nonce } = init;
    const { privateKey, jwk } = await this.#made();
    const address = user === undefined ? undefined : `${issuer}/${user}`;
    return await new SignJWT({ fhirUser: address, profile: address, nonce })
      .setProtectedHeader({ alg: ID_TOKEN_ALGORITHM, kid: jwk.kid ?? '' })
      .setIssuer(issuer)
      .setSubject(subject)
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
