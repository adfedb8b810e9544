import { derivePersonKeys, fromHex, toHex } from '#crypto';
import { isLedgerRefusal, type Profile } from '#client/sdk';
import type { WorkerContext } from '../rpc/context.ts';
import { activateAccount, createWorkerClient, type UnlockResult } from './sign-in.ts';
import { getServingNode } from './serving-node.ts';
import { approvalsNeeded, type PersonRole } from '#consensus/ledger';
import { keepApplicantAnswer } from '../alerts/email-choice.ts';
import { allInstitutions } from '../institutions.ts';
import type { SessionPerson } from '../rpc/protocol.ts';
import { fullName } from '../directory.ts';

export interface RegistrationInput {
  role: Exclude<PersonRole, 'administrator'>;
  /** Institution id, hex. */
  home: string;
  profile: Profile;
  /** Account name and passphrase. */
  name: string;
  passphrase: string;
  /** A patient's answer about alert emails. */
  alertEmails?: boolean;
}

export interface RegistrationResult {
  result: UnlockResult;
  recoveryCode: string;
  /** The new account's number, in hex. */
  person: string;
}

/** The status of an application. */
export interface ApplicationStatusView {
  state: string;
  role: SessionPerson['role'];
  home: string;
  registeredHeight: number;
  approvals: number;
  approvalsNeeded: number;
  person: string;
}

/**
 * Generates keys, submits the application, and stores the wrapped root at the node. After a failure the keys
 * are kept, and a retry with the same details continues from the failed step.
 */
export async function submitRegistration(
  context: WorkerContext,
  input: RegistrationInput,
): Promise<RegistrationResult> {
  const { account, signal } = context;
  const { backend } = await getServingNode(signal);
  const application = JSON.stringify([input.role, input.home, input.profile]);
  if (account.draft?.application !== application) account.draft = undefined;
  account.draft ??= { keys: derivePersonKeys(backend, backend.random(32)), application, isRegistered: false };
  const { draft } = account;
  const client = await createWorkerClient(context, draft.keys);
  const step = (done: number) => context.progress({ what: 'anchored', done, total: 3 });
  step(0);
  if (!draft.isRegistered) {
    const { role, profile } = input;
    try {
      await client.people.register({ role, home: fromHex(input.home), profile }, { signal });
    } catch (error) {
      // An earlier attempt was committed, but its response was lost.
      if (!isLedgerRefusal(error, 'nonce-used')) throw error;
    }
    draft.isRegistered = true;
  }
  step(1);
  await client.account.addPassphrase(input, { signal });
  step(2);
  await client.account.addRecoveryCode({ signal });
  if (input.alertEmails !== undefined) await keepApplicantAnswer(client, input.alertEmails, { signal });
  const recoveryCode = client.account.recoveryCode();
  const result = await activateAccount(context, draft.keys, {
    name: fullName(input.profile),
    account: input.name.trim(),
  });
  step(3);
  return { result, recoveryCode, person: toHex(client.keys.id) };
}

/** The user's own application, read from the proven state. */
export async function getApplicationStatus({
  signedIn,
  signal,
}: WorkerContext): Promise<ApplicationStatusView> {
  const { client, person } = signedIn();
  const chart = await client.people.myself({ signal });
  const home = allInstitutions(client).find(({ id }) => toHex(id) === toHex(chart?.home ?? id));
  return {
    state: chart?.status ?? 'unknown',
    role: person.role,
    home: home?.name ?? '',
    registeredHeight: chart?.registeredHeight ?? 0,
    approvals: chart?.approvals.length ?? 0,
    approvalsNeeded: approvalsNeeded(person.role),
    person: person.id,
  };
}
