/** Keeps an answer together with the input that it is about, so that a page never shows one input and submits another. */
import { useEffect, useRef, useState } from 'preact/hooks';
import type { CallName, InputOf, OutputOf } from '../worker/calls.ts';
import type { CallError } from '../worker/rpc/call-error.ts';
import { call } from '../worker/rpc/call.ts';
import type { ProgressStep } from '../worker/rpc/protocol.ts';

interface CheckState<O> {
  readonly isRunning: boolean;
  readonly answer?: O;
  readonly step?: ProgressStep;
  readonly error?: CallError;
}

/**
 * Checks a chosen input, such as a file, once. A newer input replaces the running check.
 * @param input compared by identity, so keep it in the component's state
 */
export function useCheck<N extends CallName>(
  name: N,
  input: InputOf<N> | undefined,
): CheckState<OutputOf<N>> {
  const [latest, setLatest] = useState<{ input: InputOf<N>; state: CheckState<OutputOf<N>> }>();
  useEffect(() => {
    if (input === undefined) return undefined;
    const controller = new AbortController();
    const { signal } = controller;
    const show = (state: CheckState<OutputOf<N>>): void => {
      if (!signal.aborted) setLatest({ input, state });
    };
    call(name, input, { signal, onProgress: (step) => show({ isRunning: true, step }) }).then(
      (answer) => show({ isRunning: false, answer }),
      (error: unknown) => show({ isRunning: false, error: error as CallError }),
    );
    return () => controller.abort();
  }, [input]);
  return latest !== undefined && latest.input === input ? latest.state : { isRunning: input !== undefined };
}

/**
 * For a check that a button starts, and that must not be repeated unasked. The returned function says whether the form
 * still has the values of the render that created it.
 */
export function useIsUnchanged(values: unknown): () => boolean {
  const text = JSON.stringify(values);
  const latest = useRef(text);
  latest.current = text;
  return () => latest.current === text;
}
