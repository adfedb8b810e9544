/** The forms for allergies, conditions and medicines. */
import { useEffect } from 'preact/hooks';
import {
  CheckboxesField,
  DateField,
  fieldErrorIf,
  Notice,
  RadiosField,
  TextArea,
  TextField,
  type FieldError,
} from '../../design/index.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { JSON_SUFFIX } from '../../state/draft-encoding.ts';
import { useCall } from '../../state/use-call.ts';
import { useDraft, type FormState } from '../../state/use-draft.ts';
import type { DraftValues } from '../../worker/browser-store/drafts.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { CallResult } from '../common/call-result.tsx';
import { DraftForm } from '../common/draft-form.tsx';
import { localNow } from '../common/parse-input.ts';
import { parseTypedDate } from '../common/typed-date.ts';
import { parseErrors } from '../common/typed-text.ts';
import { useAllergyCheck, type AllergyCheck } from './allergy-check.tsx';
import { standsBeside } from './change-forms.tsx';
import type { ChartFormProps } from './chart-forms.ts';
import { FromLetter } from './from-letter.tsx';
import { MatchingMedicines } from './matching-medicines.tsx';
import { SavedNotice } from './saved-notice.tsx';

type Entry = OutputOf<'entry.readEntry'>;
/** `confirmedWarning`: the allergy warning that the writer has read. */
type EntryState = FormState<Entry & { until: string; confirmedWarning: string }>;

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

const formOf = (kind: Entry['kind']) => (props: ChartFormProps) =>
  props.row ? (
    <FromLetter {...props} kind={kind}>
      {(entry) => <EntryForm {...props} record="" initial={entry} />}
    </FromLetter>
  ) : props.record === '' ? (
    <EntryForm {...props} initial={{ ...EMPTY, kind }} />
  ) : (
    <Correction {...props} />
  );

export const AllergyForm = formOf('allergy');
export const ConditionForm = formOf('condition');
export const MedicineForm = formOf('drug');

/** Records "no known allergies". This is blocked while an allergy is, or may be, on record. */
export function NoAllergiesForm(props: ChartFormProps) {
  const has = useCall('entry.hasEntries', { patient: props.chart.chartRef.patient, kind: 'allergy' });
  return (
    <CallResult state={has}>
      {(hasAllergies) =>
        hasAllergies ? (
          <Notice tone="halt" {...titleAndText('entry.no-allergies.refused')} />
        ) : (
          <EntryForm {...props} record="" initial={{ ...EMPTY, kind: 'allergy', isNone: true }} />
        )
      }
    </CallResult>
  );
}

function Correction(props: ChartFormProps) {
  const state = useCall('entry.readEntry', { ...props.chart.chartRef, record: props.record });
  return (
    <CallResult state={state}>
      {(entry) =>
        entry.isNone ? <Notice text={t('entry.none.fixed')} /> : <EntryForm {...props} initial={entry} />
      }
    </CallResult>
  );
}

function problemsOf({ kind, name, since, until = '', isOver, isNone }: Entry): FieldError[] {
  if (isNone) return [];
  const start = parseTypedDate(since);
  const date = start.value ?? '';
  const mayBeAhead = kind === 'drug' && !isOver;
  const isAllowed = (day: string): boolean => mayBeAhead || day <= localNow(Date.now()).slice(0, day.length);
  return [
    ...fieldErrorIf(name.trim() === '', 'name', t('entry.name.missing')),
    ...parseErrors('since', start),
    ...fieldErrorIf(!isAllowed(date), 'since', t('entry.date.wrong')),
    ...(until < date.slice(0, until.length)
      ? [{ field: 'until', text: t('entry.until.wrong') }]
      : fieldErrorIf(!isAllowed(until), 'until', t('entry.date.wrong'))),
  ];
}

/** Releases up to 0.10.0 had one field for all parts. A draft that has changed it must go on showing it. */
const upgrade = (stored: DraftValues): DraftValues =>
  'detail' in stored || 'severity' in stored ? { [`parts${JSON_SUFFIX}`]: '[]', ...stored } : stored;

function EntryForm({ initial, ...props }: ChartFormProps & { initial: Entry }) {
  const name = `entry:${props.chart.chartRef.patient}:${props.row || props.record}:${initial.isNone ? 'none' : initial.kind}`;
  const form = useDraft(name, { until: '', ...initial, confirmedWarning: '' }, { upgrade });
  const Body = initial.kind === 'drug' ? CheckedFormBody : FormBody;
  return <Body {...props} form={form} />;
}

/** Compares a medicine with the recorded allergies and medicines. */
function CheckedFormBody(props: ChartFormProps & { form: EntryState }) {
  const { name, isOver, isNone, confirmedWarning } = props.form.values;
  const allergyCheck = useAllergyCheck(props, isOver || isNone ? '' : name, {
    value: confirmedWarning,
    onChange: (next) => props.form.set({ confirmedWarning: next }),
  });
  return <FormBody {...props} allergyCheck={allergyCheck} />;
}

const allergenOf = ({ kind, name, isOver }: Pick<Entry, 'kind' | 'name' | 'isOver'>): string =>
  kind === 'allergy' && !isOver ? name : '';

