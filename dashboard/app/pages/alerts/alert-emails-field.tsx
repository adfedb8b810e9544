import { RadiosField } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';

/** The question about alert emails in a form. It recommends yes, but selects nothing. */
export function AlertEmailsField(props: {
  /** Set if staff ask it of a patient. */
  isForOther?: boolean;
  value: boolean | undefined;
  onChange: (isOn: boolean) => void;
}) {
  const { isForOther = false, value, onChange } = props;
  const about = isForOther ? 'ward.urgent.emails' : 'urgent.emails';
  return (
    <RadiosField
      name="alert-emails"
      label={t(`${about}.question`)}
      hint={t(`${about}.privacy`)}
      value={value === undefined ? undefined : value ? 'yes' : 'no'}
      onChange={(answer) => onChange(answer === 'yes')}
      choices={[
        { value: 'yes', label: t('public.emails.yes') },
        { value: 'no', label: t('public.emails.no'), hint: t('public.emails.no.hint') },
      ]}
    />
  );
}
