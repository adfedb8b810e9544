/**
 * Stores the records of an act once. The last record's id comes from the submission key, and the ledger takes each id
 * once, so a repetition is refused even while the first attempt is still waiting for its block. Only the id is derived:
 * every attempt encrypts under fresh randomness.
 */
import { recordIdOf } from '#crypto';
import { faultBound } from '#consensus';
import { STATE } from '#consensus/ledger';
import { ClientError, errorFor } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import { withoutView } from '../../network/ledger/proven-view.ts';
import { attemptAct, type Act } from '../../network/submission-key.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { isTransientError } from '../../network/transport/retry.ts';
import type { UploadedRecord, UploadRecord } from './seal-and-upload.ts';

/** Prepares an act's records, and uploads what `withId` returns for them. */
export type ActWriter = (
  withId: (records: readonly UploadRecord[]) => UploadRecord[],
) => Promise<UploadedRecord[]>;

export interface UploadedAct {
  /** For a repetition, only the last record. */
  readonly records: UploadedRecord[];
  readonly isRepeat: boolean;
}

/** See `Records.uploadAct`. */
export function uploadAct(
  connection: Connection,
  act: Act,
  write: ActWriter,
  options: CallOptions,
): Promise<UploadedAct> {
  const { genesis, keys, state, submission } = connection;
  return attemptAct(connection, act, async (attempt) => {
    const nonce = attempt.derive('record');
    let last: UploadRecord | undefined;
    try {
      const records = await write((all) => {
        last = all.at(-1);
        return last ? all.with(-1, { ...last, nonce }) : [];
      });
      return { records, isRepeat: false };
    } catch (error) {
      // A repetition can fail in many ways, since the first attempt has changed the chart.
      if (!(error instanceof ClientError) || error.code === 'aborted' || isTransientError(error)) throw error;
      const recordId = recordIdOf(act.patient, keys.id, nonce);
      const entry = await state.entry(STATE.record, recordId, withoutView(options));
      if (entry === undefined) throw error;
      if (entry.erasedHeight !== null) throw errorFor('entry-erased');
      await submission.acknowledgeFound(act.patient, recordId, last);
      const { header, sequence, height } = entry;
      // The ledger accepts no anchor with fewer receipts.
      const holders = faultBound(genesis.institutions.length) + 1;
      return { records: [{ recordId, header, sequence, height, holders }], isRepeat: true };
    }
  });
}
