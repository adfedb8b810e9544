import { useState } from 'preact/hooks';
import {
  DraftNotice,
  fieldErrorIf,
  FocusOnMount,
  FormWizard,
  Literal,
  Notice,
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

interface RequestValues {
  protocol: string;
  title: string;
  /** The scanned or pasted cards, one per line. */
  cards: string;
  /** The doctor or guardian of one patient; null for the patients themselves. */
  doctor: { id: string; name: string } | null;
  message: string;
}

type Study = Pick<RequestValues, 'protocol' | 'title'>;

const EMPTY: RequestValues = { protocol: '', title: '', cards: '', doctor: null, message: '' };
const LINES_NAMED_MAX = 10;
/**
 * The same pattern as `isProtocol` in client/clinical: letters, digits and `-./`, with at least one digit.
 */
const PROTOCOL = /^(?=[^ ]*\d)[A-Z0-9][A-Za-z0-9./-]{2,39}$/;

/** Asks patients, or the doctor in charge of one, to share for a study. */
export function Page() {
  const studies = useCall('researcher.listStudies', undefined);
  return (
    <PageLayout title={t('researcher.ask.title')} lead={t('researcher.ask.lead')}>
      <CallResult state={studies} what={t('researcher.reading')}>
        {(all) => <RequestForm known={all.filter(({ protocol }) => protocol !== '')} />}
      </CallResult>
    </PageLayout>
  );
}

function RequestForm({ known }: { known: readonly Study[] }) {
  const [requests, setRequests] = useState<InputOf<'researcher.sendStudyRequest'>[]>();
  const linked = known.find(
    ({ protocol }) => protocol === new URLSearchParams(currentQuery.value).get('study'),
  );
  const form = useDraft(`study-request:${linked?.protocol ?? ''}`, {
    ...EMPTY,
    protocol: linked?.protocol ?? '',
    title: linked?.title ?? '',
  });
  // The draft keeps account numbers only, because a scanned line may be a card's secret.
  const keep = (values: RequestValues): void =>
    form.set({ ...values, cards: parseScannedCards(values.cards).patients.join('\n') });
  const send = ({ protocol, title, cards, doctor, message }: RequestValues): void => {
    const same = { protocol: protocol.trim(), title: title.trim(), to: doctor?.id ?? '', message };
    void form.sending();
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
      <DraftNotice restored={form.restored} onDiscard={form.clear} />
      <FormWizard
        // The wizard starts again when a draft is restored or discarded.
        key={form.restored?.atMs ?? 0}
        steps={[studyStep(known), whoStep(), whyStep()]}
        initial={form.values}
        onChange={keep}
        submitLabel={t('researcher.ask.submit')}
        beforeSubmit={() => <p class="soft">{t('researcher.ask.reveals')}</p>}
        onSubmit={send}
      />
    </>
  );
}

const answer = (text: string) =>
  text.trim() === '' ? t('design.unknown') : <Literal>{text.trim()}</Literal>;

const studyStep = (known: readonly Study[]): WizardStep<RequestValues> => ({
  title: t('researcher.ask.study'),
  fields: ({ values: { protocol, title }, set, bind }) => (
    <>
      <KnownStudy known={known} study={{ protocol, title }} onChoose={set} />
      <TextField
        {...bind('protocol')}
        label={t('researcher.study.protocol')}
        hint={t('researcher.ask.protocol.hint')}
        width="medium"
        lengthMax={40}
      />
      <TextField {...bind('title')} label={t('researcher.study.name')} lengthMax={80} />
    </>
  ),
  check: ({ protocol, title }) => [
    ...fieldErrorIf(!PROTOCOL.test(protocol.trim()), 'protocol', t('researcher.ask.protocol.wrong')),
    ...fieldErrorIf(title.trim() === '', 'title', t('researcher.ask.title.missing')),
  ],
  answers: ({ protocol, title }) => [
    { label: t('researcher.study.protocol'), value: answer(protocol) },
    { label: t('researcher.study.name'), value: answer(title) },
  ],
});

/** Lets the researcher select a study that already has participants by name. */
function KnownStudy(props: { known: readonly Study[]; study: Study; onChoose: (study: Study) => void }) {
  const { known, study } = props;
  if (known.length === 0) return null;
  const at = known.findIndex(({ protocol, title }) => protocol === study.protocol && title === study.title);
  return (
    <RadiosField
      name="known"
      label={t('researcher.study.title')}
      value={String(at)}
      onChange={(chosen) => {
        const { protocol, title } = known[Number(chosen)] ?? EMPTY;
        props.onChoose({ protocol, title });
      }}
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
          onChange={(chosen) =>
            onChange(people.find(({ id, kind }) => id === chosen && kind !== 'patient') ?? null)
          }
          choices={people.map(({ id, kind, name, home }) => ({
            value: id,
            label:
              kind === 'doctor'
                ? t('researcher.ask.whom.doctor', { name: name || shortId(id), home })
                : kind === 'guardian'
                  ? t('ward.request.to', { id: shortId(id) })
                  : t('researcher.ask.whom.patient'),
          }))}
        />
      )}
    </CallResult>
  );
}

const whyStep = (): WizardStep<RequestValues> => ({
  title: t('researcher.ask.message'),
  fields: ({ bind }) => (
    <>
      <TextArea
        {...bind('message')}
        label={t('researcher.ask.message')}
        hint={t('researcher.ask.message.hint')}
        lengthMax={2000}
      />
      <Notice text={t('researcher.lists.advice')} />
    </>
  ),
  check: ({ message }) => fieldErrorIf(message.trim() === '', 'message', t('researcher.ask.message.missing')),
  answers: ({ message }) => [{ label: t('researcher.ask.message'), value: answer(message) }],
});
