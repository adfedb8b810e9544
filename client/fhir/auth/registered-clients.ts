import { createHash, timingSafeEqual } from 'node:crypto';
import { createLocalJWKSet, decodeJwt, errors, jwtVerify } from 'jose';
import { z } from 'zod';
import { TokenStore } from './token-store.ts';

/** https://hl7.org/fhir/smart-app-launch/client-confidential-asymmetric.html */
export const CLIENT_ASSERTION_ALGORITHMS = ['RS384', 'ES384'];
const ASSERTION_SECONDS_MAX = 5 * 60;
const CLOCK_SECONDS_MAX = 30;

/** What can be guessed is no secret. */
const SECRET_LENGTH_MIN = 32;

/** Public keys alone: a private one in this file would be everybody's who reads it. */
const keySchema = z
  .looseObject({ kty: z.enum(['RSA', 'EC']), kid: z.string().min(1) })
  .refine((key) => !('d' in key), 'is a private key');

/** Named as in RFC 7591. */
const clientSchema = z.strictObject({
  client_id: z.string().regex(/^[\x21-\x7e]{1,255}$/),
  client_name: z.string().min(1).max(128).optional(),
  /** The most that it can be granted. */
  scope: z.string().min(1).max(4096),
  jwks: z.object({ keys: z.array(keySchema).min(1).max(16) }).optional(),
  /** For programs that can not sign: of a random secret, so that this file gives it to nobody. */
  client_secret_sha256: z
    .string()
    .regex(/^[0-9a-f]{64}$/)
    .optional(),
  redirect_uris: z.array(z.url()).max(16).optional(),
});
const clientsSchema = z.array(clientSchema).max(1000);

export type RegisteredClient = z.infer<typeof clientSchema>;

/** @throws SyntaxError that names the member at fault */
export function parseRegisteredClients(value: unknown): readonly RegisteredClient[] {
  const parsed = clientsSchema.safeParse(value);
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  throw new SyntaxError(`${issue?.path.join('.') ?? ''}: ${issue?.message ?? ''}`);
}

/** The programs that the hospital has registered, and how those with a key prove that they are it. */
export class RegisteredClients {
  readonly #clients: ReadonlyMap<string, RegisteredClient>;
  /** A proof is good for one use. */
  readonly #used = new TokenStore<true>((ASSERTION_SECONDS_MAX + 2 * CLOCK_SECONDS_MAX) * 1000);

  constructor(clients: readonly RegisteredClient[]) {
    this.#clients = new Map(clients.map((client) => [client.client_id, client]));
  }

  find(id: string): RegisteredClient | undefined {
    return this.#clients.get(id);
  }

  /** Whether this client has to prove itself, by whatever it has. */
  static isConfidential({ jwks, client_secret_sha256: secret }: RegisteredClient): boolean {
    return jwks !== undefined || secret !== undefined;
  }

  static knowsSecret({ client_secret_sha256: wanted }: RegisteredClient, secret: string): boolean {
    const given = createHash('sha256').update(secret).digest();
    return (
      wanted !== undefined &&
      secret.length >= SECRET_LENGTH_MIN &&
      timingSafeEqual(given, Buffer.from(wanted, 'hex'))
    );
  }

  /** Who signed this `private_key_jwt` (RFC 7523); undefined for whoever is not registered or can not prove it. */
  async verifyAssertion(assertion: string, audience: string): Promise<RegisteredClient | undefined> {
    try {
      const id = decodeJwt(assertion).iss ?? '';
      const client = this.#clients.get(id);
      if (client?.jwks === undefined) return undefined;
      const { payload } = await jwtVerify(assertion, createLocalJWKSet(client.jwks), {
        algorithms: CLIENT_ASSERTION_ALGORITHMS,
        audience,
        issuer: id,
        subject: id,
        clockTolerance: CLOCK_SECONDS_MAX,
        requiredClaims: ['exp', 'jti'],
      });
      const { exp = Number.POSITIVE_INFINITY, jti = '' } = payload;
      const use = JSON.stringify([id, jti]);
      const isShort = exp <= Date.now() / 1000 + ASSERTION_SECONDS_MAX + CLOCK_SECONDS_MAX;
      if (!isShort || this.#used.find(use) !== undefined) return undefined;
      this.#used.keep(use, true);
      return client;
    } catch (error) {
      if (error instanceof errors.JOSEError) return undefined;
      throw error;
    }
  }
}
