import { navigate } from '../../router/location.ts';
import { lastPerson, session } from '../../state/session.ts';
import type { PreparedReplacement } from '../../worker/account/key-replacement.ts';
import { call } from '../../worker/rpc/call.ts';

/** `isByCode` is true if the user started with a recovery code rather than from the account page. */
export type PendingReplacement = PreparedReplacement & { isByCode: boolean };

const HANDOVER_MS = 60_000;

/** Adds the user's name for the recovery sheet, if the user was signed in. */
type NamedReplacement = PendingReplacement & { holderName: string };

let pendingReplacement: NamedReplacement | undefined;

/** Goes to the page that replaces the keys. It works signed out, because the change ends the session of the old keys. */
export function openReplaceKeysPage(replacement: PendingReplacement): void {
  pendingReplacement = { ...replacement, holderName: lastPerson.value?.name ?? '' };
  // Discard the pending replacement if that page never loads.
  window.setTimeout(takePendingReplacement, HANDOVER_MS);
  navigate('/replace-keys');
  // Signing out wipes the keys even if the node does not respond.
  if (session.value.kind !== 'signed-out') call('account.signOut', undefined).catch(() => undefined);
}

/**
 * Returns the pending replacement and clears it, so that the codes stay in memory only while the page is
 * shown.
 */
export function takePendingReplacement(): NamedReplacement | undefined {
  const taken = pendingReplacement;
  pendingReplacement = undefined;
  return taken;
}
