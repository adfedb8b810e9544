import type { ComponentChildren } from 'preact';
import { dateText, minuteText } from '../../i18n/format.ts';
import { useFieldAria, FieldWrapper, type FieldProps } from './field.tsx';

/**
 * The typed date with its month spelled out, because browsers order the parts of a date field differently.
 */
function longDateText(value: string, withTime: boolean): string {
  const atMs = Date.parse(value);
  if (Number.isNaN(atMs)) return '';
  return withTime ? minuteText(atMs) : dateText(atMs, 'UTC');
}

/** `value`: `2026-11-22`, empty when nothing was chosen. */
export function DateField(
  props: FieldProps & {
    value: string;
    onInput: (value: string) => void;
    min?: string;
    max?: string;
    withTime?: boolean;
    /** Shown after the input. */
    children?: ComponentChildren;
  },
) {
  const written = longDateText(props.value, props.withTime === true);
  return (
    <FieldWrapper {...props}>
      <div class="input-row">
        <input
          {...useFieldAria(props)}
          type={props.withTime === true ? 'datetime-local' : 'date'}
          class="input is-medium"
          value={props.value}
          min={props.min}
          max={props.max}
          onInput={(event) => props.onInput(event.currentTarget.value)}
        />
        {written === '' ? null : (
          <bdi class="suffix" translate={false}>
            {written}
          </bdi>
        )}
        {props.children}
      </div>
    </FieldWrapper>
  );
}
