/** Reports the changes that a restart by agreement has undone (docs/RECOVERY.md). */
import type { NetworkRestart, TransactionKind } from '#consensus/ledger';
import { ClientError } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { JournalRecord } from '../../network/journal/journal-entry.ts';
import { findLostRecords, type LossReason } from '../../network/journal/lost-records.ts';
import { throwUnreachable } from '../../network/transport/on-demand.ts';
import type { RestartReporter } from './restart-reporter.ts';

/** A network restart and the period that it rolled back: whatever was saved between `sinceMs` and `timeMs` is undone. */
export interface RestartSpan extends NetworkRestart {
  /** Time of the last block that was kept. */
  readonly sinceMs: number;
}

/** An acknowledged record that must be entered again. */
export interface LostRecord extends JournalRecord {
  readonly patient: Uint8Array;
  readonly savedAtMs: number;
  readonly reason: LossReason;
}

/** An acknowledged transaction, other than a record, that a restart has undone. */
export interface UndoneChange {
  readonly kind: TransactionKind;
  readonly savedAtMs: number;
  readonly patient: Uint8Array | undefined;
  /** The doctor, delegate, guardian, device or account that it was about. */
  readonly person: Uint8Array | undefined;
}

/** The effects of network restarts on one person on one device. */
export interface RestartReport {
  /** The term of the newest restart. */
  readonly term: number;
  /**
   * The restarts, oldest first. Empty if the person's registration or new keys were undone, so that the
   * ledger cannot be read.
   */
  readonly restarts: readonly RestartSpan[];
  readonly lostRecords: readonly LostRecord[];
  /** Revocations and erasures that are in force again. */
  readonly repeated: readonly UndoneChange[];
  /**
   * Changes that must be made again if they are still wanted. They include revocations that were not repeated, and
   * those that this device sent before the restart without learning the outcome.
   */
  readonly toRedo: readonly UndoneChange[];
  /**
   * True if the lists may be incomplete because the journal no longer has all of this device's writes from
   * that period.
   */
  readonly isTruncated: boolean;
}

export class Restarts {
  readonly #connection: Connection;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /**
   * Reports the restarts that have not been dismissed on this device, or undefined when there is none. The lists cover what
   * was saved from this device. A restart in which this device lost nothing is reported for 90 days.
   *
   * With `all`, the report includes older and dismissed restarts. It also looks for missing copies of every record that
   * this person wrote for herself or her patients, on any device, which downloads the first block of each.
   *
   * @example
   * const report = await client.restarts.check();
   * for (const { title, savedAtMs } of report?.lostRecords ?? []) console.log('Enter again:', title, new Date(savedAtMs));
   * if (report) await client.restarts.dismiss(report);
   */
  async check(options: CallOptions & { readonly all?: boolean } = {}): Promise<RestartReport | undefined> {
    const { journal, state } = this.#connection;
    let restarts: readonly NetworkRestart[];
    try {
      restarts = await state.restarts(options);
    } catch (error) {
      const isUnknown = error instanceof ClientError && error.api?.code === 'unauthorized';
      const report = isUnknown ? await (await this.#reporter()).lockedOutReport(options) : undefined;
      if (report === undefined) throw error;
      return report;
    }
    const newest = restarts.at(-1);
    if (newest === undefined) return undefined;
    const dismissed = options.all === true ? 0 : (await journal.mark('dismissed')).term;
    if (dismissed >= newest.term) return undefined;
    return await (await this.#reporter()).report({ restarts, newest, dismissed }, options);
  }

  /** Stops reporting these restarts on this device, and clears the items that the report listed. */
  async dismiss({ term }: Pick<RestartReport, 'term'>, options: CallOptions = {}): Promise<void> {
    await (await this.#reporter()).dismiss(term, options);
  }

  /** Returns why each record is lost, or undefined if it exists or was erased. For programs that track their own writes. */
  async findLost(
    recordIds: readonly Uint8Array[],
    options: CallOptions = {},
  ): Promise<(LossReason | undefined)[]> {
    return await findLostRecords(this.#connection, recordIds, options);
  }

  async #reporter(): Promise<RestartReporter> {
    const loaded = await import('./restart-reporter.ts').catch(throwUnreachable);
    return new loaded.RestartReporter(this.#connection);
  }
}
