import { fromHex, toHex, type PersonKeys } from '#crypto';
import { stateKeys, type Person } from '#consensus/ledger';
import {
  ClientError,
  createClient,
  unlockAccount,
  withFormerKeys,
  withView,
  type PhrClient,
  type Unlock,
} from '#client/sdk';
import { loadInstitutions } from '../institutions.ts';
import type { SignedIn, WorkerContext } from '../rpc/context.ts';
import { fetchedScript } from '../rpc/lazy-call.ts';
import type { SessionPerson } from '../rpc/protocol.ts';
import { loadVault } from '../browser-store/verified-heights.ts';
import { loadLocalCodes } from './local-codes.ts';
import { getServingNode } from './serving-node.ts';
import { copyCorrectionLater } from './copy-correction.ts';
import { browserKeyringCache, clearKeyringCache, holdsKeys } from '../cache/keyring-cache.ts';
import { browserOfflineStore } from '../browser-store/offline-store.ts';
import { fullName } from '../directory.ts';

const GUEST_ROLES: ReadonlySet<string> = new Set(['doctor', 'staff', 'administrator']);

/** The result of unlocking: signed in, or an account that the institution has closed. */
export type UnlockResult =
  | { kind: 'in'; person: SessionPerson }
  | { kind: 'closed'; state: string; reason?: string | undefined }
  /** The keys are valid, but belong to no account on the ledger. */
  | { kind: 'unknown' };

/** A credential as the page sends it. `person` is the account number, needed with a recovery code after a key change. */
export type UnlockInput = Unlock & { readonly person?: string };

/** Unlocks an account's keys with a credential. @throws CryptoError, ClientError */
export async function unlockKeys(
  { signal }: Pick<WorkerContext, 'signal'>,
  unlock: UnlockInput,
): Promise<PersonKeys> {
  const node = await getServingNode(signal);
  const vault = await loadVault(toHex(node.chainId));
  const keys = await unlockAccount({ ...node, vault, offlineStore: browserOfflineStore }, unlock, { signal });
  if (unlock.kind === 'passkey') unlock.prf.fill(0);
  return unlock.person === undefined || unlock.person === '' ? keys : { ...keys, id: fromHex(unlock.person) };
}

/**
 * Creates a client that rejects any state older than, or any member history different from, what this browser
 * has verified before.
 */
export async function createWorkerClient(
  context: Pick<WorkerContext, 'signal'>,
  keys: PersonKeys,
): Promise<PhrClient> {
  const node = await getServingNode(context.signal);
  return createClient({
    baseUrl: node.baseUrl,
    genesis: node.genesisBytes,
    nodeId: toHex(node.nodeId),
    backend: node.backend,
    keys: await withFormerKeys(node, keys, { signal: context.signal }),
    members: node.members,
    vault: await loadVault(toHex(node.chainId)),
    keptKeyrings: async () => browserKeyringCache(keys),
    offlineStore: browserOfflineStore,
    localCodes: loadLocalCodes,
  });
}

/**
 * Signs in with the keys and, if the node accepts them, stores them in the worker's state.
 *
 * @param known the names that the caller has; a profile's name takes precedence
 * @param from `running session` reuses the session of another page
 */
