import { useSignal } from '@preact/signals';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { call } from '../worker/rpc/call.ts';
import type { CallError } from '../worker/rpc/call-error.ts';
import type { CallName, InputOf, OutputOf } from '../worker/calls.ts';
import type { ProgressStep } from '../worker/rpc/protocol.ts';
import { showIfQueued } from './outbox.ts';
import { notePageWork } from './page-work.ts';
import { WITHOUT_KEYS } from './repeated-call.ts';
import { reportViews, viewsOf } from './reported-views.ts';
import { session } from './session.ts';
import { currentPath, trackWrite, type WriteDescription } from './unsaved-writes.ts';

export interface ActionState<I, O> {
  /**
   * Resolves to undefined on failure, with the cause in `error`. Do not change or wipe `input` before then,
   * because a write is sent only after its reminder is stored.
   *
   * @param mayProceed a last check that can stop a write. If the form has closed by then, the reminder stays.
   */
  run(input: I, mayProceed?: () => Promise<boolean>): Promise<O | undefined>;
  stop(): void;
  isRunning: boolean;
  step: ProgressStep | undefined;
  error: CallError | undefined;
}

/** Calls that only read, by their verb. */
const READS = /\.(?:check|compare|download|export|find|get|plan|preview|read)[A-Z]/;
/** Other calls that leave nothing unsaved, or whose own page resumes them. Every other call is a write. */
const UNTRACKED = new Set<CallName>([
  'account.beginReplacement',
  'account.createRecoveryCode',
  'account.nodePasskeySalt',
  'account.reauthenticate',
  'account.refresh',
  'account.replaceKeysAndSignIn',
  'account.requestRecovery',
  'account.submitRegistration',
  'account.unlock',
  'account.unlockWithRecoveryCode',
  'auditor.replayAndReport',
  'doctor.openEmergencyAsDoctor',
  'outbox.discard',
  'outbox.retry',
  'patient.connectApp',
  'patient.createDeviceInvitation',
  'record.saveStoredFile',
  'restart.dismiss',
]);

/** The fields that mean the same in every input that has them. */
interface CommonInput {
  patient?: string;
  person?: string;
  submission?: string;
  dryRun?: boolean;
}

/**
 * Runs a user-initiated call, one at a time, and tracks its progress and failure. If the component unmounts
 * before a write is confirmed, the shell reports that write under `description`.
 */
export function useAction<N extends CallName>(
  name: N,
  description: WriteDescription<OutputOf<N>> = {},
): ActionState<InputOf<N>, OutputOf<N>> {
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
  const isMounted = useSignal(true);
  useLayoutEffect(() => () => void (isMounted.value = false), []);
  // A second attempt in the same form replaces the first, even if its input was edited.
  const change = useRef('');
  // A form stores its draft before it calls `run`, and the user may have left by then.
  const path = currentPath();
  const send = (
    input: InputOf<N>,
    signal: AbortSignal,
    mayProceed?: () => Promise<boolean>,
  ): Promise<OutputOf<N> | undefined> => {
    const once = () => call(name, input, { signal, onProgress: setStep }).then(showIfQueued);
    const { patient, person, submission, dryRun } = (input ?? {}) as CommonInput;
    if (READS.test(name) || UNTRACKED.has(name) || dryRun)
      return once().then((output) => {
        if (isMounted.value) reportViews(viewsOf(name, input, output));
        return output;
      });
    if (error === undefined) change.current = description.change ?? JSON.stringify([name, input]);
    const about = { change: change.current, patient: patient || person, submission, path };
    const isComplete = (output: OutputOf<N> | undefined): boolean =>
      output === undefined ? mayProceed === undefined : description.isComplete?.(output) !== false;
    const checked = async (): Promise<OutputOf<N> | undefined> =>
      mayProceed === undefined || (await mayProceed()) ? await once() : undefined;
    return trackWrite(
      { ...about, ...description, isComplete, signal, isFormOpen: () => isMounted.value },
      checked,
    );
  };
  const run: ActionState<InputOf<N>, OutputOf<N>>['run'] = async (input, mayProceed) => {
    if (running.current !== undefined) return undefined;
    const controller = new AbortController();
    running.current = controller;
    // The result may be shown only once, as a new card is.
    if (!description.draft) notePageWork();
    setRunning(true);
    setStep(undefined);
    setError(undefined);
    try {
      return await send(input, controller.signal, mayProceed);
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
