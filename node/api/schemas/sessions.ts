import * as z from 'zod/mini';
import { ABORT, base64Url, hex32, integer } from './fields.ts';

export const challengeRequestSchema = z.strictObject({ person: hex32 });
export const challengeSchema = z.object({ challenge: base64Url, expiresAtMs: integer });
/** `signature` = signTagged(DOMAIN.session, chainId | node id | person id | challenge). */
export const sessionRequestSchema = z.strictObject({
  person: hex32,
  challenge: base64Url,
  signature: base64Url,
  /**
   * A suspended account gets a session only if the request sets this flag. An ordinary sign-in omits it, so a
   * running program stops when its account is suspended.
   */
  toObject: z.optional(z.boolean()),
  /** Adds the administrator's sealed reason to the refusal of a declined or suspended account. */
  withReason: z.optional(z.boolean()),
});
export const sessionSchema = z.object({ token: base64Url, expiresAtMs: integer });
/**
 * The session's owner, and a 32-byte key with which a browser may store the unlocked account across page
 * loads.
 */
export const wrappingKeySchema = z.object({ person: hex32, key: base64Url });

export const sessionsSchema = z.object({
  sessions: z.array(
    z.object({
      /** Identifies the session to its owner. It is not a credential. */
      id: z.string().check(z.regex(/^[0-9a-f]{32}$/, ABORT)),
      openedAtMs: integer,
      usedAtMs: integer,
      /** Whether this is the session that made the request. */
      current: z.boolean(),
      /** Names from a fixed list, derived from the User-Agent header. */
      browser: z.string(),
      system: z.string(),
    }),
  ),
});
export type SessionInfo = z.infer<typeof sessionsSchema>['sessions'][number];
