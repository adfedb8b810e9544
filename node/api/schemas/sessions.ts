import { bool, int, list, object, optional, text, type ShapeOf } from '../wire-shape.ts';
import { base64Url, hex32 } from './fields.ts';

export const challengeRequestSchema = object({ person: hex32 });
export const challengeSchema = object({ challenge: base64Url, expiresAtMs: int() });
/** `signature` = signTagged(DOMAIN.session, chainId | node id | person id | challenge). */
export const sessionRequestSchema = object({
  person: hex32,
  challenge: base64Url,
  signature: base64Url,
  /** A suspended account gets a session only by asking for it, so that a running program stops at a suspension. */
  toObject: optional(bool()),
});
export const sessionSchema = object({ token: base64Url, expiresAtMs: int() });
/** Whose session it is, and 32 bytes under which a browser may keep that account for its next page. */
export const wrappingKeySchema = object({ person: hex32, key: base64Url });

export const sessionsSchema = object({
  sessions: list(
    object({
      /** Names the session to its owner; opens nothing. */
      id: text({ pattern: /^[0-9a-f]{32}$/ }),
      openedAtMs: int(),
      usedAtMs: int(),
      /** The one that asks. */
      current: bool(),
      /** Words of a fixed list, out of what the browser said of itself. */
      browser: text(),
      system: text(),
    }),
  ),
});
export type SessionInfo = ShapeOf<typeof sessionsSchema>['sessions'][number];
