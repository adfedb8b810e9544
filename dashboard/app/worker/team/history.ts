/** A patient's history of key releases and card uses, from the audit lines that the ledger enforces. */
import { equalBytes, toHex } from '#crypto';
import { readAudit, readCare } from '#consensus/ledger';
import { followState, type NumberedAuditLine, type PhrClient } from '#client/sdk';
import { loadReadMarks, saveReadMarks, termMark } from '../browser-store/read-marks.ts';
import type { AuditEntryView } from '../patient/audit-entries.ts';
import { requireWriteAccess, type WriteTarget } from '../record/resolve-access.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { lazyCall } from '../rpc/lazy-call.ts';

const describeAuditEntries = lazyCall(
  () => import('../patient/audit-entries.ts'),
  (module) => module.describeAuditEntries,
);

/**
 * Reads the whole history, and returns each use of a card and the latest entry for each key holder in each
 * team, newest first.
 */
export async function getKeyHistory(context: WorkerContext, input: WriteTarget) {
  const chart = await requireWriteAccess(context, input.patient);
  const { client, patient, options } = chart;
  const uses: NumberedAuditLine[] = [];
  const requests = new Map<string, NumberedAuditLine>();
  const starts = new Map<string, NumberedAuditLine>();
  for await (const line of client.audit.eachLine(patient, options)) {
    const { kind, action, actor, subject } = line;
    if (action === 'card') uses.push(line);
    if (equalBytes(actor, patient)) continue;
    if (kind === 'key.request') requests.set(`${toHex(actor)}/${subject ? toHex(subject) : ''}`, line);
    // An emergency that is served from a deposit makes no key request.
    if (kind === 'emergency.countersign' && subject) requests.set(`${toHex(subject)}/`, line);
    // Whoever starts a key generation, such as the enrolling desk, holds its keys without making a key
    // request.
    if (kind === 'keyring.start') starts.set(toHex(actor), line);
  }
  for (const { actor } of requests.values()) starts.delete(toHex(actor));
  const holders = [...requests.values(), ...starts.values()].toSorted((a, b) => b.position - a.position);
  const [keys, card] = await Promise.all([
    describeAuditEntries(chart, holders),
    describeAuditEntries(chart, uses.toReversed()),
  ]);
  return { keys, card };
}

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
