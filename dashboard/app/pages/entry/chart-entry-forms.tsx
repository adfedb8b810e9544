/** The forms for laboratory results, vaccinations and blood groups. */
import type { ComponentChildren } from 'preact';
import { useEffect } from 'preact/hooks';
import { ANALYTES, unitText, type BloodGroup, type ChartEntry } from '#client/clinical';
import { fieldErrorIf, RadiosField, SelectField, TextField, type FieldError } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { useDraft, type FormState } from '../../state/use-draft.ts';
import { DraftForm } from '../common/draft-form.tsx';
import { dateOrToday, NowField, nowFieldErrors, timeOrNow } from '../common/now-field.tsx';
import { parseErrors, type Parsed } from '../common/typed-text.ts';
import type { ChartFormProps } from './chart-forms.ts';
import { LastRange } from './last-range.tsx';
import { parseLimit, parseResultValue } from './parse-result.ts';
import { SavedNotice } from './saved-notice.tsx';
import { parsePastDate } from '../common/typed-date.ts';
import { checkResult } from './unlikely-result.tsx';
import { writesAsClinician } from './writer.ts';

const draftName = ({ chart }: ChartFormProps, kind: ChartEntry['kind']): string =>
  `entry:${chart.chartRef.patient}:${kind}`;

function EntryForm<V>(
  props: ChartFormProps & {
    form: FormState<V>;
    check: () => FieldError[];
    entry: (nowMs: number) => ChartEntry;
    isInSummary?: boolean;
    /** The values that "Add another" keeps. */
    next?: Partial<V>;
    children: ComponentChildren;
  },
) {
  const { chartRef } = props.chart;
  const summary = props.isInSummary === true ? { summaryOf: chartRef } : {};
  return (
    <DraftForm
      form={props.form}
      call="entry.addChartEntry"
      check={props.check}
      input={(submission, nowMs) => ({ ...chartRef, entry: props.entry(nowMs), submission })}
      onSent={(written, { entry }) =>
        props.onSaved(
          <SavedNotice
            written={written}
            readingsOf={entry.kind === 'result' ? props.chart : undefined}
            {...summary}
          />,
          props.next,
        )
      }
      action={t('entry.save')}
      working={t('design.commit.waiting')}
    >
      {props.children}
    </DraftForm>
  );
}

const isBlank = (text: string): boolean => text.trim() === '';

const OTHER_TEST = 'other';
const TESTS = ANALYTES.map(({ name }) => name).toSorted((a, b) => a.localeCompare(b, 'en'));
const unitsOf = (test: string): string[] =>
  Object.keys(ANALYTES.find(({ name }) => name === test)?.units ?? {});
const FLAGS = ['', 'A', 'AA'] as const;

const EMPTY_RESULT = {
  test: '',
  name: '',
  value: '',
  unit: '',
  low: '',
  high: '',
  /** The test and unit whose last range was taken over. */
  rangeOf: '',
  flag: '',
  /** See `checkResult`. */
  confirmedWarning: '',
  when: null as string | null,
  day: '',
};

const dayErrors = ({ value, error = t('entry.result.day.missing') }: Parsed<string>): FieldError[] =>
  fieldErrorIf(value?.length !== 'YYYY-MM-DD'.length, 'day', error);

export function ResultForm(props: ChartFormProps) {
  const form = useDraft(draftName(props, 'result'), EMPTY_RESULT, { carried: props.carried, time: 'when' });
  const { values, set, bind } = form;
  const { test, name, when } = values;
  const isOther = test === OTHER_TEST;
  const flag = FLAGS.find((one) => one === values.flag) ?? '';
  const parsed = parseResultValue(values.value, isOther ? [values.unit.trim()] : unitsOf(test));
  const result = parsed.value;
  const unit = result?.unit ?? values.unit;
  const limits = { low: parseLimit(values.low, unit), high: parseLimit(values.high, unit) };
  const [low, high] = [limits.low.value, limits.high.value];
  const testName = isOther ? name : test;
  const rangeOf = JSON.stringify([testName, unit]);
  // An offered range must not stay behind for another test or unit.
  useEffect(() => {
    if (values.rangeOf && values.rangeOf !== rangeOf) set({ low: '', high: '', rangeOf: '' });
  }, [rangeOf]);
  const mayOffer =
    !isBlank(testName) &&
    isBlank(values.low + values.high) &&
    (isOther ? typeof result?.value === 'number' : unit !== '');
  // A patient's paper is rarely of today, so its date has no default.
  const day = writesAsClinician(props.chart) ? undefined : parsePastDate(values.day);
  const unlikely = checkResult({ ...result, test: testName, unit }, form);
  const check = (): FieldError[] => [
    ...fieldErrorIf(test === '', 'test', t('entry.result.test.missing')),
    ...fieldErrorIf(isOther && isBlank(name), 'name', t('entry.name.missing')),
    ...parseErrors('value', parsed),
    ...fieldErrorIf(
      unitsOf(test).length > 0 && unit === '' && typeof result?.value === 'number',
      'unit',
      t('entry.result.unit.missing'),
    ),
    ...unlikely.problems,
    ...parseErrors('low', limits.low),
    ...parseErrors('high', limits.high),
    ...fieldErrorIf(!((low ?? -Infinity) <= (high ?? Infinity)), 'low', t('entry.result.range.wrong')),
    ...nowFieldErrors(form, 'when', when, t('entry.date.wrong')),
    ...(day ? dayErrors(day) : []),
  ];
  const entry = (nowMs: number): ChartEntry => ({
    kind: 'result',
    test: testName,
    value: '',
    ...result,
    unit,
    low,
    high,
    flag,
    effective: day?.value ?? timeOrNow(when, nowMs),
  });
  // Where a test has several units, none is preselected: the wrong one changes the meaning of the number.
  const choose = (next: string): void =>
    set({ test: next, unit: unitsOf(next).length === 1 ? (unitsOf(next)[0] ?? '') : '' });
  const none = { value: '', label: t('entry.choose') };
  return (
    <EntryForm {...props} {...{ form, check, entry }} next={{ when, day: values.day }}>
      {day && <p class="hint">{t('entry.result.stated')}</p>}
      <SelectField
        name="test"
        label={t('record.results.test')}
        value={test}
        onChange={choose}
        options={[
          none,
          ...TESTS.map((value) => ({ value, label: value })),
          { value: OTHER_TEST, label: t('entry.result.other') },
        ]}
      />
      {isOther ? <TextField {...bind('name')} label={t('entry.result.name')} lengthMax={200} /> : null}
      <TextField
        {...bind('value')}
        label={t('record.results.result')}
        hint={t('entry.result.value.hint')}
        lengthMax={200}
      />
      {isOther ? (
        <TextField {...bind('unit')} label={t('entry.result.unit')} width="short" isOptional lengthMax={40} />
      ) : (
        <SelectField
          name="unit"
          label={t('entry.result.unit')}
          value={unit}
          onChange={(next) => set({ unit: next })}
          options={[
            none,
            ...(result?.unit ? [unit] : unitsOf(test)).map((value) => ({ value, label: unitText(value) })),
          ]}
        />
      )}
      <div aria-live="polite">{unlikely.question}</div>
      {mayOffer ? (
        <LastRange
          chartRef={props.chart.chartRef}
          test={testName}
          unit={unit}
          onUse={(used) => set({ ...used, rangeOf })}
        />
      ) : null}
      <ReportFields {...{ form, flag }} isFromPaper={day !== undefined} />
    </EntryForm>
  );
}

