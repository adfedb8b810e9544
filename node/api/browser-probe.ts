/**
 * The request with which a node, or `phr doctor`, tries the public address as a browser that signs in. It is a POST
 * to the status, marked by a header. The node changes nothing, and answers with what a proxy did to the request.
 */
import * as z from 'zod/mini';

export const PROBE_HEADER = 'phr-probe';
/** The probe sends this cookie, and the node sets it again. */
export const PROBE_COOKIE = 'phr-probe=1';
/** What the probe claims in X-Forwarded-For. It is reserved for documentation (RFC 5737), so no visitor has it. */
export const PROBE_CLAIMED_ADDRESS = '192.0.2.1';

export const probeAnswerSchema = z.object({
  probe: z.object({
    /** Why no browser can sign in. */
    fault: z.optional(z.string()),
    /** Why the node cannot tell visitors apart by their addresses. */
    warning: z.optional(z.string()),
  }),
});
export type ProbeAnswer = z.infer<typeof probeAnswerSchema>;
