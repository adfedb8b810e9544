import { fieldAriaProps, FieldWrapper, type FieldProps } from './field.tsx';

export function TextArea(
  props: FieldProps & { value: string; onInput: (value: string) => void; rows?: number; lengthMax?: number },
) {
  return (
    <FieldWrapper {...props}>
      <textarea
        key={props.name}
        {...fieldAriaProps(props)}
        class="input"
        rows={props.rows ?? 4}
        value={props.value}
        maxLength={props.lengthMax}
        onInput={(event) => props.onInput(event.currentTarget.value)}
      />
    </FieldWrapper>
  );
}
