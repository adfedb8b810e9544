import { useState } from 'preact/hooks';
import {
  bindFields,
  CheckboxesField,
  CommitStatus,
  Link,
  Notice,
  PageLayout,
  RadiosField,
  TextArea,
  TextField,
  type FieldError,
} from '../../design/index.ts';
import { currentPath, currentQuery } from '../../router/location.ts';
import type { PageProps } from '../../router/route.ts';
import { useCall } from '../../state/use-call.ts';
import type { InputOf, OutputOf } from '../../worker/calls.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { CallResult } from '../common/call-result.tsx';
import { AppointmentForm } from './appointment-form.tsx';
import { DraftForm } from '../common/draft-form.tsx';
import { RecordBanner } from '../record/record-banner.tsx';

type Entry = OutputOf<'entry.read'>;
type Kind = Entry['kind'];
type EntryLocator = InputOf<'entry.read'>;
type SaveResult = OutputOf<'entry.save'>;

const KINDS: readonly Kind[] = ['allergy', 'condition', 'drug'];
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

/** A new entry of the key information or a new appointment, or one that is corrected: `?record=`. */
export function Page({ parameters }: PageProps) {
  const isAppointment = parameters['kind'] === 'appointment';
  const kind = KINDS.find((one) => one === parameters['kind']) ?? 'condition';
  const record = new URLSearchParams(currentQuery.value).get('record') ?? '';
  const locator = { patient: parameters['patient'] ?? '', record };
  const base = currentPath.value.split('/entries/')[0] ?? '';
  const [written, setWritten] = useState<SaveResult>();
  const isNew = record === '';
  return (
    <PageLayout
      title={t(isNew ? `entry.${isAppointment ? 'appointment' : kind}.title` : 'entry.correct.title')}
      lead={t(isNew ? 'entry.lead' : 'entry.correct.lead')}
    >
      {currentPath.value.startsWith('/doctor/') ? <RecordBanner patient={locator.patient} /> : null}
      {written === undefined ? (
        isAppointment ? (
          <AppointmentForm locator={locator} onWritten={setWritten} />
        ) : isNew ? (
          <Form locator={locator} initial={{ ...EMPTY, kind }} onWritten={setWritten} />
        ) : (
          <Correction locator={locator} onWritten={setWritten} />
        )
      ) : (
        <div role="status">
          <Notice tone="good" title={t('entry.done')}>
            <CommitStatus height={written.height} stored={written.holders} total={written.institutions} />
          </Notice>
          {isAppointment ? null : <MissedSummary patient={locator.patient} />}
        </div>
      )}
      <p>
        <Link to={base}>{t('entry.back')}</Link>
      </p>
    </PageLayout>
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

function Form(props: { locator: EntryLocator; initial: Entry; onWritten: (written: SaveResult) => void }) {
  const { locator, initial } = props;
  const [entry, setEntry] = useState(initial);
  const set = (part: Partial<Entry>): void => setEntry((before) => ({ ...before, ...part }));
  const { name, detail, since, note } = entry;
  const isTyped = name !== initial.name || detail !== initial.detail || note !== initial.note;
  const summary = entry.isNone
    ? { ...EMPTY, kind: entry.kind, isNone: true }
    : { ...entry, since: plainDate(since) };
  return (
    <DraftForm
      call="entry.save"
      draft={`entry:${locator.patient}:${locator.record}:${initial.kind}`}
      typed={isTyped ? { name, detail, since, note } : { name: '', detail: '', since: '', note: '' }}
      restore={(typed) => setEntry({ ...initial, ...typed })}
      check={() => problemsOf(entry)}
      input={() => ({ ...locator, entry: summary })}
      onSent={props.onWritten}
      action={t('entry.save')}
      working={t('design.commit.waiting')}
    >
      {entry.isNone ? null : <Fields entry={entry} set={set} />}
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

function Fields(props: { entry: Entry; set: (part: Partial<Entry>) => void }) {
  const { entry, set } = props;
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
      {kind === 'condition' ? null : (
        <TextField
          {...bind('detail')}
          label={t(`entry.${kind}.detail`)}
          hint={t(`entry.${kind}.detail.hint`)}
          isOptional
          lengthMax={400}
        />
      )}
      {kind === 'allergy' && entry.detail.trim() !== '' ? (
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
