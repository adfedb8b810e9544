/** A patient's new card uses, from the audit lines that the ledger enforces. */
import { toHex } from '#crypto';
import { readAudit, readCare } from '#consensus/ledger';
import { followState, type PhrClient } from '#client/sdk';
import { loadReadMarks, saveReadMarks, termMark } from '../browser-store/read-marks.ts';
import type { AuditEntryView } from '../patient/audit-entries.ts';
import { requireWriteAccess, type WriteTarget } from '../record/resolve-access.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { lazyCall } from '../rpc/lazy-call.ts';

const describeAuditEntries = lazyCall(
  () => import('../patient/audit-entries.ts'),
  (module) => module.describeAuditEntries,
);

const markOf = (client: PhrClient, patient: Uint8Array): string => termMark(client, `card ${toHex(patient)}`);

/**
 * The latest card uses that the user has not acknowledged, newest first. `hasMore` is true if there may be
 * earlier unacknowledged uses.
 */
export async function getNewCardUses(
  context: WorkerContext,
  input: WriteTarget,
): Promise<{ rows: AuditEntryView[]; hasMore: boolean }> {
  const chart = await requireWriteAccess(context, input.patient);
  const { client, patient, options } = chart;
  const { cardUses, consentCount } = await followState(client, (get) => readCare(get, patient), options);
  if (cardUses.length === 0) return { rows: [], hasMore: false };
  const seenHeight = (await loadReadMarks(client)).get(markOf(client, patient))?.height ?? 0;
  const lines = await followState(
    client,
    (get) =>
      cardUses.flatMap((position) => {
        const line = readAudit(get, patient, position);
        return line && line.height > seenHeight ? [{ ...line, position }] : [];
      }),
    options,
  );
  if (lines.length === 0) return { rows: [], hasMore: false };
  return {
    rows: await describeAuditEntries(chart, lines.toReversed()),
    hasMore: lines.length === cardUses.length && consentCount > lines.length,
  };
}

export async function acknowledgeCardUses(
  context: WorkerContext,
  input: WriteTarget & { height: number },
): Promise<true> {
  const { client, patient } = await requireWriteAccess(context, input.patient);
  await saveReadMarks(
    client,
    new Map([[markOf(client, patient), { height: input.height, records: 0, unread: 0, newestMs: null }]]),
  );
  return true;
}
