/** Sees to it that every patient has said yes or no to alert emails. Loaded on demand. */
import { ClientError, type CallOptions, type PhrClient } from '#client/sdk';
import { requireWriteAccess } from '../record/resolve-access.ts';
import { callerOf, type WorkerContext } from '../rpc/context.ts';

/** An applicant can send no transaction, so her answer waits at her node, encrypted, until she has been approved. */
const APPLICANT_ANSWER = 'alert-emails';

/** If the node does not keep the answer, she is asked again at her first sign-in. */
export async function keepApplicantAnswer(
  client: PhrClient,
  isOn: boolean,
  options: CallOptions,
): Promise<void> {
  try {
    await client.account.keepView(APPLICANT_ANSWER, Uint8Array.of(Number(isOn)), options);
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
  }
}

/** Records the answer that she gave when she applied. @returns whether she has now chosen */
export async function recordApplicantAnswer(context: WorkerContext): Promise<boolean> {
  const { client, options } = callerOf(context);
  const answer = await client.account.lastView(APPLICANT_ANSWER, options);
  if (answer === undefined) return false;
  const { isChosen } = await client.alerts.notices(client.keys.id, options);
  if (!isChosen) await client.alerts.setNotices(client.keys.id, answer[0] === 1, options);
  return true;
}

/** Whether the user may answer for this patient. */
export async function mayChoose(context: WorkerContext, input: { patient: string }): Promise<boolean> {
  const { client, patient, options } = await requireWriteAccess(context, input.patient);
  const { acts } = await client.care.standing(patient, options);
  return acts.has('consent') || acts.has('manage');
}
