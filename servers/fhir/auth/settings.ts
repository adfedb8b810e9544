/** The `--openid` file, and the fields that it shares with the `--clients` file. */
import { z } from 'zod';
import { isSecureUrl } from '#node/api/openid.ts';
import { parseScope } from './scopes.ts';

export const secureUrlSchema = z
  .string()
  .refine(isSecureUrl, 'must be an https address, or http on this machine');
export const purposeSchema = z.string().regex(/^[A-Z]{2,16}$/, 'must be a PurposeOfUse code, such as TREAT');
export const teamsSchema = z.union(
  [
    z.literal('all'),
    z
      .array(z.string().regex(/^[0-9a-f]{64}$/, 'must be the id of a team'))
      .min(1)
      .max(1000),
  ],
  'must be "all" or a list of team ids',
);

const ruleSchema = z
  .strictObject({
    group: z.string().min(1).optional(),
    subject: z.string().min(1).optional(),
    teams: teamsSchema,
    scope: z
      .string()
      .refine(
        (text) => text.split(' ').every((one) => parseScope(one)?.level === 'user'),
        'takes user/ scopes, such as user/*.rs',
      )
      .default('user/*.rs'),
    pages: z.array(z.string()).default([]),
    purpose: purposeSchema.optional(),
  })
  .refine(
    ({ group, subject }) => (group === undefined) !== (subject === undefined),
    'needs either group or subject',
  );

const openIdSchema = z.strictObject({
  issuer: secureUrlSchema,
  client_id: z.string().min(1),
  client_secret_file: z.string().min(1),
  token_endpoint_auth_method: z.enum(['client_secret_basic', 'client_secret_post']).optional(),
  scope: z
    .string()
    .refine((text) => text.split(' ').includes('openid'), 'must include openid')
    .optional(),
  prompt: z.enum(['login', 'consent', 'select_account']).optional(),
  consent: z.boolean().optional(),
  groups_claim: z.string().min(1).default('groups'),
  recheck_seconds: z.int().min(1).max(240).default(60),
  access: z.array(ruleSchema).min(1).max(1000),
});

export type AccessRule = z.infer<typeof ruleSchema>;
export type OpenIdSettings = z.infer<typeof openIdSchema>;

export const parseOpenIdSettings = (value: unknown): OpenIdSettings => parseSettings(openIdSchema, value);

/** @throws SyntaxError that names the member at fault */
export function parseSettings<T>(schema: z.ZodType<T>, value: unknown): T {
  const parsed = schema.safeParse(value);
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  throw new SyntaxError([issue?.path.join('.'), issue?.message].filter(Boolean).join(': '));
}
