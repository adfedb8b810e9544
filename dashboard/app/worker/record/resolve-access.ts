/** Checks how the signed-in person may use a chart: as its patient, a guardian, a doctor in charge or through a share. */

import { ClientError, errorFor } from '#client/sdk';
import type { WorkerContext } from '../rpc/context.ts';
import {
  ownChartAccess,
  patientChartAccess,
  prefetched,
  readingContext,
  requireInCharge,
  type ChartAccess,
} from './chart-access.ts';
import { lazyCall } from '../rpc/lazy-call.ts';
import type { PreviewRef } from '../sharing/share-preview.ts';
import { sharedChartAccess } from '../sharing/share-reader.ts';

const previewAccess = lazyCall(
  () => import('../sharing/share-preview.ts'),
  (module) => module.previewAccess,
);

/** The patient's hex id; empty for the user's own record. */
export interface ChartRef {
  patient: string;
  /** The share under which it is read, which also identifies the patient. */
  grant?: string;
  /** Shows only what a share opens. */
  preview?: PreviewRef;
}

/** The patient that a call acts on, as a hex id. Defaults to the caller if empty or omitted. */
export interface WriteTarget {
  patient?: string;
}

export interface RecordLocator extends ChartRef {
  /** The record's hex id. */
  record: string;
}

export const isClinician = (context: WorkerContext): boolean =>
  ['doctor', 'staff'].includes(context.signedIn().person.role);

/** Like `requireWriteAccess`, but for reading, which the recipient of a share may also do. */
export async function requireReadAccess(
  context: WorkerContext,
  { patient, grant, preview }: ChartRef,
): Promise<ChartAccess> {
  if (grant !== undefined) return sharedChartAccess(context, grant);
  if (preview !== undefined) return previewAccess(await requireWriteAccess(context, patient), preview);
  return requireWriteAccess(readingContext(context), patient);
}

/**
 * @throws ClientError `no-access` unless the user is the patient, a guardian or one of the patient's
 * clinicians
 */
export async function requireWriteAccess(context: WorkerContext, patient = ''): Promise<ChartAccess> {
  if (isClinician(context)) return requireInCharge(context, patient);
  return patient === '' ? ownChartAccess(context) : requireGuardian(context, patient);
}

/** Access for a form, which a treating colleague uses too. The SDK checks his share at each write. */
export const requireFormAccess = (
  context: WorkerContext,
  { patient, grant }: ChartRef,
): Promise<ChartAccess> =>
  grant === undefined ? requireWriteAccess(context, patient) : sharedChartAccess(context, grant);

/**
 * Access for a new entry, which must reach the outbox before the first request. The ledger checks the writer's
 * rights when the entry is sent.
 */
export function newEntryAccess(context: WorkerContext, patient = ''): ChartAccess {
  if (context.signedIn().person.isReceptionist) throw errorFor('receptionist');
  return patient === '' && !isClinician(context)
    ? ownChartAccess(context)
    : patientChartAccess(context, patient);
}

/**
 * @throws ClientError `no-access` unless the user has an unexpired guardianship of the patient, confirmed by
 * two administrators
 */
async function requireGuardian(context: WorkerContext, patient: string): Promise<ChartAccess> {
  const chart = prefetched(patientChartAccess(context, patient));
  const { grounds } = await chart.client.care.standing(chart.patient, chart.options);
  if (!grounds.includes('guardian')) throw new ClientError('no-access', { what: 'not the guardian' });
  return chart;
}
