import { calendarDay } from '#base';
import './share-form.css';
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import {
  Button,
  DateField,
  DraftNotice,
  fieldErrorIf,
  Form,
  Link,
  Literal,
  Panel,
  RadiosField,
  SelectField,
  SubmitRow,
  TextArea,
  type FieldError,
} from '../../design/index.ts';
import { currentQuery, navigate } from '../../router/location.ts';
import { useDraft } from '../../state/use-draft.ts';
import type { ShareInput } from '../../worker/sharing/share-calls.ts';
import { sharedCategoryName } from '../../i18n/clinical-names.ts';
import { currentLocale, listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { personNameText, personOptions } from '../common/name-text.ts';
import { RequestMessage } from './request-details.tsx';
import { ShareScopeFields, ShareSummary } from './share-scope.tsx';
import {
  COMPARTMENTS_MAX,
  countShareCompartments,
  DAYS_MAX,
  defaultShare,
  matchingPreset,
  PRESET_NAMES,
  presetScope,
  toShareInput,
  withoutTreatment,
  withRecipient,
  withTreatment,
  type ShareValues,
} from './share-values.ts';
import { LeftOutKeyInformation } from './left-out.tsx';
import { previewPlannedShare } from './preview-button.tsx';
import { ShareLimits } from './share-limits.tsx';
import { useOfferedPeople, type OfferedPeople } from '../common/person-finder.tsx';
import type { PeopleChoices, PersonChoice } from '../../worker/people/choices.ts';

/** Must match `LETTER_MESSAGE_LENGTH_MAX`. */
const MESSAGE_LENGTH_MAX = 700;

interface FormValues extends ShareValues {
  /** The end date that the user last entered. */
  chosenUntil: string;
  /** The arguments of `withoutTreatment`. They are in the draft, because a preview closes the form. */
  widening: { before: ShareValues; proposed: string[] } | null;
}

interface ShareFormProps {
  sharer: 'patient' | 'doctor';
  /** The patient's hex id. Empty for a patient's own record, and while a doctor has not chosen one. */
  patient: string;
  recipients: PeopleChoices;
  /** Resolves to whether the share was made. */
  onShare: (input: ShareInput, recipientName: string) => Promise<boolean>;
  isBusy: boolean;
  /** Progress or failure of the call. */
  status: ComponentChildren;
  cancelTo: string;
}

/**
 * The single-page form for creating a share. The query may give the recipient (`to`) and the request being
 * answered (`request`).
 */
export function ShareForm(props: ShareFormProps) {
  const { sharer } = props;
  const listed = props.recipients.people;
  const query = new URLSearchParams(currentQuery.value);
  const request = query.get('request') ?? undefined;
  const named = listed.find(({ id }) => id === query.get('to'));
  const [nowMs] = useState(Date.now);
  const first = withRecipient(defaultShare(nowMs), listed, named?.id ?? '', nowMs);
  const form = useShareDraft(props.patient, request ?? named?.id ?? '', first);
  const [errors, setErrors] = useState<readonly FieldError[]>([]);
  const { values, set, bind } = form;
  const { people: recipients, finder } = useOfferedPeople(props.recipients, [values.delegate]);
  const recipient = recipients.find(({ id }) => id === values.delegate);
  const isStudy = recipient?.role === 'researcher';
  const isForResearch = isStudy || values.purpose === 'HRESCH';
  const canPreview =
    (sharer === 'patient' || props.patient !== '') &&
    values.categories.length > 0 &&
    values.from <= values.to;
  const input = toShareInput(values, request, nowMs);
  const check = (): boolean => {
    const found = [...validate({ ...values, delegate: recipient?.id ?? '' }, nowMs)];
    setErrors(found);
    return found.length === 0 && !props.isBusy;
  };
  const submit = async (): Promise<void> => {
    if (!check()) return;
    await form.send(
      async ({ id }) =>
        (await props.onShare({ ...input, submission: id }, recipient?.name ?? '')) || undefined,
    );
  };
  const cancel = (): void => {
    form.clear();
    navigate(props.cancelTo);
  };
  return (
    <Form onSubmit={submit} problems={errors}>
      <DraftNotice of={form} onDiscard={form.clear} />
      {request === undefined ? null : <RequestMessage id={request} />}
      <div class="share-form">
        <div class="stack">
          {request !== undefined && named !== undefined ? null : (
            <Recipient people={recipients} finder={finder} values={values} set={set} nowMs={nowMs} />
          )}
          {isStudy ? null : <Presets sharer={sharer} values={values} set={set} nowMs={nowMs} />}
          {isStudy ? null : <Access values={values} set={set} nowMs={nowMs} />}
          {sharer !== 'patient' && values.mayTreat ? <CoverHint /> : null}
          <ShareScopeFields values={values} set={set} nowMs={nowMs} errors={errors} isOpen={isStudy} />
          <DateField
            {...bind('until')}
            name="share-until"
            onInput={(until) => set({ until, chosenUntil: until })}
            label={t('sharing.new.until')}
            min={calendarDay(nowMs, 1)}
            max={calendarDay(nowMs, DAYS_MAX)}
          />
          <TextArea
            {...bind('message')}
            label={t('sharing.new.message')}
            hint={t('sharing.new.message.hint')}
            rows={2}
            lengthMax={MESSAGE_LENGTH_MAX}
          />
        </div>
        <Panel title={t('sharing.new.summary')} icon="share">
          {recipient === undefined ? null : (
            <p>
              <strong>
                <Literal>{recipientText(recipient)}</Literal>
              </strong>
            </p>
          )}
          <ShareSummary values={values} nowMs={nowMs} isNamed={!isForResearch} />
          {canPreview && !isForResearch ? (
            <div role="status" class="share-left-out">
              <LeftOutKeyInformation patient={props.patient} values={values} set={set} nowMs={nowMs} />
            </div>
          ) : null}
          {canPreview ? <ShareLimits patient={props.patient} input={input} isStudy={isForResearch} /> : null}
          <p class="soft small">{t(`sharing.new.note.${sharer}`)}</p>
          {props.status}
          <SubmitRow label={t('sharing.new.submit')} isBusy={props.isBusy}>
            <Button kind="secondary" onClick={() => check() && previewPlannedShare(props.patient, input)}>
              {t('sharing.preview')}
            </Button>
            <Button kind="quiet" onClick={cancel}>
              {t('design.cancel')}
            </Button>
          </SubmitRow>
        </Panel>
      </div>
    </Form>
  );
}

interface ChoiceProps {
  values: FormValues;
  set: (part: Partial<FormValues>) => void;
  nowMs: number;
}

function Recipient({ people, finder, values, set, nowMs }: ChoiceProps & Omit<OfferedPeople, 'isEmpty'>) {
  return (
    <>
      <SelectField
        name="delegate"
        label={t('sharing.new.who.label')}
        value={values.delegate}
        onChange={(delegate) => set(withRecipient(values, people, delegate, nowMs))}
        options={[{ value: '', label: t('sharing.new.who.choose') }, ...personOptions(people, recipientText)]}
      />
      {finder('delegate', (found) => set(withRecipient(values, [...people, found], found.id, nowMs)))}
    </>
  );
}

function Access({ values, set, nowMs }: ChoiceProps) {
  const { widening, ...current } = values;
  const proposed = values.mayTreat ? (widening?.proposed ?? []) : [];
  const choose = (access: string): void => {
    if (access !== 'treat') return set(withoutTreatment(values, widening?.before ?? values, proposed));
    const next = withTreatment(values, nowMs);
    const added = next.categories.filter((name) => !values.categories.includes(name));
    set({ ...next, widening: { before: current, proposed: added } });
  };
  // The boxes may be folded away, so the ones that this choice has ticked are named here.
  const names = values.categories.filter((name) => proposed.includes(name)).map(sharedCategoryName);
  return (
    <div>
      <RadiosField
        name="access"
        label={t('sharing.access')}
        value={values.mayTreat ? 'treat' : 'read'}
        onChange={choose}
        choices={(['read', 'treat'] as const).map((value) => ({
          value,
          label: t(`sharing.access.${value}`),
          ...(value === 'treat' && { hint: t('sharing.access.treat.hint') }),
        }))}
      />
      <div role="status">
        {names.length === 0 ? null : (
          <p class="small">{t('sharing.access.added', { names: listText(names) })}</p>
        )}
      </div>
    </div>
  );
}

/** A share gets no messages, so a doctor who is going away needs cover. */
function CoverHint() {
  return (
    <p class="small">
      {t('sharing.access.cover')} <Link to="/doctor/cover">{t('sharing.access.cover.link')}</Link>
    </p>
  );
}

function Presets(props: ChoiceProps & Pick<ShareFormProps, 'sharer'>) {
  const { sharer, values, set, nowMs } = props;
  // Cover is not offered here: doctors arrange it for all patients at once on the Cover page.
  const offered = PRESET_NAMES.filter((name) => name !== 'cover' || sharer === 'patient');
  return (
    <div class="share-presets">
      <RadiosField
        name="preset"
        label={t('sharing.new.what')}
        value={matchingPreset(values, nowMs)}
        onChange={(name) => {
          const scope = { ...presetScope(name, nowMs), widening: null };
          // An end date that the user chose survives a change of preset.
          const isDefault =
            values.until !== values.chosenUntil &&
            PRESET_NAMES.some((each) => presetScope(each, nowMs).until === values.until);
          set(isDefault ? scope : { ...scope, until: values.until });
        }}
        choices={offered.map((value) => ({
          value,
          label: t(value === 'cover' ? 'sharing.preset.cover.patient' : `sharing.preset.${value}`),
          hint: t(`sharing.preset.${value}.hint`),
        }))}
      />
    </div>
  );
}

function validate(values: ShareValues, nowMs: number): FieldError[] {
  const { delegate, categories, from, to, until } = values;
  const isUntilValid = until >= calendarDay(nowMs, 1) && until <= calendarDay(nowMs, DAYS_MAX);
  return [
    ...fieldErrorIf(delegate === '', 'delegate', t('sharing.new.who.wrong')),
    ...fieldErrorIf(categories.length === 0, 'categories', t('sharing.new.what.wrong')),
    ...fieldErrorIf(from > to, 'from', t('sharing.new.months.wrong')),
    ...fieldErrorIf(countShareCompartments(values) > COMPARTMENTS_MAX, 'from', t('sharing.new.what.many')),
    ...fieldErrorIf(!isUntilValid, 'share-until', t('sharing.new.until.wrong')),
  ];
}

function recipientText({ name, id, speciality, home, role }: PersonChoice): string {
  // Label researchers by role, because their speciality may look like a doctor's.
  const what =
    role === 'researcher'
      ? t('shell.role.researcher')
      : currentLocale().speciality(speciality) || t('shell.role.doctor');
  return listText([personNameText(name, id), `(${listText([what, home])})`], ' ');
}

/** Only a share with a message counts as unsaved clinical work. */
function useShareDraft(patient: string, about: string, first: Omit<FormValues, 'chosenUntil' | 'widening'>) {
  return useDraft<FormValues>(
    `share:${patient}:${about}`,
    { ...first, chosenUntil: '', widening: null },
    {
      label: { title: t('drafts.share'), patient },
      isClinical: ({ message }) => message.trim() !== '',
    },
  );
}
