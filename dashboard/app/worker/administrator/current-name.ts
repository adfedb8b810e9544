import { listedName, readableProfile, tolerateFailure, type CallOptions, type PhrClient } from '#client/sdk';
import type { Person } from '#consensus/ledger';

/** A person's name in a list. A patient's follows her chart, with her other surnames, as in `LIND, Maria (Holm)`. */
export async function currentListedName(
  client: PhrClient,
  person: Person,
  options: CallOptions,
): Promise<string | undefined> {
  const [profile, status] = await Promise.all([
    readableProfile(client, person, options),
    person.role === 'patient'
      ? client.details.status(person.id, options).catch(tolerateFailure(options))
      : undefined,
  ]);
  if (profile === null) return undefined;
  const { family = profile.family, former = '' } = status?.current ?? {};
  const others = [...new Set([profile.family, ...former.split(', ')])].filter(
    (one) => one !== '' && one !== family,
  );
  return listedName({ ...profile, family }) + (others.length > 0 ? ` (${others.join(', ')})` : '');
}
