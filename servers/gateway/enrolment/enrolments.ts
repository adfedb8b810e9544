import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { equalBytes, type Backend } from '#crypto';
import {
  enrolmentDirectory,
  enrolmentNames,
  ENROLMENTS_MAX,
  markWithdrawn,
  readWithdrawalMode,
  removeEnrolment,
  type WithdrawalMode,
} from './folders.ts';
import { GatewayError } from '../gateway-error.ts';
import { openGatewayEnrolment, readEnrolmentFile, type GatewayEnrolment } from './enrolment-file.ts';
import { enrolmentOfLane, QUEUE_FILE, QueueDatabase } from '../queue/database.ts';

/** The details of an enrolment that can be read without its passphrase. */
export interface EnrolmentInfo {
  readonly name: string;
  /** Hex; null when the file is damaged. */
  readonly patient: string | null;
  readonly nodeUrl: string | null;
  /** If true, it accepts no more readings, and ends once its queue has been sent. */
  readonly isWithdrawn: boolean;
}

export function listEnrolments(directory: string): EnrolmentInfo[] {
  return enrolmentNames(directory).map((name) => {
    const own = enrolmentDirectory(directory, name);
    const facts = readEnrolmentFile(own);
    const isWithdrawn = readWithdrawalMode(own) !== null;
    return { name, patient: facts?.patient ?? null, nodeUrl: facts?.nodeUrl ?? null, isWithdrawn };
  });
}

/**
 * Opens every enrolment of a gateway. One that fails to open, belongs to another network than the first, or
 * exceeds the limit is reported in `leftOut` and does not block the others.
 *
 * @throws GatewayError `not-enrolled`, or the first failure if none opens
 */
export async function openEnrolments(init: {
  readonly backend: Backend;
  readonly directory: string;
  readonly passphrase: string;
  readonly members?: string | undefined;
}): Promise<{ enrolments: GatewayEnrolment[]; leftOut: { name: string; error: Error }[] }> {
  const enrolments: GatewayEnrolment[] = [];
  const leftOut: { name: string; error: Error }[] = [];
  for (const name of enrolmentNames(init.directory)) {
    try {
      if (enrolments.length >= ENROLMENTS_MAX)
        throw new GatewayError('sources-full', { enrolmentsMax: ENROLMENTS_MAX });
      const enrolment = await openGatewayEnrolment({ ...init, name });
      // All lanes share one clock, which is set by block times, so they must be on the same network.
      if (enrolments[0] !== undefined && !equalBytes(enrolments[0].genesis, enrolment.genesis))
        throw new GatewayError('other-network', { enrolment: name });
      enrolments.push(enrolment);
    } catch (error) {
      if (!(error instanceof Error)) throw error;
      leftOut.push({ name, error });
    }
  }
  if (enrolments.length === 0) throw leftOut[0]?.error ?? new GatewayError('not-enrolled');
  return { enrolments, leftOut };
}

/** The outcome of a withdrawal. */
export type EnrolmentWithdrawalResult =
  /** The keys are destroyed, and `givenUp` unsent readings were discarded. */
  | { readonly kind: 'ended'; readonly givenUp: number }
  /** `readings` must be sent first. The gateway sends them at its next run, and then destroys the keys. */
  | { readonly kind: 'waits'; readonly readings: number }
  /** A gateway is running. It stops accepting readings now, and ends the enrolment as soon as it can. */
  | { readonly kind: 'running' };

/**
 * Withdraws an enrolment, so that no further message is accepted for it. Its queued readings are sent, and
 * then its keys are destroyed. With `give-up` the keys are destroyed at once, and unsent readings are counted
 * and lost.
 *
 * @throws GatewayError `not-enrolled`, `queue-failed`
 */
export function withdrawEnrolment(
  directory: string,
  name: string,
  how: WithdrawalMode = 'send-first',
): EnrolmentWithdrawalResult {
  if (!enrolmentNames(directory).includes(name)) throw new GatewayError('not-enrolled', { enrolment: name });
  markWithdrawn(enrolmentDirectory(directory, name), how);
  const queue = join(directory, QUEUE_FILE);
  if (!existsSync(queue)) {
    removeEnrolment(directory, name);
    return { kind: 'ended', givenUp: 0 };
  }
  try {
    return withdrawFrom(new QueueDatabase(queue), directory, name, how);
  } catch (error) {
    if (error instanceof GatewayError && error.code === 'already-running') return { kind: 'running' };
    throw error;
  }
}

function withdrawFrom(
  file: QueueDatabase,
  directory: string,
  name: string,
  how: WithdrawalMode,
): EnrolmentWithdrawalResult {
  try {
    const lanes = file.lanes().filter((lane) => enrolmentOfLane(lane) === name);
    const unsent = lanes.map((lane) => file.unsentOf(lane));
    if (how === 'send-first' && unsent.some(({ rows }) => rows > 0))
      return { kind: 'waits', readings: unsent.reduce((sum, { readings }) => sum + readings, 0) };
    const givenUp = lanes.reduce((sum, lane) => sum + file.giveUp(lane), 0);
    removeEnrolment(directory, name);
    return { kind: 'ended', givenUp };
  } finally {
    file.close();
  }
}
