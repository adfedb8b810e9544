import { toHex } from '#crypto';
import type { ShareReader } from '../sharing/share-reader.ts';
import { unlockRights, type Assignment } from '#consensus/ledger';
import {
  ClientError,
  followState,
  type CallOptions,
  type Chart,
  type KnownValue,
  type PhrClient,
} from '#client/sdk';
import { parseHexId } from '../directory.ts';
import { callOptions, type WorkerContext } from '../rpc/context.ts';
import { mapPerClient } from '../cache/per-client.ts';

/** Access to one patient's chart: the reader's client, the patient's id and the options for network calls. */
export interface ChartAccess {
  client: PhrClient;
  patient: Uint8Array;
  options: Pick<CallOptions, 'reports' | 'known' | 'onProgress'> & { signal: AbortSignal };
  /** The share through which the chart is read, if the reader does not hold its keys. */
  share?: ShareReader;
}

const charts = mapPerClient<Chart>();

/** The SDK's chart, which is kept with its opened records for as long as the sign-in lasts. */
export function chartOf({ client, patient, share }: Omit<ChartAccess, 'options'>): Chart {
  if (share !== undefined) return share.chart;
  const chart = charts(client).get(toHex(patient)) ?? client.chart({ patient });
  charts(client).set(toHex(patient), chart);
  return chart;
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

/**
 * One of many patients: a list writes an audit line for each name that it opens, and none for its searches. It reports no
 * progress, because one chart's count says nothing about the list.
 */
export function listChartAccess(
  context: WorkerContext,
  patient: string,
  known?: Map<string, KnownValue>,
): ChartAccess {
  const chart = patientChartAccess(context, patient);
  return { ...chart, options: { signal: context.signal, reports: 'openings', ...(known && { known }) } };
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

/** How a clinician comes to read a chart. */
export interface ClinicianRights {
  isCovering: boolean;
  /** Through a care team or an open emergency, not as a named doctor. */
  isCarer: boolean;
  isSummary: boolean;
}

/** @throws ClientError `no-access` unless the clinician is in charge, covers, is in a caring team or has an open emergency */
export async function requireInCharge(
  context: WorkerContext,
  patient: string,
): Promise<ChartAccess & ClinicianRights> {
  const chart = patientChartAccess(context, patient);
  const { client, options } = chart;
  const assignment = await client.care.assignment(chart.patient, client.keys.id, options);
  if (assignment?.status === 'active')
    return { ...chart, isCovering: false, isCarer: false, isSummary: false };
  const [[cover], rights] = await Promise.all([
    client.guardians.covering({ ...options, patient: chart.patient }),
    followState(
      client,
      (get, { timeMs }) => unlockRights(get, chart.patient, client.keys.id, timeMs),
      options,
    ),
  ]);
  if (cover?.hasKeys === true) return { ...chart, isCovering: true, isCarer: false, isSummary: false };
  if (rights.length === 0) throw new ClientError('no-access', { what: 'not in charge' });
  return {
    ...chart,
    isCovering: false,
    isCarer: true,
    isSummary: rights.every(({ scope }) => scope === 'summary'),
  };
}
