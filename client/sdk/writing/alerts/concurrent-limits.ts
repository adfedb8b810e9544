/** Keeps a doctor from replacing limits that she has not seen, from a colleague or from her other tab. Loaded on demand. */
import { MINUTE_MS } from '#base';
import { equalBytes, toHex } from '#crypto';
import { STATE, type RecordEntry } from '#consensus/ledger';
import { LIMITS_RECORD } from '#client/clinical';
import { errorFor } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { Records } from '../../records/store/records.ts';
import { resourceRecord } from '../../records/store/resource-record.ts';
import type { UploadedRecord } from '../../records/store/seal-and-upload.ts';
import type { AlertLimits } from './limits-store.ts';

/** A save stores its record a moment before it links to it. An older record without a link was given up. */
const LINKING_MS_MAX = MINUTE_MS;

export interface LimitsSave {
  readonly connection: Connection;
  readonly records: Pick<Records, 'search' | 'upload'>;
  readonly patient: Uint8Array;
  /** The height of the limits that the doctor was shown. */
  readonly seenHeight: number;
  readonly startMs: number;
}

type Stored = Pick<RecordEntry, 'height' | 'writer'>;

const isUnseen = ({ connection, seenHeight }: LimitsSave, { height, writer }: Stored): boolean =>
  height > seenHeight && !equalBytes(writer, connection.keys.id);

/**
 * Her own record that is not in force is from an interrupted save, which she may repeat or change.
 * @param linked the record of the limits that are in force
 * @param isRepeat whether those are the limits that are being saved
 */
export async function requireSeen(
  save: LimitsSave,
  linked: RecordEntry | undefined,
  isRepeat: () => Promise<boolean>,
  options: CallOptions,
): Promise<void> {
  const id = linked?.amendedBy;
  const next = id && (await save.connection.state.entry(STATE.record, id, options));
  const last = next && save.startMs - next.timeMs < LINKING_MS_MAX ? next : linked;
  if (last && isUnseen(save, last)) throw errorFor('limits-changed');
  if (linked && linked.height > save.seenHeight && !(await isRepeat())) throw errorFor('limits-changed');
}

/**
 * The ledger accepts only one new version of a record, but any number of first versions. Of two that are stored at
 * once, the later one's writer always finds the earlier, and so withdraws his own.
 */
export async function requireFirst(
  save: LimitsSave,
  own: UploadedRecord,
  options: CallOptions,
): Promise<void> {
  const { connection, records, patient, startMs } = save;
  const { category, month, keyword } = LIMITS_RECORD;
  const { hits } = await records.search(
    { patient, categories: [category], months: [month], keywords: keyword, isByPeople: true },
    { ...options, reports: 'openings', isBackground: true },
  );
  const isOvertaken = hits.some(
    (hit) =>
      isUnseen(save, hit) &&
      hit.amendedBy === null &&
      startMs - hit.timeMs < LINKING_MS_MAX &&
      (hit.height === own.height ? toHex(hit.recordId) < toHex(own.recordId) : hit.height < own.height),
  );
  if (!isOvertaken) return;
  // It lacks the code of limits, because readers take withdrawn limits for a return to the defaults.
  const withdrawn = {
    resourceType: 'Goal',
    lifecycleStatus: 'entered-in-error',
    description: { text: 'Limits for urgent alerts' },
    subject: { reference: `Patient/${toHex(patient)}` },
  };
  const record = resourceRecord(withdrawn, { category, month, author: toHex(connection.keys.id) });
  const amends = { recordId: own.recordId, header: own.header };
  await records.upload({ patient, records: [{ ...record, amends }] }, options);
  throw errorFor('limits-changed');
}

type Settings = Pick<AlertLimits, 'limits' | 'saturationScale' | 'settling'> & {
  readonly silenceHours?: number | null | undefined;
};

/** Whether saving `wanted` would leave the settings as they are. */
export function changesNothing(wanted: Settings, current: Settings): boolean {
  const textOf = ({ limits, saturationScale = 1, settling = [], silenceHours }: Settings): string =>
    JSON.stringify([
      Object.entries(limits)
        .map(([code, range]) => JSON.stringify([code, range?.low, range?.high]))
        .toSorted(),
      saturationScale,
      settling.toSorted(),
      silenceHours,
    ]);
  const { settling = current.settling, silenceHours = current.silenceHours } = wanted;
  return textOf({ ...wanted, settling, silenceHours }) === textOf(current);
}
