/** Finishes the duplicate checks that failed at the desk, so that a search by name finds those patients. */
import { equalBytes, toHex } from '#crypto';
import { beganAsPilot, IDENTIFIERS_MAX, readIdentifiers, stateKeys } from '#consensus/ledger';
import { ClientError, listedName, mapConcurrently, readableProfile, type IdentityLimit } from '#client/sdk';
import { institutionNames, parseHexId } from '../directory.ts';
import { limitOfFailure } from '../identity-limit.ts';
import { callerOf, type WorkerContext } from '../rpc/context.ts';

const SHOWN_MAX = 100;

/** The newest patients who need a check, and how many more there are. */
export async function listUntagged(context: WorkerContext, { except } = { except: [] as string[] }) {
  const { client, options } = callerOf(context);
  const ids = (await client.identities.untagged(options)).filter((id) => !except.includes(toHex(id)));
  const rows = await mapConcurrently(ids.slice(0, SHOWN_MAX), async (id) => {
    const profile = await profileOf(context, id);
    return { id: toHex(id), name: profile === null ? '' : listedName(profile) };
  });
  return { rows, more: ids.length - rows.length };
}

/** `institutions` lists the institutions with a match or, for `done`, the ones that could not be checked. */
export type CheckOutcome =
  | { kind: 'done' | 'match'; institutions: string[]; isYearOnly?: true }
  | { kind: 'unreadable' }
  | { kind: 'limit'; limit: IdentityLimit };

/**
 * Saves the patient's tags, unless somebody with the same name and date of birth exists. That case needs a
 * manual decision.
 */
export async function finishCheck(context: WorkerContext, input: { id: string }): Promise<CheckOutcome> {
  const { client, options } = callerOf(context);
  const id = parseHexId(input.id);
  const profile = await profileOf(context, id);
  if (profile === null || profile.birthDate === '') return { kind: 'unreadable' };
  const names = (found: readonly { institution: Uint8Array }[]): string[] =>
    institutionNames(
      client,
      found.map(({ institution }) => institution),
    );
  const identity = { familyName: profile.family, givenNames: profile.given, birthDate: profile.birthDate };
  try {
    await client.identities.ensureKey(options);
    const { matches, unchecked, identifiers, limit, isYearOnly } = await client.identities.check(
      id,
      identity,
      options,
    );
    if (matches.length > 0) return { kind: 'match', institutions: names(matches) };
    if (limit !== undefined) return { kind: 'limit', limit };
    await client.people.correct(id, profile, {
      ...options,
      identifiers: await withPilotTags(context, id, identifiers),
    });
    return { kind: 'done', institutions: names(unchecked), ...(isYearOnly && { isYearOnly }) };
  } catch (error) {
    if (error instanceof ClientError && error.code === 'input-invalid') return { kind: 'unreadable' };
    const limit = limitOfFailure(error);
    if (limit === null) throw error;
    return { kind: 'limit', limit };
  }
}

/** Keeps a pilot's tags, because one may stand for a lifelong identifier that the profile does not hold. */
async function withPilotTags(
  context: WorkerContext,
  id: Uint8Array,
  tags: Uint8Array[],
): Promise<Uint8Array[]> {
  const { client, options } = callerOf(context);
  if (!beganAsPilot(client.genesis)) return tags;
  const { get } = await client.read([stateKeys.identifiersOf(id)], options);
  const earlier = readIdentifiers(get, id);
  const added = tags.filter((tag) => !earlier.some((one) => equalBytes(one, tag)));
  return [...earlier, ...added].slice(0, IDENTIFIERS_MAX);
}

async function profileOf(context: WorkerContext, id: Uint8Array) {
  const { client, options } = callerOf(context);
  const person = await client.people.find(id, options);
  return person === undefined ? null : await readableProfile(client, person, options);
}
