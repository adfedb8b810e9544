import { useState } from 'preact/hooks';
import { useAction } from '../../state/use-action.ts';
import type { CallError } from '../../worker/rpc/call-error.ts';
import { requestPasskey } from './webauthn.ts';

interface PasskeyPrompt {
  /** Asks the device, and hands what it gave to `use`, which must have sent it on when it returns: it is wiped then. */
  ask: (use: (prf: Uint8Array) => Promise<void>) => Promise<void>;
  trouble: 'cancelled' | 'unsupported' | undefined;
  forget: () => void;
  error: CallError | undefined;
}

/** A passkey as a way into an account. */
export function usePasskey(): PasskeyPrompt {
  const [trouble, setTrouble] = useState<PasskeyPrompt['trouble']>();
  const salt = useAction('account.passkey-salt');
  const ask: PasskeyPrompt['ask'] = async (use) => {
    const asking = await salt.run(undefined);
    if (asking === undefined) return;
    const outcome = await requestPasskey(asking);
    setTrouble(outcome.kind === 'done' ? undefined : outcome.kind);
    if (outcome.kind !== 'done') return;
    const used = use(outcome.prf);
    outcome.prf.fill(0);
    await used;
  };
  return { ask, trouble, forget: () => setTrouble(undefined), error: salt.error };
}
