import * as z from 'zod/mini';
import { base64Url, boundedBase64Url, hex32 } from './fields.ts';

/**
 * An HL7 server posts a team's `list` of arrivals. The team's front desk posts a `confirmation` that matches
 * an arrival to a patient.
 */
const ARRIVAL_NOTE_KINDS = ['list', 'confirmation'] as const;
export type ArrivalNoteKind = (typeof ARRIVAL_NOTE_KINDS)[number];
export const ARRIVAL_NOTE_BYTES_MAX = { list: 132 * 1024, confirmation: 1024 } as const;
/** Maximum notes in one answer. The limit for confirmations also bounds the teams in one request. */
export const ARRIVAL_NOTES_MAX = { list: 4, confirmation: 256 } as const;

const kind = z.enum(ARRIVAL_NOTE_KINDS);
const keyNumber = z.uint32();

/**
 * A note replaces the sender's earlier note of the same kind for the same team. `box` is sealed under the
 * roster key `keyNumber`.
 */
export const arrivalNoteSchema = z.strictObject({
  kind,
  team: hex32,
  keyNumber,
  box: boundedBase64Url(1, Math.ceil((ARRIVAL_NOTE_BYTES_MAX.list * 4) / 3)),
});
export const arrivalQuerySchema = z.strictObject({
  kind,
  teams: z.array(hex32).check(z.maxLength(ARRIVAL_NOTES_MAX.confirmation)),
});
export const arrivalNotesSchema = z.object({
  notes: z
    .array(z.object({ team: hex32, writer: hex32, keyNumber, box: base64Url }))
    .check(z.maxLength(ARRIVAL_NOTES_MAX.confirmation)),
});
