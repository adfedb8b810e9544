import { toHex } from '#crypto';
import { currentInstitutions } from '../institutions.ts';
import { parseHexId } from '../directory.ts';
import { applyEmergencyAction, emergencyRows } from '../emergencies.ts';
import * as guardians from './guardians.ts';
import * as home from './home.ts';
import * as moves from './moves.ts';
import * as people from './people.ts';
import { countPeopleTasks } from './people-tasks.ts';
import * as proposals from './proposals.ts';
import * as recovery from './recovery.ts';
import * as untagged from './untagged.ts';
import { callerOf, callOptions, type WorkerContext } from '../rpc/context.ts';
import { countProfessionalTasks } from '../task-counts.ts';

/** The worker calls for an administrator's pages. */
export const administratorCalls = {
  /** The number of pending tasks, by page. */
  'administrator.waiting': countProfessionalTasks,

  'administrator.home': home.getAdministratorHome,
  'administrator.home-tasks': countPeopleTasks,
  'administrator.queue': people.listApplications,
  'administrator.people': people.listPeople,
  'administrator.person': people.getPerson,
  'administrator.decide': people.voteOnAccount,
  'administrator.correct': people.correctDetails,
  'administrator.doctors': people.listAssignableDoctors,
  'administrator.assign': people.proposeDoctor,
  'administrator.end-assignment': people.endAssignment,
  'administrator.emergencies': async (context: WorkerContext, { limit }: { limit: number }) =>
    emergencyRows(context.signedIn().client, { limit }, callOptions(context)),
  'administrator.emergency-act': applyEmergencyAction,
  'administrator.disputed-recovery': recovery.disputedRecovery,
  'administrator.recoveries': recovery.listRecoveries,
  'administrator.read-recovery': recovery.readRecoveryFile,
  'administrator.recovery-act': recovery.actOnRecovery,
  'administrator.guardianships': guardians.listGuardianships,
  'administrator.guardian-act': guardians.actOnGuardian,
  'administrator.proposals': proposals.listProposals,
  'administrator.proposal-act': proposals.actOnProposal,
  'administrator.moves': moves.listPendingMoves,
  'administrator.move': moves.getMove,
  'administrator.look-for': moves.findIdentityMatches,
  'administrator.untagged': untagged.listUntagged,
  'administrator.finish-check': untagged.finishCheck,
  'administrator.receive': moves.acceptMove,
  'administrator.end-sessions': async (context: WorkerContext, { id }: { id: string }) => {
    await context.signedIn().client.account.endSessionsOf(parseHexId(id), callOptions(context));
    return true;
  },
  /**
   * The node's backups, and the hex hash of the pages' release that the institution declared (empty if none).
   */
  'administrator.backups': async (context: WorkerContext) => {
    const { client, options } = callerOf(context);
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
      // The number of institutions that must sign for a record: f + 1, so that at least one is honest.
      receiptsNeeded: Math.floor((institutions.length - 1) / 3) + 1,
      institutions: institutions.map(({ id, name, administrators }) => ({
        id: toHex(id),
        name,
        administrators: administrators.length,
      })),
    };
  },
};
