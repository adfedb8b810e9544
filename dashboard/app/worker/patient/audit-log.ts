import { equalBytes, toHex } from '#crypto';
import {
  auditCsvWithRecipients,
  auditRange,
  ClientError,
  recordedBy,
  verifyAudit,
  type NodeRefusal,
  type NumberedAuditLine,
} from '#client/sdk';
import { institutionDisplayName, lookUpPeople } from '../directory.ts';
import { proofAtHeight, type ProofView } from '../record/proof.ts';
import type { WorkerContext } from '../rpc/context.ts';
import type { ChartAccess } from '../record/chart-access.ts';
import { requireWriteAccess, type WriteTarget } from '../record/resolve-access.ts';
import {
  describeAuditEntries,
  loadAuditEntries,
  type AuditEntryPage,
  type AuditEntryView,
} from './audit-entries.ts';
import { findReaders } from './readers.ts';
import { encodeGenesis } from '#consensus/ledger';
import { auditEventsOf } from '#client/clinical';

/** A request that this node's proxy reports having refused since it started; unverified. */
export interface RefusalRow {
  code: string;
  delegate: string;
  delegateName: string;
  firstMs: number;
  lastMs: number;
  count: number;
}

export interface AuditView extends AuditEntryPage {
  refusals: RefusalRow[];
  proof: ProofView;
}

export async function getAuditLog(
  context: WorkerContext,
  input: WriteTarget & { limit: number },
): Promise<AuditView> {
  const chart = await requireWriteAccess(context, input.patient);
  const [{ height, ...rows }, refusals] = await Promise.all([
    loadAuditEntries(chart, input.limit),
    // A node reports its refusals only to the patient, not to a guardian.
    input.patient ? [] : chart.client.audit.refusals(chart.options),
  ]);
  return {
    ...rows,
    refusals: await refusalRows(chart, refusals),
    proof: await proofAtHeight(chart.client, height, chart.options),
  };
}

async function refusalRows(chart: ChartAccess, refusals: readonly NodeRefusal[]): Promise<RefusalRow[]> {
  const own = toHex(chart.patient);
  const mine = refusals.filter(({ about }) => about?.patient === own);
  const delegates = mine.flatMap(({ about }) => (about === null ? [] : [about.delegate]));
  const who = await lookUpPeople(chart.client, delegates, chart.options);
  return mine
    .map(({ code, about, firstMs, lastMs, count }) => ({
      code,
      delegate: about?.delegate ?? '',
      delegateName: who(about?.delegate ?? '').name,
      firstMs,
      lastMs,
      count,
    }))
    .toSorted((a, b) => b.lastMs - a.lastMs);
}

/**
 * Supports "I don't recognise this": returns the proof to show the institution, and whether the access can be
 * stopped immediately.
 */
export async function getAuditEntryProof(
  context: WorkerContext,
  input: WriteTarget & { position: number },
): Promise<{ row: AuditEntryView; signers: string[]; blockHash: string }> {
  const chart = await requireWriteAccess(context, input.patient);
  const before = Number.isSafeInteger(input.position) ? input.position + 1 : 0;
  const { entries } = await chart.client.audit.newest(chart.patient, { ...chart.options, limit: 1, before });
  const [row] = await describeAuditEntries(chart, entries);
  if (row?.position !== input.position) throw new ClientError('not-found', { what: 'line' });
  const block = await chart.client.chain.block(row.height, chart.options);
  const signers = block.signers.map((id) => institutionDisplayName(chart.client, id));
  return { row, signers, blockHash: toHex(block.hash) };
}

/** Exports the audit list as a self-verifying file, a table, or FHIR. */
export async function exportAuditLog(
  context: WorkerContext,
  input: WriteTarget & { format: 'proof' | 'csv' | 'fhir' },
): Promise<{ name: string; mediaType: string; bytes: Uint8Array }> {
  const { client, patient, options } = await requireWriteAccess(context, input.patient);
  if (input.format === 'proof') {
    const bytes = await client.audit.export(patient, options);
    return { name: 'who-has-seen-my-data.phr-proof', mediaType: 'application/octet-stream', bytes };
  }
  if (input.format === 'csv') {
    // Verify the exported file as any other reader would.
    const proof = await client.audit.export(patient, options);
    const range = auditRange(verifyAudit(client.backend, encodeGenesis(client.genesis), proof));
    const text = auditCsvWithRecipients(range, await client.audit.recipients(patient, range.lines, options));
    return { name: 'who-has-seen-my-data.csv', mediaType: 'text/csv', bytes: new TextEncoder().encode(text) };
  }
  const list = await client.audit.whoHasSeen(patient, options);
  const network = { patient: toHex(patient), chainId: toHex(client.chainId) };
  const recipients = await client.audit.recipients(patient, list.lines, options);
  const events = list.lines.flatMap((line, i) =>
    auditEventsOf({ ...line, recordedBy: recordedBy(line.kind), recipient: recipients[i] }, network).map(
      (event) => JSON.stringify(event),
    ),
  );
  return {
    name: 'who-has-seen-my-data.ndjson',
    mediaType: 'application/fhir+ndjson',
    bytes: new TextEncoder().encode(`${events.join('\n')}\n`),
  };
}

/** Everybody who has opened the record, each with one entry and the number of visits. */
export async function listReaders(context: WorkerContext, input: WriteTarget) {
  const chart = await requireWriteAccess(context, input.patient);
  const readers = await findReaders(chart, { hasKeys: true });
  const rows = await describeAuditEntries(
    chart,
    readers.map(({ line }) => line),
  );
  return rows.map((row, i) => ({ row, visits: readers[i]?.visits ?? 0 }));
}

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
