import * as z from 'zod/mini';
import { SEARCH_TAG_BYTES } from '#crypto';
import { BLOCK_TRANSACTIONS_MAX } from '#consensus';
import { ABORT, base64Url, hex32, integer } from './fields.ts';

/**
 * Maximum lanes in one request, and anchors and bytes in one answer. The first anchor is included whatever
 * its size.
 */
export const LOG_STRETCHES_MAX = 64;
export const LOG_ANCHORS_MAX = 16_384;
export const LOG_BYTES_MAX = 4 * 1024 * 1024;
export const LOG_ANSWER_BYTES_MAX = 2 * LOG_BYTES_MAX;
/**
 * Ranges of a patient's lanes, excluding `to`. The answer is a DAG-CBOR list of anchors with their places in certified
 * blocks (see committed-transaction.ts), newest first within each range.
 */
export const logRequestSchema = z.strictObject({
  patient: hex32,
  lanes: z
    .array(z.strictObject({ writer: hex32, from: integer.check(z.gte(0)), to: integer.check(z.gte(1)) }))
    .check(z.minLength(1), z.maxLength(LOG_STRETCHES_MAX)),
});
export type LogQuery = z.infer<typeof logRequestSchema>;

export const LOG_BATCH_MAX = 32;
/** The answer lists the anchors for each query, or null for a query that must be sent to `/log` by itself. */
export const logBatchRequestSchema = z.strictObject({
  queries: z.array(logRequestSchema).check(z.minLength(1), z.maxLength(LOG_BATCH_MAX)),
});

/** A query is padded to one of these numbers of tags, so that the node learns only its rough size. */
export const TAG_QUERY_SIZES = [512, 1024, 2048, 4096] as const;
const textLengthOf = (tags: number): number => Math.ceil((tags * SEARCH_TAG_BYTES * 4) / 3);

/** `tags` is the concatenation of the tags, in sorted order. */
export const tagsRequestSchema = z.strictObject({
  patient: hex32,
  tags: z.string().check(
    z.maxLength(textLengthOf(TAG_QUERY_SIZES[3]), ABORT),
    z.regex(/^[\w-]+$/, ABORT),
    z.refine(({ length }) => TAG_QUERY_SIZES.some((tags) => length === textLengthOf(tags))),
  ),
});
/**
 * One bit for each tag, least significant first, set if one of the patient's records has that tag. The result
 * carries no proof.
 */
export const tagsFoundSchema = z.object({ found: base64Url });

/** The reserved writer id of the lane that lists a patient's erasures. */
export const ERASURE_LANE = new Uint8Array(32);

/** An erasure's position in `ERASURE_LANE`, in chain order. */
export const erasurePosition = (height: number, index: number): number =>
  height * BLOCK_TRANSACTIONS_MAX + index;

/** A range of one writer's sequences, excluding `to`. */
export interface LaneRange {
  readonly writer: Uint8Array;
  readonly from: number;
  readonly to: number;
}
