import * as z from 'zod/mini';
import { boundedBase64Url, integer } from './fields.ts';

const token = boundedBase64Url(1, 4096);

/** A token with which a locked page, which has neither keys nor a session, asks whether anything is new. */
export const updatesTokenSchema = z.object({ token });
export const updatesRequestSchema = z.strictObject({ token, sinceMs: integer });

/** What happened for a clinician's patients since a block time. It is the node's word, and names nobody. */
export interface CareUpdates {
  /** The number of patients for whom anything but a read was committed. */
  patients: number;
  /** One of them has a new urgent notice that is still open. Urgent values of patients without alert emails raise none. */
  hasUrgent: boolean;
}

/** `updates` is null if the token does not count, and before version 5 of the rules. */
export const updatesSchema = z.object({
  updates: z.nullable(z.object({ patients: integer, hasUrgent: z.boolean() })),
});
