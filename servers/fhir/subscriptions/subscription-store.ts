import { z } from 'zod';
import { AccessScopes, UNKNOWN_PRINCIPAL, type Principal } from '../auth/access.ts';
import { requestedEndMs } from './subscription-parser.ts';

/**
 * Persistent storage for subscriptions. They contain no record content, but may contain a receiver's
 * password.
 */
export interface SubscriptionStore {
  read(): unknown;
  write(value: unknown): void;
}

const keptSchema = z.object({
  id: z.string(),
  resource: z.looseObject({ resourceType: z.literal('Subscription') }),
  /** The server's address, without a token. */
  base: z.string(),
  /** The subscriber and its access. */
  principal: z.object({
    kind: z.enum(['owner', 'system', 'app']),
    id: z.string(),
    endMs: z.number().optional(),
  }),
  scopes: z.string(),
  patient: z.string().optional(),
  sinceMs: z.number(),
  endMs: z.number(),
  /** The block time up to which changes were delivered, keyed by patient. */
  told: z.record(z.string(), z.number()),
  /** The erasures that were delivered. */
  toldErased: z.array(z.string()).default([]),
  /** The block time up to which every patient's changes were delivered. */
  checkedMs: z.number().optional(),
  /** For each patient whose record could be read only in part, the value of `told` before that. */
  partial: z.record(z.string(), z.number()).optional(),
  /** The stays that had changed by the block time `atMs`, and whose changes may not be delivered yet. */
  owed: z
    .object({
      atMs: z.number(),
      carers: z.array(z.string()),
      stays: z.array(z.object({ patient: z.string(), carer: z.string(), sinceMs: z.number() })),
    })
    .optional(),
  /** The period and the number of stays whose changes may never be delivered, until the subscriber acknowledges it. */
  gap: z.object({ fromMs: z.number(), toMs: z.number(), count: z.number() }).optional(),
  count: z.number(),
  /** Whether notifications are being accepted. */
  status: z.enum(['requested', 'active', 'error']),
});
export type StoredSubscription = z.infer<typeof keptSchema>;

const storedSchema = z.array(keptSchema.partial({ principal: true, endMs: true }));

/**
 * Reads the stored subscriptions. Those from release 0.2.0 have no principal and no end time, and can have a
 * token in their base URL. If they have full access, they are assigned to `owner`; the others are left
 * without an owner.
 */
export function readSubscriptions(
  store: SubscriptionStore,
  owner: Principal,
  endMsMax: number,
): StoredSubscription[] {
  const stored = storedSchema.parse(store.read() ?? []);
  const all = stored.map(({ principal, ...rest }) => {
    const kept = { ...rest, endMs: rest.endMs ?? Math.min(requestedEndMs(rest.resource), endMsMax) };
    if (principal !== undefined) return { ...kept, principal };
    const base = kept.base.replace(/(?<!\/)\/[^/]{32,256}\/fhir$/, '/fhir');
    return {
      ...kept,
      base,
      principal: kept.scopes === AccessScopes.whole.scopes ? owner : UNKNOWN_PRINCIPAL,
    };
  });
  if (stored.some(({ principal }) => principal === undefined)) store.write(all);
  return all;
}
