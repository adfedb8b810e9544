import { useEffect, useState } from 'preact/hooks';
import { t } from '../i18n/translate.ts';
import type { ProgressStep } from '../worker/rpc/protocol.ts';

/**
 * The delay before the loading text appears, short enough that the spinner is never unlabelled for a full
 * second.
 */
const WORDS_AFTER_MS = 400;

const STEPS = ['sealed', 'stored', 'anchored', 'searched', 'opened', 'read'] as const;

/** Describes the current step and its progress. */
export function progressText({ what, done, total }: ProgressStep): string {
  const known = STEPS.find((each) => each === what);
  return t(`design.step.${known ?? 'other'}`, { done, total });
}

export function Loading({ step, what }: { step?: ProgressStep | undefined; what?: string }) {
  const [isLong, setLong] = useState(false);
  useEffect(() => {
    const timer = window.setTimeout(() => setLong(true), WORDS_AFTER_MS);
    return () => window.clearTimeout(timer);
  }, []);
  return (
    <div class="loading" role="status" aria-live="polite">
      <span class="loading-bar" aria-hidden="true" />
      {isLong ? <p>{step === undefined ? (what ?? t('design.loading')) : progressText(step)}</p> : null}
    </div>
  );
}

/**
 * A progress bar with the step's text if we have one, or else the label. Without a total it is indeterminate.
 */
export function ProgressBar({ step, label }: { step: ProgressStep | undefined; label: string }) {
  const isKnown = STEPS.some((each) => each === step?.what);
  const text = step === undefined || !isKnown ? label : progressText(step);
  return (
    <div class="progress">
      <p role="status">{text}</p>
      <progress
        aria-label={label}
        {...(step === undefined || step.total === 0 ? {} : { value: step.done, max: step.total })}
      />
    </div>
  );
}
