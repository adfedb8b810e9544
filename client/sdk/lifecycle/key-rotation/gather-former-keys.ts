/** Finds the keys that a patient replaced at another member. Only that member's node was given them. Loaded on demand. */
import { equalBytes, type PersonKeys } from '#crypto';
import { readFormerKeys, readPerson, readRecoveredHeight } from '#consensus/ledger';
import type { Connection } from '../../network/connection.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { tolerateFailure } from '../../network/transport/tolerate-failure.ts';
import { fetchFormerKeys, FORMER_ROOTS_MAX, linkFormerKeys } from './former-roots.ts';

/**
 * Adds the former keys that `keys` lack, as far as any member has them. Returns `keys` itself if there are none. A
 * recovery leaves no former keys behind, so the search ends at the latest one.
 */
export async function gatherFormerKeys(
  { api, backend, state }: Connection,
  keys: PersonKeys,
  options: CallOptions,
): Promise<PersonKeys> {
  const { id, former = [] } = keys;
  if (former.length >= FORMER_ROOTS_MAX) return keys;
  const { newestFirst, recoveredHeight, isPatient } = await followState(
    state,
    (get) => ({
      newestFirst: readFormerKeys(get, id).toReversed(),
      recoveredHeight: readRecoveredHeight(get, id),
      isPatient: readPerson(get, id)?.role === 'patient',
    }),
    options,
  );
  if (!isPatient) return keys;
  const held = [...former];
  const find = ({ sign }: { sign: Uint8Array }): PersonKeys | undefined =>
    held.find(({ publicKeys }) => equalBytes(publicKeys.sign, sign));
  const wanted = newestFirst.filter(({ untilHeight }) => untilHeight > recoveredHeight);
  // Each node has only the keys that it knew of, so an older box may hold more than a newer one.
  for (const one of [keys.publicKeys, ...wanted]) {
    const wrapping = one === keys.publicKeys ? keys : find(one);
    if (wrapping === undefined || wanted.every(find)) continue;
    const fetching = fetchFormerKeys(api, backend, wrapping, options, true);
    held.push(...((await fetching.catch(tolerateFailure(options))) ?? []));
  }
  const all = newestFirst.flatMap((one) => find(one) ?? []);
  return all.length > former.length ? linkFormerKeys(keys, all) : keys;
}
