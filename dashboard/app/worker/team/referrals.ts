import {
  personOf,
  savedCareIndex,
  storedReferral,
  type CareIndex,
  type PatientName,
  type StoredReferral,
  type WorkItem,
} from '#client/sdk';
import { parseHexId } from '../directory.ts';
import { readingContext, requireInCharge } from '../record/chart-access.ts';
import { callerOf, type WorkerContext } from '../rpc/context.ts';
import type { ReferralKind } from './care.ts';
import { careIndex } from '../care-index.ts';
import { listWorkInParts } from '../worklist-parts.ts';

export interface ReferralRow extends StoredReferral {
  person: PatientName;
}

interface ReferralInput {
  patient: string;
  team: string;
  seenHeight?: number | undefined;
}

const idsOf = ({ patient, team }: ReferralInput) => ({
  patient: parseHexId(patient),
  team: parseHexId(team),
});

/** The referrals on the user's worklist, followed by those that her teams have accepted. */
export async function listReferrals(context: WorkerContext): Promise<ReferralRow[]> {
  const saved = await savedCareIndex(context.signedIn().client);
  const index = saved.timeMs === 0 ? await careIndex(context) : saved;
  // The worklist keeps the index current. A list of patients must not search every chart to find no referral.
  const mayHaveAny = index.patients.some(
    ({ tasks, facts }) => tasks?.referrals ?? facts.periods.some(({ referral }) => referral),
  );
  if (!mayHaveAny) return [];
  return await listWorkInParts(context, ['referral'], (items) => referralRows(index, items), context.part);
}

function referralRows(index: CareIndex, items: readonly WorkItem[]): ReferralRow[] {
  const accepted = index.patients.flatMap((patient) =>
    (patient.tasks?.referrals ?? []).flatMap((one) =>
      one.status === 'accepted' ? { ...one, person: personOf(patient) } : [],
    ),
  );
  const open = items.flatMap((item) =>
    item.kind === 'referral' ? { ...storedReferral(item.referral), person: item.person } : [],
  );
  return [...open, ...accepted];
}

/** One patient's recent referrals, to all teams. */
export async function listChartReferrals(
  context: WorkerContext,
  input: { patient: string },
): Promise<StoredReferral[]> {
  const { client, patient, options } = await requireInCharge(readingContext(context), input.patient);
  return (await client.referrals.list({ patient }, { ...options, reports: 'openings' })).referrals.map(
    storedReferral,
  );
}

interface NewReferralInput extends ReferralInput {
  kind: ReferralKind;
  card?: string;
  isUrgent: boolean;
  isOngoing?: boolean;
  letter: string;
  /** Together with `nowMs`, this makes a retry store the same records. */
  submission: string;
  nowMs: number;
}

export async function writeReferral(
  context: WorkerContext,
  input: NewReferralInput,
): Promise<{ height: number }> {
  const { client, options } = callerOf(context);
  const { kind: scope, isUrgent, isOngoing = false, letter, submission: id, nowMs: timeMs } = input;
  const referral = {
    ...idsOf(input),
    scope,
    card: input.card?.trim(),
    isUrgent,
    isOngoing,
    letter,
    request: { id, timeMs },
  };
  return { height: (await client.referrals.send(referral, options)).height };
}

const seenOf = (input: ReferralInput) => ({ ...idsOf(input), seenHeight: input.seenHeight });

export async function acceptReferral(context: WorkerContext, input: ReferralInput): Promise<true> {
  const { client, options } = callerOf(context);
  await client.referrals.accept(seenOf(input), options);
  return true;
}

export async function declineReferral(
  context: WorkerContext,
  input: ReferralInput & { reason: string },
): Promise<true> {
  const { client, options } = callerOf(context);
  await client.referrals.decline({ ...seenOf(input), reason: input.reason }, options);
  return true;
}

export async function dismissReferral(context: WorkerContext, input: ReferralInput): Promise<true> {
  const { client, options } = callerOf(context);
  await client.referrals.dismiss(seenOf(input), options);
  return true;
}
