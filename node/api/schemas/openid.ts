import * as z from 'zod/mini';
import { hex32, integer } from './fields.ts';

const CALLBACK_QUERY_LENGTH_MAX = 8192;

export const openIdStatusSchema = z.object({
  /** Null if the node has no OpenID provider. */
  provider: z.nullable(
    z.object({
      name: z.string(),
      isDown: z.boolean(),
      outageHours: integer,
      /** Present if this node requires a second factor of staff. */
      needsSecondFactor: z.optional(z.boolean()),
      /** Present if the provider is down, and the caller's network replaces the second factor of linked staff. */
      waivesSecondFactor: z.optional(z.boolean()),
    }),
  ),
  /** The user who has signed in at the provider in this browser. */
  user: z.optional(z.string()),
  /** The signed-in user's login id, if the session's account can be linked to it. */
  loginToLink: z.optional(hex32),
  /** Whether the session's account is linked. */
  isLinked: z.optional(z.boolean()),
  /** Whether the session's account, if it needs a second factor, could be linked at this node. */
  isLinkable: z.optional(z.boolean()),
  /** Present if the session's account needs a second factor at this node, or soon will. */
  secondFactor: z.optional(z.enum(['announced', 'required'])),
});
export type OpenIdStatus = z.infer<typeof openIdStatusSchema>;

export const openIdRedirectSchema = z.object({ url: z.string() });

/** `query` is the query string of the provider's redirect. */
export const openIdCallbackRequestSchema = z.strictObject({
  query: z.string().check(z.maxLength(CALLBACK_QUERY_LENGTH_MAX)),
});

/** Logins that the provider has refused, and that have not signed in since. */
export const openIdRefusalsSchema = z.object({
  refusals: z.array(z.object({ login: hex32, atMs: integer })),
});
