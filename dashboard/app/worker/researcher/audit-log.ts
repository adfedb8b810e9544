import { equalBytes, fromHex, toHex } from '#crypto';
import { readGrant, readPerson } from '#consensus/ledger';
import { followState, type KnownValue } from '#client/sdk';
import { isPresentPatient } from '../directory.ts';
import { currentInstitutions } from '../institutions.ts';
import { newestIds } from '../people/lists.ts';
import { callerOf, type WorkerContext } from '../rpc/context.ts';

/** One of this researcher's entries in a patient's audit list. */
export interface ResearcherAuditEntry {
  transaction: string;
  kind: string;
  patient: string;
  protocol: string;
  records: number;
  timeMs: number;
  height: number;
}

/**
 * This researcher's accesses as the patients see them, read from the newest `limit` entries of their proven
 * lists, newest first.
 */
export async function listResearcherAccesses(
  context: WorkerContext,
  { limit }: { limit: number },
): Promise<{ rows: ResearcherAuditEntry[]; older: number; height: number; signers: number; total: number }> {
  const { client, options } = callerOf(context);
  const once = { ...options, known: new Map<string, KnownValue>() };
  const sharing = (await client.studies.list(once)).studies.flatMap(({ protocol, participants }) =>
    participants.flatMap(({ patient, grants }) => grants.map((grant) => ({ protocol, patient, grant }))),
  );
  const protocolOf = new Map(sharing.map(({ grant, protocol }) => [toHex(grant), protocol]));
  // A share whose terms no longer open is in no study, but its patient still sees the accesses.
  const others = await followState(
    client,
    (get) =>
      newestIds(get, 'grants-to', client.keys.id, Infinity)
        .ids.filter((id) => !protocolOf.has(toHex(id)))
        .flatMap((id) => readGrant(get, id) ?? [])
        .filter(({ patient }) => isPresentPatient(readPerson(get, patient))),
    once,
  );
  const patients = [...new Set([...sharing, ...others].map(({ patient }) => toHex(patient)))];
  const lists = await Promise.all(
    patients.map(async (patient) => ({
      patient,
      ...(await client.audit.newest(fromHex(patient), { ...options, limit })),
    })),
  );
  const rows = lists.flatMap(({ patient, entries }) =>
    entries
      .filter(({ actor, kind }) => equalBytes(actor, client.keys.id) && kind.startsWith('access.'))
      .map((row) => ({
        transaction: toHex(row.transaction),
        kind: row.kind,
        patient,
        protocol: row.grant === null ? '' : (protocolOf.get(toHex(row.grant)) ?? ''),
        records: row.records.length,
        timeMs: row.timeMs,
        height: row.height,
      })),
  );
  const height = Math.min(...lists.map((list) => list.height), Number.MAX_SAFE_INTEGER);
  const signers = lists.length === 0 ? 0 : await client.chain.signers(height, options);
  return {
    rows: rows.toSorted((a, b) => b.height - a.height),
    older: lists.reduce((sum, { older }) => sum + older, 0),
    height: lists.length === 0 ? 0 : height,
    signers,
    total: currentInstitutions(client).length,
  };
}
