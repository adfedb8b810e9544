import { fieldAriaProps, FieldWrapper, type FieldProps } from './field.tsx';

export function SelectField<V extends string>(
  props: FieldProps & {
    value: V;
    onChange: (value: V) => void;
    options: readonly { value: V; label: string }[];
  },
) {
  return (
    <FieldWrapper {...props}>
      <select
        {...fieldAriaProps(props)}
        class="input"
        value={props.value}
        onChange={(event) => props.onChange(event.currentTarget.value as V)}
      >
        {props.options.map(({ value, label }) => (
          <option key={value} value={value}>
            {label}
          </option>
        ))}
      </select>
    </FieldWrapper>
  );
}
