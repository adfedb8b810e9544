import { useState } from 'preact/hooks';
import type { ComponentChildren } from 'preact';
import { ANALYTES, unitText, type BloodGroup, type ChartEntry } from '#client/clinical';
import {
  bindFields,
  DateField,
  fieldErrorIf,
  RadiosField,
  SelectField,
  TextField,
  type FieldError,
} from '../../design/index.ts';
import type { FormResult } from '../../worker/record/write-records.ts';
import { t } from '../../i18n/translate.ts';
import { DraftForm } from '../common/draft-form.tsx';
import { localNow, withLocalOffset } from '../common/parse-input.ts';
import { parseLimit, parseResultValue } from './parse-result.ts';

interface FormProps {
  patient: string;
  onWritten: (written: FormResult) => void;
}

function useValues<V extends Record<string, string>>(make: () => V) {
  const [initial] = useState(make);
  const [values, setValues] = useState(initial);
  const set = (part: Partial<V>): void => setValues((before) => ({ ...before, ...part }));
  const isTyped = Object.keys(initial).some((name) => values[name] !== initial[name]);
  const draft = {
    typed: (isTyped ? values : {}) as Record<string, string>,
    restore: (typed: Partial<Record<string, string>>) => setValues({ ...initial, ...typed }),
  };
  return { values, set, draft, bind: bindFields(values, set) };
}

function EntryForm(
  props: FormProps & {
    draft: ReturnType<typeof useValues>['draft'];
    kind: ChartEntry['kind'];
    check: () => FieldError[];
    entry: () => ChartEntry;
    children: ComponentChildren;
  },
) {
  const { patient } = props;
  return (
    <DraftForm
      call="entry.add"
      draft={`entry:${patient}:${props.kind}`}
      {...props.draft}
      check={props.check}
      input={(submission) => ({ patient, entry: props.entry(), submission })}
      onSent={props.onWritten}
      action={t('entry.save')}
      working={t('design.commit.waiting')}
    >
      {props.children}
    </DraftForm>
  );
}

const isBlank = (text: string): boolean => text.trim() === '';
const isPast = (local: string): boolean => local !== '' && local <= localNow(Date.now());

const OTHER_TEST = 'other';
const TESTS = ANALYTES.map(({ name }) => name).toSorted((a, b) => a.localeCompare(b, 'en'));
const unitsOf = (test: string): string[] =>
  Object.keys(ANALYTES.find(({ name }) => name === test)?.units ?? {});
const FLAGS = ['', 'A', 'AA'] as const;

export function ResultForm(props: FormProps) {
  const { values, set, draft, bind } = useValues(() => ({
    test: '',
    name: '',
    value: '',
    unit: '',
    low: '',
    high: '',
    flag: '',
    when: localNow(Date.now()),
  }));
  const { test, name, unit, when } = values;
  const isOther = test === OTHER_TEST;
  const flag = FLAGS.find((one) => one === values.flag) ?? '';
  const [result, low, high] = [
    parseResultValue(values.value),
    parseLimit(values.low),
    parseLimit(values.high),
  ];
  const check = (): FieldError[] => [
    ...fieldErrorIf(test === '', 'test', t('entry.result.test.missing')),
    ...fieldErrorIf(isOther && isBlank(name), 'name', t('entry.name.missing')),
    ...fieldErrorIf(result === undefined, 'value', t('entry.result.value.wrong')),
    ...fieldErrorIf(
      unitsOf(test).length > 0 && unit === '' && typeof result?.value === 'number',
      'unit',
      t('entry.result.unit.missing'),
    ),
    ...fieldErrorIf(!((low ?? -Infinity) <= (high ?? Infinity)), 'low', t('entry.result.range.wrong')),
    ...fieldErrorIf(!isPast(when), 'when', t('entry.date.wrong')),
  ];
  const entry = (): ChartEntry => ({
    kind: 'result',
    test: isOther ? name : test,
    value: '',
    ...result,
    unit,
    low,
    high,
    flag,
    effective: withLocalOffset(when),
  });
  // Where a test has several units, none is preselected: the wrong one changes the meaning of the number.
  const choose = (next: string): void =>
    set({ test: next, unit: unitsOf(next).length === 1 ? (unitsOf(next)[0] ?? '') : '' });
  const none = { value: '', label: t('entry.choose') };
  return (
    <EntryForm {...props} kind="result" {...{ draft, check, entry }}>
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
          options={[none, ...unitsOf(test).map((value) => ({ value, label: unitText(value) }))]}
        />
      )}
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
      <DateField {...bind('when')} label={t('entry.result.when')} withTime />
    </EntryForm>
  );
}

export function VaccinationForm(props: FormProps) {
  const { values, draft, bind } = useValues(() => ({
    vaccine: '',
    date: localNow(Date.now()).slice(0, 10),
    lot: '',
  }));
  const check = (): FieldError[] => [
    ...fieldErrorIf(isBlank(values.vaccine), 'vaccine', t('entry.name.missing')),
    ...fieldErrorIf(!isPast(values.date), 'date', t('entry.date.wrong')),
  ];
  return (
    <EntryForm
      {...props}
      kind="vaccination"
      {...{ draft, check }}
      entry={() => ({ kind: 'vaccination', ...values })}
    >
      <TextField
        {...bind('vaccine')}
        label={t('entry.vaccination.name')}
        hint={t('entry.vaccination.name.hint')}
        lengthMax={200}
      />
      <DateField {...bind('date')} label={t('entry.vaccination.date')} />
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

export function BloodGroupForm(props: FormProps) {
  const { values, set, draft } = useValues(() => ({ group: '' }));
  const group = BLOOD_GROUPS.find((one) => one === values.group);
  return (
    <EntryForm
      {...props}
      kind="blood-group"
      draft={draft}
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

export function ContactForm(props: FormProps) {
  const { values, draft, bind } = useValues(() => ({ name: '', relationship: '', phone: '' }));
  const check = (): FieldError[] => [
    ...fieldErrorIf(isBlank(values.name), 'name', t('entry.name.missing')),
    ...fieldErrorIf(isBlank(values.relationship), 'relationship', t('entry.contact.relationship.missing')),
    ...fieldErrorIf(!/(\p{Nd}\P{Nd}*){3}/u.test(values.phone), 'phone', t('entry.contact.phone.missing')),
  ];
  return (
    <EntryForm {...props} kind="contact" {...{ draft, check }} entry={() => ({ kind: 'contact', ...values })}>
      <TextField {...bind('name')} label={t('entry.contact.name')} lengthMax={200} />
      <TextField
        {...bind('relationship')}
        label={t('entry.contact.relationship')}
        hint={t('entry.contact.relationship.hint')}
        width="medium"
        lengthMax={60}
      />
      <TextField {...bind('phone')} label={t('entry.contact.phone')} width="medium" lengthMax={40} />
    </EntryForm>
  );
}
