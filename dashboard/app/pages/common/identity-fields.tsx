import { DateField, TextField } from '../../design/index.ts';
import type { Problem } from '../../design/index.ts';

const FIELDS = ['family', 'given', 'birthDate'] as const;
type Field = (typeof FIELDS)[number];

/** Somebody as a document names them: by this the institutions compare people. */
export type Identity = Record<Field, string>;

/** The same `text` at every field that is empty. */
export const missingIn = (said: Identity, text: string): Problem[] =>
  FIELDS.filter((field) => said[field].trim() === '').map((field) => ({ field: `find-${field}`, text }));

export function IdentityFields(props: {
  said: Identity;
  onChange: (said: Identity) => void;
  labelOf: (field: Field) => string;
  problems: readonly Problem[];
}) {
  return FIELDS.map((field) => {
    const Input = field === 'birthDate' ? DateField : TextField;
    return (
      <Input
        key={field}
        name={`find-${field}`}
        label={props.labelOf(field)}
        value={props.said[field]}
        onInput={(text) => props.onChange({ ...props.said, [field]: text })}
        problems={props.problems}
      />
    );
  });
}
