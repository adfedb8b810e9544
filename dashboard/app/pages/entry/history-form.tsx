/** The form for implants, operations, family history, smoking, next of kin and a patient's wishes. */
import type { HistoryEntry } from '#client/clinical';
import {
  CheckboxesField,
  fieldErrorIf,
  RadiosField,
  TextArea,
  TextField,
  type FieldError,
} from '../../design/index.ts';
import type { TranslationKey } from '../../i18n/catalogue-en.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import { useDraft } from '../../state/use-draft.ts';
import { CallResult } from '../common/call-result.tsx';
import { DraftForm } from '../common/draft-form.tsx';
import { parsePastDate } from '../common/typed-date.ts';
import { parseTypedPhone } from '../common/typed-phone.ts';
import { parseErrors, type Parsed } from '../common/typed-text.ts';
import type { ChartFormProps } from './chart-forms.ts';
import { CorrectionLead } from './key-information-forms.tsx';
import { SavedNotice } from './saved-notice.tsx';

type Kind = HistoryEntry['kind'];

const EMPTY = {
  name: '',
  relationship: '',
  phone: '',
  date: '',
  status: '',
  note: '',
  will: '',
  donation: '',
  isAlsoCondition: false,
};

interface Field {
  name: Exclude<keyof typeof EMPTY, 'isAlsoCondition'>;
  label: TranslationKey;
  hint?: TranslationKey;
  /** The error for a blank. Without it, the field is optional. */
  missing?: TranslationKey;
  parse?: (typed: string) => Parsed<string>;
  choices?: Readonly<Record<string, TranslationKey>>;
  isLong?: true;
}

const NAME = { name: 'name', missing: 'entry.name.missing' } as const;
const RELATIONSHIP = {
  name: 'relationship',
  label: 'entry.contact.relationship',
  missing: 'entry.contact.relationship.missing',
} as const;

const FIELDS: Readonly<Record<Kind, readonly Field[]>> = {
  implant: [
    { ...NAME, label: 'entry.menu.implant', hint: 'entry.implant.hint' },
    { name: 'note', label: 'entry.note', hint: 'entry.implant.note.hint' },
  ],
  operation: [
    { ...NAME, label: 'entry.menu.operation', hint: 'entry.operation.hint' },
    { name: 'date', label: 'entry.change.date', hint: 'entry.since.hint', parse: parsePastDate },
  ],
  family: [
    { ...RELATIONSHIP, hint: 'entry.family.hint' },
    {
      ...NAME,
      label: 'entry.condition.name',
      hint: 'entry.condition.name.hint',
      missing: 'entry.family.missing',
    },
  ],
  smoking: [
    {
      name: 'status',
      label: 'entry.menu.smoking',
      missing: 'entry.smoking.missing',
      choices: {
        never: 'entry.smoking.never',
        former: 'entry.smoking.former',
        occasional: 'entry.smoking.occasional',
        daily: 'entry.smoking.daily',
      },
    },
    { name: 'note', label: 'entry.note', hint: 'entry.smoking.note.hint' },
  ],
  wishes: [
    { name: 'will', label: 'entry.wishes.will', hint: 'entry.wishes.will.hint', isLong: true },
    {
      name: 'donation',
      label: 'entry.wishes.donation',
      choices: {
        yes: 'entry.wishes.donation.yes',
        no: 'entry.wishes.donation.no',
        '': 'entry.wishes.donation.none',
      },
    },
  ],
  contact: [
    { ...NAME, label: 'entry.contact.name' },
    { ...RELATIONSHIP, hint: 'entry.contact.relationship.hint' },
    {
      name: 'phone',
      label: 'entry.contact.phone',
      missing: 'entry.contact.phone.missing',
      parse: parseTypedPhone,
    },
  ],
};

const formOf = (kind: Kind) => (props: ChartFormProps) =>
  props.record === '' ? <HistoryForm {...props} kind={kind} /> : <Correction {...props} />;

