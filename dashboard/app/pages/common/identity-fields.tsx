import { useState } from 'preact/hooks';
import { Button, DateField, fieldErrorIf, TextField, type FieldError } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { plainText } from './typed-text.ts';

const FIELDS = ['family', 'given', 'birthDate'] as const;
type Field = (typeof FIELDS)[number];

/** A person's identity as on a document, which the institutions use to compare people. */
export type IdentityValues = Record<Field, string>;

/** Whether only the year of birth is known. Such a person is compared only with others of whom no more is known. */
export const isYearOnly = ({ birthDate }: Pick<IdentityValues, 'birthDate'>): boolean =>
  /^\d{4}$/.test(birthDate);

/** The same error `text` for every empty field, and another for a year that is not one. */
export const missingIdentityErrors = (values: IdentityValues, text: string): FieldError[] => [
  ...FIELDS.flatMap((field) => fieldErrorIf(values[field].trim() === '', `find-${field}`, text)),
  ...fieldErrorIf(
    !/^(?:\s*|\d{4}|\d{4,}-\d\d-\d\d)$/.test(values.birthDate),
    'find-birthDate',
    t('doctor.find.year.wrong'),
  ),
];

export function IdentityFields(props: {
  values: IdentityValues;
  onChange: (values: IdentityValues) => void;
  labelOf: (field: Field) => string;
  problems: readonly FieldError[];
}) {
  const { values, onChange } = props;
  const [asksYear, setAsksYear] = useState(isYearOnly(values));
  const bind = (field: Field) => ({
    name: `find-${field}`,
    label: props.labelOf(field),
    value: values[field],
    onInput: (text: string) => onChange({ ...values, [field]: text }),
    problems: props.problems,
  });
  const toggle = (
    <Button
      kind="quiet"
      onClick={() => {
        setAsksYear(!asksYear);
        onChange({ ...values, birthDate: asksYear ? '' : values.birthDate.slice(0, 4) });
      }}
    >
      {t(asksYear ? 'doctor.find.year.off' : 'doctor.find.year.on')}
    </Button>
  );
  return (
    <>
      <TextField {...bind('family')} />
      <TextField {...bind('given')} />
      <div>
        {asksYear ? (
          <TextField
            {...bind('birthDate')}
            label={t('doctor.find.year')}
            inputMode="numeric"
            width="short"
            onInput={(text) => onChange({ ...values, birthDate: plainText(text) })}
          />
        ) : (
          <DateField {...bind('birthDate')} />
        )}
        {toggle}
      </div>
    </>
  );
}
