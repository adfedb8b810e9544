import { useState, type Dispatch, type StateUpdater } from 'preact/hooks';
import {
  bindFields,
  Button,
  CheckboxesField,
  CommitStatus,
  FocusOnMount,
  Link,
  Notice,
  PageLayout,
  RadiosField,
  TextArea,
  TextField,
  type FieldError,
} from '../../design/index.ts';
import { currentQuery } from '../../router/location.ts';
import type { PageProps } from '../../router/route.ts';
import { useCall } from '../../state/use-call.ts';
import type { InputOf, OutputOf } from '../../worker/calls.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { CallResult } from '../common/call-result.tsx';
import { AddDocument } from '../patient/add-document.tsx';
import { AddMeasurement } from '../patient/add-measurement.tsx';
import { ImportFile } from '../patient/import/import-file.tsx';
import { backToChart, chartLocation, chartPath, type ChartLocation } from '../record/chart-location.ts';
import { ENTRY_KINDS, mayEnter, type EntryKind } from './add-menu.tsx';
import { useAllergyCheck, type AllergyCheck } from './allergy-check.tsx';
import { BloodGroupForm, ContactForm, ResultForm, VaccinationForm } from './chart-entry-forms.tsx';
import { AppointmentForm } from './appointment-form.tsx';
import { PendingWriteNotice } from '../common/pending-write.tsx';
import { DraftForm } from '../common/draft-form.tsx';
import { RecordBanner } from '../record/record-banner.tsx';

type Entry = OutputOf<'entry.read'>;
type EntryLocator = InputOf<'entry.read'>;
type SaveResult = OutputOf<'entry.save'>;

const SEVERITIES = ['', 'mild', 'moderate', 'severe'] as const;
const EMPTY = {
  name: '',
  detail: '',
  severity: '',
  since: '',
  isOver: false,
  note: '',
  isNone: false,
} as const;

const CHART_ENTRY_FORMS = {
  result: ResultForm,
  vaccination: VaccinationForm,
  'blood-group': BloodGroupForm,
  contact: ContactForm,
};
const ENTERED_ONCE: readonly EntryKind[] = ['no-allergies', 'blood-group'];
const IN_SUMMARY: readonly EntryKind[] = [
  'allergy',
  'no-allergies',
  'condition',
  'drug',
  'vaccination',
  'blood-group',
  'contact',
];

/** Adds something to a chart, or corrects the entry named by `?record=`. */
export function Page({ parameters }: PageProps) {
  const kind = ENTRY_KINDS.find((one) => one === parameters['kind']) ?? 'condition';
  const record = new URLSearchParams(currentQuery.value).get('record') ?? '';
  const chart = chartLocation(parameters);
  const { patient } = chart.chartRef;
  const [written, setWritten] = useState<SaveResult>();
  const isNew = record === '';
  if (!mayEnter(kind)) return <PageLayout title={t('team.doctors-only')} back={backToChart(chart)} />;
  return (
    <PageLayout
      title={t(isNew ? `entry.${kind}.title` : 'entry.correct.title')}
      {...(written === undefined && {
        back: backToChart(chart),
        lead: t(isNew ? 'entry.lead' : 'entry.correct.lead'),
      })}
    >
      {chart.reader === 'patient' ? null : <RecordBanner patient={patient} />}
      {written === undefined ? (
        <FormOfKind
          key={`${patient} ${kind} ${record}`}
          {...{ kind, chart, record }}
          onWritten={setWritten}
        />
      ) : (
        <FocusOnMount>
          <div class="stack">
            {'pending' in written ? (
              <PendingWriteNotice {...written} />
            ) : (
              <>
                <Notice tone="good" title={t('entry.done')}>
                  <CommitStatus
                    height={written.height}
                    stored={written.holders}
                    total={written.institutions}
                  />
                </Notice>
                {IN_SUMMARY.includes(kind) ? <MissedSummary patient={patient} /> : null}
              </>
            )}
            <div class="actions">
              <Link to={chartPath(chart)} kind="primary">
                {t('entry.back')}
              </Link>
              {isNew && !ENTERED_ONCE.includes(kind) ? (
                <Button kind="secondary" icon="add" onClick={() => setWritten(undefined)}>
                  {t('entry.another')}
                </Button>
              ) : null}
            </div>
          </div>
        </FocusOnMount>
      )}
    </PageLayout>
  );
}

