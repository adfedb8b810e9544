import * as z from 'zod/mini';
import { base64Url, boundedBase64Url, hex32, integer } from './fields.ts';

/** Characters of one note. */
export const ADVICE_LENGTH_MAX = 4000;
/** Of its box: three bytes a character, padded, and what a box adds. */
export const ADVICE_BOX_BYTES_MAX = 14 * 1024;
/** Notes of one of the two under one grant. */
export const ADVICE_NOTES_MAX = 32;
/** Grants with notes that a person is told of, those with the newest first. */
export const ADVICE_THREADS_MAX = 512;

const adviceBox = boundedBase64Url(1, Math.ceil((ADVICE_BOX_BYTES_MAX * 4) / 3));

/** One note twice: `box` for the other, `copy` for who wrote it. A `note` that is there already stays as it is. */
export const adviceRequestSchema = z.strictObject({
  grant: hex32,
  note: hex32,
  box: adviceBox,
  copy: adviceBox,
});
export const adviceReadRequestSchema = z.strictObject({ grant: hex32 });
/** In the order in which they came. */
export const adviceNotesSchema = z.object({
  notes: z
    .array(z.object({ note: hex32, isOwn: z.boolean(), box: base64Url }))
    .check(z.maxLength(2 * ADVICE_NOTES_MAX)),
});
export const adviceThreadsSchema = z.object({
  threads: z
    .array(z.object({ grant: hex32, patient: hex32, isIssuer: z.boolean(), unread: integer }))
    .check(z.maxLength(ADVICE_THREADS_MAX)),
});

/** A conversation between the issuer and the delegate of a grant, as the node reports it. */
export interface ConsultThread {
  readonly grant: Uint8Array;
  readonly patient: Uint8Array;
  /** The reader gave the grant. */
  readonly isIssuer: boolean;
  /** Notes of the other since the reader last fetched them. */
  readonly unread: number;
}
