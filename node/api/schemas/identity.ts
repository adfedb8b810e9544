import * as z from 'zod/mini';
import { base64Url, hex32, integer } from './fields.ts';

/** Maximum entries in the lists of emergency searches and of patients without identity tags. */
export const IDENTITY_LIST_MAX = 1_000;

/**
 * The purpose of an identity evaluation. Each purpose has its own hourly limit, so that one kind of request
 * cannot block another.
 */
export const IDENTITY_PURPOSES = ['check', 'search', 'emergency'] as const;
export type IdentityPurpose = (typeof IDENTITY_PURPOSES)[number];

/** The points in `blinded` hide their inputs from everybody but the requesting client. */
export const identitiesRequestSchema = z.strictObject({
  applicant: hex32,
  blinded: z.array(hex32).check(z.minLength(1), z.maxLength(2)),
  /** `bulk` is a check that leaves the last of the hourly limit to the desks. */
  purpose: z.optional(z.enum([...IDENTITY_PURPOSES, 'bulk'])),
});

export const identityLimitSchema = z.object({
  name: z.enum(['searches', 'emergency-searches', 'corrections', 'application', 'institution']),
  max: integer,
  untilMs: z.nullable(integer.check(z.maximum(8.64e15))),
});
/**
 * The rate limit that refused a search or check. `searches` and `emergency-searches` are daily limits per
 * person. `corrections` is a daily limit and `institution` an hourly limit per institution. `application`
 * never resets, so its `untilMs` is null.
 */
export type IdentityLimit = z.infer<typeof identityLimitSchema>;

/** The node does not verify these answers. The client checks each proof against the published key. */
export const identitiesSchema = z.object({
  answers: z.array(
    z.object({ node: hex32, evaluated: z.array(hex32).check(z.maxLength(2)), proof: base64Url }),
  ),
  /** `limit` names the allowance that a member found used up. */
  refusals: z.array(z.object({ node: hex32, code: z.string(), limit: z.optional(identityLimitSchema) })),
});
export const identityKeySchema = z.object({ publicKey: hex32, signature: base64Url });

/** One entry for each doctor and UTC day, newest first. The list is not proven. */
export const emergencySearchesSchema = z.object({
  searches: z
    .array(z.object({ doctor: hex32, lastMs: integer, count: integer, emergencies: integer }))
    .check(z.maxLength(IDENTITY_LIST_MAX)),
});

/**
 * The institution's patients whose duplicate check is not settled, newest first. The list is not proven.
 */
export const untaggedPatientsSchema = z.object({
  patients: z.array(hex32).check(z.maxLength(IDENTITY_LIST_MAX)),
  /** Those of them who are findable, and wait for a decision about a match. */
  checked: z.optional(z.array(hex32).check(z.maxLength(IDENTITY_LIST_MAX))),
});

/** The length of that list, which ends at `IDENTITY_LIST_MAX`. */
export const untaggedCountSchema = z.object({ count: integer });
