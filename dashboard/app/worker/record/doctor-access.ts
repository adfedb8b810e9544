import type { Assignment } from '#consensus/ledger';
import { ClientError } from '#client/sdk';
import { parseHexId } from '../directory.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { callOptions } from '../rpc/call-options.ts';
import type { ChartAccess } from './chart-access.ts';

/** A doctor's view of one patient whose seeds she holds. */
export function patientChartAccess(context: WorkerContext, patient: string): ChartAccess {
  return { client: context.signedIn().client, patient: parseHexId(patient), options: callOptions(context) };
}

/** Assignments of the signed-in doctor, with whether her keys have come. */
export async function doctorAssignments(
  context: WorkerContext,
): Promise<(Assignment & { hasKeys: boolean })[]> {
  const { client } = context.signedIn();
  return await client.care.patients(client.keys.id, { signal: context.signal });
}

/** @throws ClientError `no-access` unless the doctor is in charge now */
export async function requireInCharge(context: WorkerContext, patient: string): Promise<ChartAccess> {
  const self = patientChartAccess(context, patient);
  const { client, options } = self;
  const assignment = await client.care.assignment(self.patient, client.keys.id, options);
  if (assignment?.status !== 'active') throw new ClientError('no-access', { what: 'not in charge' });
  return self;
}
