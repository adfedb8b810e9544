import { toHex } from '#crypto';
import type { ShareReader } from '../sharing/share-reader.ts';
import type { Assignment } from '#consensus/ledger';
import { ClientError, type CallOptions, type KnownValue, type PhrClient } from '#client/sdk';
import { parseHexId } from '../directory.ts';
import { callOptions, type WorkerContext } from '../rpc/context.ts';

/** Access to one patient's chart: the reader's client, the patient's id and the options for network calls. */
export interface ChartAccess {
  client: PhrClient;
  patient: Uint8Array;
  options: Pick<CallOptions, 'reports' | 'known'> & ReturnType<typeof callOptions>;
  /** The share through which the chart is read, if the reader does not hold its keys. */
  share?: ShareReader;
}

export function ownChartAccess(context: WorkerContext): ChartAccess {
  const { client } = context.signedIn();
  return { client, patient: client.keys.id, options: callOptions(context) };
}

/** FHIR reference to the patient in what this browser writes: her id, which is no name. */
export const patientReference = ({ patient }: ChartAccess): string => `Patient/${toHex(patient)}`;

/** A doctor's view of one patient whose seeds she holds. */
export function patientChartAccess(context: WorkerContext, patient: string): ChartAccess {
  return { client: context.signedIn().client, patient: parseHexId(patient), options: callOptions(context) };
}

/** One of many patients: a list writes an audit line for each name that it opens, and none for its searches. */
export function listChartAccess(
  context: WorkerContext,
  patient: string,
  known?: Map<string, KnownValue>,
): ChartAccess {
  const chart = patientChartAccess(context, patient);
  return { ...chart, options: { ...chart.options, reports: 'openings', ...(known && { known }) } };
}

/** A doctor's tie to a patient. Cover counts as an active assignment while it lasts. */
interface DoctorAssignment extends Pick<Assignment, 'patient' | 'doctor' | 'status' | 'changedHeight'> {
  hasKeys: boolean;
  isCovering?: true;
}

/** The signed-in doctor's assignments and cover, one for each patient. */
export async function doctorAssignments(context: WorkerContext): Promise<DoctorAssignment[]> {
  const { client } = context.signedIn();
  const options = { signal: context.signal };
  const [assigned, covered] = await Promise.all([
    client.care.patients(client.keys.id, options),
    client.guardians.covering(options),
  ]);
  const all = new Map<string, DoctorAssignment>(assigned.map((one) => [toHex(one.patient), one]));
  for (const { patient, doctor, height: changedHeight, hasKeys } of covered)
    if (all.get(toHex(patient))?.status !== 'active')
      all.set(toHex(patient), {
        patient,
        doctor,
        status: 'active',
        changedHeight,
        hasKeys,
        isCovering: true,
      });
  return [...all.values()];
}

/** Hex ids of the patients of whom the signed-in doctor is in charge now. */
export async function patientsInCharge(context: WorkerContext): Promise<Set<string>> {
  const active = (await doctorAssignments(context)).filter(({ status }) => status === 'active');
  return new Set(active.map(({ patient }) => toHex(patient)));
}

/** @throws ClientError `no-access` unless the doctor is in charge now, or covers for somebody who is */
export async function requireInCharge(
  context: WorkerContext,
  patient: string,
): Promise<ChartAccess & { isCovering: boolean }> {
  const chart = patientChartAccess(context, patient);
  const { client, options } = chart;
  const assignment = await client.care.assignment(chart.patient, client.keys.id, options);
  if (assignment?.status === 'active') return { ...chart, isCovering: false };
  const [cover] = await client.guardians.covering({ ...options, patient: chart.patient });
  if (cover?.hasKeys !== true) throw new ClientError('no-access', { what: 'not in charge' });
  return { ...chart, isCovering: true };
}
