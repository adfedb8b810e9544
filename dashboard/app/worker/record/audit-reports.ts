import { fromHex } from '#crypto';
import { ClientError } from '#client/sdk';
import type { WorkerContext } from '../rpc/context.ts';

/** Reports that a doctor or a guardian printed from this patient's record. */
export async function reportPrinted(
  { signedIn, signal }: WorkerContext,
  { patient, records }: { patient: string; records: string[] },
): Promise<void> {
  await signedIn().client.records.printed(fromHex(patient), records.map(fromHex), { signal });
}

export interface PendingAuditCount {
  /** The number of records and searches whose audit entries are queued in this browser. */
  count: number;
  /** Whether sending was just attempted and some entries were not accepted. */
  hasFailed: boolean;
}

/** Counts the audit entries queued in this browser, optionally after sending them. */
export async function countPendingAuditEntries(
  { signedIn, signal }: WorkerContext,
  { isSending }: { isSending: boolean },
): Promise<PendingAuditCount> {
  const { records } = signedIn().client;
  let hasFailed = false;
  if (isSending) {
    const flush = (): Promise<void> => records.flushReports({ signal });
    try {
      // Tabs share the queue, so take a lock; otherwise each tab would send every entry.
      await ('locks' in navigator ? navigator.locks.request('audit lines', { signal }, flush) : flush());
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
      hasFailed = true;
    }
  }
  return { count: await records.pendingReports(), hasFailed };
}
