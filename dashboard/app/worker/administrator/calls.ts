import { toHex } from '#crypto';
import { grantThresholdLeast } from '#consensus/ledger';
import { currentInstitutions } from '../institutions.ts';
import { parseHexId } from '../directory.ts';
import { applyEmergencyAction, emergencyRows } from '../emergencies.ts';
import * as guardians from './guardians.ts';
import * as home from './home.ts';
import * as moves from './moves.ts';
import { listOtherDependants } from './other-dependants.ts';
import * as people from './people.ts';
import { countPeopleTasks } from './people-tasks.ts';
import * as proposals from './proposals.ts';
import * as recovery from './recovery.ts';
import * as unowned from './unowned.ts';
import * as untagged from './untagged.ts';
import { callerOf, callOptions, type WorkerContext } from '../rpc/context.ts';
import { countProfessionalTasks } from '../task-counts.ts';

/** The worker calls for an administrator's pages. */
export const administratorCalls = {
  /** The number of pending tasks, by page. */
  'administrator.countProfessionalTasks': countProfessionalTasks,

  'administrator.getAdministratorHome': home.getAdministratorHome,
  'administrator.countPeopleTasks': countPeopleTasks,
  'administrator.listApplications': people.listApplications,
  'administrator.listPeople': people.listPeople,
  'administrator.searchPeople': people.searchPeople,
  'administrator.getPerson': people.getPerson,
  'administrator.listOtherDependants': listOtherDependants,
  'administrator.voteOnAccount': people.voteOnAccount,
  'administrator.correctDetails': people.correctDetails,
  'administrator.listAssignableDoctors': people.listAssignableDoctors,
  'administrator.proposeDoctor': people.proposeDoctor,
  'administrator.endAssignment': people.endAssignment,
  'administrator.listEmergencies': async (context: WorkerContext, { limit }: { limit: number }) =>
    emergencyRows(context.signedIn().client, { limit }, callOptions(context)),
  'administrator.applyEmergencyAction': applyEmergencyAction,
  'administrator.disputedRecovery': recovery.disputedRecovery,
  'administrator.listRecoveries': recovery.listRecoveries,
  'administrator.readRecoveryFile': recovery.readRecoveryFile,
  'administrator.actOnRecovery': recovery.actOnRecovery,
  'administrator.listGuardianships': guardians.listGuardianships,
  'administrator.actOnGuardian': guardians.actOnGuardian,
  'administrator.listProposals': proposals.listProposals,
  'administrator.actOnProposal': proposals.actOnProposal,
  'administrator.listPendingMoves': moves.listPendingMoves,
  'administrator.getMove': moves.getMove,
  'administrator.getMoveChoices': moves.getMoveChoices,
  'administrator.requestMove': moves.requestMove,
  'administrator.findIdentityMatches': moves.findIdentityMatches,
  'administrator.listUnowned': unowned.listUnowned,
  'administrator.listNames': unowned.listNames,
  'administrator.listUntagged': untagged.listUntagged,
  'administrator.finishCheck': untagged.finishCheck,
  'administrator.acceptMove': moves.acceptMove,
  'administrator.endSessions': async (context: WorkerContext, { id }: { id: string }) => {
    await context.signedIn().client.account.endSessionsOf(parseHexId(id), callOptions(context));
    return true;
  },
  /**
   * The node's backups, and the hex hash of the pages' release that the institution declared (empty if none).
   */
  'administrator.getBackups': async (context: WorkerContext) => {
    const { client, options } = callerOf(context);
    const backups = await client.consortium.backups(options);
    const declared = await client.consortium.declaredDashboard(client.nodeId, options);
    return {
      backups,
      declared: declared === undefined ? '' : toHex(declared.release),
      declaredHeight: declared?.height ?? 0,
    };
  },
  /** The network settings from the genesis. */
  'administrator.getSettings': async (context: WorkerContext) => {
    const { client } = context.signedIn();
    const institutions = currentInstitutions(client);
    return {
      ...client.genesis.parameters,
      grantThresholdMin: grantThresholdLeast(client.genesis, institutions.length),
      // The number of institutions that must sign a storage receipt for a record: f + 1, so that at least one
      // is honest, and two in a pilot.
      receiptsNeeded: Math.min(
        institutions.length,
        Math.max(2, Math.floor((institutions.length - 1) / 3) + 1),
      ),
      institutions: institutions.map(({ id, name, administrators }) => ({
        id: toHex(id),
        name,
        administrators: administrators.length,
      })),
    };
  },
};
