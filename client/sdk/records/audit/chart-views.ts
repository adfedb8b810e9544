/**
 * The audit line that says that a person opened a chart, which an application otherwise also reads by itself. Each
 * form is one that every version of the rules accepts, and that no other call of any release writes:
 * - a key holder reports an opening that names no record;
 * - a delegate requests one record, with a purpose whose salt is the grant's id. Every other salt is random.
 *
 * The absence of such a line proves nothing.
 */
import { equalBytes, toHex } from '#crypto';
import { readAccess, stateKeys, type AuditLine } from '#consensus/ledger';
import { purposeCommitment } from '../../keys/sealed-note.ts';
import type { NetworkClient } from '../../network/network-client.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

interface ChartView {
  readonly patient: Uint8Array;
  /** For a delegate: a share, and a record that he has just opened through it. */
  readonly shared?: { readonly grant: Uint8Array; readonly record: Uint8Array } | undefined;
}

const viewPurpose = (grant: Uint8Array): Uint8Array => purposeCommitment(grant, 'chart viewed');

/** Call it only when a person has the chart on screen. @internal */
export async function reportChartView(
  client: NetworkClient & {
    readonly records: { viewed(patient: Uint8Array, options: CallOptions): Promise<void> };
  },
  { patient, shared }: ChartView,
  options: CallOptions,
): Promise<void> {
  if (shared === undefined) return await client.records.viewed(patient, options);
  const { grant, record } = shared;
  const items = [{ record, slot: 0, rekey: 0 }];
  await client.submit('access.request', { grant, items, purpose: viewPurpose(grant) }, options);
}

/** The hex ids of the transactions among these lines that `reportChartView` wrote. @internal */
export async function findChartViews(
  client: NetworkClient,
  lines: readonly AuditLine[],
  options: CallOptions,
): Promise<Set<string>> {
  const reported = lines.filter(
    ({ kind, action, records }) => kind === 'access.report' && action === 'open' && records.length === 0,
  );
  const single = lines.filter(({ kind, records }) => kind === 'access.request' && records.length === 1);
  const keys = single.map(({ transaction }) => stateKeys.access(transaction));
  const proven = keys.length === 0 ? undefined : await client.read(keys, options);
  const requested = single.filter(({ transaction }) => {
    const access = proven && readAccess(proven.get, transaction);
    return access !== undefined && equalBytes(access.purpose, viewPurpose(access.grant));
  });
  return new Set([...reported, ...requested].map(({ transaction }) => toHex(transaction)));
}
