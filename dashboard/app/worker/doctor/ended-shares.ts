/** The shares to a doctor that have expired or were stopped. Opening one costs about 70 kB, so they are read on request. */
import { toHex } from '#crypto';
import type { Grant } from '#consensus/ledger';
import { findErasedPatients, mapPerTerm, shareKeyOf, sharesAmong, withView } from '#client/sdk';
import { listConsultThreads } from '../messaging/consult.ts';
import { callerOf, type WorkerContext } from '../rpc/context.ts';
import { shareRow, type SharedGrant } from './shared-with-me.ts';

export interface EndedShares {
  /** Newest first. */
  rows: SharedGrant[];
  hasOlder: boolean;
}

/** The rows of this sign-in, by their grants' ids. They name patients, so they are never stored. */
const knownRows = mapPerTerm<SharedGrant[]>();

/** About the newest `limit` ended shares, and all that have an unread note. */
export async function listEndedShares(
  given: WorkerContext,
  { limit }: { limit: number },
): Promise<EndedShares> {
  if (given.signedIn().person.role !== 'doctor') return { rows: [], hasOlder: false };
  const context = { ...given, action: withView(given.action ?? {}) };
  const { client, options } = callerOf(context);
  const { entries, older } = await client.sharing.endedReceived(limit, options);
  const unread = older === 0 ? [] : await grantsWithUnreadNotes(context);
  const grants = [
    ...new Map([...unread, ...entries.toReversed()].map((one) => [toHex(one.id), one])).values(),
  ];
  const patients = grants.map(({ patient }) => patient);
  const erased = await findErasedPatients(client, patients, options);
  const rowsOf = async (parts: readonly Grant[]): Promise<SharedGrant[]> => {
    const name = parts.map(({ id }) => toHex(id)).join();
    const known = knownRows(client).get(name);
    if (known?.every(({ patient, gap }) => gap === (erased.has(patient) ? 'erased' : undefined)))
      return known;
    const shares = await sharesAmong(client, parts, options);
    const rows = await Promise.all(shares.map((share) => shareRow(context, share)));
    knownRows(client).set(name, rows);
    return rows;
  };
  const rows = await Promise.all([...Map.groupBy(grants, shareKeyOf).values()].map(rowsOf));
  return {
    rows: rows
      .flat()
      .toReversed()
      .toSorted((a, b) => b.createdMs - a.createdMs),
    hasOlder: grants.length < entries.length + older,
  };
}

/** The menu counts these notes, so the list must lead to them. */
async function grantsWithUnreadNotes(context: WorkerContext): Promise<Grant[]> {
  const { client, options } = callerOf(context);
  const [all, current] = await Promise.all([
    listConsultThreads(context),
    client.sharing.currentReceived(options),
  ]);
  const currentIds = new Set(current.map(({ id }) => toHex(id)));
  const threads = all.filter(
    ({ grant, isIssuer, unread }) => !isIssuer && unread > 0 && !currentIds.has(toHex(grant)),
  );
  const patients = threads.map(({ patient }) => patient);
  const grants = await client.sharing.receivedOf(patients, options);
  const ids = new Set(threads.map(({ grant }) => toHex(grant)));
  const shares = new Set(grants.filter(({ id }) => ids.has(toHex(id))).map(shareKeyOf));
  return grants.filter((grant) => shares.has(shareKeyOf(grant)));
}
