import { useEffect } from 'preact/hooks';
import { followChanges } from './follow-changes.ts';
import type { CallState } from './use-call.ts';

const RETRY_MS = 5_000;
/** A wait can also end without a transaction, when a request lapses or an access expires. */
const EXPIRY_MS = 60_000;

/**
 * Reloads a call while the page waits for somebody else's decision about these patients, or about the account.
 * @param pollMs shorter for a decision that may be on none of the user's change lists
 */
export function useReloadUntilDecided(
  { kind, reload }: CallState<unknown>,
  isWaiting: boolean,
  { patients = [], pollMs = EXPIRY_MS }: { patients?: readonly string[]; pollMs?: number } = {},
): void {
  const isFailed = kind === 'failed';
  useEffect(() => {
    if (!isWaiting) return undefined;
    const timer = window.setInterval(reload, isFailed ? RETRY_MS : pollMs);
    return () => window.clearInterval(timer);
  }, [isWaiting, isFailed, reload]);
  useEffect(() => {
    if (!isWaiting) return undefined;
    // The decision may have come during the call that began the wait.
    reload();
    return followChanges({ patients: ['', ...patients], also: ['account'] }, { onDue: reload }).stop;
  }, [isWaiting, patients.join(), reload]);
}
