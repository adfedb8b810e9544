import { useCallback, useContext, useEffect, useMemo, useRef } from 'preact/hooks';
import { TabShown } from '../design/tab-shown.ts';
import { today } from '../i18n/relative-time.ts';
import type { CallName, InputOf, OutputOf } from '../worker/calls.ts';
import type { Interest } from './follow-changes.ts';
import { interestOf, TASK_LISTS } from './live-reads.ts';
import { RepeatedCall, type CallProgress } from './repeated-call.ts';
import { useReportedViews, viewsOf } from './reported-views.ts';
import { tasksRevision } from './tasks.ts';

export type CallState<T> = CallProgress<T> & { reload: () => void };

/**
 * Makes a call when the page is shown, and aborts it when the page is left or the input changes. It is repeated on
 * `reload`, at midnight, when a node that was down is back, and when the patient's data changes (`live-reads.ts`). The previous
 * result stays visible during a repeat. A patient is told that her content was shown (`reported-views.ts`).
 *
 * @param isWanted false leaves the call unmade, and its state `loading`
 */
export function useCall<N extends CallName>(
  name: N,
  input: InputOf<N>,
  isWanted = true,
): CallState<OutputOf<N>> {
  return useRepeatedCall(name, input, interestOf(name, input), isWanted).state;
}

/** Like `useCall`, for the values that a form starts from. They follow no change. */
export function useInitialCall<N extends CallName>(name: N, input: InputOf<N>): CallState<OutputOf<N>> {
  return useRepeatedCall(name, input, undefined, true).state;
}

/** Like `useCall`, for the rows of a list. After a change, the result has only the patients who changed. */
export function useRowsCall<N extends CallName>(
  name: N,
  input: InputOf<N> & { patients: readonly string[] },
) {
  const { state, latest } = useRepeatedCall(name, input, interestOf(name, input), true);
  return { state, reloadRows: (patients: readonly string[]): void => latest.current.reload(patients) };
}

function useRepeatedCall<N extends CallName>(
  name: N,
  input: InputOf<N>,
  interest: Interest | undefined,
  isWanted: boolean,
) {
  const repeated = useMemo(() => new RepeatedCall(name, input), [JSON.stringify([name, input, isWanted])]);
  const latest = useRef(repeated);
  latest.current = repeated;
  const reload = useCallback(() => latest.current.reload(), []);
  const revision = TASK_LISTS.has(name) ? tasksRevision.value : 0;
  // A course ends, and a patient has her birthday, without any change to the chart.
  const day = interest === undefined ? '' : today.value;
  // Before `start`, so that the first render repeats nothing.
  useEffect(reload, [revision, day]);
  useEffect(() => (isWanted ? repeated.start(interest) : undefined), [repeated]);
  const isShown = useContext(TabShown);
  useEffect(() => repeated.setShown(isShown), [repeated, isShown]);
  const state: CallState<OutputOf<N>> = { ...repeated.progress.value, reload };
  useReportedViews(isShown && state.kind === 'ready' ? viewsOf(name, input, state.value) : []);
  return { state, latest };
}
