import { useEffect, useRef, useState } from 'preact/hooks';
import { call } from '../worker/rpc/call.ts';
import type { CallError } from '../worker/rpc/call-error.ts';
import type { CallName, InputOf, OutputOf } from '../worker/calls.ts';
import type { ProgressStep } from '../worker/rpc/protocol.ts';
import { session } from './session.ts';
import { WITHOUT_KEYS } from './use-call.ts';

export interface ActionState<I, O> {
  /** Resolves to undefined on failure, with the cause in `error`. */
  run(input: I): Promise<O | undefined>;
  stop(): void;
  isRunning: boolean;
  step: ProgressStep | undefined;
  error: CallError | undefined;
}

/** Runs a user-initiated call, one at a time, and tracks its progress and failure. */
export function useAction<N extends CallName>(name: N): ActionState<InputOf<N>, OutputOf<N>> {
  const [isRunning, setRunning] = useState(false);
  const [step, setStep] = useState<ProgressStep>();
  const [error, setError] = useState<CallError>();
  const running = useRef<AbortController>(undefined);
  const isSignedIn = session.value.kind === 'signed-in';
  // A successful unlock means that the keys are available and the node is up, so clear errors about either.
  useEffect(() => {
    if (isSignedIn && error !== undefined && (WITHOUT_KEYS.has(error.code) || error.code === 'unreachable'))
      setError(undefined);
  }, [isSignedIn]);
  const run = async (input: InputOf<N>): Promise<OutputOf<N> | undefined> => {
    if (running.current !== undefined) return undefined;
    const controller = new AbortController();
    running.current = controller;
    setRunning(true);
    setStep(undefined);
    setError(undefined);
    try {
      return await call(name, input, { signal: controller.signal, onProgress: setStep });
    } catch (failure) {
      setError(failure as CallError);
      return undefined;
    } finally {
      running.current = undefined;
      setRunning(false);
    }
  };
  return { run, stop: () => running.current?.abort(), isRunning, step, error };
}