/** A result's range, flag and date. */
function ReportFields({
  form,
  flag,
  isFromPaper,
}: {
  form: FormState<typeof EMPTY_RESULT>;
  flag: (typeof FLAGS)[number];
  isFromPaper: boolean;
}) {
  const { values, set, bind } = form;
  return (
    <>
      {(['low', 'high'] as const).map((limit) => (
        <TextField
          key={limit}
          {...bind(limit)}
          label={t(`entry.result.${limit}`)}
          inputMode="decimal"
          width="short"
          isOptional
        />
      ))}
      <SelectField
        name="flag"
        label={t('entry.result.flag')}
        value={flag}
        onChange={(next) => set({ flag: next })}
        options={FLAGS.map((value) => ({ value, label: t(`entry.result.flag.${value || 'none'}`) }))}
      />
      {isFromPaper ? (
        <TextField
          {...bind('day')}
          label={t('entry.result.when')}
          hint={t('entry.result.day.hint')}
          width="medium"
          lengthMax={40}
        />
      ) : (
        <NowField
          form={form}
          name="when"
          label={t('entry.result.when')}
          value={values.when}
          onChange={(next) => set({ when: next })}
          withTime
        />
      )}
    </>
  );
}

const EMPTY_VACCINATION = { vaccine: '', date: null as string | null, lot: '' };

export function VaccinationForm(props: ChartFormProps) {
  const form = useDraft(draftName(props, 'vaccination'), EMPTY_VACCINATION, {
    carried: props.carried,
    time: 'date',
  });
  const { values, set, bind } = form;
  const check = (): FieldError[] => [
    ...fieldErrorIf(isBlank(values.vaccine), 'vaccine', t('entry.name.missing')),
    ...nowFieldErrors(form, 'date', values.date, t('entry.date.wrong')),
  ];
  return (
    <EntryForm
      {...props}
      isInSummary
      {...{ form, check }}
      next={{ date: values.date }}
      entry={(nowMs) => ({ kind: 'vaccination', ...values, date: dateOrToday(values.date, nowMs) })}
    >
      <TextField
        {...bind('vaccine')}
        label={t('entry.vaccination.name')}
        hint={t('entry.vaccination.name.hint')}
        lengthMax={200}
      />
      <NowField
        form={form}
        name="date"
        label={t('entry.vaccination.date')}
        value={values.date}
        onChange={(date) => set({ date })}
      />
      <TextField
        {...bind('lot')}
        label={t('entry.vaccination.lot')}
        width="medium"
        isOptional
        lengthMax={60}
      />
    </EntryForm>
  );
}

const BLOOD_GROUPS: readonly BloodGroup[] = ['A+', 'A-', 'B+', 'B-', 'AB+', 'AB-', 'O+', 'O-'];

export function BloodGroupForm(props: ChartFormProps) {
  const form = useDraft(draftName(props, 'blood-group'), { group: '' });
  const { values, set } = form;
  const group = BLOOD_GROUPS.find((one) => one === values.group);
  return (
    <EntryForm
      {...props}
      isInSummary
      form={form}
      check={() => fieldErrorIf(group === undefined, 'group', t('entry.blood-group.missing'))}
      entry={() => ({ kind: 'blood-group', group: values.group as BloodGroup })}
    >
      <RadiosField
        name="group"
        label={t('entry.menu.blood-group')}
        hint={t('entry.blood-group.hint')}
        value={group}
        onChange={(next) => set({ group: next })}
        choices={BLOOD_GROUPS.map((value) => ({
          value,
          label: t(`entry.blood-group.${value.endsWith('+') ? 'positive' : 'negative'}`, {
            group: value.slice(0, -1),
          }),
        }))}
      />
    </EntryForm>
  );
}
