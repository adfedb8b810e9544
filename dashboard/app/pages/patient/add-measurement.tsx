import { useState } from 'preact/hooks';
import {
  bindFields,
  CommitStatus,
  DateField,
  Link,
  Notice,
  SelectField,
  TextField,
} from '../../design/index.ts';
import type { FormResult } from '../../worker/record/write-records.ts';
import { measurementName } from '../../i18n/clinical-names.ts';
import { currentLocale } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { PatientAlerts } from '../alerts/patient-alerts.tsx';
import { PendingWriteNotice } from '../common/pending-write.tsx';
import { DraftForm } from '../common/draft-form.tsx';
import type { ChartLocation } from '../record/chart-location.ts';
import { MANUAL_MEASURES, validateMeasurement, type MeasurementForm } from './validate-measurement.ts';
import { localNow, parseTypedNumber, withLocalOffset } from '../common/parse-input.ts';

export function AddMeasurement({ chart }: { chart: ChartLocation }) {
  const { patient } = chart.chartRef;
  const [form, setForm] = useState<MeasurementForm>(() => ({
    code: '85354-9',
    value: '',
    second: '',
    when: localNow(Date.now()),
  }));
  const [written, setWritten] = useState<FormResult>();
  const set = (part: Partial<MeasurementForm>): void => setForm((before) => ({ ...before, ...part }));
  const edit = (part: Partial<MeasurementForm>): void => {
    // What was added stands there until something else is typed.
    setWritten(undefined);
    set(part);
  };
  const bind = bindFields(form, edit);
  const isPressure = form.code === '85354-9';
  const unit = currentLocale().unit(MANUAL_MEASURES.find(({ code }) => code === form.code)?.unit ?? '');
  const isTyped = form.value !== '' || form.second !== '';
  const restore = ({ code, ...typed }: Partial<Record<keyof MeasurementForm, string>>): void => {
    const measure = MANUAL_MEASURES.find((each) => each.code === code);
    set({ value: '', second: '', ...typed, ...(measure === undefined ? {} : { code: measure.code }) });
  };
  const input = (submission: string) => {
    const one = {
      submission,
      patient,
      code: form.code,
      value: parseTypedNumber(form.value),
      effective: withLocalOffset(form.when),
    };
    return isPressure ? { ...one, second: parseTypedNumber(form.second) } : one;
  };
  return (
    <div class="stack">
      {written === undefined || 'pending' in written || chart.reader === 'doctor' ? null : (
        <PatientAlerts key={written.id} patient={patient} record={written.id} />
      )}
      <DraftForm
        call="patient.add-reading"
        draft={patient === '' ? 'reading' : `reading:${patient}`}
        typed={isTyped ? { ...form } : { code: '', value: '', second: '', when: '' }}
        restore={restore}
        check={() => validateMeasurement(form, Date.now())}
        input={input}
        onSent={(done) => {
          setWritten(done);
          set({ value: '', second: '' });
        }}
        action={t('patient.reading.add')}
        working={t('design.commit.waiting')}
      >
        <SelectField
          name="code"
          label={t('patient.reading.sign')}
          value={form.code}
          onChange={(code) => edit({ code })}
          options={MANUAL_MEASURES.map(({ code }) => ({ value: code, label: measurementName(code) }))}
        />
        <TextField
          {...bind('value')}
          label={t(isPressure ? 'patient.reading.systolic' : 'patient.reading.value')}
          inputMode="decimal"
          width="short"
          suffix={unit}
        />
        {isPressure ? (
          <TextField
            {...bind('second')}
            label={t('patient.reading.diastolic')}
            inputMode="decimal"
            width="short"
            suffix={unit}
          />
        ) : null}
        <DateField {...bind('when')} label={t('patient.reading.when')} withTime />
      </DraftForm>
      <div role="status">
        {written === undefined ? null : 'pending' in written ? (
          <PendingWriteNotice key={written.id} {...written} />
        ) : (
          <Notice title={t('patient.reading.added')}>
            <CommitStatus height={written.height} stored={written.holders} total={written.institutions} />
            <Link to={`${chart.base}/series/${isPressure ? '8480-6' : form.code}`}>
              {t('patient.reading.see')}
            </Link>
          </Notice>
        )}
      </div>
    </div>
  );
}
