import { grantThresholdLeast } from '#consensus/ledger';
import { LABEL_LENGTH_MAX, type MailLanguage, type MailTopic } from '#client/sdk';
import type { WorkerContext } from '../rpc/context.ts';
import { restartCalls } from './restart-calls.ts';
import { findUnsentDrafts } from '../browser-store/drafts.ts';
import { activateAccount, unlockKeys, type UnlockInput } from './sign-in.ts';
import { getKeyChangeTasks } from './key-change.ts';
import { cachedNodeStatus, nodePasskeySalt } from './node-status.ts';
import { getServingNode } from './serving-node.ts';
import { restoreSession, wrapSession } from './resume-session.ts';
import { alertCalls } from './alert-calls.ts';
import { loadFastCrypto } from './worker-backend.ts';
import { lazyCall } from '../rpc/lazy-call.ts';
import { rememberUnits } from './own-units.ts';

const registration = () => import('./registration.ts');
const replacement = () => import('./key-replacement.ts');
const restoring = () => import('./restore-keys.ts');

export const accountCalls = {
  'account.rememberUnits': rememberUnits,
  ...restartCalls,
  /** The node's description of the network, for forms and the About page. */
  'account.describeNode': async ({ signal }: WorkerContext) => {
    const status = await cachedNodeStatus(signal);
    return {
      node: status.node,
      name: status.name,
      network: status.network,
      version: status.version,
      chainId: status.chainId,
      isDevnet: status.devnet,
      quorum: status.quorum,
      // Applicants choose from this list. An institution's membership is proven before anything is encrypted
      // to it.
      institutions: status.validators.map(({ id, name }) => ({ id, name })),
    };
  },

  /** The fewest of the present members that must help to open a share. */
  'account.getGrantThreshold': async ({ signal }: WorkerContext) => {
    const { genesis } = await getServingNode(signal);
    const { validators } = await cachedNodeStatus(signal);
    return { grantThresholdMin: grantThresholdLeast(genesis, validators.length) };
  },

  /** Fetches the network's description and the passphrase's hash function while the person types. */
  'account.prepareSignIn': async ({ signal }: WorkerContext): Promise<void> => {
    await Promise.all([getServingNode(signal), import('@noble/hashes/argon2.js')]);
  },

  /** state/fast-crypto.ts decides when. */
  'account.loadFastCrypto': loadFastCrypto,

  /** The salt for a passkey's PRF. */
  'account.nodePasskeySalt': nodePasskeySalt,

  /** Signs in with a credential. @throws CryptoError `open-failed` */
  'account.unlock': async (context: WorkerContext, input: UnlockInput) => {
    return activateAccount(
      context,
      await unlockKeys(context, input),
      input.kind === 'passphrase' ? { account: input.name.trim() } : {},
    );
  },

  /**
   * Wraps the account for this browser's next page. It cannot be opened without the node and the live
   * session.
   */
  'account.wrapSession': wrapSession,

  /** Resumes the session that another page of this browser saved. */
  'account.restoreSession': restoreSession,

  'account.submitRegistration': lazyCall(registration, (module) => module.submitRegistration),

  /** The administrator's reason; empty if none can be read. */
  'account.getSuspensionReason': async ({ signedIn, signal }: WorkerContext) =>
    (await signedIn().client.people.decisionReason({ signal })) ?? '',

  /** The status of the user's application, read from the proven state. */
  'account.getApplicationStatus': lazyCall(registration, (module) => module.getApplicationStatus),

  /** Reloads the account's state from the ledger, so that an approved application takes effect. */
  'account.refresh': async (context: WorkerContext) => {
    const { client, person } = context.signedIn();
    return activateAccount(context, client.keys, person);
  },

  /** Wipes the keys from the worker at once. The page ends the session at the node. */
  'account.lock': async ({ account }: WorkerContext): Promise<void> => account.lock(),

  /**
   * The session was ended by an administrator, from another device, by a timeout, or to let somebody else
   * sign in.
   */
  'account.lockBecause': async (
    { account }: WorkerContext,
    { reason }: { reason: 'ended' | 'closed' | 'switch' },
  ): Promise<void> => account.lock(reason),

  /**
   * Wipes the keys immediately, then reports the drafts that remain in this browser. The page ends the
   * session at the node.
   */
  'account.signOut': async ({ account }: WorkerContext) => {
    const drafts =
      account.view.kind === 'signed-in' ? findUnsentDrafts(account.signedIn.client.keys) : undefined;
    account.leave();
    return await drafts;
  },

  'account.listCredentials': async ({ signedIn, signal }: WorkerContext) =>
    signedIn().client.account.wraps({ signal }),

  'account.addPasskey': async (
    { signedIn, signal }: WorkerContext,
    { prf, label }: { prf: Uint8Array; label: string },
  ) => {
    await signedIn().client.account.addPasskey({ prf, label: label.slice(0, LABEL_LENGTH_MAX) }, { signal });
    return true;
  },

  'account.removeCredential': async ({ signedIn, signal }: WorkerContext, { lookup }: { lookup: string }) => {
    await signedIn().client.account.removeWrap(lookup, { signal });
    return true;
  },

  /** Whether a credential belongs to the signed-in account; checked before any change to its credentials. */
  'account.reauthenticate': async (context: WorkerContext, input: UnlockInput): Promise<boolean> =>
    context.account.isSelf(await unlockKeys(context, input)),

  'account.changePassphrase': async (
    { account, signedIn, signal }: WorkerContext,
    input: { name: string; passphrase: string },
  ) => {
    await signedIn().client.account.changePassphrase(input, { signal });
    const { client, person } = signedIn();
    const name = input.name.trim();
    if (name !== person.account) account.enter({ client, person: { ...person, account: name } });
    return true;
  },

  'account.createRecoveryCode': async ({ signedIn, signal }: WorkerContext) => {
    const { client, person } = signedIn();
    await client.account.addRecoveryCode({ signal });
    return { code: client.account.recoveryCode(), person: person.id };
  },

  /** Tests that the recovery code alone opens the account. */
  'account.checkRecoveryCode': async (
    context: WorkerContext,
    { code }: { code: string },
  ): Promise<boolean> => {
    if (!context.signedIn().client.account.isRecoveryCode(code)) return false;
    return context.account.isSelf(await unlockKeys(context, { kind: 'recovery-code', code }));
  },

  'account.listSessions': async ({ signedIn, signal }: WorkerContext) =>
    signedIn().client.account.sessions({ signal }),

  'account.endSession': async ({ signedIn, signal }: WorkerContext, { id }: { id: string }) => {
    await signedIn().client.account.endSession(id, { signal });
    return true;
  },

  'account.endOtherSessions': async ({ signedIn, signal }: WorkerContext) => {
    await signedIn().client.account.endOtherSessions({ signal });
    return true;
  },

  ...alertCalls,

  'account.unlockWithRecoveryCode': lazyCall(replacement, (module) => module.unlockWithRecoveryCode),
  'account.replacementStatus': lazyCall(replacement, (module) => module.replacementStatus),
  'account.beginReplacement': lazyCall(replacement, (module) => module.beginReplacement),
  'account.replaceKeysAndSignIn': lazyCall(replacement, (module) => module.replaceKeysAndSignIn),
  'account.getAccessReview': lazyCall(replacement, (module) => module.getAccessReview),
  'account.getKeyChangeTasks': getKeyChangeTasks,
  'account.restoreWithCode': lazyCall(restoring, (module) => module.restoreWithCode),
  'account.restoreWithDeposit': lazyCall(restoring, (module) => module.restoreWithDeposit),

  'account.requestRecovery': lazyCall(
    () => import('./recovery-request.ts'),
    (module) => module.requestRecovery,
  ),

  'account.checkUploadedProof': lazyCall(
    () => import('./verify-proof.ts'),
    (module) => module.checkUploadedProof,
  ),

  'mail.getSettings': async ({ signedIn, signal }: WorkerContext) => signedIn().client.mail.find({ signal }),

  /** Returns whether the settings apply immediately; otherwise a verification code was mailed. */
  'mail.saveSettings': async (
    { signedIn, signal }: WorkerContext,
    input: { address: string; topics: readonly MailTopic[]; language: MailLanguage },
  ): Promise<boolean> => signedIn().client.mail.choose(input, { signal }),

  'mail.confirm': async ({ signedIn, signal }: WorkerContext, { code }: { code: string }): Promise<boolean> =>
    signedIn().client.mail.confirm(code, { signal }),

  'mail.stop': async ({ signedIn, signal }: WorkerContext): Promise<true> => {
    await signedIn().client.mail.stop({ signal });
    return true;
  },
};
