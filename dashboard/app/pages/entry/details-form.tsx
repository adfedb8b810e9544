/** The form for the patient's phone, address and surname. */
import type { DetailsChange } from '#client/clinical';
import { fieldErrorIf, TextField, type FieldError } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import { useDraft } from '../../state/use-draft.ts';
import { CallResult } from '../common/call-result.tsx';
import { DraftForm } from '../common/draft-form.tsx';
import { parseTypedPhone } from '../common/typed-phone.ts';
import { parseErrors } from '../common/typed-text.ts';
import type { ChartFormProps } from './chart-forms.ts';
import { FormerNames } from './former-names.tsx';
import { SavedNotice } from './saved-notice.tsx';

export function DetailsForm(props: ChartFormProps) {
  const state = useCall('entry.readDetails', props.chart.chartRef);
  return (
    <>
      <CallResult state={state}>{(stored) => <Fields {...props} stored={stored} />}</CallResult>
      <FormerNames patient={props.chart.chartRef.patient} />
    </>
  );
}

function Fields({
  chart: { chartRef },
  onSaved,
  stored,
}: ChartFormProps & { stored: Required<DetailsChange> }) {
  const form = useDraft(`entry:${chartRef.patient}:details`, stored);
  const { values, bind } = form;
  const phone = parseTypedPhone(values.phone);
  // Only the edited fields are sent, so that the form undoes nobody else's change.
  const change: DetailsChange = {
    ...(values.phone !== stored.phone && { phone: phone.value ?? '' }),
    ...(values.address !== stored.address && { address: values.address }),
    ...(values.family !== stored.family && { family: values.family }),
  };
  const check = (): FieldError[] => [
    ...fieldErrorIf(Object.keys(change).length === 0, 'phone', t('entry.details.unchanged')),
    ...('phone' in change ? parseErrors('phone', phone) : []),
    ...fieldErrorIf(change.family?.trim() === '', 'family', t('entry.name.missing')),
  ];
  return (
    <DraftForm
      {...{ form, check }}
      call="entry.setDetails"
      input={(submission) => ({ ...chartRef, change, submission })}
      onSent={(written) =>
        onSaved(
          <SavedNotice written={written} summaryOf={chartRef}>
            {'family' in change ? <p>{t('entry.details.family.hint')}</p> : null}
          </SavedNotice>,
        )
      }
      action={t('entry.save')}
      working={t('design.commit.waiting')}
    >
      <TextField
        {...bind('phone')}
        label={t('entry.contact.phone')}
        type="tel"
        width="medium"
        isOptional
        lengthMax={120}
      />
      <TextField {...bind('address')} label={t('entry.details.address')} isOptional lengthMax={400} />
      <TextField
        {...bind('family')}
        label={t('entry.details.family')}
        hint={t('entry.details.family.hint')}
        lengthMax={120}
      />
      <p class="hint">{t('entry.details.readers')}</p>
    </DraftForm>
  );
}
