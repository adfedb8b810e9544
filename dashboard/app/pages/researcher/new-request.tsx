import { useState } from 'preact/hooks';
import {
  DraftNotice,
  fieldErrorIf,
  FocusOnMount,
  FormWizard,
  Literal,
  PageLayout,
  RadiosField,
  TextArea,
  TextField,
  type WizardStep,
} from '../../design/index.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import { useDraft } from '../../state/use-draft.ts';
import { SCANNED_LENGTH_MAX } from '../common/account-number.ts';
import { PersonName, shortId } from '../common/person-name.tsx';
import { CallResult } from '../common/call-result.tsx';
import { currentQuery } from '../../router/location.ts';
import type { InputOf } from '../../worker/calls.ts';
import { CARDS_MAX, parseScannedCards } from './patient-cards.ts';
import { SendRequests } from './send-requests.tsx';
import {
  termsStep,
  termsValues,
  type Colleague,
  type KnownStudy as Study,
  type TermsValues,
} from './terms-step.tsx';
import { useOfferedPeople } from '../common/person-finder.tsx';
import type { PeopleChoices } from '../../worker/people/choices.ts';

interface RequestValues extends TermsValues {
  /** The scanned or pasted cards, one per line. */
  cards: string;
  /** The doctor or guardian of one patient; null for the patients themselves. */
  doctor: { id: string; name: string } | null;
}

const LINES_NAMED_MAX = 10;
/**
 * The same pattern as `isProtocol` in client/clinical: letters, digits and `-./`, with at least one digit.
 */
const PROTOCOL = /^(?=[^ ]*\d)[A-Z0-9][A-Za-z0-9./-]{2,39}$/;

/** Invites patients to a study, directly or through a guardian or a doctor. */
export function Page() {
  const studies = useCall('researcher.listStudies', undefined);
  return (
    <PageLayout title={t('researcher.ask.title')} lead={t('researcher.ask.lead')}>
      <CallResult state={studies} what={t('researcher.reading')}>
        {(list) => <WithColleagues known={list.studies.filter(({ protocol }) => protocol !== '')} />}
      </CallResult>
    </PageLayout>
  );
}

function WithColleagues({ known }: { known: readonly Study[] }) {
  const named = known.flatMap(({ terms }) => terms?.managers.map(({ id }) => id) ?? []);
  const state = useCall('patient.listShareRecipients', { role: 'researcher', named });
  return (
    <CallResult state={state}>{(choices) => <RequestForm known={known} choices={choices} />}</CallResult>
  );
}

function RequestForm({ known, choices }: { known: readonly Study[]; choices: PeopleChoices }) {
  const colleagues = choices.people;
  const [requests, setRequests] = useState<InputOf<'researcher.sendStudyRequest'>[]>();
  const linked = known.find(
    ({ protocol }) => protocol === new URLSearchParams(currentQuery.value).get('study'),
  );
  const form = useDraft<RequestValues>(
    `invitation:${linked?.protocol ?? ''}`,
    {
      ...termsValues(linked, colleagues),
      cards: '',
      doctor: null,
    },
    { label: null },
  );
  const offered = useOfferedPeople(choices, [form.values.second, form.values.third]);
  // The draft keeps account numbers only, because a scanned line may be a card's secret.
  const keep = (values: RequestValues): void =>
    form.set({ ...values, cards: parseScannedCards(values.cards).patients.join('\n') });
  const send = ({ cards, doctor, ...values }: RequestValues): void => {
    const study = {
      protocol: values.protocol.trim(),
      title: values.title.trim(),
      summary: values.summary.trim(),
      sheet: values.sheet.trim() || undefined,
      categories: values.categories,
      from: values.from || undefined,
      endsAtMs: new Date(`${values.until}T23:59:00`).getTime(),
      // A draft can name somebody whom the form does not show.
      managers: [values.second, values.third].filter((id) => offered.people.some((one) => one.id === id)),
    };
    const same = { study, to: doctor?.id ?? '' };
    // `SendRequests` sends them, and clears the form.
    void form.send(() => Promise.resolve(undefined));
    setRequests(parseScannedCards(cards).patients.map((patient) => ({ ...same, patient })));
  };
  if (requests !== undefined)
    return (
      <FocusOnMount>
        <SendRequests requests={requests} onFinished={form.clear} onMore={() => setRequests(undefined)} />
      </FocusOnMount>
    );
  return (
    <>
      <DraftNotice of={form} onDiscard={form.clear} />
      <FormWizard<RequestValues>
        // The wizard starts again when a draft is restored or discarded.
        key={form.restored?.atMs ?? 0}
        steps={[studyStep(known, colleagues), termsStep(offered), whoStep()]}
        initial={form.values}
        onChange={keep}
        submitLabel={t('researcher.ask.submit')}
        beforeSubmit={() => <p class="soft">{t('researcher.ask.reveals')}</p>}
        onSubmit={send}
      />
    </>
  );
}

const answer = (text: string) => (text.trim() === '' ? t('design.none') : <Literal>{text.trim()}</Literal>);

