import type { ComponentChildren } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { t } from '../../i18n/translate.ts';
import { Button } from '../button.tsx';
import {
  bindFields,
  ErrorSummary,
  FormProblems,
  SubmitRow,
  type FieldBinder,
  type FieldError,
  type TextKey,
} from './form.tsx';
import { SummaryList, type SummaryRow } from '../summary-list.tsx';

/** One question of a wizard. */
export interface WizardStep<V> {
  title: string;
  fields: (form: {
    values: V;
    set: (part: Partial<V>) => void;
    bind: FieldBinder<TextKey<V>>;
  }) => ComponentChildren;
  /** The errors in the answer; empty if the user may continue. It may need to fetch data. */
  check: (values: V) => FieldError[] | Promise<FieldError[]>;
  /** The answer's rows on the "check your answers" page. */
  answers: (values: V) => SummaryRow[];
}

/**
 * Asks one question per page, then shows all answers for review, then submits. Nothing happens before the
 * last button.
 */
export function FormWizard<V>(props: {
  steps: readonly WizardStep<V>[];
  initial: V;
  /** The index of the first question shown; 0 unless answers were restored. */
  startAt?: number;
  onChange?: (values: V) => void;
  submitLabel: string;
  onSubmit: (values: V) => void;
  isBusy?: boolean;
  onCancel?: () => void;
  /** Content that must be read before the last button. */
  beforeSubmit?: (values: V) => ComponentChildren;
  /** Progress or failure of the submission. */
  outcome?: ComponentChildren;
}) {
  const { steps, isBusy = false } = props;
  const [values, set] = useAnswers(props);
  const [at, setAt] = useState(props.startAt ?? 0);
  const [isChecking, setChecking] = useState(false);
  const [isLooking, setLooking] = useState(false);
  const [problems, setProblems] = useState<readonly FieldError[]>([]);
  const heading = useRef<HTMLHeadingElement>(null);
  const isFirst = useRef(true);
  // Move the focus before painting, so that a key pressed as soon as the question appears goes to the right
  // element.
  useLayoutEffect(() => {
    if (!isFirst.current) heading.current?.focus();
    isFirst.current = false;
  }, [at]);
  const step = steps[at];
  const go = (to: number): void => {
    history.pushState({ step: to }, '');
    setProblems([]);
    setAt(to);
  };
  const latest = useRef({ values, at, isBusy });
  latest.current = { values, at, isBusy };
  useBack((to) => {
    if (latest.current.isBusy) return;
    setProblems([]);
    setAt((now) => Math.min(now, to));
  });
  const next = async (): Promise<void> => {
    setLooking(true);
    const found = (await step?.check(values)) ?? [];
    let to = at + 1;
    // A later answer may have been edited, and then left with Back.
    if (isChecking && found.length === 0) while ((await steps[to]?.check(values))?.length === 0) to += 1;
    setLooking(false);
    if (latest.current.values !== values || latest.current.at !== at) return;
    setProblems(found);
    if (found.length > 0) return;
    go(to);
    if (at + 1 >= steps.length) setChecking(true);
  };
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    if (isLooking) return;
    if (step !== undefined) void next();
    else if (!isBusy) props.onSubmit(values);
  };
  return (
    <form class="steps" noValidate onSubmit={submit}>
      <p class="step-count">{t('design.step-of', { step: at + 1, total: steps.length + 1 })}</p>
      <h2 ref={heading} tabIndex={-1}>
        {step?.title ?? t('design.check-answers')}
      </h2>
      <ErrorSummary problems={problems} />
      {step === undefined ? (
        <CheckAnswers {...props} values={values} onChange={go} />
      ) : (
        <FormProblems.Provider value={problems}>
          {step.fields({ values, set, bind: bindFields(values, set) })}
        </FormProblems.Provider>
      )}
      <SubmitRow
        label={step === undefined ? props.submitLabel : t('design.continue')}
        isBusy={isLooking || isBusy}
      >
        <Others {...props} at={at} onBack={() => go(at - 1)} />
      </SubmitRow>
    </form>
  );
}

/** The answers so far. `onChange` is called on every change. */
function useAnswers<V>({ initial, onChange }: { initial: V; onChange?: (values: V) => void }) {
  const [values, setValues] = useState(initial);
  useEffect(() => {
    if (values !== initial) onChange?.(values);
  }, [values]);
  const set = (part: Partial<V>): void => setValues((before) => ({ ...before, ...part }));
  return [values, set] as const;
}

/** Makes the browser's Back button go to the previous question instead of leaving the form. */
function useBack(onBack: (to: number) => void): void {
  useEffect(() => {
    const follow = ({ state }: PopStateEvent): void => onBack((state as { step?: number } | null)?.step ?? 0);
    window.addEventListener('popstate', follow);
    return () => window.removeEventListener('popstate', follow);
  }, []);
}

function Others(props: { at: number; isBusy?: boolean; onBack: () => void; onCancel?: () => void }) {
  const { at, isBusy, onBack, onCancel } = props;
  return (
    <>
      {at > 0 ? (
        <Button kind="secondary" disabled={isBusy ?? false} onClick={onBack}>
          {t('design.back')}
        </Button>
      ) : null}
      {onCancel === undefined ? null : (
        <Button kind="quiet" disabled={isBusy ?? false} onClick={onCancel}>
          {t('design.cancel')}
        </Button>
      )}
    </>
  );
}

function CheckAnswers<V>(props: {
  steps: readonly WizardStep<V>[];
  values: V;
  isBusy?: boolean;
  onChange: (at: number) => void;
  beforeSubmit?: (values: V) => ComponentChildren;
  outcome?: ComponentChildren;
}) {
  const { steps, values, onChange } = props;
  const rows = steps.flatMap((step, at) =>
    step.answers(values).map((row) => ({
      ...row,
      action: (
        <button
          type="button"
          class="link"
          disabled={props.isBusy}
          aria-label={`${t('design.change')}: ${row.label}`}
          onClick={() => onChange(at)}
        >
          {t('design.change')}
        </button>
      ),
    })),
  );
  return (
    <>
      <SummaryList rows={rows} />
      {props.beforeSubmit?.(values)}
      {props.outcome}
    </>
  );
}
