import { ClientError, type IdentityLimit } from '#client/sdk';

/** The limit behind a failed `identities.check`, if the node named one. */
export function limitOfFailure(error: unknown): IdentityLimit | null {
  if (!(error instanceof ClientError) || error.code !== 'no-access') return null;
  const { limit, max, untilMs } = error.facts;
  return limit === undefined ? null : ({ name: limit, max, untilMs } as IdentityLimit);
}