const studyStep = (known: readonly Study[], colleagues: readonly Colleague[]): WizardStep<RequestValues> => ({
  title: t('researcher.ask.study'),
  fields: ({ values: { protocol }, set, bind }) => (
    <>
      <KnownStudy
        known={known}
        protocol={protocol}
        onChoose={(study) => set(termsValues(study, colleagues))}
      />
      <TextField
        {...bind('protocol')}
        label={t('researcher.study.protocol')}
        hint={t('researcher.ask.protocol.hint')}
        width="medium"
        lengthMax={40}
      />
      <TextField {...bind('title')} label={t('researcher.study.name')} lengthMax={80} />
      <TextArea
        {...bind('summary')}
        label={t('study.summary')}
        hint={t('researcher.ask.summary.hint')}
        lengthMax={2000}
      />
      <TextField
        {...bind('sheet')}
        label={t('study.sheet')}
        hint={t('researcher.ask.sheet.hint')}
        isOptional
        lengthMax={300}
      />
    </>
  ),
  check: ({ protocol, title, summary }) => [
    ...fieldErrorIf(!PROTOCOL.test(protocol.trim()), 'protocol', t('researcher.ask.protocol.wrong')),
    ...fieldErrorIf(title.trim() === '', 'title', t('researcher.ask.title.missing')),
    ...fieldErrorIf(summary.trim() === '', 'summary', t('researcher.ask.summary.missing')),
  ],
  answers: ({ protocol, title, summary, sheet }) => [
    { label: t('researcher.study.protocol'), value: answer(protocol) },
    { label: t('researcher.study.name'), value: answer(title) },
    { label: t('study.summary'), value: answer(summary) },
    { label: t('study.sheet'), value: answer(sheet) },
  ],
});

/** Lets the researcher select a study that already has participants by name. */
function KnownStudy(props: {
  known: readonly Study[];
  protocol: string;
  onChoose: (study: Study | undefined) => void;
}) {
  const { known } = props;
  if (known.length === 0) return null;
  const at = known.findIndex(({ protocol }) => protocol === props.protocol);
  return (
    <RadiosField
      name="known"
      label={t('researcher.study.title')}
      value={String(at)}
      onChange={(chosen) => props.onChoose(known[Number(chosen)])}
      choices={[
        ...known.map(({ protocol, title }, i) => ({ value: String(i), label: title || protocol })),
        { value: '-1', label: t('researcher.ask.study.other') },
      ]}
    />
  );
}

const whoStep = (): WizardStep<RequestValues> => ({
  title: t('researcher.ask.who'),
  fields: ({ values: { cards, doctor }, set }) => {
    const { patients } = parseScannedCards(cards);
    return (
      <>
        <TextArea
          name="cards"
          label={t('researcher.ask.cards')}
          hint={t('researcher.ask.cards.hint')}
          rows={6}
          value={cards}
          onInput={(next) => set({ cards: next, doctor: null })}
          lengthMax={CARDS_MAX * SCANNED_LENGTH_MAX}
        />
        <p role="status">{t('researcher.study.patients.text', { count: patients.length })}</p>
        {patients.length === 1 ? (
          <RecipientFields
            patient={patients[0] ?? ''}
            doctor={doctor}
            onChange={(next) => set({ doctor: next })}
          />
        ) : null}
      </>
    );
  },
  check: ({ cards }) => {
    const { patients, wrongLines } = parseScannedCards(cards);
    const lines = listText(wrongLines.slice(0, LINES_NAMED_MAX).map(String));
    return [
      ...fieldErrorIf(cards.trim() === '', 'cards', t('researcher.ask.cards.missing')),
      ...fieldErrorIf(lines !== '', 'cards', t('researcher.ask.cards.wrong', { lines })),
      ...fieldErrorIf(
        patients.length > CARDS_MAX,
        'cards',
        t('researcher.ask.cards.many', { count: CARDS_MAX }),
      ),
    ].slice(0, 1);
  },
  answers: ({ cards, doctor }) => [
    {
      label: t('researcher.ask.cards'),
      value: t('researcher.study.patients.text', { count: parseScannedCards(cards).patients.length }),
    },
    {
      label: t('researcher.ask.whom'),
      value: doctor === null ? t('researcher.ask.whom.each') : <PersonName {...doctor} />,
    },
  ],
});

/** The fields for choosing the recipient: the patient, a guardian, or one of the patient's doctors. */
function RecipientFields(props: {
  patient: string;
  doctor: RequestValues['doctor'];
  onChange: (doctor: RequestValues['doctor']) => void;
}) {
  const { patient, doctor, onChange } = props;
  const state = useCall('doctor.listRequestRecipients', { patient });
  return (
    <CallResult state={state}>
      {(people) => (
        <RadiosField
          name="whom"
          label={t('researcher.ask.whom')}
          value={doctor?.id ?? patient}
          onChange={(chosen) => onChange(people.find(({ id }) => id === chosen && id !== patient) ?? null)}
          choices={people.map(({ id, kind, name, home }) => ({
            value: id,
            label:
              kind === 'doctor'
                ? t('researcher.ask.whom.doctor', { name: name || shortId(id), home })
                : kind === 'guardian'
                  ? t('ward.request.to', { id: shortId(id) })
                  : t(kind === 'home-team' ? 'doctor.request.to.home-team' : 'researcher.ask.whom.patient'),
          }))}
        />
      )}
    </CallResult>
  );
}
