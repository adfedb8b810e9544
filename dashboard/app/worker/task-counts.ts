import { toHex } from '#crypto';
import type { WorkItem } from '#client/sdk';
import { ownInstitution } from './administrator/people.ts';
import { firstApplicants } from './administrator/person-rows.ts';
import type { WorkerContext } from './rpc/context.ts';
import { EMERGENCY_SCAN_LIMIT, findEmergencies } from './emergencies.ts';
import { patientsWith } from './record/chart-access.ts';
import { countUnreadConsults, listConsultThreads } from './messaging/consult.ts';
import { newShares } from './doctor/new-shares.ts';
import { countHomeNotices } from './desk/home-notices.ts';
import { countPendingActs } from './team/pending-acts.ts';
import { listWorkInParts } from './worklist-parts.ts';

/** The page under which the menu counts each kind of item. Home shows the other kinds without a count. */
const COUNTED_UNDER = {
  message: '/doctor/messages',
  request: '/doctor/requests',
  correction: '/doctor/corrections',
  referral: '/doctor/referrals',
  'urgent-value': null,
  'hidden-value': null,
  results: null,
  'silent-device': null,
  'device-ending': null,
  appointment: null,
  'care-ending': null,
  merge: null,
} satisfies Record<WorkItem['kind'], string | null>;
const COUNTED_KINDS = (Object.keys(COUNTED_UNDER) as WorkItem['kind'][]).filter(
  (kind) => COUNTED_UNDER[kind],
);

/** A professional's pending tasks, by page. A part has the counts so far, while older records are being searched. */
export async function countProfessionalTasks(context: WorkerContext): Promise<Record<string, number>> {
  const { role, state } = context.signedIn().person;
  if (state === 'pending' || state === 'suspended') return {};
  switch (role) {
    case 'doctor':
      return await forDoctor(context);
    case 'staff':
      return await countWork(context, ['referral'], context.part);
    case 'administrator':
      return await forAdministrator(context);
    case 'auditor':
      return { '/auditor/emergencies': await emergencies(context, ({ review }) => review) };
    default:
      return {};
  }
}

async function forDoctor(context: WorkerContext): Promise<Record<string, number>> {
  const others: Record<string, number> = {};
  const countOthers = async (): Promise<void> => {
    const [shares, acts, notices] = await Promise.all([
      underShares(context),
      countPendingActs(context),
      countHomeNotices(context),
    ]);
    // The menu shows a count without a page under Home, whose path is the longest prefix that matches.
    Object.assign(others, shares, { '/doctor/pending': acts, '/doctor/card-patients': notices });
  };
  const [waiting] = await Promise.all([
    countWork(context, COUNTED_KINDS, (some) => context.part({ ...others, ...some })),
    countOthers(),
  ]);
  return { ...others, ...waiting };
}

function countWork(
  context: WorkerContext,
  kinds: readonly WorkItem['kind'][],
  onPart: (counts: Record<string, number>) => void,
): Promise<Record<string, number>> {
  const countByPage = (items: readonly WorkItem[]): Record<string, number> => {
    const counts: Record<string, number> = {};
    for (const kind of kinds) {
      const page = COUNTED_UNDER[kind];
      if (page === null) continue;
      const waiting = items.filter((item) => item.kind === kind);
      // An item of messages stands for all that are unanswered in one conversation.
      const count = waiting.reduce(
        (sum, item) => sum + (item.kind === 'message' ? item.records.length : 1),
        0,
      );
      counts[page] = (counts[page] ?? 0) + count;
    }
    return counts;
  };
  return listWorkInParts(context, kinds, countByPage, onPart);
}

/** Counts the doctor's new shares, and the unread notes under received or given shares. */
async function underShares(context: WorkerContext): Promise<Record<string, number>> {
  const [threads, fresh] = await Promise.all([listConsultThreads(context), newShares(context)]);
  const answered = threads.filter(({ isIssuer, unread }) => isIssuer && unread > 0);
  // Count only shares of current patients. The list shows no others, so a reply under any other share could
  // never be marked as read.
  const ownPatients = await patientsWith(
    context,
    'share',
    answered.map(({ patient }) => toHex(patient)),
  );
  return {
    '/doctor/shared': fresh + countUnreadConsults(threads.filter(({ isIssuer }) => !isIssuer)),
    '/doctor/delegations': countUnreadConsults(
      answered.filter(({ patient }) => ownPatients.has(toHex(patient))),
    ),
  };
}

async function forAdministrator(context: WorkerContext): Promise<Record<string, number>> {
  const { client, person } = context.signedIn();
  const options = { signal: context.signal };
  const { id } = await ownInstitution(client, options);
  const [applications, urgent, acts] = await Promise.all([
    firstApplicants(client, id, options),
    emergencies(context, ({ countersign, review }) => countersign || review),
    countPendingActs(context),
  ]);
  const isMine = (approvals: readonly Uint8Array[]): boolean =>
    approvals.some((one) => toHex(one) === person.id);
  return {
    '/administrator/emergencies': urgent,
    '/administrator/pending': acts,
    '/administrator/approvals':
      applications.more + applications.people.filter(({ approvals }) => !isMine(approvals)).length,
  };
}

async function emergencies(
  { signedIn, signal }: WorkerContext,
  isWaiting: (may: { countersign: boolean; review: boolean }) => boolean,
): Promise<number> {
  const { concerns } = await findEmergencies(signedIn().client, { limit: EMERGENCY_SCAN_LIMIT }, { signal });
  return concerns.filter(({ may }) => isWaiting(may)).length;
}
