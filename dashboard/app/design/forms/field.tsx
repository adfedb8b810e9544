import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { t } from '../../i18n/translate.ts';
import { useFieldError, type FieldError } from './form.tsx';

export interface FieldProps {
  /** Also the element's id. Errors with this name are shown at this field. */
  name: string;
  label: string;
  hint?: string;
  /** Errors for a field that is outside a form or is validated separately. */
  problems?: readonly FieldError[];
  isOptional?: boolean;
}

interface FieldAriaProps {
  id: string;
  name: string;
  'aria-describedby': string | undefined;
  'aria-invalid': boolean;
}

export function useFieldAria(props: FieldProps): FieldAriaProps {
  const { name, hint } = props;
  const isWrong = useFieldError(props) !== undefined;
  const ids = [...(hint === undefined ? [] : [`${name}-hint`]), ...(isWrong ? [`${name}-error`] : [])];
  return {
    id: name,
    name,
    'aria-describedby': ids.length === 0 ? undefined : ids.join(' '),
    'aria-invalid': isWrong,
  };
}

/** A field's hint and error, in reading order. */
export function HintAndError(props: FieldProps) {
  const { name, hint } = props;
  const problem = useFieldError(props);
  return (
    <>
      {hint === undefined ? null : (
        <p id={`${name}-hint`} class="hint">
          {hint}
        </p>
      )}
      {problem === undefined ? null : (
        <p id={`${name}-error`} class="field-error">
          <span class="hidden">{t('design.error-prefix')} </span>
          {problem}
        </p>
      )}
    </>
  );
}

export function FieldWrapper(
  props: FieldProps & { children: ComponentChildren; value?: string; lengthMax?: number },
) {
  // A browser cuts pasted text at the limit without a word.
  const { value = '', lengthMax = Infinity } = props;
  const isWrong = useFieldError(props) !== undefined;
  return (
    <div class={isWrong ? 'field is-wrong' : 'field'}>
      <label for={props.name}>
        {props.label}
        {props.isOptional === true ? <span class="optional"> ({t('design.optional')})</span> : null}
      </label>
      <HintAndError {...props} />
      {props.children}
      {value.length < lengthMax ? null : (
        <p class="field-error" role="alert">
          {t('design.full')}
        </p>
      )}
    </div>
  );
}

interface TextProps extends FieldProps {
  value: string;
  onInput: (value: string) => void;
  type?: 'text' | 'password' | 'email' | 'tel' | 'search' | 'number';
  autocomplete?: string;
  inputMode?: 'text' | 'decimal' | 'numeric';
  /** Sizes the box to the expected length of the answer. */
  width?: 'short' | 'medium' | 'full';
  suffix?: ComponentChildren;
  lengthMax?: number;
}

export function TextField(props: TextProps) {
  const { type = 'text' } = props;
  const [isShown, setShown] = useState(false);
  // Hide the text again when the field is emptied, since the form may stay open for the next person.
  useEffect(() => {
    if (props.value === '') setShown(false);
  }, [props.value]);
  return (
    <FieldWrapper {...props}>
      <div class="input-row">
        <input
          // Do not reuse the previous field's element, which would keep its length limit.
          key={props.name}
          {...useFieldAria(props)}
          // TypeScript's JSX types differ by input type, but every type used here accepts these attributes.
          type={(isShown ? 'text' : type) as 'text'}
          class={`input is-${props.width ?? 'full'}`}
          value={props.value}
          autoComplete={props.autocomplete ?? 'off'}
          inputMode={props.inputMode}
          maxLength={props.lengthMax}
          spellcheck={false}
          autoCapitalize={isShown ? 'off' : undefined}
          onInput={(event) => props.onInput(event.currentTarget.value)}
        />
        {type === 'password' ? (
          <button type="button" class="button is-quiet" onClick={() => setShown(!isShown)}>
            {t(isShown ? 'design.hide' : 'design.show')} <span class="hidden">{props.label}</span>
          </button>
        ) : null}
        {props.suffix === undefined ? null : (
          <span class="suffix" translate={false}>
            {props.suffix}
          </span>
        )}
      </div>
    </FieldWrapper>
  );
}

export function TextArea(
  props: FieldProps & { value: string; onInput: (value: string) => void; rows?: number; lengthMax?: number },
) {
  return (
    <FieldWrapper {...props}>
      <textarea
        key={props.name}
        {...useFieldAria(props)}
        class="input"
        rows={props.rows ?? 4}
        value={props.value}
        maxLength={props.lengthMax}
        onInput={(event) => props.onInput(event.currentTarget.value)}
      />
    </FieldWrapper>
  );
}

export function SelectField<V extends string>(
  props: FieldProps & {
    value: V;
    onChange: (value: V) => void;
    /** `isLiteral`: the label is a date or a name, which a browser must not translate. */
    options: readonly { value: V; label: string; isLiteral?: boolean }[];
  },
) {
  return (
    <FieldWrapper {...props}>
      <select
        {...useFieldAria(props)}
        class="input"
        value={props.value}
        onChange={(event) => props.onChange(event.currentTarget.value as V)}
      >
        {props.options.map(({ value, label, isLiteral }) => (
          <option key={value} value={value} translate={isLiteral === true ? false : undefined}>
            {label}
          </option>
        ))}
      </select>
    </FieldWrapper>
  );
}

export function FileField(
  props: FieldProps & {
    accept?: string;
    isMultiple?: boolean;
    isFolder?: boolean;
    /** Set while the chosen file is being submitted, so that the result is not shown under another file. */
    isDisabled?: boolean;
    onChoose: (files: File[]) => void;
  },
) {
  return (
    <FieldWrapper {...props}>
      <input
        {...useFieldAria(props)}
        type="file"
        class="input is-file"
        accept={props.accept}
        disabled={props.isDisabled}
        multiple={props.isMultiple === true}
        {...(props.isFolder === true && { webkitdirectory: true })}
        onChange={(event) => props.onChoose([...(event.currentTarget.files ?? [])])}
      />
    </FieldWrapper>
  );
}
