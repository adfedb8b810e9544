/** Field types that the schemas share. Requests use `z.strictObject` and answers `z.object`, which drops unknown keys. */
import * as z from 'zod/mini';

/**
 * Aborts validation at the first failed check. Otherwise zod collects an issue for every invalid item of a
 * long list.
 */
export const ABORT = { abort: true } as const;

/** Base64url without padding, of any length. */
export const BASE64URL = /^[A-Za-z0-9_-]*$/;

/** A safe integer. */
export const integer = z.int(ABORT);
export const hex32 = z.string().check(z.regex(/^[0-9a-f]{64}$/, ABORT));
export const cidText = z.string().check(z.regex(/^b[a-z2-7]{20,120}$/, ABORT));
export const base64Url = z.string().check(z.regex(BASE64URL, ABORT));

/** Base64url of `min` to `max` characters. The length is checked before the alphabet. */
export function boundedBase64Url(min: number, max: number): z.ZodMiniString<string> {
  return z.string().check(z.minLength(min, ABORT), z.maxLength(max, ABORT), z.regex(BASE64URL, ABORT));
}
