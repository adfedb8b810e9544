/** Restores a patient's access to records that are still sealed to the keys she had before a recovery. */

import { rootFromRecoveryCode, toHex } from '#crypto';
import { homeTeamDoctors, readRecoverySharing } from '#consensus/ledger';
import { followState, shareState, type Resealed } from '#client/sdk';
import { getClaimStep, type ClaimStep } from '../desk/claim.ts';
import { lookUpPeople } from '../directory.ts';
import { transaction, type WorkerContext } from '../rpc/context.ts';
import { ownChartAccess } from '../record/chart-access.ts';

/** Whether a patient can open her own record, and who or what helps when she can not. Ids are hex. */
export interface SealedView {
  isSealed: boolean;
  claim: ClaimStep;
  /** When the recovery could be finished that gave the account its keys; null when there was none. */
  recoveredMs: number | null;
  /** Doctors in charge or of her home team, guardians and cover who have her keys. */
  helpers: { id: string; name: string; home: string }[];
  /** Parts of the former root lie with the institutions. */
  hasDeposit: boolean;
  /** Shares that run: those who have them read on, whatever becomes of the keys. */
  shares: number;
}

export async function getSealedStatus(context: WorkerContext): Promise<SealedView> {
  const { client, patient, options } = ownChartAccess(context);
  const [[isSealed], recovery, named, hasDeposit, grants, head, claim, homeDoctors] = await Promise.all([
    client.recoveries.outdated([{ patient, holder: patient }], options),
    client.recoveries.find(patient, options),
    client.recoveries.helpers(patient, options),
    // An outdated deposit counts here, because it may still open the older records.
    followState(client, (get) => readRecoverySharing(get, patient)?.endedHeight === null, options),
    client.sharing.grantsOf(patient, options),
    client.head(options),
    getClaimStep(context),
    followState(client, (get, { timeMs }) => homeTeamDoctors(get, patient, timeMs), options),
  ]);
  const helpers = [...new Set([...named, ...homeDoctors].map(toHex))];
  const who = await lookUpPeople(client, helpers, options);
  return {
    isSealed: isSealed === true || claim === 'show-card' || claim === 'ask-doctor',
    claim,
    recoveredMs: recovery?.status === 'finished' ? recovery.finishFromMs : null,
    helpers: helpers.map(who).flatMap(({ role, ...helper }) => (role === '' ? [] : [helper])),
    hasDeposit,
    shares: grants.filter((grant) => shareState(grant, head.time) === 'running').length,
  };
}

/** What is open again, and the block in which it was sealed to the new keys: null when there was nothing to seal. */
export interface UnsealResult {
  categories: number;
  height: number | null;
}

/** With the recovery code from before. @throws CryptoError, ClientError `record-invalid` */
export async function unsealWithCode(
  context: WorkerContext,
  { code, startAnew = false }: { code: string; startAnew?: boolean },
): Promise<UnsealResult> {
  const chart = ownChartAccess(context);
  const root = rootFromRecoveryCode(code);
  try {
    return opened(await chart.client.recoveries.regainWith(root, { ...chart.options, startAnew }));
  } finally {
    root.fill(0);
  }
}

/** With what was laid down at the institutions; an empty passphrase is none. */
export async function unsealWithDeposit(
  context: WorkerContext,
  { passphrase, startAnew = false }: { passphrase: string; startAnew?: boolean },
): Promise<UnsealResult> {
  const chart = ownChartAccess(context);
  const regained = await chart.client.recoveries.regain(passphrase === '' ? null : passphrase, {
    ...chart.options,
    startAnew,
  });
  regained.former.root.fill(0);
  return opened(regained);
}

/** An empty record in the place of one that nobody can open any more. @throws ClientError `contended` */
export const startNewRecord = transaction(({ client, options }) => client.recoveries.startAnew(options));

function opened({ categories, height }: Resealed): UnsealResult {
  return { categories: categories.length, height };
}
