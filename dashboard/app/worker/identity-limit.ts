import { RULES, rulesAt, stateKeys } from '#consensus/ledger';
import { ClientError, type IdentityLimit } from '#client/sdk';
import type { Caller } from './rpc/context.ts';

/** The limit behind a failed `identities.check`, if the node named one. */
export function limitOfFailure(error: unknown): IdentityLimit | null {
  if (!(error instanceof ClientError) || error.code !== 'no-access') return null;
  const { limit, max, untilMs } = error.facts;
  return limit === undefined ? null : ({ name: limit, max, untilMs } as IdentityLimit);
}

/** Whether a search will find only her namesake. A check gives her no tags then, and aliases need rules version 8. */
export async function isHiddenByNamesake(
  { client, options }: Caller,
  identifiers: readonly Uint8Array[],
): Promise<boolean> {
  if (identifiers.length > 0) return false;
  const { get, height } = await client.read([stateKeys.rules()], options);
  return rulesAt(get, height + 1) < RULES.deskDetails;
}
