import { toHex } from '#crypto';
import { standing, type Act, type Ground } from '#consensus/ledger';
import {
  ClientError,
  errorFor,
  followState,
  mapPerClient,
  withView,
  type CallOptions,
  type Chart,
  type KnownValue,
  type PhrClient,
} from '#client/sdk';
import type { ShareReader } from '../sharing/share-reader.ts';
import { parseHexId } from '../directory.ts';
import { callOptions, type WorkerContext } from '../rpc/context.ts';

/** Access to one patient's chart: the reader's client, the patient's id and the options for network calls. */
export interface ChartAccess {
  client: PhrClient;
  patient: Uint8Array;
  options: Pick<CallOptions, 'reports' | 'known' | 'onProgress'> & { signal: AbortSignal };
  /** The share through which the chart is read, if the reader does not hold its keys. */
  share?: ShareReader;
}

/** The context of a call that reads a chart, with the view of its screen or else one of its own. */
export const readingContext = (context: WorkerContext): WorkerContext => ({
  ...context,
  action: withView(context.action ?? {}),
});

/** Starts to prove what a reading will need, while its rights are checked. */
export function prefetched(chart: ChartAccess): ChartAccess {
  const { client, patient, options } = chart;
  if (options.known) client.records.prefetch(patient, withView(options));
  return chart;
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

/**
 * The FHIR reference to the patient in the records that this browser writes. It uses the id, not the name.
 */
export const patientReference = ({ patient }: ChartAccess): string => `Patient/${toHex(patient)}`;

/** Chart access for a doctor who holds the patient's seeds. */
export function patientChartAccess(context: WorkerContext, patient: string): ChartAccess {
  return { client: context.signedIn().client, patient: parseHexId(patient), options: callOptions(context) };
}

/**
 * Chart access for one patient in a list. It writes an audit entry for each name that it decrypts, but none
 * for searches. It reports no progress, because one chart's progress says nothing about the list.
 */
export function listChartAccess(
  context: WorkerContext,
  patient: string,
  known?: Map<string, KnownValue>,
): ChartAccess {
  const chart = patientChartAccess(context, patient);
  return { ...chart, options: { signal: context.signal, reports: 'openings', ...(known && { known }) } };
}

/** Filters these patients (hex ids) to the ones for whom the signed-in user may perform `act`. */
export async function patientsWith(
  { signedIn, signal }: WorkerContext,
  act: Act,
  patients: readonly string[],
): Promise<Set<string>> {
  const { client } = signedIn();
  const entitled = await followState(
    client,
    (get, block) =>
      patients.filter((id) => standing(get, parseHexId(id), client.keys.id, block).acts.has(act)),
    { signal },
  );
  return new Set(entitled);
}

/** A clinician's rights over a patient. The chart offers an action only if it is in `acts`. */
export interface ClinicianRights {
  grounds: Ground[];
  acts: Act[];
  isSummary: boolean;
}

/** The last `isSummary` that `requireInCharge` found, by the patient's hex id. */
const summaryScopes = mapPerClient<boolean>();

/** Whether the clinician has only the summary scope. It needs no request once the chart has been opened. */
export async function hasSummaryScope(context: WorkerContext, patient: string): Promise<boolean> {
  return (
    summaryScopes(context.signedIn().client).get(patient) ??
    (await requireInCharge(context, patient)).isSummary
  );
}

/** @throws ClientError `no-access` unless the clinician may read the chart, and do `act` if one is named */
export async function requireInCharge(
  context: WorkerContext,
  patient: string,
  act?: Act,
): Promise<ChartAccess & ClinicianRights> {
  const chart = prefetched(patientChartAccess(context, patient));
  const { grounds, acts, scope } = await chart.client.care.standing(chart.patient, chart.options);
  // Admit a doctor in charge who lacks the keys, so that the page can explain the problem.
  const isAllowed = act === undefined ? scope !== null || grounds.includes('doctor') : acts.has(act);
  if (!isAllowed && scope === null && grounds.includes('reception')) throw errorFor('receptionist');
  if (!isAllowed) throw new ClientError('no-access', { what: 'not in charge' });
  summaryScopes(chart.client).set(patient, scope === 'summary');
  return { ...chart, grounds: [...grounds], acts: [...acts], isSummary: scope === 'summary' };
}

export const readableCategories = ({ share }: ChartAccess, categories: readonly string[]): string[] =>
  categories.filter((one) => share?.coverage.compartments.some(({ category }) => category === one) ?? true);
