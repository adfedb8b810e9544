import * as z from 'zod/mini';
import { base64Url, hex32, integer } from './fields.ts';
import { certifiedHeadSchema } from './ledger.ts';

/** Maximum lists in one request, and maximum entries in one answer over all its lists. */
export const DIRECTORY_LISTS_MAX = 64;
export const DIRECTORY_LINES_MAX = 2_048;
const SIGNERS_MAX = 255;

/** Requests up to `lines` entries of each list: the newest, or those before a position. */
export const directoryRequestSchema = z.strictObject({
  lists: z
    .array(z.strictObject({ list: hex32, before: z.optional(integer.check(z.gte(1))) }))
    .check(z.minLength(1), z.maxLength(DIRECTORY_LISTS_MAX)),
  lines: integer.check(z.gte(1), z.lte(DIRECTORY_LINES_MAX)),
});

/**
 * `ends` proves the heads of the lists whose newest entries were requested, against a `root` that validators
 * signed for the header's block. `lists` has each list's entries in order, and the hash of all earlier
 * entries.
 */
export const directorySchema = z.object({
  ends: z.optional(
    z.object({
      ...certifiedHeadSchema.shape,
      root: hex32,
      signatures: z.array(z.object({ node: hex32, signature: base64Url })).check(z.maxLength(SIGNERS_MAX)),
      proof: base64Url,
    }),
  ),
  lists: z
    .array(z.object({ before: hex32, lines: z.array(base64Url).check(z.maxLength(DIRECTORY_LINES_MAX)) }))
    .check(z.maxLength(DIRECTORY_LISTS_MAX)),
});

export const duplicatesRequestSchema = z.strictObject({ patient: hex32 });
/** The state proves that each of them is a duplicate, but not that the list is complete. */
export const duplicatesSchema = z.object({
  duplicates: z.array(hex32).check(z.maxLength(DIRECTORY_LINES_MAX)),
});
