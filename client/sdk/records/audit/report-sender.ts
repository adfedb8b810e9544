import { ClientError, REPORTS_MAX } from '#node/api';
import type { Bodies, ReportAction } from '#consensus/ledger';
import type { Connection } from '../../network/connection.ts';
import { throwIfAborted, type CallOptions } from '../../network/transport/call-options.ts';
import { isTransientError } from '../../network/transport/retry.ts';

/** The body of an `access.report`. */
export interface AccessReport {
  readonly patient: Uint8Array;
  readonly records: readonly Uint8Array[];
  readonly action: ReportAction;
  /** Marks a late report, which the ledger accepts even after the sender's access has ended. */
  readonly accessedAtMs?: number;
  /** From `encryptRecipient`. */
  readonly recipient?: Uint8Array;
}

function bodyOf({ recipient, ...report }: AccessReport): Bodies['access.report'] {
  const { accessedAtMs = null, ...plain } = report;
  return recipient === undefined ? report : { ...plain, disclosure: { recipient, accessedAtMs } };
}

interface PendingReport {
  readonly report: AccessReport;
  readonly options: CallOptions;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

/** Commits the audit lines of concurrent callers in batches, so that they share blocks. */
export class ReportSender {
  readonly #connection: Pick<Connection, 'submission'>;
  readonly #waiting = new Set<PendingReport>();
  #isSending = false;

  constructor(connection: Pick<Connection, 'submission'>) {
    this.#connection = connection;
  }

  /** Resolves when the line is committed. @throws ClientError */
  async commit(report: AccessReport, options: CallOptions): Promise<void> {
    throwIfAborted(options);
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const waiting = { report, options, resolve, reject };
    const onAbort = (): void => reject(new ClientError('aborted'));
    options.signal?.addEventListener('abort', onAbort, { once: true });
    this.#waiting.add(waiting);
    if (!this.#isSending) void this.#sendAll();
    try {
      await promise;
    } finally {
      this.#waiting.delete(waiting);
      options.signal?.removeEventListener('abort', onAbort);
    }
  }

  /** @returns the lines that were not committed, each with the reason */
  async commitEach(
    reports: readonly AccessReport[],
    options: CallOptions,
  ): Promise<{ report: AccessReport; error: unknown }[]> {
    const outcomes = reports.map((report) =>
      this.commit(report, options).then(
        () => [],
        (error: unknown) => [{ report, error }],
      ),
    );
    return (await Promise.all(outcomes)).flat();
  }

  async #sendAll(): Promise<void> {
    this.#isSending = true;
    // Yield once, so that the other lines of the same call join the first batch.
    await Promise.resolve();
    while (this.#waiting.size > 0) await this.#send(this.#takeBatch());
    this.#isSending = false;
  }

  /** Lines for multi-patient lists go last, so that opening one record does not wait for them. */
  #takeBatch(): PendingReport[] {
    const all = [...this.#waiting];
    const urgent = all.filter(({ options }) => (options.reports ?? 'now') === 'now');
    const next = urgent.length > 0 ? urgent : all;
    const batch = next.slice(0, Math.max(1, Math.min(next[0]?.options.together ?? REPORTS_MAX, REPORTS_MAX)));
    for (const one of batch) this.#waiting.delete(one);
    return batch;
  }

  async #send(batch: readonly PendingReport[]): Promise<void> {
    const bodies = batch.map(({ report }) => bodyOf(report));
    const abandoned = new AbortController();
    const onAbort = (): void => {
      if (batch.every(({ options }) => options.signal?.aborted)) abandoned.abort();
    };
    for (const { options } of batch) options.signal?.addEventListener('abort', onAbort);
    const first = batch[0]?.options ?? {};
    const outcomes = await this.#connection.submission
      .submitAll('access.report', bodies, { ...first, signal: abandoned.signal })
      .catch((reason: unknown) => batch.map(() => ({ status: 'rejected', reason }) as const));
    for (const [i, { options, resolve, reject }] of batch.entries()) {
      options.signal?.removeEventListener('abort', onAbort);
      const outcome = outcomes[i];
      if (outcome?.status === 'fulfilled') resolve();
      else reject(outcome?.reason);
    }
    // If the network is not committing, fail the remaining lines now instead of waiting for each to time out.
    const [outcome] = outcomes;
    if (outcome?.status !== 'rejected' || outcomes.some(({ status }) => status === 'fulfilled')) return;
    if (!isTransientError(outcome.reason)) return;
    for (const one of this.#waiting) {
      if ((one.options.patienceMs ?? 0) > (first.patienceMs ?? 0)) continue;
      this.#waiting.delete(one);
      one.reject(outcome.reason);
    }
  }
}
