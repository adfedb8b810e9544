import { useState } from 'preact/hooks';
import { CommitLine, DateField, Link, Notice, SelectField, TextField } from '../../design/index.ts';
import type { Problem } from '../../design/index.ts';
import type { Written } from '../../worker/record/write-records.ts';
import { signName } from '../../i18n/clinical-names.ts';
import { manner } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { KeptForm } from '../common/draft-form.tsx';
import { checkReading, MEASURES } from './validate-measurement.ts';
import type { ReadingForm } from './validate-measurement.ts';
import { localNow, typedNumber, withZone } from '../common/parse-input.ts';

export function AddReading() {
  const [form, setForm] = useState<ReadingForm>(() => ({
    code: '85354-9',
    value: '',
    second: '',
    when: localNow(Date.now()),
  }));
  const [written, setWritten] = useState<Written>();
  const set = (part: Partial<ReadingForm>): void => setForm((before) => ({ ...before, ...part }));
  const isPressure = form.code === '85354-9';
  const isTyped = form.value !== '' || form.second !== '';
  const restore = ({ code, ...typed }: Partial<Record<keyof ReadingForm, string>>): void => {
    const measure = MEASURES.find((each) => each.code === code);
    set({ value: '', second: '', ...typed, ...(measure === undefined ? {} : { code: measure.code }) });
  };
  const input = () => {
    const one = { code: form.code, value: typedNumber(form.value), effective: withZone(form.when) };
    return isPressure ? { ...one, second: typedNumber(form.second) } : one;
  };
  return (
    <div class="stack">
      <KeptForm
        call="patient.add-reading"
        draft="reading"
        typed={isTyped ? { ...form } : { code: '', value: '', second: '', when: '' }}
        restore={restore}
        check={() => checkReading(form, Date.now())}
        input={input}
        onSent={(done) => {
          setWritten(done);
          set({ value: '', second: '' });
        }}
        action={t('patient.reading.add')}
        working={t('design.commit.waiting')}
      >
        {(problems) => (
          <Fields
            form={form}
            set={(part) => {
              // What was added stands there until something else is typed.
              setWritten(undefined);
              set(part);
            }}
            problems={problems}
          />
        )}
      </KeptForm>
      <div role="status">
        {written === undefined ? null : (
          <Notice tone="good" title={t('patient.reading.added')}>
            <CommitLine height={written.height} stored={written.holders} total={written.institutions} />
            <Link to={`/patient/series/${isPressure ? '8480-6' : form.code}`}>
              {t('patient.reading.see')}
            </Link>
          </Notice>
        )}
      </div>
    </div>
  );
}

function Fields(props: {
  form: ReadingForm;
  set: (part: Partial<ReadingForm>) => void;
  problems: readonly Problem[];
}) {
  const { form, set, problems } = props;
  const isPressure = form.code === '85354-9';
  const unit = manner().unit(MEASURES.find(({ code }) => code === form.code)?.unit ?? '');
  return (
    <>
      <SelectField
        name="code"
        label={t('patient.reading.sign')}
        value={form.code}
        onChange={(code) => set({ code })}
        options={MEASURES.map(({ code }) => ({ value: code, label: signName(code) }))}
      />
      <TextField
        name="value"
        label={t(isPressure ? 'patient.reading.systolic' : 'patient.reading.value')}
        value={form.value}
        onInput={(value) => set({ value })}
        problems={problems}
        inputMode="decimal"
        width="short"
        suffix={unit}
      />
      {isPressure ? (
        <TextField
          name="second"
          label={t('patient.reading.diastolic')}
          value={form.second}
          onInput={(second) => set({ second })}
          problems={problems}
          inputMode="decimal"
          width="short"
          suffix={unit}
        />
      ) : null}
      <DateField
        name="when"
        label={t('patient.reading.when')}
        value={form.when}
        onInput={(when) => set({ when })}
        problems={problems}
        withTime
      />
    </>
  );
}
