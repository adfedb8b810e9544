import { createContext, type ComponentChildren, type ComponentProps, type Ref } from 'preact';
import { useContext, useLayoutEffect, useRef } from 'preact/hooks';
import { t } from '../../i18n/translate.ts';
import { Button } from '../button.tsx';

/** An error in one field; `field` is the field's name. */
export interface FieldError {
  field: string;
  text: string;
}

/** Returns a list with one error or none, for spreading into a form's errors. */
export const fieldErrorIf = (isWrong: boolean, field: string, text: string): FieldError[] =>
  isWrong ? [{ field, text }] : [];

/** The problems of the enclosing form, which its fields show. */
export const FormProblems = createContext<readonly FieldError[]>([]);

/**
 * A form that validates itself and is never submitted by the browser. Errors appear at the top and at each
 * field.
 */
export function Form(props: {
  onSubmit: () => unknown;
  problems?: readonly FieldError[];
  /** Removes the usual spacing between fields. */
  isCompact?: boolean;
  /** Whether the values are stored as a draft, and so outlive the form. */
  hasDraft?: boolean;
  element?: Ref<HTMLFormElement>;
  children: ComponentChildren;
}) {
  const { problems = [] } = props;
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    props.onSubmit();
  };
  return (
    <form
      ref={props.element ?? null}
      class={props.isCompact === true ? undefined : 'stack'}
      data-draft={props.hasDraft === true ? '' : undefined}
      noValidate
      onSubmit={submit}
    >
      <ErrorSummary problems={problems} />
      <FormProblems.Provider value={problems}>{props.children}</FormProblems.Provider>
    </form>
  );
}

/** The last row of a form: its submit button, then any other buttons. */
export function SubmitRow({
  label,
  status,
  children,
  ...button
}: Pick<ComponentProps<typeof Button>, 'kind' | 'isBusy'> & {
  label: string;
  /** The progress or failure of the submission, which stays in view wherever the button does. */
  status?: ComponentChildren;
  children?: ComponentChildren;
}) {
  return (
    <div class="submit-row stack">
      {status}
      <div class="actions">
        <Button type="submit" {...button}>
          {label}
        </Button>
        {children}
      </div>
    </div>
  );
}

/** Lists a form's errors at its top, each linked to its field. Takes the focus when it appears. */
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

/** A field's error, from its own `problems` if it has them, and otherwise from its form's. */
export function useFieldError(field: { name: string; problems?: readonly FieldError[] }): string | undefined {
  const ofForm = useContext(FormProblems);
  return (field.problems ?? ofForm).find((problem) => problem.field === field.name)?.text;
}

/** The keys of the form values whose type is `string`. */
export type TextKey<V> = { [K in keyof V]: string extends V[K] ? K : never }[keyof V] & string;

/** The props that tie a text field to the value of the same name. */
export type FieldBinder<Name> = (name: Name) => {
  name: string;
  value: string;
  onInput: (text: string) => void;
};

export const bindFields =
  <V,>(values: V, set: (part: Partial<V>) => void): FieldBinder<TextKey<V>> =>
  (name) => ({ name, value: values[name] as string, onInput: (text) => set({ [name]: text } as Partial<V>) });
