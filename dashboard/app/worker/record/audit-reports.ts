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
  /** Records and searches whose audit lines wait in this browser. */
  count: number;
  /** Sending was tried just now, and some lines were not taken. */
  hasFailed: boolean;
}

/** Counts the audit lines that wait in this browser, after sending them if asked to. */
export async function countPendingAuditEntries(
  { signedIn, signal }: WorkerContext,
  { isSending }: { isSending: boolean },
): Promise<PendingAuditCount> {
  const { records } = signedIn().client;
  let hasFailed = false;
  if (isSending) {
    const flush = (): Promise<void> => records.flushReports({ signal });
    try {
      // Tabs share the queue, and would each send every line.
      await ('locks' in navigator ? navigator.locks.request('audit lines', { signal }, flush) : flush());
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
      hasFailed = true;
    }
  }
  return { count: await records.pendingReports(), hasFailed };
}
