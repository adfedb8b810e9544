/** Prepares a treating share, and keeps other people's notes out of it. Loaded on demand. */
import { equalBytes } from '#crypto';
import { readCare, readPerson, readTreating, RULES, rulesAt, stateKeys } from '#consensus/ledger';
import { errorFor } from '#node/api';
import type { ChartContext } from '../../reading/entries/context.ts';
import type { ReadingClient } from '../../reading/reading-client.ts';
import { originalOf } from '../../records/store/refiled.ts';
import { mayBeOneShare } from '../../records/sharing/given-shares.ts';
import type { CheckedInit } from '../../records/sharing/grant-issuer.ts';
import { monthsUntil, TREATMENT } from '../../records/sharing/running-grants.ts';
import { unlogged, type CallOptions } from '../../network/transport/call-options.ts';
import { NOTES_CATEGORY, TREATING_CATEGORIES } from '../../records/sharing/treating-scope.ts';
import type { ShareInit } from '../../records/sharing/share-init.ts';

/**
 * Checks a treating share before anything is granted.
 * @throws ClientError `input-invalid` (`treating-needs-vote`, `treating-scope`), `no-access` (`record-closed`)
 */
export async function checkTreating(
  { client }: ChartContext,
  init: ShareInit & { readonly patient: Uint8Array },
  options: CallOptions,
): Promise<void> {
  const { patient, delegate, categories } = init;
  const keys = [stateKeys.rules(), stateKeys.person(delegate), stateKeys.care(patient)];
  const { get, height } = await client.read(keys, options);
  if (rulesAt(get, height + 1) < RULES.treatingShares) throw errorFor('treating-needs-vote');
  if (readCare(get, patient).closure !== null) throw errorFor('record-closed');
  const isWhole = init.months === undefined && init.includeNew === true && init.purpose === TREATMENT;
  const hasLists = TREATING_CATEGORIES.every((name) => categories.includes(name));
  if (
    !isWhole ||
    !hasLists ||
    categories.includes(NOTES_CATEGORY) ||
    readPerson(get, delegate)?.role !== 'doctor'
  )
    throw errorFor('treating-scope');
}

/** Returns what a treating share needs for its delegate's notes. Call it after the repair, which may refile notes. */
export async function planNotes(
  { records, now }: ChartContext,
  { delegate, categories, expiresAtMs }: ShareInit,
  options: CallOptions,
): Promise<Required<Pick<CheckedInit, 'further' | 'withheld'>>> {
  if (categories.includes('document')) return { further: [], withheld: [] };
  const notes = { categories: [NOTES_CATEGORY], months: monthsUntil(now(), expiresAtMs) };
  const { hits } = await records.find({ ...notes, isByPeople: true, withRefiled: true }, unlogged(options));
  const withheld = hits.flatMap((hit) =>
    equalBytes(originalOf(hit).writer, delegate) ? [] : [hit.recordId],
  );
  return { further: [notes], withheld };
}

/** The grants of other people's treating shares, from which the caller's emergency notes and letters are withheld. */
export async function grantsOfColleagues(
  client: ReadingClient,
  patient: Uint8Array,
  options: CallOptions,
): Promise<Uint8Array[]> {
  const { get, header } = await client.read([stateKeys.treating(patient)], options);
  const shares = readTreating(get, patient, header?.time ?? 0).filter(
    ({ delegate }) => !equalBytes(delegate, client.keys.id),
  );
  if (shares.length === 0) return [];
  const grants = await client.sharing.currentGrantsOf(patient, options);
  const heads = grants.filter(({ id }) => shares.some(({ grant }) => equalBytes(grant, id)));
  return grants.filter((one) => heads.some((head) => mayBeOneShare(one, head))).map(({ id }) => id);
}
