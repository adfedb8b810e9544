import { LASTING_CLIENT_RULES } from '#node/api';
import {
  OLDER_PROGRAM_DAYS,
  OLDER_PROGRAMS_MAX,
  readOlderPrograms,
  type OlderProgram,
} from '#node/monitoring/older-programs.ts';
import { okDiagnostic, type Diagnostic } from './diagnostic.ts';

/**
 * Reports the programs older than release 0.3.0 that use this node.
 * @param rulesInForce undefined if the node does not respond
 */
export function diagnoseOlderPrograms(dataDir: string, rulesInForce: number | undefined): Diagnostic[] {
  const programs = readOlderPrograms(dataDir, Date.now());
  const isVoteAhead = rulesInForce !== undefined && rulesInForce < LASTING_CLIENT_RULES;
  const period = `in the last ${OLDER_PROGRAM_DAYS} days, or since this node's update if that is more recent`;
  if (programs.length === 0)
    return isVoteAhead
      ? [okDiagnostic('clients', `no program older than release 0.3.0 has signed in here ${period}`)]
      : [];
  const listed = programs.length < OLDER_PROGRAMS_MAX ? 'These' : `The latest ${OLDER_PROGRAMS_MAX} that`;
  return [
    {
      part: 'clients',
      state: 'warning',
      text: `programs older than release 0.3.0 do not work under rules version ${LASTING_CLIENT_RULES} or later`,
      safe: 'SDKs, phr and gateways of release 0.3.0 or later keep working.',
      mend: `Update them${isVoteAhead ? ' before the vote' : ''}. ${listed} have signed in here ${period}:`,
    },
    ...programs.map((program): Diagnostic => ({
      part: 'clients',
      state: 'warning',
      text: describe(program),
    })),
  ];
}

const describe = ({ account, role, address, dayMs }: OlderProgram): string =>
  `account ${account} (${role})${address === undefined ? '' : ` from ${address}`}, last on ${new Date(dayMs).toISOString().slice(0, 10)}`;
