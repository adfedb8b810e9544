import * as z from 'zod/mini';
import { base64Url, boundedBase64Url, hex32, integer } from './fields.ts';

/** Maximum characters in one note. */
export const ADVICE_LENGTH_MAX = 4000;
/** Maximum size of a note's box: three bytes for each character, plus padding and the box's overhead. */
export const ADVICE_BOX_BYTES_MAX = 14 * 1024;
/** Maximum notes that each party can write under one grant. */
export const ADVICE_NOTES_MAX = 32;
/** Maximum threads that are listed for a person, most recent first. */
export const ADVICE_THREADS_MAX = 512;

const adviceBox = boundedBase64Url(1, Math.ceil((ADVICE_BOX_BYTES_MAX * 4) / 3));

/**
 * One note, sealed as `box` for the recipient and as `copy` for the writer. An existing `note` id is not
 * overwritten.
 */
export const adviceRequestSchema = z.strictObject({
  grant: hex32,
  note: hex32,
  box: adviceBox,
  copy: adviceBox,
});
export const adviceReadRequestSchema = z.strictObject({ grant: hex32 });
/** A thread's notes, in order of arrival. */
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
  /** Whether the reader issued the grant. */
  readonly isIssuer: boolean;
  /** Number of notes from the other party since the reader last fetched the thread. */
  readonly unread: number;
}