export async function activateAccount(
  context: WorkerContext,
  keys: PersonKeys,
  known: Partial<Pick<SessionPerson, 'name' | 'account'>>,
  from: 'sign-in' | 'running session' = 'sign-in',
): Promise<UnlockResult> {
  const { signal } = context;
  const client = await createWorkerClient(context, keys);
  const refusal = from === 'sign-in' ? await openAccountSession(client, signal) : undefined;
  if (refusal?.kind === 'closed' && refusal.state === 'revoked') await clearKeyringCache(keys);
  if (refusal?.kind === 'closed' && refusal.state === 'refused')
    return { ...refusal, reason: await client.people.decisionReason({ signal }).catch(() => undefined) };
  if (refusal !== undefined) return refusal;
  const [chart] = await Promise.all([client.people.myself({ signal }), loadInstitutions(client, { signal })]);
  if (chart === undefined || chart.role === 'device' || chart.role === 'node') return { kind: 'unknown' };
  const [name, account, isReceptionist] = await Promise.all([
    profileName(client, chart, signal),
    known.account ?? accountName(client, chart, signal),
    worksOnlyAtDesk(client, chart, signal),
  ]);
  const isGuest =
    GUEST_ROLES.has(chart.role) && chart.status !== 'pending' && toHex(chart.home) !== toHex(client.nodeId);
  const person: SessionPerson = {
    id: toHex(chart.id),
    role: chart.role,
    state: chart.status,
    name: name ?? known.name ?? account ?? '',
    account,
    ...(isReceptionist && { isReceptionist }),
    ...(isGuest && { guest: (await fetchedScript(import('./guest.ts'))).describeGuest(client, chart.home) }),
  };
  signal.throwIfAborted();
  context.account.enter({ client, person });
  copyCorrectionLater(context);
  // After a failure the keys keep their date, and the next sign-in tries again.
  renewKeys({ client, person }).catch(() => undefined);
  return { kind: 'in', person };
}

/** Most patients hold nobody's keys, and need not load that script. */
async function renewKeys(signedIn: SignedIn): Promise<void> {
  if (await holdsKeys(signedIn.client.keys))
    await (await import('../cache/renew-keys.ts')).renewKeptKeys(signedIn);
}

/**
 * Opens a session, or returns the reason why the node refuses one. An interrupted key replacement is finished
 * first.
 */
export async function openAccountSession(
  client: PhrClient,
  signal: AbortSignal,
): Promise<UnlockResult | undefined> {
  try {
    await client.signIn({ signal }).catch(async (error: unknown) => {
      if (error instanceof ClientError && error.api?.facts?.['state'] === 'suspended') {
        await client.signIn({ signal, toObject: true });
        return;
      }
      const isUnknown = error instanceof ClientError && error.api?.code === 'unauthorized';
      if (!isUnknown || client.keys.former === undefined) throw error;
      await client.rotation.resume({ signal });
    });
    return undefined;
  } catch (error) {
    const api = error instanceof ClientError ? error.api : undefined;
    const state = api?.facts?.['state'];
    if (api?.code === 'forbidden' && typeof state === 'string') return { kind: 'closed', state };
    if (api?.code === 'unauthorized') return { kind: 'unknown' };
    throw error;
  }
}

/** An account that is awaiting approval cannot read its own application yet. */
async function profileName(
  client: PhrClient,
  chart: Person,
  signal: AbortSignal,
): Promise<string | undefined> {
  if (chart.status !== 'active') return undefined;
  const options = withView({ signal });
  // Opening the profile checks its signer's keys, which are proven while the profile is fetched.
  client.read([stateKeys.person(chart.id), stateKeys.keyHistory(chart.id)], options).catch(() => undefined);
  const profile = await client.profiles.of(chart, options).catch(() => undefined);
  return profile === undefined ? undefined : fullName(profile);
}

/**
 * Whether the user is a receptionist. This only selects the menu and home page; the ledger enforces
 * permissions.
 */
async function worksOnlyAtDesk(client: PhrClient, person: Person, signal: AbortSignal): Promise<boolean> {
  if (person.role !== 'staff' || person.status !== 'active') return false;
  const teams = await client.teams.mine({ signal }).catch(() => []);
  return teams.length > 0 && teams.every(({ job }) => job === 'receptionist');
}

/** The account name, which is the passphrase's label. A suspended account cannot list its credentials. */
async function accountName(
  client: PhrClient,
  chart: Person,
  signal: AbortSignal,
): Promise<string | undefined> {
  if (chart.status === 'suspended') return undefined;
  const wraps = await client.account.wraps({ signal }).catch(() => []);
  return wraps.find(({ kind, label, isStale }) => kind === 'passphrase' && label !== '' && !isStale)?.label;
}
