import { navigate } from '../../router/location.ts';
import { lastPerson, session } from '../../state/session.ts';
import type { PreparedReplacement } from '../../worker/account/key-replacement.ts';
import { call } from '../../worker/rpc/call.ts';

/** `isByCode`: the person came with a recovery code, and not from her account page. */
export type PendingReplacement = PreparedReplacement & { isByCode: boolean };

const HANDOVER_MS = 60_000;

/** With the name of the person, if she was signed in, for her recovery sheet. */
type NamedReplacement = PendingReplacement & { holderName: string };

let pendingReplacement: NamedReplacement | undefined;

/** Goes to the page that replaces the keys. It works signed out, because the change ends the session of the old keys. */
export function openReplaceKeysPage(replacement: PendingReplacement): void {
  pendingReplacement = { ...replacement, holderName: lastPerson.value?.name ?? '' };
  // In case that page never loads.
  window.setTimeout(takePendingReplacement, HANDOVER_MS);
  navigate('/replace-keys');
  // The keys are forgotten even when the node does not answer.
  if (session.value.kind !== 'signed-out') call('account.signOut', undefined).catch(() => undefined);
}

/** Returns it once: the codes are in memory only while that page is shown. */
export function takePendingReplacement(): NamedReplacement | undefined {
  const taken = pendingReplacement;
  pendingReplacement = undefined;
  return taken;
}
