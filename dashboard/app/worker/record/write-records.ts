import { toHex } from '#crypto';
import { ClientError, type NewEntry, type UploadedRecord } from '#client/sdk';
import { forgetWrites } from '../browser-store/unsaved-writes.ts';
import type { ChartAccess } from './chart-access.ts';
import { saveThroughOutbox, type PendingWrite } from './outbox.ts';

/** The result of a write. */
export interface WriteResult {
  id: string;
  height: number;
}

interface StoredForm extends WriteResult {
  /** The hex ids of all records of a new entry; `id` is the first. */
  records?: string[];
  news2?: NonNullable<UploadedRecord['screening']>['news2'];
}

/** The result of a write that may be queued in the outbox. */
export type FormResult = StoredForm | PendingWrite;

export interface FormInput {
  /**
   * An idempotency key for one submission of a form. It is kept with the draft, so resubmitting after a
   * reload stores no duplicates.
   */
  submission?: string;
  /** The share through which a colleague writes. */
  grant?: string;
}

/** Saves a new clinical entry, or leaves it in the outbox while the network cannot confirm it. */
export async function saveOrQueue(
  chart: ChartAccess,
  input: FormInput,
  entry: NewEntry,
): Promise<FormResult> {
  const [result] = await Promise.all([
    saveThroughOutbox(chart, entry, input.submission && JSON.stringify(input), input.grant),
    // The outbox now remembers the entry. A reminder as well would ask the user to enter it twice.
    forgetWrites(chart.client, ({ submission }) => submission === input.submission).catch(() => undefined),
  ]);
  if (result !== undefined && 'pending' in result) return result;
  return {
    ...toWriteResult(result?.[0]),
    records: result?.map(({ recordId }) => toHex(recordId)) ?? [],
    news2: result?.find(({ screening }) => screening?.news2)?.screening?.news2,
  };
}

export function toWriteResult(written: UploadedRecord | undefined): WriteResult {
  if (written === undefined) throw new ClientError('record-invalid', { what: 'nothing was written' });
  return { id: toHex(written.recordId), height: written.height };
}