export const HISTORY_FORMS = {
  implant: formOf('implant'),
  operation: formOf('operation'),
  family: formOf('family'),
  smoking: formOf('smoking'),
  contact: formOf('contact'),
  wishes: formOf('wishes'),
};

function Correction(props: ChartFormProps) {
  const state = useCall('entry.readHistoryEntry', { ...props.chart.chartRef, record: props.record });
  return (
    <CallResult state={state}>
      {({ kind, ...stored }) => <HistoryForm {...props} {...{ kind, stored }} />}
    </CallResult>
  );
}

function HistoryForm({
  kind,
  stored,
  ...props
}: ChartFormProps & { kind: Kind; stored?: Partial<typeof EMPTY> }) {
  const { chart, record, onSaved } = props;
  const { chartRef } = chart;
  const form = useDraft(`entry:${chartRef.patient}:${kind}${record}`, { ...EMPTY, ...stored });
  const { values, set, bind } = form;
  const fields = FIELDS[kind];
  const parsed = ({ name, parse }: Field): Parsed<string> =>
    parse?.(values[name]) ?? { value: values[name].trim() };
  const isEmpty = fields.every((field) => parsed(field).value === '');
  const check = (): FieldError[] => [
    ...fieldErrorIf(kind === 'wishes' && isEmpty, 'will', t('entry.wishes.missing')),
    ...fields.flatMap((field) => [
      ...parseErrors(field.name, parsed(field)),
      ...(field.missing ? fieldErrorIf(parsed(field).value === '', field.name, t(field.missing)) : []),
    ]),
  ];
  const entry = {
    kind,
    ...Object.fromEntries(fields.map((one) => [one.name, parsed(one).value])),
  } as HistoryEntry;
  const writesConditions =
    chart.reader !== 'colleague' || chart.treatment?.categories.includes('condition') === true;
  const mayBeCondition = kind === 'operation' && record === '' && writesConditions;
  const isAlsoCondition = mayBeCondition && values.isAlsoCondition;
  return (
    <DraftForm
      {...{ form, check }}
      call={record === '' ? 'entry.addChartEntry' : 'entry.saveHistoryEntry'}
      input={(submission) => ({
        ...chartRef,
        entry,
        submission,
        ...(record && { record }),
        ...(isAlsoCondition && { isAlsoCondition }),
      })}
      onSent={(written) =>
        onSaved(<SavedNotice written={written} {...(kind !== 'smoking' && { summaryOf: chartRef })} />)
      }
      action={t('entry.save')}
      working={t('design.commit.waiting')}
    >
      {record === '' || kind === 'contact' ? null : <CorrectionLead {...props} />}
      {fields.map(({ name, label, hint, missing, choices, isLong }) =>
        choices ? (
          <RadiosField
            key={name}
            name={name}
            label={t(label)}
            value={values[name]}
            onChange={(value) => set({ [name]: value })}
            choices={Object.entries(choices).map(([value, text]) => ({ value, label: t(text) }))}
          />
        ) : isLong ? (
          <TextArea
            key={name}
            {...bind(name)}
            label={t(label)}
            {...(hint && { hint: t(hint) })}
            rows={5}
            isOptional
            lengthMax={400}
          />
        ) : (
          <TextField
            key={name}
            {...bind(name)}
            label={t(label)}
            {...(hint && { hint: t(hint) })}
            type={name === 'phone' ? 'tel' : 'text'}
            isOptional={!missing}
            lengthMax={200}
          />
        ),
      )}
      <p class="hint">{t(`entry.${kind}.readers`)}</p>
      {mayBeCondition ? (
        <CheckboxesField
          name="condition"
          label={t('entry.operation.lasting')}
          values={isAlsoCondition ? ['yes'] : []}
          onChange={({ length }) => set({ isAlsoCondition: length > 0 })}
          choices={[{ value: 'yes', label: t('entry.operation.condition') }]}
        />
      ) : null}
    </DraftForm>
  );
}
