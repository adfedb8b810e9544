import { createHash, timingSafeEqual } from 'node:crypto';
import {
  createLocalJWKSet,
  createRemoteJWKSet,
  customFetch,
  decodeJwt,
  decodeProtectedHeader,
  jwtVerify,
  type JWTVerifyGetKey,
} from 'jose';
import { z } from 'zod';
import { parseScope } from './scopes.ts';
import { parseSettings, purposeSchema, secureUrlSchema, teamsSchema } from './settings.ts';
import { TokenStore } from './token-store.ts';

/** https://hl7.org/fhir/smart-app-launch/client-confidential-asymmetric.html */
export const CLIENT_ASSERTION_ALGORITHMS = ['RS384', 'ES384'];
const ASSERTION_SECONDS_MAX = 5 * 60;
const CLOCK_SECONDS_MAX = 30;
/** How long a key that a client has removed from its `jwks_uri` is still accepted. */
const KEY_SET_CACHE_MS = 60_000;
const KEY_SET_BYTES_MAX = 64 * 1024;

/** Minimum length of a secret, so that it cannot be guessed. */
export const SECRET_LENGTH_MIN = 32;

/**
 * Private keys are rejected, because anybody who can read the clients file could use them to impersonate the
 * client.
 */
const keySchema = z
  .looseObject({ kty: z.enum(['RSA', 'EC']), kid: z.string().min(1) })
  .refine((key) => !('d' in key), 'is a private key');

/** Member names follow RFC 7591 where it defines one. */
const clientSchema = z
  .strictObject({
    client_id: z.string().regex(/^[\x21-\x7e]{1,255}$/),
    client_name: z.string().min(1).max(128).optional(),
    /** The widest scope that the client can be granted. */
    scope: z.string().min(1).max(4096),
    jwks: z.object({ keys: z.array(keySchema).min(1).max(16) }).optional(),
    jwks_uri: secureUrlSchema.optional(),
    /**
     * The hash of the client secret, for a client that has no signing key. The file never holds the secret
     * itself.
     */
    client_secret_sha256: z
      .string()
      .regex(/^[0-9a-f]{64}$/)
      .optional(),
    redirect_uris: z.array(z.url()).max(16).optional(),
    /** The page that opens the app in an EHR launch. */
    launch_uri: secureUrlSchema.optional(),
    permissions: z.array(z.enum(['launch', 'introspect'])).optional(),
    teams: teamsSchema.optional(),
    purpose: purposeSchema.optional(),
  })
  .refine((client) => !(client.jwks && client.jwks_uri), 'takes jwks or jwks_uri, not both');
const clientsSchema = z.array(clientSchema).max(1000);

export type RegisteredClient = z.infer<typeof clientSchema>;

/** @throws SyntaxError that names the member at fault */
export function parseRegisteredClients(value: unknown): readonly RegisteredClient[] {
  return parseSettings(clientsSchema, value);
}

/** Describes the parts of a valid clients file that have no effect. */
export const clientWarnings = (clients: readonly RegisteredClient[]): string[] =>
  clients.flatMap(({ client_id: id, scope }, i) =>
    clients.findLastIndex((other) => other.client_id === id) > i
      ? `${id} is listed again, and only its last entry counts`
      : scope
          .split(' ')
          .filter((one) => /^(?:patient|user|system)\//.test(one) && parseScope(one) === undefined)
          .map((one) => `${id} has the unknown scope ${one}`),
  );

/** The clients that the hospital has registered, and the authentication of those that have a key. */
export class RegisteredClients {
  readonly #clients: ReadonlyMap<string, RegisteredClient>;
  readonly #keys = new Map<string, JWTVerifyGetKey>();
  /** Assertions that have already been used, kept to reject replays. */
  readonly #used = new TokenStore<true>((ASSERTION_SECONDS_MAX + 2 * CLOCK_SECONDS_MAX) * 1000);

  constructor(clients: readonly RegisteredClient[]) {
    this.#clients = new Map(clients.map((client) => [client.client_id, client]));
    for (const { client_id: id, jwks, jwks_uri: address } of this.#clients.values()) {
      if (jwks !== undefined) this.#keys.set(id, createLocalJWKSet(jwks));
      if (address !== undefined) this.#keys.set(id, remoteKeySet(address));
    }
  }

  get all(): RegisteredClient[] {
    return [...this.#clients.values()];
  }

  find(id: string): RegisteredClient | undefined {
    return this.#clients.get(id);
  }

  /** Whether this client must authenticate, with a key or a secret. */
  static isConfidential(client: RegisteredClient): boolean {
    return (client.jwks ?? client.jwks_uri ?? client.client_secret_sha256) !== undefined;
  }

  static knowsSecret({ client_secret_sha256: wanted }: RegisteredClient, secret: string): boolean {
    const given = createHash('sha256').update(secret).digest();
    return (
      wanted !== undefined &&
      secret.length >= SECRET_LENGTH_MIN &&
      timingSafeEqual(given, Buffer.from(wanted, 'hex'))
    );
  }

  /**
   * The client that signed this `private_key_jwt` (RFC 7523); undefined if it is unregistered or the
   * assertion is invalid.
   */
  async verifyAssertion(assertion: string, audience: string[]): Promise<RegisteredClient | undefined> {
    try {
      const id = decodeJwt(assertion).iss ?? '';
      const client = this.#clients.get(id);
      const keys = this.#keys.get(id);
      // Keys come from the registration only. A `jku` header is compared with it and never fetched.
      const { jku } = decodeProtectedHeader(assertion);
      if (keys === undefined || (jku !== undefined && jku !== client?.jwks_uri)) return undefined;
      const { payload } = await jwtVerify(assertion, keys, {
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
    } catch {
      // Catch every error, because a malformed header, an unusable key or an unreachable key set does not
      // always throw a JOSE error.
      return undefined;
    }
  }
}

/**
 * Adds a size limit to the key set fetch. `jose` itself follows no redirects and times out after five
 * seconds.
 */
const remoteKeySet = (address: string): JWTVerifyGetKey =>
  createRemoteJWKSet(new URL(address), {
    cacheMaxAge: KEY_SET_CACHE_MS,
    [customFetch]: async (url, options) => {
      const { body, status } = await fetch(url, options);
      let length = 0;
      const bounded = new TransformStream<Uint8Array, Uint8Array>({
        transform(chunk, controller) {
          length += chunk.length;
          if (length > KEY_SET_BYTES_MAX) throw new RangeError('the key set is too long');
          controller.enqueue(chunk);
        },
      });
      return new Response(body?.pipeThrough(bounded), { status });
    },
  });