function FormOfKind(props: {
  kind: EntryKind;
  chart: ChartLocation;
  record: string;
  onWritten: (written: SaveResult) => void;
}) {
  const { kind, chart, record, onWritten } = props;
  const locator = { patient: chart.chartRef.patient, record };
  switch (kind) {
    case 'reading':
      return <AddMeasurement chart={chart} />;
    case 'document':
      return <AddDocument chart={chart} />;
    case 'import':
      return <ImportFile chart={chart} />;
    case 'appointment':
      return <AppointmentForm locator={locator} onWritten={onWritten} />;
    case 'no-allergies':
      return <NoAllergies locator={locator} onWritten={onWritten} />;
    case 'allergy':
    case 'condition':
    case 'drug':
      if (record !== '') return <Correction locator={locator} onWritten={onWritten} />;
      return <Form locator={locator} initial={{ ...EMPTY, kind }} onWritten={onWritten} />;
    case 'result':
    case 'vaccination':
    case 'blood-group':
    case 'contact': {
      const ChartEntryForm = CHART_ENTRY_FORMS[kind];
      return <ChartEntryForm patient={locator.patient} onWritten={onWritten} />;
    }
  }
}

/** Nobody may state that there are no allergies while one is, or may be, on record. */
function NoAllergies({ locator, onWritten }: Omit<FormProps, 'initial'>) {
  const has = useCall('entry.has', { patient: locator.patient, kind: 'allergy' });
  return (
    <CallResult state={has}>
      {(hasAllergies) =>
        hasAllergies ? (
          <Notice tone="halt" {...titleAndText('entry.no-allergies.refused')} />
        ) : (
          <Form
            locator={locator}
            initial={{ ...EMPTY, kind: 'allergy', isNone: true }}
            onWritten={onWritten}
          />
        )
      }
    </CallResult>
  );
}

/** Who has just entered an allergy must not believe that a doctor in an emergency will read of it. */
function MissedSummary({ patient }: { patient: string }) {
  const state = useCall('entry.misses-summary', { patient });
  return state.kind === 'ready' && state.value ? (
    <Notice tone="wait" {...titleAndText('entry.missed')} />
  ) : null;
}

function Correction({
  locator,
  onWritten,
}: {
  locator: EntryLocator;
  onWritten: (written: SaveResult) => void;
}) {
  const state = useCall('entry.read', locator);
  return (
    <CallResult state={state}>
      {(entry) => <Form locator={locator} initial={entry} onWritten={onWritten} />}
    </CallResult>
  );
}

/** Arabic digits are digits too. */
const plainDate = (text: string): string =>
  text.trim().replaceAll(/[٠-٩]/g, (digit) => String(digit.charCodeAt(0) - 0x660));

function problemsOf({ name, since, isNone }: Entry): FieldError[] {
  const date = plainDate(since);
  const isDate = /^\d{4}(-(0[1-9]|1[0-2])(-(0[1-9]|[12]\d|3[01]))?)?$/.test(date);
  const isPast = date <= new Date().toISOString().slice(0, date.length);
  return [
    ...(isNone || name.trim() !== '' ? [] : [{ field: 'name', text: t('entry.name.missing') }]),
    ...(isNone || date === '' || (isDate && isPast)
      ? []
      : [{ field: 'since', text: t('entry.since.wrong') }]),
  ];
}

interface FormProps {
  locator: EntryLocator;
  initial: Entry;
  onWritten: (written: SaveResult) => void;
}
type StatefulFormProps = FormProps & { entry: Entry; setEntry: Dispatch<StateUpdater<Entry>> };

function Form(props: FormProps) {
  const [entry, setEntry] = useState(props.initial);
  const Body = entry.kind === 'drug' ? MedicineForm : FormBody;
  return <Body {...props} entry={entry} setEntry={setEntry} />;
}

