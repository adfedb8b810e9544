import { fieldAriaProps, FieldWrapper, type FieldProps } from './field.tsx';

export function FileField(
  props: FieldProps & { accept?: string; isMultiple?: boolean; onChoose: (files: File[]) => void },
) {
  return (
    <FieldWrapper {...props}>
      <input
        {...fieldAriaProps(props)}
        type="file"
        class="input is-file"
        accept={props.accept}
        multiple={props.isMultiple === true}
        onChange={(event) => props.onChoose([...(event.currentTarget.files ?? [])])}
      />
    </FieldWrapper>
  );
}
