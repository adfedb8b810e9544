/** Checks the lists of several patients that the pages load, after the patient has erased her account. */
import { toHex } from '#crypto';
import { receivedShares, type PhrClient } from '#client/sdk';
import type { CallName } from '../../../../dashboard/app/worker/calls.ts';
import { fakeWorkerContext } from '../../../unit/dashboard-app/worker/helpers.ts';
import type { Part } from '../cast.ts';
import type { World } from '../world.ts';
import { must, mustWork } from './failure.ts';

const OF_CLINICIANS = [
  'alerts.getWorklist',
  'doctor.listPatients',
  'doctor.countProfessionalTasks',
  'team.listReferrals',
] as const;

const LISTS: Readonly<Record<Part['role'], readonly CallName[]>> = {
  patient: ['patient.listGuardians', 'patient.countPatientTasks'],
  staff: OF_CLINICIANS,
  doctor: [
    ...OF_CLINICIANS,
    'doctor.getDoctorHome',
    'news.list',
    'doctor.listSharedWithMe',
    'doctor.listEndedShares',
    'doctor.listDelegations',
    'doctor.listDoctorRequests',
    'doctor.listDoctorEmergencies',
    'doctor.listRunningEmergencies',
    'contact.listContacts',
    'desk.listHomeNotices',
    'team.getCoverOverview',
  ],
  researcher: ['researcher.listStudies', 'researcher.listSentRequests', 'researcher.listResearcherAccesses'],
  administrator: [
    'administrator.getAdministratorHome',
    'administrator.listPeople',
    'administrator.listEmergencies',
    'administrator.listGuardianships',
    'administrator.listRecoveries',
    'administrator.listPendingMoves',
    'team.listPendingActs',
  ],
  auditor: ['auditor.listEmergencies'],
};

/** Loads every list of a role. The worker is imported here, because most lifetimes never need it. */
export async function loadLists(client: PhrClient, role: Part['role']): Promise<Record<string, unknown>> {
  const { COMMON_HANDLERS, loadStaffHandlers } = await import('../../../../dashboard/app/worker/calls.ts');
  const handlers = new Map([...COMMON_HANDLERS, ...(await loadStaffHandlers())]);
  const lists: Record<string, unknown> = {};
  for (const name of LISTS[role]) {
    const input = name === 'doctor.listDelegations' ? undefined : { role: '', limit: 50 };
    const loading = handlers.get(name)!(fakeWorkerContext(client, role), input as never);
    lists[name] = await mustWork(Promise.resolve(loading), `${name} fails`);
  }
  return lists;
}

export async function checkListsAfterErasure(
  world: World,
  client: PhrClient,
  role: Part['role'],
): Promise<void> {
  const lists = await loadLists(client, role);
  for (const name of ['alerts.getWorklist', 'news.list', 'doctor.listDelegations'])
    must(!JSON.stringify(lists[name] ?? '').includes(toHex(world.patient)), `${name} has an erased patient`);
  const shares = await mustWork(receivedShares(client, {}), 'the received shares do not open');
  must(
    shares.every(({ state }) => state === 'revoked' || state === 'over'),
    "an erased patient's share has not ended",
  );
}
