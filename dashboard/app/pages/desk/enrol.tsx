import { useEffect, useState } from 'preact/hooks';
import {
  Button,
  EmptyState,
  ErrorMessage,
  FocusOnMount,
  Literal,
  Loading,
  Notice,
  PageLayout,
  Panel,
} from '../../design/index.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { tabDrafts } from '../../state/unsaved-drafts.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import type { Enrolment } from '../../worker/desk/enrolment.ts';
import { CallResult } from '../common/call-result.tsx';
import { teamText } from '../team/team-fields.tsx';
import { DeskAction } from './desk-action.tsx';
import { EnrolForm } from './enrol-form.tsx';
import { PrintableCard } from './printable-card.tsx';

const nameOf = ({ profile }: Enrolment): string => `${profile.given} ${profile.family}`;

/** Enrols a patient who has no account, and prints the card. */
export function Page() {
  const teams = useCall('desk.listHomeTeams', undefined);
  const [current, setCurrent] = useState<Enrolment>();
  const [failed, setFailed] = useState<Enrolment>();
  const leave = (hasFailed: boolean): void => {
    setFailed(hasFailed ? current : undefined);
    setCurrent(undefined);
  };
  return (
    <PageLayout title={t('desk.enrol.title')} lead={t('desk.enrol.lead')}>
      {current === undefined ? (
        <>
          <KeptEnrolments onOpen={setCurrent} />
          <CallResult state={teams}>
            {(rows) =>
              rows.length === 0 ? (
                <EmptyState {...titleAndText('desk.enrol.no-team')} />
              ) : (
                <EnrolForm teams={rows} initial={failed} onSubmit={setCurrent} />
              )
            }
          </CallResult>
        </>
      ) : (
        <FocusOnMount>
          <HandOver enrolment={current} onLeave={leave} />
        </FocusOnMount>
      )}
    </PageLayout>
  );
}

/** Submits the enrolment (idempotent), and shows the card until it has been handed to the patient. */
export function HandOver({
  enrolment,
  onLeave,
}: {
  enrolment: Enrolment;
  onLeave: (hasFailed: boolean) => void;
}) {
  const enrol = useAction('desk.enrol');
  const forget = useAction('desk.forgetEnrolment');
  const [done, setDone] = useState<OutputOf<'desk.enrol'>>();
  const send = (): void => void enrol.run(enrolment).then(setDone);
  useEffect(send, []);
  // The notice of unsaved work leaves out the card that this page shows.
  useEffect(() => {
    const id = `card ${enrolment.startedAtMs}`;
    void tabDrafts.hold(id);
    return () => void tabDrafts.refresh().then(() => tabDrafts.release(id));
  }, []);
  const finish = async (): Promise<void> => {
    if (await forget.run(enrolment)) onLeave(false);
  };
  if (enrol.isRunning) return <Loading what={t('design.commit.waiting')} />;
  if (done === undefined)
    return (
      <div class="stack">
        <ErrorMessage error={enrol.error} />
        <div class="actions">
          <Button onClick={send}>{t('design.retry')}</Button>
          <Button kind="quiet" onClick={() => onLeave(true)}>
            {t('desk.back')}
          </Button>
        </div>
      </div>
    );
  const name = nameOf(enrolment);
  const { team, stay = false } = enrolment;
  const contact = teamText({ home: '', ...team });
  return (
    <div class="stack">
      <Notice
        tone={done.isKept ? 'good' : 'wait'}
        title={t('desk.enrol.done', { name })}
        text={t(done.isKept ? 'desk.enrol.kept' : 'desk.enrol.not-kept')}
      />
      {stay ? <Notice tone="wait" {...titleAndText('desk.enrol.stay')} /> : null}
      {done.isNamed ? null : <Notice tone="halt" {...titleAndText('desk.enrol.unnamed')} />}
      {done.isAnswerRecorded ? null : <Notice tone="wait" {...titleAndText('desk.emails.unrecorded')} />}
      <PrintableCard card={done.card} name={name} home={contact} isForStay={stay} isUnclaimed />
      <ErrorMessage error={forget.error} />
      <div class="actions">
        <Button kind="secondary" isBusy={forget.isRunning} onClick={() => void finish()}>
          {t('desk.enrol.handed')}
        </Button>
        {done.isKept ? (
          <Button kind="quiet" onClick={() => onLeave(false)}>
            {t('desk.enrol.later')}
          </Button>
        ) : null}
      </div>
    </div>
  );
}

export function KeptEnrolments({ onOpen }: { onOpen: (enrolment: Enrolment) => void }) {
  const kept = useCall('desk.listKeptEnrolments', undefined);
  // The list drops cancelled cards, which the notice of unsaved work must then drop too.
  useEffect(() => void tabDrafts.refresh(), [kept.kind]);
  if (kept.kind !== 'ready' || kept.value.length === 0) return null;
  return (
    <Panel title={t('desk.kept')}>
      {kept.value.map((one) => (
        <div class="actions" key={one.cardRoot}>
          <Literal>{`${nameOf(one)} · ${formatPhrase({ date: one.profile.birthDate })}`}</Literal>
          <Button label={`${t('desk.kept.open')}: ${nameOf(one)}`} onClick={() => onOpen(one)}>
            {t('desk.kept.open')}
          </Button>
          <DeskAction
            action="forget"
            name={nameOf(one)}
            call="desk.forgetEnrolment"
            input={one}
            onDone={kept.reload}
          />
        </div>
      ))}
    </Panel>
  );
}
