import { toHex } from '#crypto';
import { listCountKey, readCount } from '#consensus/ledger';
import { proofAt } from '../record/proof.ts';
import type { ProofView } from '../record/proof.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { auditLines } from './audit-entries.ts';
import type { AccessLine } from './audit-entries.ts';
import { recordsIn, visitsOf } from './visits.ts';
import { openRequests } from '../sharing/incoming-requests.ts';
import { selfOf } from '../record/chart-access.ts';
import type { Self } from '../record/chart-access.ts';
import { unreadMessages } from '../messaging/unread.ts';
import { adviceThreads, unreadIn } from '../messaging/consult-unread.ts';

export interface HomeView {
  proof: ProofView;
  /** Waiting for her: requests to see something, and doctors who were proposed. */
  requests: number;
  assignments: number;
  /** Emergency accesses that wait for a second person or are open now. */
  emergencies: number;
  /** The newest lines of who has seen her data. */
  accesses: AccessLine[];
  accessCount: number;
  /** No older line is left that could be of somebody else. */
  isWhole: boolean;
}

const LINES_LOOKED_AT = 50;

export async function home(context: WorkerContext): Promise<HomeView> {
  const self = selfOf(context);
  const { client, options } = self;
  const [found, audit] = await Promise.all([waitingFor(self), auditLines(self, LINES_LOOKED_AT)]);
  const visits = visitsOf(audit.lines.filter(({ isOwn }) => !isOwn)).slice(0, 5);
  return {
    proof: await proofAt(client, audit.height, options),
    ...found,
    accesses: visits.flatMap((visit) =>
      visit.slice(0, 1).map((newest) => ({ ...newest, records: recordsIn(visit) })),
    ),
    accessCount: audit.lines.length + audit.older,
    isWhole: audit.older === 0,
  };
}

/** What waits for her. */
async function waitingFor(self: Self): Promise<Pick<HomeView, 'requests' | 'assignments' | 'emergencies'>> {
  const { client, patient, options } = self;
  const [requests, assignments, emergencies] = await Promise.all([
    openRequests(client, options),
    client.care.assignments(patient, options),
    emergenciesNow(self),
  ]);
  return {
    requests,
    assignments: assignments.filter(({ status }) => status === 'proposed').length,
    emergencies,
  };
}

export async function countWaiting(context: WorkerContext): Promise<Record<string, number>> {
  const [{ emergencies, requests, assignments }, unread, threads] = await Promise.all([
    waitingFor(selfOf(context)),
    unreadMessages(context),
    adviceThreads(context),
  ]);
  const own = context.signedIn().person.id;
  return {
    '/patient/messages': unread,
    '/patient/sharing': unreadIn(threads.filter(({ patient }) => toHex(patient) === own)),
    '/patient/emergency': emergencies,
    '/patient/requests': requests,
    '/patient/doctors': assignments,
  };
}

async function emergenciesNow(self: Self): Promise<number> {
  // Most patients have none, and one read of the count settles that.
  const { get } = await self.client.read([listCountKey('emergencies-of', self.patient)], self.options);
  if (readCount(get, 'emergencies-of', self.patient) === 0) return 0;
  const notices = await self.client.emergencies.notices(self.options);
  return notices.filter(({ emergency: { phase } }) => phase === 'waiting' || phase === 'open').length;
}
