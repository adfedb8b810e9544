/** The form for a set of vital signs taken at one time, and its confirmation. */
import '../alerts/alerts.css';
import './observations-form.css';
import {
  fieldErrorIf,
  Link,
  Literal,
  Panel,
  ResultFlags,
  TextField,
  UncheckedNote,
} from '../../design/index.ts';
import { measurementName } from '../../i18n/clinical-names.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { recentTimeText } from '../../i18n/format.ts';
import { currentLocale, listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import { useDraft } from '../../state/use-draft.ts';
import type { OutputOf } from '../../worker/calls.ts';
import type { ObservationsInput } from '../../worker/record/measurements/add-observations.ts';
import type { ObservationValue } from '../../worker/record/measurements/observation-sets.ts';
import { PatientAlerts } from '../alerts/patient-alerts.tsx';
import { CallResult } from '../common/call-result.tsx';
import { DraftForm } from '../common/draft-form.tsx';
import { isNowOrPast, NowField, timeOrNow } from '../common/now-field.tsx';
import type { ChartLocation } from '../record/chart-location.ts';
import type { ChartFormProps } from './chart-forms.ts';
import {
  BLOOD_PRESSURE,
  EMPTY_OBSERVATIONS,
  MANUAL_MEASURES,
  typedReadings,
  upgradeReadingDraft,
  validateObservations,
} from './observation-fields.ts';
import { SavedNotice } from './saved-notice.tsx';

export function ObservationsForm({ chart, onSaved }: ChartFormProps) {
  const { patient } = chart.chartRef;
  const form = useDraft(
    patient === '' ? 'reading' : `reading:${patient}`,
    { ...EMPTY_OBSERVATIONS, when: null as string | null },
    upgradeReadingDraft,
  );
  const { when } = form.values;
  const isLay = chart.reader !== 'doctor';
  return (
    <DraftForm
      form={form}
      call="patient.addObservations"
      check={() => [
        ...validateObservations(form.values),
        ...fieldErrorIf(!isNowOrPast(when), 'when', t('patient.reading.wrong.when')),
      ]}
      input={(submission, nowMs) => ({
        patient,
        readings: typedReadings(form.values),
        effective: timeOrNow(when, nowMs),
        submission,
      })}
      onSent={(written, input) => onSaved(<Confirmation {...{ chart, written, input }} />)}
      action={t('patient.reading.add')}
      working={t('design.commit.waiting')}
    >
      <p class="hint">{t('patient.reading.lead')}</p>
      <div class="observation-fields">
        {MANUAL_MEASURES.map(({ field, code, unit }) => (
          <TextField
            key={field}
            {...form.bind(field)}
            label={
              isLay && (field === 'systolic' || field === 'diastolic')
                ? t(`patient.reading.${field}`)
                : measurementName(code)
            }
            inputMode="decimal"
            lengthMax={12}
            suffix={currentLocale().unit(unit)}
          />
        ))}
      </div>
      <NowField
        name="when"
        label={t('patient.reading.when')}
        value={when}
        onChange={(next) => form.set({ when: next })}
        withTime
      />
    </DraftForm>
  );
}

function Confirmation(props: {
  chart: ChartLocation;
  written: OutputOf<'patient.addObservations'>;
  input: ObservationsInput;
}) {
  const { chart, written, input } = props;
  if (chart.reader === 'doctor') {
    const time = recentTimeText(Date.parse(input.effective));
    return (
      <>
        <Assessment input={input} isPending={'pending' in written} />
        <SavedNotice written={written} title={t('patient.reading.recorded', { time })} />
      </>
    );
  }
  const [first, ...others] = input.readings;
  const series = others.length > 0 ? 'all' : first?.code === BLOOD_PRESSURE ? '8480-6' : first?.code;
  return (
    <>
      {'pending' in written ? null : <PatientAlerts patient={input.patient} records={written.records} />}
      <SavedNotice written={written} title={t('patient.reading.added')}>
        <Link to={`${chart.base}/series/${series}`}>{t('patient.reading.see')}</Link>
      </SavedNotice>
    </>
  );
}

const valueText = ({ code, value }: ObservationValue): string =>
  listText([measurementName(code), formatPhrase(value)], ' ');

/** Shows the saved values to a clinician, and highlights those outside the patient's alert limits. */
function Assessment({ input, isPending }: { input: ObservationsInput; isPending: boolean }) {
  const state = useCall('record.assessObservations', input);
  // The outbox warns of urgent values itself, and "Try again" would suggest entering them again.
  if (isPending && state.kind === 'failed') return null;
  return (
    <CallResult state={state} what={t('patient.reading.checking')}>
      {(values) => {
        const urgent = values.filter(({ flags }) => flags.includes('critical'));
        return (
          <>
            {urgent.length === 0 ? null : (
              <div class="urgent-box" role="alert">
                <Panel
                  title={t('patient.reading.urgent', { values: listText(urgent.map(valueText), '; ') })}
                  icon="urgent"
                >
                  <p>{t('patient.reading.urgent.text')}</p>
                </Panel>
              </div>
            )}
            <ul class="lines">
              {values.map((one) => (
                <li key={one.code}>
                  <Literal>{valueText(one)}</Literal>
                  <span class="line-end">
                    <ResultFlags flags={one.flags} />
                    <UncheckedNote reason={one.unchecked} />
                  </span>
                </li>
              ))}
            </ul>
          </>
        );
      }}
    </CallResult>
  );
}
