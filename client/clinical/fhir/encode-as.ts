import type * as z from 'zod/mini';
import { RecordsError } from '../records-error.ts';

/**
 * Encodes a resource that we author as compact JSON. Unlike `encodeResource`, it loads no other type's schema.
 * @throws RecordsError `profile-violated`. The facts only count the violations, because zod's messages would quote values.
 */
export function encodeAs<Schema extends z.ZodMiniType>(
  schema: Schema,
  resource: z.infer<Schema>,
): Uint8Array {
  const checked = schema.safeParse(resource);
  if (!checked.success) throw new RecordsError('profile-violated', { faults: checked.error.issues.length });
  return new TextEncoder().encode(JSON.stringify(checked.data));
}
