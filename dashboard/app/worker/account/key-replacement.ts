import { derivePersonKeys, fromHex, rootFromRecoveryCode, toHex } from '#crypto';
import {
  keysUnderId,
  newRecoveryCode,
  onePerShare,
  reviewAccess,
  usableGrants,
  type PhrClient,
  type ReplacementObstacle,
} from '#client/sdk';
import type { WorkerContext } from '../rpc/context.ts';
import { institutionDisplayName, lookUpPeople, type DirectoryPerson } from '../directory.ts';
import { clearKeyringCache } from '../cache/keyring-cache.ts';
import {
  activateAccount,
  createWorkerClient,
  openAccountSession,
  unlockKeys,
  type UnlockResult,
} from './sign-in.ts';
import { teamRow, type TeamRow } from '../team/teams.ts';
import { getServingNode } from './serving-node.ts';
import { wipeKeys } from './state.ts';

/**
 * A prepared key replacement. Nobody is signed in while it runs, because it ends every session of the old
 * keys.
 */
export interface PreparedReplacement {
  /** Account number, hex. */
  person: string;
  /** The current account name; empty if there is none. */
  name: string;
  oldCode: string;
  newCode: string;
}

export type RecoveryCodeResult =
  | { kind: 'replace'; replacement: PreparedReplacement }
  /** `obstacle` is the reason why the patient's keys cannot be replaced now. */
  | (UnlockResult & { obstacle?: ReplacementObstacle });

/**
 * Unlocks an account with its recovery code. A patient gets new keys before signing in, unless a record is
 * still locked. This is because a registrar may know the patient's code, even after a key replacement, which
 * the registrar could have performed.
 */
export async function unlockWithRecoveryCode(
  context: WorkerContext,
  input: { code: string; person: string },
): Promise<RecoveryCodeResult> {
  const { signal } = context;
  const client = await createWorkerClient(
    context,
    await unlockKeys(context, { kind: 'recovery-code', ...input }),
  );
  const refusal = await openAccountSession(client, signal);
  if (refusal !== undefined) return refusal;
  const chart = await client.people.myself({ signal });
  if (chart?.role !== 'patient') return await activateAccount(context, client.keys, {}, 'running session');
  // Another key change would prevent a recovered guardian from restoring wards with the old code or deposit.
  const hasLockedWard = async () =>
    (await client.rotation.remaining({ signal })).some(({ kind }) => kind === 'record');
  // The obstacle comes first, because a suspended account cannot list its remaining tasks.
  const obstacle =
    (await client.rotation.obstacle({ signal })) ?? ((await hasLockedWard()) ? 'record-sealed' : undefined);
  if (obstacle !== undefined)
    return { ...(await activateAccount(context, client.keys, {}, 'running session')), obstacle };
  const replacement = await replacementOf(client, signal);
  await client.signOut({ signal });
  wipeKeys(client.keys);
  return { kind: 'replace', replacement };
}

export const beginReplacement = ({ signedIn, signal }: WorkerContext): Promise<PreparedReplacement> =>
  replacementOf(signedIn().client, signal);

async function replacementOf(
  { account, backend, keys }: PhrClient,
  signal: AbortSignal,
): Promise<PreparedReplacement> {
  const wraps = await account.wraps({ signal });
  return {
    person: toHex(keys.id),
    name: wraps.find(({ kind, isStale }) => kind === 'passphrase' && !isStale)?.label ?? '',
    oldCode: account.recoveryCode(),
    newCode: newRecoveryCode(backend),
  };
}

/** Replaces the keys and signs in with the new ones. After a failure, the same input resumes it. */
export async function replaceKeysAndSignIn(
  context: WorkerContext,
  { person, name, oldCode, newCode, passphrase }: PreparedReplacement & { passphrase: string },
): Promise<{ result: UnlockResult; isDepositWithdrawn: boolean; pending: number }> {
  const { signal } = context;
  const { backend } = await getServingNode(signal);
  const old = keysUnderId(derivePersonKeys(backend, rootFromRecoveryCode(oldCode)), fromHex(person));
  const { rotation } = await createWorkerClient(context, old);
  const { client, isDepositWithdrawn, pending } = await rotation.replaceKeys(
    { recoveryCode: newCode, credential: { name, passphrase } },
    { signal, onProgress: ({ done, total }) => context.progress({ what: 'patients', done, total }) },
  );
  await clearKeyringCache(old);
  const result = await activateAccount(context, client.keys, { account: name.trim() }, 'running session');
  return { result, isDepositWithdrawn, pending: pending.length };
}

/** Any obstacles to a replacement, and how many active shares it would make unreadable. */
export async function replacementStatus({
  signedIn,
  signal,
}: WorkerContext): Promise<{ obstacle: ReplacementObstacle | null; shares: number }> {
  const { client } = signedIn();
  const obstacle = await client.rotation.obstacle({ signal });
  if (obstacle !== undefined) return { obstacle, shares: 0 };
  const [grants, { time }] = await Promise.all([
    client.sharing.currentReceived({ signal }),
    client.head({ signal }),
  ]);
  const running = await usableGrants(client, grants, { signal }, time);
  return { obstacle: null, shares: onePerShare(running).length };
}

/** `AccessReview` with names. */
export interface AccessReviewView {
  doctors: DirectoryPerson[];
  guardians: DirectoryPerson[];
  shares: DirectoryPerson[];
  devices: number;
  teams: TeamRow[];
  hasCard: boolean;
  hasEmergencyAccess: boolean;
  movingTo: string | null;
  mailAddress: string | null;
}

export async function getAccessReview({ signedIn, signal }: WorkerContext): Promise<AccessReviewView> {
  const { client } = signedIn();
  const { doctors, guardians, shares, devices, teams, movingTo, ...rest } = await reviewAccess(client, {
    signal,
  });
  const who = await lookUpPeople(client, [...doctors, ...guardians, ...shares], { signal });
  const named = (ids: readonly Uint8Array[]): DirectoryPerson[] => [...new Set(ids.map(toHex))].map(who);
  return {
    ...rest,
    doctors: named(doctors),
    guardians: named(guardians),
    shares: named(shares),
    devices: devices.length,
    teams: (await client.teams.find(teams, { signal })).map((team) => teamRow(client, team)),
    movingTo: movingTo && institutionDisplayName(client, movingTo),
  };
}
