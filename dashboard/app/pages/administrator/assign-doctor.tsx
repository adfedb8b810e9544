import { useState } from 'preact/hooks';
import {
  EmptyState,
  ErrorMessage,
  fieldErrorIf,
  FocusOnMount,
  Form,
  Link,
  Notice,
  PageLayout,
  RadiosField,
  SubmitRow,
  TextField,
  type FieldError,
} from '../../design/index.ts';
import type { PageProps } from '../../router/route.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { currentLocale, listText } from '../../i18n/locale.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { CallResult } from '../common/call-result.tsx';
import { shortId } from '../common/person-name.tsx';
import { AssignmentsTable } from './assignments-table.tsx';
import { actorLabel, ActorName } from './actor-name.tsx';
import { matchesName } from '../../i18n/name-match.ts';
import { useOfferedPeople } from '../common/person-finder.tsx';
import type { PeopleChoices, PersonChoice } from '../../worker/people/choices.ts';

type Doctor = PersonChoice;
type Detail = OutputOf<'administrator.getPerson'>;

/** Maximum doctors listed at once; the others are found by typing. */
const SHOWN_MAX = 12;

/** Proposes a doctor for a patient; the patient decides, and only then are keys handed over. */
export function Page({ parameters }: PageProps) {
  const id = parameters['id'] ?? '';
  const person = useCall('administrator.getPerson', { id });
  const doctors = useCall('administrator.listAssignableDoctors', undefined);
  return (
    <PageLayout
      title={t('administrator.assign.title')}
      lead={person.kind === 'ready' && !person.value.hasOnlyCard ? t('administrator.assign.lead') : undefined}
      isWide
    >
      <CallResult state={person} what={t('administrator.reading')}>
        {(detail) => (
          <>
            <p>
              {t('administrator.assign.for')}{' '}
              <strong>
                <ActorName {...detail} />
              </strong>
            </p>
            {detail.hasOnlyCard ? (
              <Notice tone="wait" {...titleAndText('administrator.assign.card')}>
                <Link to="/administrator/teams">{t('team.care.title')}</Link>
              </Notice>
            ) : (
              <CallResult state={doctors} what={t('administrator.reading')}>
                {(all) => <Choice detail={detail} doctors={all} onAssigned={person.reload} />}
              </CallResult>
            )}
            <h2>{t('administrator.assign.history')}</h2>
            <AssignmentsTable
              care={detail.care}
              of="patient"
              canEnd={detail.isOurs}
              onEnded={person.reload}
            />
          </>
        )}
      </CallResult>
      <p>
        <Link to={`/administrator/people/${id}`}>{t('administrator.assign.back')}</Link>
      </p>
    </PageLayout>
  );
}

function Choice({
  detail,
  doctors,
  onAssigned,
}: {
  detail: Detail;
  doctors: PeopleChoices;
  onAssigned: () => void;
}) {
  const [doctor, setDoctor] = useState<string>();
  const [problems, setProblems] = useState<readonly FieldError[]>([]);
  const [height, setHeight] = useState<number>();
  const act = useAction('administrator.proposeDoctor');
  const busy = new Set(detail.care.filter(({ state }) => state !== 'ended').map((row) => row.doctor.id));
  const away = ({ home }: Doctor): number => Number(home !== detail.home);
  const search = doctors.search && {
    ...doctors.search,
    eligible: { ...doctors.search.eligible, except: [...busy] },
  };
  const { people, finder } = useOfferedPeople({ ...doctors, search });
  const free = people
    .filter(({ id }) => !busy.has(id))
    .toSorted((a, b) => away(a) - away(b) || a.family.localeCompare(b.family));
  const confirmation =
    height === undefined ? null : (
      <FocusOnMount key={height}>
        <Notice tone="good" {...titleAndText('administrator.assign.done')} />
      </FocusOnMount>
    );
  if (free.length === 0 && search === null) {
    return confirmation ?? <EmptyState {...titleAndText('administrator.assign.none')} />;
  }
  const submit = (): void => {
    setProblems(fieldErrorIf(doctor === undefined, 'doctor', t('administrator.assign.missing')));
    if (doctor === undefined) return;
    void act.run({ patient: detail.id, doctor }).then((done) => {
      if (done === undefined) return;
      setHeight(done.height);
      setDoctor(undefined);
      onAssigned();
    });
  };
  return (
    <Form onSubmit={submit} problems={problems}>
      {confirmation}
      {finder('doctor', ({ id }) => setDoctor(id))}
      <DoctorFields free={free} doctor={doctor} onChoose={setDoctor} isWhole={search === null} />
      <ErrorMessage error={act.error} />
      <p class="soft">{t('administrator.assign.consent')}</p>
      <SubmitRow label={t('administrator.assign.submit')} isBusy={act.isRunning} />
    </Form>
  );
}

function DoctorFields(props: {
  free: readonly Doctor[];
  /** Whether every doctor is listed, so that filtering the list finds any of them. */
  isWhole: boolean;
  doctor: string | undefined;
  onChoose: (doctor: string) => void;
}) {
  const { free, doctor } = props;
  const [text, setText] = useState('');
  const about = ({ id, speciality, number, home }: Doctor): string =>
    listText([currentLocale().speciality(speciality), home, number || shortId(id)].filter(Boolean), ' · ');
  // Keep the selected doctor visible, so that nobody proposes a doctor who is not shown.
  const shown = free.filter(
    (one) => one.id === doctor || matchesName(`${one.name} ${about(one)} ${one.speciality}`, text),
  );
  return (
    <>
      {props.isWhole ? (
        <>
          <TextField
            name="doctor-text"
            type="search"
            label={t('administrator.assign.search')}
            value={text}
            onInput={setText}
          />
          <p role="status" class="soft">
            {shown.length > 0 && shown.length <= SHOWN_MAX
              ? ''
              : t(shown.length === 0 ? 'administrator.people.empty' : 'administrator.assign.more', {
                  count: shown.length - SHOWN_MAX,
                })}
          </p>
        </>
      ) : null}
      <RadiosField
        name="doctor"
        label={t('shell.role.doctor')}
        value={doctor}
        onChange={props.onChoose}
        choices={shown
          .filter((one, at) => at < SHOWN_MAX || one.id === doctor)
          .map((one) => ({ value: one.id, label: actorLabel(one), hint: about(one) }))}
      />
    </>
  );
}
