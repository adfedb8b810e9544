import { signal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { useCall, type CallState } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';

type Wraps = OutputOf<'account.listCredentials'>;

const revision = signal(0);

/** Reloads every list of credentials that is shown. */
export const credentialsChanged = (): void => void (revision.value += 1);

/** The account's credentials, and the account name that goes with its passphrase (empty until known). */
export function useCredentials(): { wraps: CallState<Wraps>; name: string } {
  const wraps = useCall('account.listCredentials', undefined);
  const loaded = useRef(revision.value);
  useEffect(() => {
    if (loaded.current !== revision.value) wraps.reload();
    loaded.current = revision.value;
  }, [revision.value]);
  const list = wraps.kind === 'ready' ? wraps.value : [];
  return { wraps, name: list.find(({ kind, isStale }) => kind === 'passphrase' && !isStale)?.label ?? '' };
}
