/** The forms that stop a medicine, change its dose, and resolve or rule out a condition or an allergy. */
import { isClinicianKind, isSaidIn, type ChangeAction, type Phrase } from '#client/clinical';
import {
  CheckboxesField,
  fieldErrorIf,
  Link,
  Notice,
  TextField,
  WithheldWarning,
  type FieldError,
} from '../../design/index.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { t } from '../../i18n/translate.ts';
import { useCall, useInitialCall } from '../../state/use-call.ts';
import { useDraft, type FormState } from '../../state/use-draft.ts';
import type { RecordView } from '../../worker/record/record-view.ts';
import { CallResult } from '../common/call-result.tsx';
import { DraftForm } from '../common/draft-form.tsx';
import { dateOrToday, NowField, nowFieldErrors, timeOrNow } from '../common/now-field.tsx';
import { resourceTitleText, resourceValueText } from '../record/resource-text.ts';
import type { ChartFormProps } from './chart-forms.ts';
import { FromLetter } from './from-letter.tsx';
import { writesAsClinician } from './writer.ts';
import { SavedNotice } from './saved-notice.tsx';
import { useAllergyCheck } from './allergy-check.tsx';

type Props = ChartFormProps & { action: ChangeAction };

const formOf = (action: ChangeAction) => (props: ChartFormProps) =>
  props.row ? (
    <FromLetter {...props} kind="drug" isCopied={false}>
      {({ name }, row) => (
        <ChangeForm
          {...props}
          action={action}
          quoted={{ name, isKnown: row.name !== '', texts: row.cells }}
        />
      )}
    </FromLetter>
  ) : props.record === '' ? (
    <NamedChange {...props} action={action} />
  ) : (
    <EntryChange {...props} action={action} />
  );

export const StopForm = formOf('stop');
export const DoseForm = formOf('dose');
export const ResolveForm = formOf('resolve');
export const RefuteForm = formOf('refute');

/** Whether this reader's change is a correction beside a clinician's entry, and not a replacement. */
export const standsBeside = (chart: ChartFormProps['chart'], entry: RecordView | undefined): boolean =>
  !writesAsClinician(chart) && isClinicianKind(entry?.writerRole);

function EntryChange(props: Props) {
  const state = useInitialCall('record.recordView', { ...props.chart.chartRef, record: props.record });
  return (
    <CallResult state={state}>
      {(entry) => <ChangeForm {...props} entry={entry} quoted={NOT_QUOTED} />}
    </CallResult>
  );
}

/** A medicine that appears only in a document. */
interface Quoted {
  name: string;
  /** False if the writer must type the name, or cut it out of a row's prose. */
  isKnown: boolean;
  /** One of these must contain a typed name, or the change would apply to nothing. */
  texts: readonly Phrase[];
  /** Set if `texts` may lack some names: `loading` for now, and `unread` for good. */
  gap?: 'loading' | 'unread' | undefined;
}

const NOT_QUOTED: Quoted = { name: '', isKnown: true, texts: [] };

/** The form does not wait for the lists, so that its draft also opens when they cannot be read. */
function NamedChange(props: Props) {
  const state = useCall('record.getKeyInformation', props.chart.chartRef);
  const view = state.kind === 'ready' ? state.value : undefined;
  const isLoading = state.kind === 'loading' || view?.banner.gap === 'coming';
  const gap = isLoading ? 'loading' : view?.banner.gap === null ? undefined : 'unread';
  const texts = (view?.sections ?? [])
    .flatMap(({ section, lines }) => (section.startsWith('drugs') ? lines : []))
    .flatMap(
      ({ isItem, text, table }) => table?.rows.flatMap(({ cells }) => cells) ?? (isItem ? [text] : []),
    );
  return <ChangeForm {...props} quoted={{ name: '', isKnown: false, texts, gap }} />;
}

function nameErrors(name: string, quoted: Quoted): FieldError[] {
  if (quoted.isKnown) return [];
  if (name.trim() === '') return [{ field: 'name', text: t('entry.name.missing') }];
  // Each part of "Aspirin/dipyridamole" is a name too.
  const isNamed = quoted.texts.some(
    (text) => isSaidIn(text, name) || isSaidIn(formatPhrase(text).replaceAll('/', ' '), name),
  );
  const text = t(quoted.gap === 'loading' ? 'entry.change.name.loading' : 'entry.change.name.unknown');
  return fieldErrorIf(!isNamed && quoted.gap !== 'unread', 'name', text);
}

type FormProps = Props & { entry?: RecordView; quoted: Quoted };

