import { toHex } from '#crypto';
import { institutionsOf } from '../institutions.ts';
import { idOf } from '../directory.ts';
import { actOnEmergency, emergencyLines } from '../emergencies.ts';
import { actOnGuardian, guardianships } from './guardians.ts';
import { home } from './home.ts';
import { lookFor, move, moves, receive } from './moves.ts';
import { assign, decide, doctors, endAssignment, people, person, queue } from './people.ts';
import { actOnRecovery, disputedRecovery, readRecovery, recoveries } from './recovery.ts';
import { withClient } from '../rpc/with-client.ts';
import { countForProfessional } from '../task-counts.ts';

/** What an administrator's pages ask of the worker. */
export const administratorCalls = {
  /** How much waits for the person, by the page where it is. */
  'administrator.waiting': countForProfessional,

  'administrator.home': home,
  'administrator.queue': queue,
  'administrator.people': people,
  'administrator.person': person,
  'administrator.decide': decide,
  'administrator.doctors': doctors,
  'administrator.assign': assign,
  'administrator.end-assignment': endAssignment,
  'administrator.emergencies': withClient((client, options, { limit }: { limit: number }) =>
    emergencyLines(client, { limit }, options),
  ),
  'administrator.emergency-act': actOnEmergency,
  'administrator.disputed-recovery': disputedRecovery,
  'administrator.recoveries': recoveries,
  'administrator.read-recovery': readRecovery,
  'administrator.recovery-act': actOnRecovery,
  'administrator.guardianships': guardianships,
  'administrator.guardian-act': actOnGuardian,
  'administrator.moves': moves,
  'administrator.move': move,
  'administrator.look-for': lookFor,
  'administrator.receive': receive,
  'administrator.end-sessions': withClient(async (client, options, { id }: { id: string }) => {
    await client.account.endSessionsOf(idOf(id), options);
    return true;
  }),
  /** What was backed up of the node, and which release of its pages the institution declared: hex, empty while none. */
  'administrator.backups': withClient(async (client, options) => {
    const backups = await client.consortium.backups(options);
    const declared = await client.consortium.declaredDashboard(client.nodeId, options);
    return {
      backups,
      declared: declared === undefined ? '' : toHex(declared.release),
      declaredHeight: declared?.height ?? 0,
    };
  }),
  /** What the members agreed on in the genesis. */
  'administrator.settings': withClient(async (client) => {
    const institutions = institutionsOf(client);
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
  }),
};
