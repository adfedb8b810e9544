import { DateField, TextField, type FieldError } from '../../design/index.ts';

const FIELDS = ['family', 'given', 'birthDate'] as const;
type Field = (typeof FIELDS)[number];

/** A person's identity as on a document, which the institutions use to compare people. */
export type IdentityValues = Record<Field, string>;

/** The same error `text` for every empty field. */
export const missingIdentityErrors = (values: IdentityValues, text: string): FieldError[] =>
  FIELDS.filter((field) => values[field].trim() === '').map((field) => ({ field: `find-${field}`, text }));

export function IdentityFields(props: {
  values: IdentityValues;
  onChange: (values: IdentityValues) => void;
  labelOf: (field: Field) => string;
  problems: readonly FieldError[];
}) {
  return FIELDS.map((field) => {
    const Input = field === 'birthDate' ? DateField : TextField;
    return (
      <Input
        key={field}
        name={`find-${field}`}
        label={props.labelOf(field)}
        value={props.values[field]}
        onInput={(text) => props.onChange({ ...props.values, [field]: text })}
        problems={props.problems}
      />
    );
  });
}
