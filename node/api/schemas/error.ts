import * as z from 'zod/mini';

const fact = z.union([z.string(), z.number(), z.boolean(), z.null()]);

/** A later release may send a fact of another type. Such a fact is dropped, like an unknown field. */
const facts = z.pipe(
  z.transform((value: unknown) =>
    typeof value === 'object' && value !== null && !Array.isArray(value)
      ? Object.fromEntries(Object.entries(value).filter(([, each]) => z.validate(fact, each)))
      : value,
  ),
  z.record(z.string(), fact),
);

export const errorSchema = z.object({
  error: z.object({
    code: z.string(),
    message: z.string(),
    /** Tells the user what the error did not affect. */
    safe: z.string(),
    /** The suggested next step for the user. */
    action: z.string(),
    facts: z.optional(facts),
  }),
});
export type ApiErrorBody = z.infer<typeof errorSchema>['error'];
