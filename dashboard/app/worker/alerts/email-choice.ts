/** Sees to it that every patient has said yes or no to alert emails. Loaded on demand. */
import { fromHex } from '#crypto';
import { readCount, readItem, readPerson, stateKeys, type Get } from '#consensus/ledger';
import {
  ClientError,
  followState,
  isLedgerRefusal,
  loadNames,
  personOf,
  savedCareIndex,
  type CallOptions,
  type PatientName,
  type PhrClient,
} from '#client/sdk';
import { requireWriteAccess } from '../record/resolve-access.ts';
import { callerOf, type WorkerContext } from '../rpc/context.ts';

/** An applicant can send no transaction, so her answer waits at her node, encrypted, until she has been approved. */
const APPLICANT_ANSWER = 'alert-emails';
const PATIENTS_AT_ONCE = 256;
const NAMED_MAX = 20;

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

/** Records the answer that a patient gave at the desk. @returns false if the ledger does not let this user record it */
export async function recordDeskAnswer(
  client: PhrClient,
  patient: Uint8Array,
  isOn: boolean,
  options: CallOptions,
): Promise<boolean> {
  try {
    // A resumed enrolment must not undo a later choice.
    if (!(await client.alerts.notices(patient, options)).isChosen)
      await client.alerts.setNotices(patient, isOn, options);
    return true;
  } catch (error) {
    if (isLedgerRefusal(error, 'not-permitted', 'role-not-allowed', 'rules-not-in-force')) return false;
    throw error;
  }
}

/** Whether the user may answer for this patient. */
export async function mayChoose(context: WorkerContext, input: { patient: string }): Promise<boolean> {
  const { client, patient, options } = await requireWriteAccess(context, input.patient);
  const { acts } = await client.care.standing(patient, options);
  return acts.has('consent') || acts.has('manage');
}

export interface UnaskedPatients {
  /** The first 20. */
  patients: { id: string; person: PatientName }[];
  total: number;
}

/** The clinician's patients who have a connected device, and have not chosen. */
export async function listUnasked(context: WorkerContext): Promise<UnaskedPatients> {
  const { client, options } = callerOf(context);
  // The worklist has just brought the index up to date.
  const index = await savedCareIndex(client);
  const monitored = index.patients.filter(({ facts }) => facts.hasDevice && !facts.isClosed);
  const unasked: typeof monitored = [];
  for (let first = 0; first < monitored.length; first += PATIENTS_AT_ONCE) {
    const page = monitored.slice(first, first + PATIENTS_AT_ONCE);
    unasked.push(
      ...(await followState(client, (get) => page.filter(({ id }) => isUnasked(get, fromHex(id))), options)),
    );
  }
  const named = unasked.slice(0, NAMED_MAX);
  await loadNames(index, named, options);
  return { patients: named.map((one) => ({ id: one.id, person: personOf(one) })), total: unasked.length };
}

function isUnasked(get: Get, patient: Uint8Array): boolean {
  if (get(stateKeys.notices(patient)) !== undefined) return false;
  return Array.from({ length: readCount(get, 'devices-of', patient) }, (_, i) =>
    readItem(get, 'devices-of', patient, i),
  )
    .map((device) => device && readPerson(get, device)?.status)
    .includes('active');
}
