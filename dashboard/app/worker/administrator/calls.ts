import { toHex } from '#crypto';
import { currentInstitutions } from '../institutions.ts';
import { parseHexId } from '../directory.ts';
import { applyEmergencyAction, emergencyRows } from '../emergencies.ts';
import { actOnGuardian, listGuardianships } from './guardians.ts';
import { getAdministratorHome } from './home.ts';
import { acceptMove, findIdentityMatches, getMove, listPendingMoves } from './moves.ts';
import {
  endAssignment,
  getPerson,
  listApplications,
  listAssignableDoctors,
  listPeople,
  proposeDoctor,
  voteOnAccount,
} from './people.ts';
import { actOnRecovery, disputedRecovery, listRecoveries, readRecoveryFile } from './recovery.ts';
import { callOptions, type WorkerContext } from '../rpc/context.ts';
import { countProfessionalTasks } from '../task-counts.ts';

/** What an administrator's pages ask of the worker. */
export const administratorCalls = {
  /** How much waits for the person, by the page where it is. */
  'administrator.waiting': countProfessionalTasks,

  'administrator.home': getAdministratorHome,
  'administrator.queue': listApplications,
  'administrator.people': listPeople,
  'administrator.person': getPerson,
  'administrator.decide': voteOnAccount,
  'administrator.doctors': listAssignableDoctors,
  'administrator.assign': proposeDoctor,
  'administrator.end-assignment': endAssignment,
  'administrator.emergencies': async (context: WorkerContext, { limit }: { limit: number }) =>
    emergencyRows(context.signedIn().client, { limit }, callOptions(context)),
  'administrator.emergency-act': applyEmergencyAction,
  'administrator.disputed-recovery': disputedRecovery,
  'administrator.recoveries': listRecoveries,
  'administrator.read-recovery': readRecoveryFile,
  'administrator.recovery-act': actOnRecovery,
  'administrator.guardianships': listGuardianships,
  'administrator.guardian-act': actOnGuardian,
  'administrator.moves': listPendingMoves,
  'administrator.move': getMove,
  'administrator.look-for': findIdentityMatches,
  'administrator.receive': acceptMove,
  'administrator.end-sessions': async (context: WorkerContext, { id }: { id: string }) => {
    await context.signedIn().client.account.endSessionsOf(parseHexId(id), callOptions(context));
    return true;
  },
  /** What was backed up of the node, and which release of its pages the institution declared: hex, empty while none. */
  'administrator.backups': async (context: WorkerContext) => {
    const { client } = context.signedIn();
    const options = callOptions(context);
    const backups = await client.consortium.backups(options);
    const declared = await client.consortium.declaredDashboard(client.nodeId, options);
    return {
      backups,
      declared: declared === undefined ? '' : toHex(declared.release),
      declaredHeight: declared?.height ?? 0,
    };
  },
  /** What the members agreed on in the genesis. */
  'administrator.settings': async (context: WorkerContext) => {
    const { client } = context.signedIn();
    const institutions = currentInstitutions(client);
    return {
      ...client.genesis.parameters,
      // Institutions that must sign for having a record, f + 1: one of them is honest.
      receiptsNeeded: Math.floor((institutions.length - 1) / 3) + 1,
      institutions: institutions.map(({ id, name, administrators }) => ({
        id: toHex(id),
        name,
        administrators: administrators.length,
      })),
    };
  },
};
