/** The patients whose duplicate check is unfinished, or found a match. */
import { toHex } from '#crypto';
import { listedName, mapConcurrently, readableProfile, type IdentityLimit } from '#client/sdk';
import { institutionNames, parseHexId } from '../directory.ts';
import { callerOf, type WorkerContext } from '../rpc/context.ts';

const SHOWN_MAX = 100;

/** The newest patients who need a check, and how many more there are. */
export async function listUntagged(context: WorkerContext, { except } = { except: [] as string[] }) {
  const { client, options } = callerOf(context);
  const listed = (await client.identities.listWaiting(options)).filter(
    ({ patient }) => !except.includes(toHex(patient)),
  );
  const rows = await mapConcurrently(listed.slice(0, SHOWN_MAX), async ({ patient, isChecked }) => {
    const person = await client.people.find(patient, options);
    const profile = person && (await readableProfile(client, person, options));
    return { id: toHex(patient), name: profile ? listedName(profile) : '', ...(isChecked && { isChecked }) };
  });
  return { rows, more: listed.length - rows.length };
}

/** `institutions` lists the institutions with a match or, for `done`, the ones that could not be checked. */
export type CheckOutcome =
  | { kind: 'done' | 'match'; institutions: string[]; isYearOnly?: true }
  | { kind: 'unreadable' }
  | { kind: 'limit'; limit: IdentityLimit };

export async function finishCheck(context: WorkerContext, input: { id: string }): Promise<CheckOutcome> {
  const { client, options } = callerOf(context);
  const result = await client.identities.finish(parseHexId(input.id), options);
  if (result === null) return { kind: 'unreadable' };
  const { matches, unchecked, limit, isYearOnly, failure } = result;
  const names = (found: readonly { institution: Uint8Array }[]): string[] =>
    institutionNames(
      client,
      found.map(({ institution }) => institution),
    );
  if (matches.length > 0) return { kind: 'match', institutions: names(matches) };
  if (limit) return { kind: 'limit', limit };
  if (failure) throw failure;
  return { kind: 'done', institutions: names(unchecked), ...(isYearOnly && { isYearOnly }) };
}
