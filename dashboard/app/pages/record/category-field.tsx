import { SelectField } from '../../design/index.ts';
import { clinicalEn as clinical } from '../../i18n/en/clinical.ts';
import { categoryName } from '../../i18n/clinical-names.ts';
import { t } from '../../i18n/translate.ts';

const PREFIX = 'clinical.category.';
const CODES = Object.keys(clinical)
  .filter((key) => key.startsWith(PREFIX))
  .map((key) => key.slice(PREFIX.length));

/** Which part of a record is looked at: one category, or all, which is the empty one. */
export function CategoryField(props: {
  value: string;
  onChange: (value: string) => void;
  among?: readonly string[] | undefined;
}) {
  const { value, onChange, among = CODES } = props;
  return (
    <SelectField
      name="category"
      label={t('record.list.filter')}
      value={value}
      onChange={onChange}
      options={[
        { value: '', label: t('record.list.everything') },
        ...among.map((code) => ({ value: code, label: categoryName(code) })),
      ]}
    />
  );
}
