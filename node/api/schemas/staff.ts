import * as z from 'zod/mini';
import { boundedBase64Url, hex32, integer } from './fields.ts';
import { standInSchema } from './status.ts';

/** The context of the box in a request for the staff report. */
export const STAFF_REPORT_CONTEXT = 'staff-report';
export const STAFF_REPORT_ACCOUNTS_MAX = 200;

/** `request` is the present time in Unix milliseconds, as decimal digits, which the node's key has sealed to itself. */
export const staffReportRequestSchema = z.strictObject({ request: boundedBase64Url(1, 4096) });

/** What a required second factor means at this node. It names the weakest accounts, so it is not in the public status. */
export const staffReportSchema = z.object({
  /** The setting that the node runs with. */
  secondFactor: z.enum(['off', 'announced', 'required']),
  /** The number of staff accounts with a passphrase at this node, but neither a passkey nor a linked login. */
  passphraseOnly: integer,
  /** The first 200 of those accounts. */
  accounts: z.array(z.object({ id: hex32, role: z.string() })),
  /** The number of linked accounts without a passkey, which need the recovery code while the provider is down. */
  linkedOnly: integer,
  /** The active doctors who get no email about urgent values, and the first 200 of them. Absent without a mail server. */
  unmailed: z.optional(z.object({ count: integer, accounts: z.array(hex32) })),
  /** Whether each other member applies this institution's policy, runs a release that ignores it, or did not answer. */
  members: z.array(z.object({ name: z.string(), answer: z.enum(['applies', 'silent']) })),
  /**
   * As in the status. `unrenewed` people must first sign in here once with their passphrase. `trustsNetworks` means that
   * the stand-in has `staff.standInNetworks` in its `api.trustedNetworks`.
   */
  standIn: z.optional(z.object({ ...standInSchema.shape, unrenewed: integer, trustsNetworks: z.boolean() })),
});
export type StaffReport = z.infer<typeof staffReportSchema>;
