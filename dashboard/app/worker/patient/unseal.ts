/** The options for a patient whose record is still encrypted to the keys from before a recovery. */

import { onePerShare, usableGrants } from '#client/sdk';
import { getClaimStep, type ClaimStep } from '../desk/claim-step.ts';
import { lookUpPeople } from '../directory.ts';
import { transaction, type WorkerContext } from '../rpc/context.ts';
import { ownChartAccess } from '../record/chart-access.ts';

/** Whether a patient can open their own record, and the options if not. Ids are hex. */
export interface SealedView {
  isSealed: boolean;
  claim: ClaimStep;
  /** The doctors, team doctors, guardians and covering doctors who have the patient's keys. */
  helpers: { id: string; name: string; home: string }[];
  /** Whether the institutions hold shares of the former root key. */
  hasDeposit: boolean;
  /** Whether a new record can be started: nobody has the keys, and no team cares for the patient. */
  canStartAnew: boolean;
  /** Whether a doctor or guardian has the keys, but is suspended. */
  hasSuspendedHolder: boolean;
  /** The number of active shares, whose recipients keep their access whatever happens to the keys. */
  shares: number;
}

export async function getSealedStatus(context: WorkerContext): Promise<SealedView> {
  const { client, patient, options } = ownChartAccess(context);
  const [remaining, grants, head, claim] = await Promise.all([
    client.rotation.remaining(options),
    client.sharing.currentGrantsOf(patient, options),
    client.head(options),
    getClaimStep(context),
  ]);
  const task = remaining.find((one) => one.kind === 'own-record');
  const { helpers = [], hasDeposit = false, canStartAnew = false, hasSuspendedHolder = false } = task ?? {};
  const who = await lookUpPeople(client, helpers, options);
  return {
    isSealed: task !== undefined,
    claim,
    helpers: helpers.map(who).flatMap(({ role, ...helper }) => (role === '' ? [] : [helper])),
    hasDeposit,
    canStartAnew,
    hasSuspendedHolder,
    shares: onePerShare(await usableGrants(client, grants, options, head.time)).length,
  };
}

/** Starts an empty record to replace one that nobody can open any more. @throws ClientError `contended` */
export const startNewRecord = transaction(({ client, options }) => client.recoveries.startAnew(options));
