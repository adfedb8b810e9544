/**
 * The procedure after any change of a person's keys: a replacement, a recovery or a claim, in every role. It
 * reseals whatever the person can still open, and reports the rest. Each step first checks whether it is
 * needed, so the procedure can run at every sign-in, which also finishes an interrupted run.
 */
import { equalBytes } from '#crypto';
import { readKeyring, readRecoverySharing, stateKeys, type Get } from '#consensus/ledger';
import { ClientError } from '#node/api';
import type { CredentialInfo } from '../../people/account/account.ts';
import type { PhrClient } from '../phr-client.ts';
import type { Keyrings } from '../../keys/keyring/keyring.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import { isCardExposed } from '../../teamwork/teams/card-replacement.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { tolerateFailure } from '../../network/transport/tolerate-failure.ts';
import { adoptFormerKeys } from './former-roots.ts';
import { gatherFormerKeys } from './gather-former-keys.ts';
import { findKeyChange, findOutdatedRecords, findOutdatedTeams, type KeyChange } from './key-change-state.ts';
import { listKeyChangeTasks, type KeyChangeTask } from './key-change-tasks.ts';
import type { KeyChangeParts } from './rotation.ts';
import { hasPresentBox } from '../../keys/keyring/key-holders.ts';

/** The result of `rotation.resume`. */
export interface Resealing {
  /** The block in which the keys changed. */
  readonly height: number;
  /** True if a recovery deposit held the old root and was withdrawn. `recoveries.deposit` makes a new one. */
  readonly isDepositWithdrawn: boolean;
  /** Patients whose keyring could not be sealed to the new keys yet. Their records still open, and the next `resume` tries again. */
  readonly pending: readonly Uint8Array[];
  /** The tasks that this client cannot complete, and who can. */
  readonly remaining: readonly KeyChangeTask[];
}

/** Reports one step `sealed` for each patient in this person's care. */
export async function finishKeyChange(
  parts: KeyChangeParts,
  found: KeyChange,
  { onProgress, ...options }: CallOptions,
): Promise<Resealing> {
  const { keyrings } = parts;
  const client = parts.client();
  const change = (await restoreFromMembers(parts, options).catch(tolerateFailure(options))) ?? found;
  // Keep old credentials until the former keys are restored, because one of them may be the only way to get
  // those keys.
  if (change.hasPreviousKeys) await removeOldCredentials(client, options);
  const isDepositWithdrawn = await withdrawOldDeposit(client, change, options);

  const { id } = client.keys;
  const outdated = (await findOutdatedRecords(client, change, options)).filter(({ isOpen }) => isOpen);
  const isOwnRenewed = await renewOwnRecord(client, keyrings, change, options);
  if (isOwnRenewed) await blockExposedCard(client, keyrings, change, options);
  const patients = outdated.map(({ patient }) => patient).filter((patient) => !equalBytes(patient, id));
  const pending = isOwnRenewed ? [] : [id];
  for (const [done, patient] of patients.entries()) {
    onProgress?.({ what: 'sealed', done, total: patients.length });
    if (!(await succeeds(client.care.renewKeys(patient, options)))) pending.push(patient);
  }
  if (patients.length > 0) onProgress?.({ what: 'sealed', done: patients.length, total: patients.length });

  // Only a lead who can open the current team key renews it. Any other team stays in `remaining`.
  for (const { team, isMember } of await findOutdatedTeams(client, change, options))
    if (isMember) await succeeds(client.teams.renewKey(team, options));

  const remaining = await listKeyChangeTasks(client, keyrings, change, options);
  return { height: change.height, isDepositWithdrawn, pending, remaining };
}

/** Stores the former keys that other members had at this node too. Undefined if there were none. */
async function restoreFromMembers(
  { access, client, connection, keyrings }: KeyChangeParts,
  options: CallOptions,
): Promise<KeyChange | undefined> {
  const linked = await gatherFormerKeys(connection, connection.keys, options);
  if (linked === connection.keys) return undefined;
  await access.clientOf(linked).account.keepFormerRoots(options);
  adoptFormerKeys(connection, keyrings, linked);
  return await findKeyChange(client(), options);
}

/** Removes the credentials that open former keys, and returns the others. */
export async function removeOldCredentials(
  { account }: PhrClient,
  options: CallOptions,
): Promise<CredentialInfo[]> {
  const wraps = await account.wraps(options);
  for (const { lookup, isStale } of wraps) if (isStale) await account.removeWrap(lookup, options);
  return wraps.filter(({ isStale }) => !isStale);
}

/**
 * A deposit of former keys is not replaced, because its passphrase is unknown here and a thief may have made it. After a
 * recovery it stays until the person has the keys that it holds.
 */
async function withdrawOldDeposit(
  client: PhrClient,
  change: KeyChange,
  options: CallOptions,
): Promise<boolean> {
  const { id } = client.keys;
  const isDue = (get: Get): boolean => {
    const deposit = readRecoverySharing(get, id);
    if (deposit?.endedHeight !== null || deposit.height > change.height) return false;
    return change.hasKeysOf(deposit.height) || (change.hasPreviousKeys && !change.isRecovery);
  };
  if (!(await followState(client, isDue, options))) return false;
  await client.recoveries.withdrawDeposit(options);
  return true;
}

/**
 * Starts a generation that the former keys do not open. The usual follow-up steps then extend the patient's
 * shares, give her devices new kits and renew her emergency deposit, which waits for any running emergency to
 * end.
 * @returns false if the patient can open only part of her record at the moment
 */
async function renewOwnRecord(
  client: PhrClient,
  keyrings: Keyrings,
  change: KeyChange,
  options: CallOptions,
): Promise<boolean> {
  const { id } = client.keys;
  if (change.role !== 'patient' || change.isOwnRecordLocked) return true;
  const own = readKeyring(
    (await client.read([stateKeys.keyring(id, id, 'own')], options)).get,
    id,
    id,
    'own',
  );
  if (own !== undefined && own.height > change.height) {
    await keyrings.loadToSeal(id, options);
    return true;
  }
  if ((await keyrings.load(id, options)).seeds.length === 0) return true;
  const { serial, outage } = keyrings.status(id);
  // Do not reseal during an outage: that would replace the patient's own box, which may be the only copy of a
  // generation that is currently unavailable.
  if (outage !== undefined && serial < (own?.kitSerial ?? 0)) return false;
  // A generation that a doctor began during the change may still be sealed to the old keys.
  await keyrings.startGeneration(id, [], options);
  return true;
}

/** Blocks a card that an administrator may have copied, unless it may still be the only way to some of the record. */
async function blockExposedCard(
  client: PhrClient,
  keyrings: Keyrings,
  change: KeyChange,
  options: CallOptions,
): Promise<void> {
  const { id } = client.keys;
  if (change.role !== 'patient') return;
  const isDue = (get: Get): boolean => isCardExposed(get, id, client.genesis) && hasPresentBox(get, id, id);
  if (!(await followState(client, isDue, options))) return;
  const { hasGap, serial, ledgerSerial } = keyrings.status(id);
  if (!hasGap && serial >= ledgerSerial) await succeeds(client.cards.block(id, options));
}

/**
 * Runs a step and returns whether it succeeded. A failure that affects only one patient or team must not
 * block the others.
 */
async function succeeds(step: Promise<unknown>): Promise<boolean> {
  try {
    await step;
    return true;
  } catch (error) {
    const codes = ['refused-by-ledger', 'block-unavailable', 'no-access', 'record-invalid', 'contended'];
    if (error instanceof ClientError && codes.includes(error.api?.code ?? error.code)) return false;
    throw error;
  }
}