function ChangeForm({ chart, record, row, action, entry, quoted, onSaved }: FormProps) {
  const { patient } = chart.chartRef;
  const form = useDraft(`change:${patient}:${row || record}:${action}`, {
    name: quoted.name,
    dose: action === 'dose' ? (entry?.dosage?.dose ?? '') : '',
    dropsInstructions: false,
    reason: '',
    confirmedWarning: '',
    when: null as string | null,
  });
  const height = useInitialCall('entry.getHeight', undefined);
  const { name, dose, dropsInstructions, reason, when } = form.values;
  const isSameDose = dose.trim() === '' || (dose.trim() === entry?.dosage?.dose && !dropsInstructions);
  const isMedicine = action === 'stop' || action === 'dose';
  const isBeside = standsBeside(chart, entry);
  const confirmed = {
    value: form.values.confirmedWarning,
    onChange: (confirmedWarning: string) => form.set({ confirmedWarning }),
  };
  const [isDose, subject] = [action === 'dose', entry?.read ? resourceTitleText(entry.read) : name];
  const check = { chart, isWanted: isDose, isTaken: entry?.read?.medicine?.isTaken === true };
  const allergyCheck = useAllergyCheck(check, isDose ? subject : '', confirmed);
  if (entry === undefined && !isMedicine) return <Notice tone="wait" title={t('entry.unavailable')} />;
  if (entry?.read?.struck) return <Notice tone="wait" title={t('entry.change.outdated')} />;
  if (entry === undefined && isDose && chart.treatment?.withheld.length)
    return (
      <Notice tone="halt" title={t('entry.change.by-name')}>
        <WithheldWarning patient={patient} />
      </Notice>
    );
  const correction = entry?.read?.correction;
  return (
    <DraftForm
      form={form}
      call="entry.changeEntry"
      title={`${t(`entry.change.${action}.action`)}: ${subject}`}
      check={() => [
        ...nameErrors(name, quoted),
        ...fieldErrorIf(action === 'dose' && isSameDose, 'dose', t('entry.change.dose.missing')),
        ...fieldErrorIf(isMedicine && reason.trim() === '', 'reason', t('entry.change.reason.missing')),
        ...nowFieldErrors(form, 'when', when, t('entry.change.date.wrong')),
        ...allergyCheck.problems,
      ]}
      recheck={allergyCheck.recheck}
      input={(submission, nowMs) => ({
        ...chart.chartRef,
        record,
        action,
        name,
        dose,
        dropsInstructions,
        reason,
        date: changeDate(when, nowMs),
        submission,
        wasUncorrected: correction === undefined,
        seenHeight: height.kind === 'ready' ? height.value : undefined,
      })}
      onSent={(written) => {
        const title = t(isBeside ? 'entry.change.beside.done' : `entry.change.${action}.done`);
        onSaved(<SavedNotice written={written} title={title} summaryOf={chart.chartRef} />);
      }}
      action={actionText(chart, action, isBeside)}
      working={t('design.commit.waiting')}
    >
      {entry?.read ? (
        <Subject read={entry.read} />
      ) : quoted.isKnown ? null : (
        <TextField
          {...form.bind('name')}
          label={t('entry.drug.name')}
          hint={t('entry.change.name.hint')}
          lengthMax={200}
        />
      )}
      {correction === undefined ? null : <Corrected to={`${chart.base}/records/${correction}`} />}
      <div aria-live="assertive">{allergyCheck.warning}</div>
      {isBeside ? <Notice tone="wait" text={t('entry.change.beside')} /> : null}
      {isDose ? <DoseFields form={form} instructions={entry?.dosage?.instructions ?? ''} /> : null}
      <TextField
        {...form.bind('reason')}
        label={t('entry.change.reason')}
        isOptional={!isMedicine}
        lengthMax={400}
      />
      <NowField
        form={form}
        name="when"
        label={t('entry.change.date')}
        value={when}
        onChange={(next) => form.set({ when: next })}
      />
      {isMedicine && !isBeside ? <p class="hint">{t('entry.change.all-sources')}</p> : null}
    </DraftForm>
  );
}

function actionText(chart: Props['chart'], action: ChangeAction, isBeside: boolean): string {
  const isPlain = isBeside || (action !== 'stop' && action !== 'dose' && !writesAsClinician(chart));
  return t(isPlain ? 'entry.save' : `entry.change.${action}.action`);
}

/** A change dated today includes the time, so that restarting the medicine later today does not conflict with it. */
const changeDate = (when: string | null, nowMs: number): string =>
  when === null || when === dateOrToday(null, nowMs) ? timeOrNow(null, nowMs) : when;

const Subject = ({ read }: { read: NonNullable<RecordView['read']> }) => (
  <p>
    <strong>{resourceTitleText(read)}</strong>
    <br />
    {resourceValueText(read)}
  </p>
);

interface DoseFieldsProps {
  form: Pick<FormState<{ dose: string; dropsInstructions: boolean }>, 'values' | 'set' | 'bind'>;
  /** The route and instructions that can stay beside the new dose. */
  instructions: Phrase;
}

function DoseFields({ form, instructions }: DoseFieldsProps) {
  const label = formatPhrase(instructions);
  return (
    <>
      <TextField
        {...form.bind('dose')}
        label={t('entry.change.dose.new')}
        hint={t('entry.drug.detail.hint')}
        lengthMax={400}
      />
      {label === '' ? null : (
        <CheckboxesField
          name="instructions"
          label={t('entry.change.dose.keep')}
          choices={[{ value: 'kept', label }]}
          values={form.values.dropsInstructions ? [] : ['kept']}
          onChange={(values) => form.set({ dropsInstructions: values.length === 0 })}
        />
      )}
    </>
  );
}

function Corrected({ to }: { to: string }) {
  return (
    <Notice tone="wait" title={t('record.corrected')}>
      <Link to={to}>{t('record.corrected.open')}</Link>
    </Notice>
  );
}
