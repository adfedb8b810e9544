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

/** Assignments of the signed-in doctor, with whether her keys have come. */
export async function doctorAssignments(
  context: WorkerContext,
): Promise<(Assignment & { hasKeys: boolean })[]> {
  const { client } = context.signedIn();
  return await client.care.patients(client.keys.id, { signal: context.signal });
}

/** Hex ids of the patients of whom the signed-in doctor is in charge now. */
export async function patientsInCharge(context: WorkerContext): Promise<Set<string>> {
  const active = (await doctorAssignments(context)).filter(({ status }) => status === 'active');
  return new Set(active.map(({ patient }) => toHex(patient)));
}

/** @throws ClientError `no-access` unless the doctor is in charge now */
export async function requireInCharge(context: WorkerContext, patient: string): Promise<ChartAccess> {
  const chart = patientChartAccess(context, patient);
  const { client, options } = chart;
  const assignment = await client.care.assignment(chart.patient, client.keys.id, options);
  if (assignment?.status !== 'active') throw new ClientError('no-access', { what: 'not in charge' });
  return chart;
}