function FormBody(props: ChartFormProps & { form: EntryState; allergyCheck?: AllergyCheck }) {
  const { form, record, allergyCheck } = props;
  const { chartRef } = props.chart;
  const { confirmedWarning: _, ...values } = form.values;
  const { kind, name, detail, since, note, isNone } = values;
  const entry = isNone ? { ...EMPTY, kind, isNone } : { ...values, since: parseTypedDate(since).value ?? '' };
  return (
    <DraftForm
      form={form}
      call="entry.saveEntry"
      check={() => [...problemsOf(values), ...(allergyCheck?.problems ?? [])]}
      recheck={allergyCheck?.recheck}
      input={(submission) => ({ ...chartRef, record, entry, submission })}
      onSent={(written, sent) =>
        props.onSaved(
          <>
            <SavedNotice written={written} summaryOf={chartRef} />
            <MatchingMedicines chart={props.chart} allergen={allergenOf(sent.entry)} />
          </>,
        )
      }
      action={t('entry.save')}
      working={t('design.commit.waiting')}
    >
      {record === '' ? <p class="hint">{t('entry.lead')}</p> : <CorrectionLead {...props} />}
      {isNone ? null : <Fields {...props} />}
      {record === '' && name + detail + note === '' && !chartRef.grant ? (
        <NoneKnown patient={chartRef.patient} form={form} />
      ) : null}
    </DraftForm>
  );
}

/** Says whether the new version will replace the entry or stand beside it. */
export function CorrectionLead({ chart, record }: ChartFormProps) {
  const state = useCall('record.recordView', { ...chart.chartRef, record });
  if (state.kind !== 'ready') return null;
  return standsBeside(chart, state.value) ? (
    <Notice tone="wait" text={t('entry.change.beside')} />
  ) : (
    <p class="hint">{t('entry.correct.lead')}</p>
  );
}

/** Offers "none known" while the record has no entry of this kind. */
function NoneKnown({ patient, form: { values, set } }: { patient: string; form: EntryState }) {
  const { kind, isNone } = values;
  const has = useCall('entry.hasEntries', { patient, kind });
  const hasEntries = has.kind === 'ready' && has.value;
  useEffect(() => {
    // An entry may have been added since "none known" was ticked in this draft.
    if (hasEntries && isNone) set({ isNone: false });
  }, [hasEntries, isNone]);
  if (!isNone && (has.kind !== 'ready' || hasEntries)) return null;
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

function Fields({ chart, form, record, allergyCheck }: Parameters<typeof FormBody>[0]) {
  const { values: entry, set, bind } = form;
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
      {kind === 'allergy' && (
        <div aria-live="assertive">
          <MatchingMedicines chart={chart} allergen={allergenOf(entry)} />
        </div>
      )}
      {kind === 'condition' ? null : <Details form={form} isCorrection={record !== ''} />}
      <TextField
        {...bind('since')}
        label={t('entry.since')}
        hint={t('entry.since.hint')}
        width="medium"
        isOptional
        lengthMax={40}
      />
      {kind === 'drug' ? <DateField {...bind('until')} label={t('entry.until')} isOptional /> : null}
      <CheckboxesField
        name="over"
        label={t('entry.state')}
        values={entry.isOver ? ['over'] : []}
        onChange={(chosen) => set(chosen.length > 0 ? { isOver: true } : { isOver: false, until: '' })}
        choices={[{ value: 'over', label: t(`entry.${kind}.over`) }]}
      />
      <TextArea {...bind('note')} label={t('entry.note')} rows={3} isOptional lengthMax={1000} />
    </>
  );
}

/** The reaction or the instructions, or the same fields for each of several reactions or dated steps. */
function Details({ form: { values, set }, isCorrection }: { form: EntryState; isCorrection: boolean }) {
  const { kind, parts = [] } = values;
  if (parts.length === 0) {
    const label = t(kind === 'drug' ? 'entry.drug.detail' : 'entry.allergy.detail');
    const hint = t(kind === 'drug' ? 'entry.drug.detail.hint' : 'entry.allergy.detail.hint');
    return <PartFields {...{ kind, label, hint, isCorrection }} suffix="" part={values} set={set} />;
  }
  return parts.map((part, i) => (
    <PartFields
      key={i}
      {...{ kind, part, isCorrection }}
      suffix={`-${i + 1}`}
      label={t(kind === 'drug' ? 'entry.drug.part' : 'entry.allergy.part', { position: i + 1 })}
      hint={formatPhrase(part.about)}
      set={(change) => set({ parts: parts.with(i, { ...part, ...change }) })}
    />
  ));
}

type Part = Pick<Entry, 'detail' | 'severity'>;

function PartFields(props: {
  kind: Entry['kind'];
  /** Ends the names of the fields. */
  suffix: string;
  label: string;
  hint: string;
  isCorrection: boolean;
  part: Part;
  set: (change: Partial<Part>) => void;
}) {
  const { kind, suffix, hint, part, set } = props;
  // A correction replaces all of a medicine's instructions, and one line would hide the later ones.
  const isLong = kind === 'drug' && props.isCorrection;
  const DetailField = isLong ? TextArea : TextField;
  return (
    <>
      <DetailField
        name={`detail${suffix}`}
        value={part.detail}
        onInput={(detail) => set({ detail })}
        label={props.label}
        {...(hint !== '' && { hint })}
        isOptional
        lengthMax={isLong ? 1000 : 400}
      />
      {kind === 'allergy' ? (
        <RadiosField
          name={`severity${suffix}`}
          label={suffix === '' ? t('entry.severity') : `${props.label}: ${t('entry.severity')}`}
          value={part.severity}
          onChange={(severity) => set({ severity })}
          choices={SEVERITIES.map((value) => ({
            value,
            label: t(value === '' ? 'entry.severity.unknown' : `entry.severity.${value}`),
          }))}
        />
      ) : null}
    </>
  );
}
