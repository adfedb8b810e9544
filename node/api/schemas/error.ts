import * as z from 'zod/mini';

const fact = z.union([z.string(), z.number(), z.boolean(), z.null()]);

/** A later release may send a fact of another type. It is dropped, like an unknown field. */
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
    /** What is still safe despite the error. */
    safe: z.string(),
    /** What the person can do. */
    action: z.string(),
    facts: z.optional(facts),
  }),
});
export type ApiErrorBody = z.infer<typeof errorSchema>['error'];
