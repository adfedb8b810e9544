/** The steps that a key holder's search adds to the matching of tags. */
import { readKitSince, stateKeys } from '#consensus/ledger';
import type { Connection } from '../../network/connection.ts';
import type { Keyrings } from '../../keys/keyring/keyring.ts';
import type { Records } from '../store/records.ts';
import { unlogged, type CallOptions } from '../../network/transport/call-options.ts';
import type { DelegatedVersions } from '../sharing/delegated-versions.ts';
import { asksAboutContent, withUntagged } from '../marks/untagged.ts';
import { search, type Hit, type SearchInit, type SearchResult } from './search.ts';
import { searchOptionsFor, withUnindexed } from './unindexed.ts';
import { isWrittenSince } from '../../network/ledger/written-since.ts';

/** Searches by tags, and also matches the records whose tags do not describe their content. */
export async function searchAll(
  {
    connection,
    records,
    versions,
  }: { connection: Connection; records: Records; versions: DelegatedVersions },
  init: SearchInit,
  options: CallOptions,
): Promise<SearchResult> {
  const once = searchOptionsFor(init, options);
  const [marks, tagged] = await Promise.all([
    // Every search reads the marks, so that the node cannot tell a search for words from a listing.
    records.marks({ patient: init.patient, withEvidence: false }, options),
    search(connection, init, once),
  ]);
  const reader = {
    search: (query: SearchInit) => search(connection, query, once),
    open: async (hits: readonly Hit[]) => (await records.openAvailable(hits, unlogged(options))).records,
  };
  let found = await withUnindexed(connection, tagged, init, reader, options);
  if (marks.all.size > 0 && asksAboutContent(init)) found = await withUntagged(found, init, reader);
  return await versions.apply(found, init, marks.delegated, options);
}

/** Whether records were written in a generation that this person was not given. */
export async function isBehind(
  connection: Connection,
  keyrings: Keyrings,
  patient: Uint8Array,
  options: CallOptions,
): Promise<boolean> {
  const { serial, ledgerSerial } = keyrings.status(patient);
  if (serial >= ledgerSerial) return false;
  const { get } = await connection.state.read([stateKeys.kitSince(patient, serial + 1)], options);
  return await isWrittenSince(connection, patient, readKitSince(get, patient, serial + 1) ?? 0, options);
}
