import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { t } from '../../i18n/translate.ts';

/** What is wrong with one field; `field` is its name. */
export interface FieldError {
  field: string;
  text: string;
}

/** A problem, or none: a check is a list of these. */
export const fieldErrorIf = (isWrong: boolean, field: string, text: string): FieldError[] =>
  isWrong ? [{ field, text }] : [];

/** A form that checks itself and is sent nowhere by the browser; what is wrong stands at its top. */
export function Form(props: {
  onSubmit: () => unknown;
  problems?: readonly FieldError[];
  children: ComponentChildren;
}) {
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    props.onSubmit();
  };
  return (
    <form class="stack" noValidate onSubmit={submit}>
      <ErrorSummary problems={props.problems ?? []} />
      {props.children}
    </form>
  );
}

/** All problems of a form at its top, each leading to its field. Takes the focus as it appears. */
export function ErrorSummary({ problems }: { problems: readonly FieldError[] }) {
  const box = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    if (problems.length > 0) box.current?.focus();
  }, [problems]);
  if (problems.length === 0) return null;
  return (
    <div class="error-summary" role="alert" tabIndex={-1} ref={box}>
      <h2>{t('design.error-summary')}</h2>
      <ul>
        {problems.map(({ field, text }) => (
          <li key={field}>
            <a
              href={`#${field}`}
              onClick={(event) => {
                event.preventDefault();
                document.getElementById(field)?.focus();
              }}
            >
              {text}
            </a>
          </li>
        ))}
      </ul>
    </div>
  );
}

export function findFieldError(
  problems: readonly FieldError[] | undefined,
  field: string,
): string | undefined {
  return problems?.find((problem) => problem.field === field)?.text;
}
