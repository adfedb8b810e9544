import * as z from 'zod/mini';
import { boundedBase64Url, integer } from './fields.ts';

const token = boundedBase64Url(1, 4096);

/** A token that lets a locked page, which has neither keys nor a session, poll for updates. */
export const updatesTokenSchema = z.object({ token });
export const updatesRequestSchema = z.strictObject({ token, sinceMs: integer });

/**
 * Activity for a clinician's patients since a given block time. It carries no proof and identifies no
 * patient.
 */
export interface CareUpdates {
  /** Number of patients with a committed transaction other than a read. */
  patients: number;
  /**
   * Whether any of these patients has a new, unacknowledged urgent notice. Patients without alert emails
   * never get such a notice.
   */
  hasUrgent: boolean;
}

/** `updates` is null if the token is invalid, and under rules older than version 5. */
export const updatesSchema = z.object({
  updates: z.nullable(z.object({ patients: integer, hasUrgent: z.boolean() })),
});
