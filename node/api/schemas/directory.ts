import * as z from 'zod/mini';
import { base64Url, hex32, integer } from './fields.ts';
import { certifiedHeadSchema } from './ledger.ts';

/** Lists that one request asks about, and lines of an answer, of all lists together. */
export const DIRECTORY_LISTS_MAX = 64;
export const DIRECTORY_LINES_MAX = 2_048;
const SIGNERS_MAX = 255;

/** The newest lines of some lists, or those before a position; at most `lines` of each. */
export const directoryRequestSchema = z.strictObject({
  lists: z
    .array(z.strictObject({ list: hex32, before: z.optional(integer.check(z.gte(1))) }))
    .check(z.minLength(1), z.maxLength(DIRECTORY_LISTS_MAX)),
  lines: integer.check(z.gte(1), z.lte(DIRECTORY_LINES_MAX)),
});

/**
 * `ends` proves how far the lists go whose newest lines were asked for: a map with `root`, which validators signed for the
 * block of the header. Of each list the lines in order, and the hash over all before them.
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
