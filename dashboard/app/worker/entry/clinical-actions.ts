/** Stopping and changing entries, answering a patient's correction, and confirming the medication list. */
import type { ChangeAction } from '#client/clinical';
import { parseHexId } from '../directory.ts';
import { chartOf } from '../record/chart-access.ts';
import { requireFormAccess, requireWriteAccess, type RecordLocator } from '../record/resolve-access.ts';
import { toWriteResult, type FormInput, type WriteResult } from '../record/write-records.ts';
import type { WorkerContext } from '../rpc/context.ts';

export interface ChangeInput extends RecordLocator, FormInput {
  action: ChangeAction;
  /** Used instead of `record` for a medicine that appears only in a document. */
  name: string;
  date: string;
  reason: string;
  dose: string;
  dropsInstructions?: boolean;
  /** The form showed the entry without a patient's correction. If it has one now, the change is refused. */
  wasUncorrected?: boolean;
  /** From `getHeight`, when the form was opened. */
  seenHeight?: number | undefined;
}

export async function getHeight({ signedIn, signal }: WorkerContext): Promise<number> {
  return (await signedIn().client.head({ signal })).height;
}

export async function changeEntry(context: WorkerContext, input: ChangeInput): Promise<WriteResult> {
  const { action, record, name, date, reason, dose, dropsInstructions = false } = input;
  const access = await requireFormAccess(context, input);
  const [chart, { options }] = [chartOf(access), access];
  const change = { date, reason: reason.trim(), key: input.submission, seenHeight: input.seenHeight };
  const seen = () => ({ id: parseHexId(record), ...(input.wasUncorrected && { hit: { amendedBy: null } }) });
  const medicine = record === '' ? name : seen();
  const [written] = await (action === 'stop'
    ? chart.stopMedication(medicine, change, options)
    : action === 'dose'
      ? chart.changeDose(medicine, { ...change, dose, dropsInstructions }, options)
      : chart[action](seen(), change, options));
  return toWriteResult(written);
}

export async function answerCorrection(
  context: WorkerContext,
  { patient, record, isAccepted, submission }: RecordLocator & FormInput & { isAccepted: boolean },
): Promise<WriteResult> {
  const access = await requireWriteAccess(context, patient);
  const answer = isAccepted ? 'acceptCorrection' : 'rejectCorrection';
  return toWriteResult(
    await chartOf(access)[answer](parseHexId(record), { ...access.options, key: submission }),
  );
}

/** `seen`: the hex ids of the entries on the clinician's screen. */
export async function confirmMedication(
  context: WorkerContext,
  { patient, seen }: { patient: string; seen: string[] },
): Promise<WriteResult> {
  const access = await requireWriteAccess(context, patient);
  const written = await chartOf(access).confirmMedication({ seen: seen.map(parseHexId) }, access.options);
  return toWriteResult(written);
}
