/** Checks how the signed-in person may use a chart: as its patient, a guardian, a doctor in charge or through a share. */

import { ClientError } from '#client/sdk';
import type { WorkerContext } from '../rpc/context.ts';
import {
  ownChartAccess,
  patientChartAccess,
  requireInCharge,
  withKnown,
  type ChartAccess,
  type StateCache,
} from './chart-access.ts';
import { sharedChartAccess } from '../sharing/share-reader.ts';

/** Whose record it is, in hex; empty for the reader's own. */
export interface ChartRef {
  patient: string;
  /** The share under which it is read, which also identifies the patient. */
  grant?: string;
}

/** Whose record a call acts on, in hex; the caller's own if empty or left out. */
export interface WriteTarget {
  patient?: string;
}

export interface RecordLocator extends ChartRef {
  /** Its id in hex. */
  record: string;
}

export const isClinician = (context: WorkerContext): boolean =>
  ['doctor', 'staff'].includes(context.signedIn().person.role);

/** Like `requireWriteAccess`, but for reading, which the recipient of a share may also do. */
export async function requireReadAccess(
  context: WorkerContext,
  { patient, grant }: ChartRef,
): Promise<ChartAccess> {
  if (grant !== undefined) return sharedChartAccess(context, grant);
  // The steps of one call prove each entry of the state once.
  return requireWriteAccess(context, patient, new Map());
}

/** @throws ClientError `no-access` unless the reader is the patient, a guardian or one of her clinicians */
export async function requireWriteAccess(
  context: WorkerContext,
  patient = '',
  known?: StateCache,
): Promise<ChartAccess> {
  if (isClinician(context)) return requireInCharge(context, patient, undefined, known);
  return patient === ''
    ? withKnown(ownChartAccess(context), known)
    : requireGuardian(context, patient, known);
}

/**
 * @throws ClientError `no-access` unless the user is her guardian, confirmed by two administrators and not
 * expired
 */
async function requireGuardian(
  context: WorkerContext,
  patient: string,
  known?: StateCache,
): Promise<ChartAccess> {
  const chart = withKnown(patientChartAccess(context, patient), known);
  const { grounds } = await chart.client.care.standing(chart.patient, chart.options);
  if (!grounds.includes('guardian')) throw new ClientError('no-access', { what: 'not the guardian' });
  return chart;
}
