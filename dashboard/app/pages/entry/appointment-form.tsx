import { isCalendarDate } from '#base';
import { DateField, fieldErrorIf, TextArea, TextField, type FieldError } from '../../design/index.ts';
import { lastPerson } from '../../state/session.ts';
import { useCall } from '../../state/use-call.ts';
import { useDraft } from '../../state/use-draft.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { t } from '../../i18n/translate.ts';
import { localNow, withLocalOffset } from '../common/parse-input.ts';
import { DraftForm } from '../common/draft-form.tsx';
import { CallResult } from '../common/call-result.tsx';
import type { ChartFormProps } from './chart-forms.ts';
import { SavedNotice } from './saved-notice.tsx';
import { parseTypedNumber } from '../common/typed-number.ts';

type Entry = OutputOf<'entry.readAppointment'>;

/** The values as typed; the start is in local time, without a zone. */
type Typed = Record<keyof Entry, string>;

/** The form for a new or existing appointment. */
export function AppointmentForm(props: ChartFormProps) {
  // Default to the signed-in doctor, since doctors usually book their own appointments.
  const who = lastPerson.value?.role === 'doctor' ? lastPerson.value.name : '';
  return props.record === '' ? (
    <Form {...props} initial={{ what: '', start: '', minutes: '30', who, place: '', note: '' }} />
  ) : (
    <Change {...props} />
  );
}

function Change(props: ChartFormProps) {
  const state = useCall('entry.readAppointment', {
    patient: props.chart.chartRef.patient,
    record: props.record,
  });
  return (
    <CallResult state={state}>
      {(entry) => <Form {...props} initial={typedOf(entry)} stored={entry.start} />}
    </CallResult>
  );
}

const typedOf = (entry: Entry): Typed => ({
  ...entry,
  // The field needs a time, and a date without one is kept until somebody enters both.
  start: entry.start === '' || isCalendarDate(entry.start) ? '' : localNow(Date.parse(entry.start)),
  minutes: String(entry.minutes),
});

const parseMinutes = (text: string): number => parseTypedNumber(text, ['min', 'minutes']).value ?? Number.NaN;

function problemsOf({ what, start, minutes }: Typed, before: string | undefined): FieldError[] {
  const startMs = new Date(start).getTime();
  const length = parseMinutes(minutes);
  // A past appointment can still be corrected.
  const isValid = startMs > Date.now() || start === before;
  return [
    ...fieldErrorIf(what.trim() === '', 'what', t('entry.appointment.what.missing')),
    ...fieldErrorIf(!isValid, 'start', t('entry.appointment.start.wrong')),
    ...(Number.isInteger(length) && length > 0
      ? []
      : [{ field: 'minutes', text: t('entry.appointment.minutes.wrong') }]),
  ];
}

/** `stored` is the original start value, which is kept unless the user changes it. */
function Form({
  chart,
  record,
  initial,
  stored,
  onSaved,
}: ChartFormProps & { initial: Typed; stored?: string }) {
  const locator = { patient: chart.chartRef.patient, record };
  const form = useDraft(`appointment:${locator.patient}:${record}`, initial);
  const { values: typed, bind } = form;
  const input = (submission: string) => {
    const isMoved = stored === undefined || typed.start !== initial.start;
    const start = isMoved ? withLocalOffset(typed.start) : stored;
    return { ...locator, submission, entry: { ...typed, start, minutes: parseMinutes(typed.minutes) } };
  };
  return (
    <DraftForm
      call="entry.saveAppointment"
      form={form}
      check={() => problemsOf(typed, stored ? initial.start : undefined)}
      input={input}
      onSent={(written) => onSaved(<SavedNotice written={written} />)}
      action={t('entry.save')}
      working={t('design.commit.waiting')}
    >
      <TextField
        {...bind('what')}
        label={t('entry.appointment.what')}
        hint={t('entry.appointment.what.hint')}
        lengthMax={200}
      />
      <DateField {...bind('start')} label={t('entry.appointment.start')} withTime />
      <TextField
        {...bind('minutes')}
        label={t('entry.appointment.minutes')}
        inputMode="numeric"
        width="short"
        lengthMax={4}
      />
      <TextField {...bind('who')} label={t('entry.appointment.who')} isOptional lengthMax={200} />
      <TextField {...bind('place')} label={t('entry.appointment.place')} isOptional lengthMax={200} />
      <TextArea
        {...bind('note')}
        label={t('entry.appointment.note')}
        hint={t('entry.appointment.note.hint')}
        rows={3}
        isOptional
        lengthMax={1000}
      />
    </DraftForm>
  );
}
