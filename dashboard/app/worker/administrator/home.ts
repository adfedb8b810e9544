import { equalBytes } from '#crypto';
import { PERSON_ROLES } from '#consensus/ledger';
import { callerOf, type WorkerContext } from '../rpc/context.ts';
import { EMERGENCY_SCAN_LIMIT, findEmergencies } from '../emergencies.ts';
import { countPendingActs } from '../team/pending-acts.ts';
import { countRefusedLogins } from '../logins.ts';
import { ownInstitution } from './people.ts';
import { peopleAt } from './person-rows.ts';
import { hasVoted } from './proposals.ts';

/** The counts on an administrator's home page. */
export interface AdministratorHome {
  institution: string;
  /** Pending applications. */
  waiting: number;
  /** The number of pending applications that the signed-in administrator has already voted on. */
  waitingForOthers: number;
  emergenciesToCountersign: number;
  emergenciesToReview: number;
  proposalsToReview: number;
  actsToApprove: number;
  /** The number of older emergencies that were not examined. */
  olderEmergencies: number;
  /** Active people by role. */
  active: Readonly<Record<string, number>>;
  suspended: number;
  refusedLogins: number;
  /** The number of patients who were enrolled without a duplicate check. */
  untagged: number;
}

export async function getAdministratorHome(context: WorkerContext): Promise<AdministratorHome> {
  const { client, options } = callerOf(context);
  // Create the institution's key for duplicate checks in the background, if it does not exist yet.
  void client.identities.ensureKey().catch(() => undefined);
  const { id, name } = await ownInstitution(client, options);
  const [waiting, { people: ours }, emergencies, proposals, actsToApprove, untagged] = await Promise.all([
    client.people.waiting(id, options),
    peopleAt(client, [id], PERSON_ROLES, options),
    findEmergencies(client, { limit: EMERGENCY_SCAN_LIMIT }, options),
    client.consortium.openProposals(options),
    countPendingActs(context),
    client.identities.untagged(options),
  ]);
  const isMine = (approvals: readonly Uint8Array[]): boolean =>
    approvals.some((one) => equalBytes(one, client.keys.id));
  const active = PERSON_ROLES.map((role): [string, number] => [
    role,
    ours.filter((one) => one.role === role && one.status === 'active').length,
  ]);
  return {
    institution: name,
    waiting: waiting.length,
    waitingForOthers: waiting.filter(({ approvals }) => isMine(approvals)).length,
    emergenciesToCountersign: emergencies.concerns.filter(({ may }) => may.countersign).length,
    emergenciesToReview: emergencies.concerns.filter(({ may }) => may.review).length,
    proposalsToReview: proposals.filter((proposal) => !hasVoted(client, proposal)).length,
    actsToApprove,
    olderEmergencies: emergencies.older,
    active: Object.fromEntries(active),
    suspended: ours.filter(({ status }) => status === 'suspended').length,
    untagged: untagged.length,
    refusedLogins: await countRefusedLogins(context, ours),
  };
}