function MedicineForm(props: StatefulFormProps) {
  const { name, isOver, isNone } = props.entry;
  const allergyCheck = useAllergyCheck(props.locator.patient, isOver || isNone ? '' : name);
  return <FormBody {...props} allergyCheck={allergyCheck} />;
}

function FormBody(props: StatefulFormProps & { allergyCheck?: AllergyCheck }) {
  const { locator, initial, entry, setEntry, allergyCheck } = props;
  const set = (part: Partial<Entry>): void => setEntry((before) => ({ ...before, ...part }));
  const { name, detail, since, note } = entry;
  const isTyped = name !== initial.name || detail !== initial.detail || note !== initial.note;
  const summary = entry.isNone
    ? { ...EMPTY, kind: entry.kind, isNone: true }
    : { ...entry, since: plainDate(since) };
  return (
    <DraftForm
      call="entry.save"
      draft={`entry:${locator.patient}:${locator.record}:${initial.isNone ? 'none' : initial.kind}`}
      typed={isTyped ? { name, detail, since, note } : { name: '', detail: '', since: '', note: '' }}
      restore={(typed) => setEntry({ ...initial, ...typed })}
      check={() => [...problemsOf(entry), ...(allergyCheck?.problems ?? [])]}
      input={(submission) => ({ ...locator, entry: summary, submission })}
      onSent={props.onWritten}
      action={t('entry.save')}
      working={t('design.commit.waiting')}
    >
      {entry.isNone ? null : <Fields entry={entry} set={set} allergyCheck={allergyCheck} />}
      {locator.record === '' && !isTyped ? (
        <NoneKnown patient={locator.patient} entry={entry} set={set} />
      ) : null}
    </DraftForm>
  );
}

/** Offered where the record has none: that nothing is known is no answer beside an allergy. */
function NoneKnown(props: { patient: string; entry: Entry; set: (part: Partial<Entry>) => void }) {
  const { patient, entry, set } = props;
  const { kind, isNone } = entry;
  const has = useCall('entry.has', { patient, kind });
  if (has.kind !== 'ready' || has.value) return null;
  return (
    <CheckboxesField
      name="none"
      label={t('entry.none')}
      values={isNone ? ['none'] : []}
      onChange={(chosen) => set({ isNone: chosen.length > 0 })}
      choices={[{ value: 'none', label: t(`entry.${kind}.none`) }]}
    />
  );
}

function Fields(props: {
  entry: Entry;
  set: (part: Partial<Entry>) => void;
  allergyCheck: AllergyCheck | undefined;
}) {
  const { entry, set, allergyCheck } = props;
  const bind = bindFields(entry, set);
  const { kind } = entry;
  return (
    <>
      <TextField
        {...bind('name')}
        label={t(`entry.${kind}.name`)}
        hint={t(`entry.${kind}.name.hint`)}
        lengthMax={200}
      />
      {allergyCheck === undefined ? null : (
        <div class="stack">
          <div aria-live="assertive">{allergyCheck.warning}</div>
          <p class="soft small">{t('entry.check.limits')}</p>
        </div>
      )}
      {kind === 'condition' ? null : (
        <TextField
          {...bind('detail')}
          label={t(`entry.${kind}.detail`)}
          hint={t(`entry.${kind}.detail.hint`)}
          isOptional
          lengthMax={400}
        />
      )}
      {kind === 'allergy' ? (
        <RadiosField
          name="severity"
          label={t('entry.severity')}
          value={entry.severity}
          onChange={(severity) => set({ severity })}
          choices={SEVERITIES.map((value) => ({
            value,
            label: t(value === '' ? 'entry.severity.unknown' : `entry.severity.${value}`),
          }))}
        />
      ) : null}
      <TextField
        {...bind('since')}
        label={t('entry.since')}
        hint={t('entry.since.hint')}
        width="short"
        isOptional
        lengthMax={10}
      />
      <CheckboxesField
        name="over"
        label={t('entry.state')}
        values={entry.isOver ? ['over'] : []}
        onChange={(chosen) => set({ isOver: chosen.length > 0 })}
        choices={[{ value: 'over', label: t(`entry.${kind}.over`) }]}
      />
      <TextArea {...bind('note')} label={t('entry.note')} rows={3} isOptional lengthMax={1000} />
    </>
  );
}
