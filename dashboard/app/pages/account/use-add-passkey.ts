import { useAction, type ActionState } from '../../state/use-action.ts';

type Input = { prf: Uint8Array; label: string };

/** Stores a new passkey, and then wipes its PRF output. */
export function useAddPasskey(): ActionState<Input, boolean> {
  // The default name of a change is its input as text, which could not be wiped.
  const add = useAction('account.addPasskey', { change: 'account.addPasskey' });
  return { ...add, run: (input) => add.run(input).finally(() => input.prf.fill(0)) };
}
