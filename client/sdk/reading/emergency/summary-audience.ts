/**
 * The audience of a patient's emergency summary. The code that maintains the summary is the same for every
 * kind of audience.
 */
import {
  isSameId,
  readCare,
  readCheckpoint,
  readKitSerial,
  readSharing,
  readSummaryCoverage,
  readRecordCounts,
  runningPeriods,
  type Get,
  type SummaryCoverage,
  isDepositOutdated,
  RULES,
  rulesAt,
} from '#consensus/ledger';
import { isCheckpointBehind } from '../checkpoint/thresholds.ts';
import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { EmergencyDependencies } from './compartment.ts';
import { summaryStateKeys } from '../../records/store/prefetch.ts';
import { throwUnreachable } from '../../network/transport/on-demand.ts';

/**
 * The readers of a summary: emergency doctors (under the network key or by deposit), or teams that have only
 * the summary scope.
 */
export interface SummaryAudience {
  /** The id that emergencies and confirmations name. Undefined if emergency access is off. */
  readonly emergencyAccess: Uint8Array | undefined;
  /** Whether the ledger accepts a reader's confirmation of the summary. */
  readonly isConfirmable: boolean;
  /** Whether the audience needs `renew` before it can open a summary under the newest keys. */
  readonly isOutdated: boolean;
  /** Resolves to undefined if this client cannot renew the access now. */
  renew(parts: EmergencyDependencies, options: CallOptions): Promise<Renewal | undefined>;
  /** Runs before a summary is written. Resolves to the number of records that it wrote. */
  prepare(parts: EmergencyDependencies, options: CallOptions): Promise<number>;
}

export interface Renewal {
  readonly emergencyAccess: Uint8Array;
  /** The number of records that the renewal wrote. */
  readonly written: number;
}

/** A summary's audience, with the summary's state on the ledger. */
export interface SummaryState {
  readonly patient: Uint8Array;
  readonly audience: SummaryAudience;
  /** Undefined unless it was confirmed for the present emergency access. */
  readonly coverage: SummaryCoverage | undefined;
  /** Undefined until the patient's first record under version 5 of the rules. */
  readonly counts: Pick<SummaryCoverage, 'byPeople' | 'byDevices'> | undefined;
  readonly hasCheckpoint: boolean;
  readonly isCheckpointBehind: boolean;
}

/**
 * Returns undefined if nobody needs a summary. It takes one request, unless a deposit exists and
 * `knownSerial` is not the newest.
 */
export async function readSummaryState(
  connection: Connection,
  patient: Uint8Array,
  knownSerial: number,
  options: CallOptions,
): Promise<SummaryState | undefined> {
  const { get, height, header } = await connection.state.read(
    summaryStateKeys(patient, knownSerial),
    options,
  );
  const serial = readKitSerial(get, patient);
  if (serial !== knownSerial && readSharing(get, patient)?.endedHeight === null)
    return await readSummaryState(connection, patient, serial, options);
  const audience = depositAudience(get, patient, height) ?? lockedAudience(get, patient, header?.time ?? 0);
  if (audience === undefined) return undefined;
  const coverage = readSummaryCoverage(get, patient);
  const isCovered = coverage !== undefined && isSameId(audience.emergencyAccess, coverage.sharing);
  return {
    patient,
    audience,
    coverage: isCovered ? coverage : undefined,
    counts: readRecordCounts(get, patient),
    hasCheckpoint: readCheckpoint(get, patient) !== undefined,
    isCheckpointBehind: isCheckpointBehind(get, patient),
  };
}

/**
 * The audience under the network key. Its readers get every new key generation automatically, so there is
 * nothing to renew or move.
 */
function lockedAudience(get: Get, patient: Uint8Array, timeMs: number): SummaryAudience | undefined {
  const care = readCare(get, patient);
  const hasSummaryTeam = runningPeriods(care, timeMs).some(({ scope }) => scope === 'summary');
  if (care.emergency === null && !hasSummaryTeam) return undefined;
  return {
    emergencyAccess: care.emergency ?? undefined,
    isConfirmable: care.emergency !== null,
    isOutdated: false,
    renew: () => Promise.resolve(undefined),
    prepare: () => Promise.resolve(0),
  };
}

/** Undefined unless the patient has a deposit that has not ended. */
function depositAudience(get: Get, patient: Uint8Array, height: number): SummaryAudience | undefined {
  const sharing = readSharing(get, patient);
  if (sharing?.endedHeight !== null) return undefined;
  const hasRenewals = rulesAt(get, height + 1) >= RULES.currentSummary;
  const held = { sharing, hasRenewals, serial: readKitSerial(get, patient) };
  return {
    emergencyAccess: sharing.id,
    isConfirmable: hasRenewals,
    isOutdated: isDepositOutdated(get, sharing),
    renew: async (parts, options) => (await loadDeposit()).renewDeposit(parts, held, options),
    prepare: async (parts, options) => (await loadDeposit()).moveToNewestGeneration(parts, patient, options),
  };
}

const loadDeposit = () => import('./deposit/emergency-deposit.ts').catch(throwUnreachable);
