import { useCall, type CallState } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';

type Wraps = OutputOf<'account.listCredentials'>;

/** The account's credentials, and the account name that goes with its passphrase (empty until known). */
export function useCredentials(): { wraps: CallState<Wraps>; name: string } {
  const wraps = useCall('account.listCredentials', undefined);
  const list = wraps.kind === 'ready' ? wraps.value : [];
  return { wraps, name: list.find(({ kind, isStale }) => kind === 'passphrase' && !isStale)?.label ?? '' };
}
