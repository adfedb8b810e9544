import { useEffect, useState } from 'preact/hooks';
import { Button, EmptyState, FocusOnMount, Link, Notice, PageLayout } from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall, type CallState } from '../../state/use-call.ts';
import { call } from '../../worker/rpc/call.ts';
import type { ConversationRef, ConversationView, MessageView } from '../../worker/messaging/conversation.ts';
import { dateText } from '../../i18n/format.ts';
import { listText } from '../../i18n/locale.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { ActionStatus } from '../common/action-status.tsx';
import { personNameText } from '../common/name-text.ts';
import { PhoneNumber } from '../../design/phone-number.tsx';
import { formPath, type ChartLocation } from '../record/chart-location.ts';
import { CallResult } from '../common/call-result.tsx';
import { MessageForm } from './message-form.tsx';
import { MessageThread } from './message-thread.tsx';
import { refreshTaskCounts } from '../../state/watch-tasks.ts';

/** The number of messages opened initially, and added with each request for more. */
const SHOWN = 50;

/** A patient's or a guardian's conversation with the doctors. */
export function ConversationPage({ chart }: { chart: ChartLocation }) {
  return (
    <PageLayout title={t('contact.title')} lead={t('contact.urgent.patient')}>
      <Conversation chart={chart} person="" />
    </PageLayout>
  );
}

/** A doctor's conversation, which opens beside the chart so that she can read the record as she replies. */
export const DoctorConversation = ({ chart }: { chart: ChartLocation }) => (
  <Conversation chart={chart} person={chart.chartRef.patient} />
);

/** `person` is the patient if a doctor is reading, and otherwise empty. */
function Conversation({ chart, person }: { chart: ChartLocation; person: string }) {
  const isDoctor = person !== '';
  const about = { person, patient: chart.chartRef.patient };
  const [count, setCount] = useState(SHOWN);
  const state = useCall('contact.getConversation', { ...about, count });
  useMarkRead(about, state);
  const conversation = state.kind === 'ready' ? state.value : undefined;
  const name = isDoctor ? personNameText(conversation?.name ?? '', person) : t('contact.doctors');
  const onChange = (): void => {
    state.reload();
    void refreshTaskCounts();
  };
  return (
    <>
      <CallResult state={state}>
        {(ready) => (
          <>
            <Doctors doctors={ready.doctors} />
            {ready.colleagues.map((one) => (
              <Colleague key={one.id} {...one} />
            ))}
            {ready.messages.length === 0 && state.kind === 'ready' && state.isPart ? null : (
              <Messages
                conversation={ready}
                name={name}
                showsOlder={count > SHOWN}
                onOlder={() => setCount(count + SHOWN)}
              />
            )}
            {ready.mayDismiss ? <NoReply about={about} messages={ready.messages} onDone={onChange} /> : null}
          </>
        )}
      </CallResult>
      {!isDoctor && conversation?.isOpen ? (
        <p>
          <Link to={formPath(chart.base, 'document')}>{t('contact.upload')}</Link>
          <br />
          <span class="soft">{t('contact.upload.hint')}</span>
        </p>
      ) : null}
      {conversation === undefined ? null : conversation.isOpen ? (
        <MessageForm
          person={person}
          patient={isDoctor ? '' : chart.chartRef.patient}
          role={isDoctor ? 'doctor' : 'patient'}
          answers={conversation.messages.at(-1)?.id ?? null}
          onSent={onChange}
        />
      ) : isDoctor ? (
        <Notice text={t(conversation.mayReply ? 'contact.no-account' : 'contact.ward')} />
      ) : (
        <Notice {...titleAndText('contact.nobody.patient')}>
          <Link to={`${chart.base}/sharing`}>{t('contact.nobody.patient.link')}</Link>
        </Notice>
      )}
    </>
  );
}

/** Marks messages as read while they are on a patient's visible page, and updates the menu's count at once. */
function useMarkRead({ person, patient = '' }: ConversationRef, state: CallState<ConversationView>): void {
  const height =
    person === '' && state.kind === 'ready' && !state.isReloading ? state.value.height : undefined;
  useEffect(() => {
    if (height === undefined) return;
    const mark = (): void => {
      if (document.hidden) return;
      void call('contact.markRead', { height, patient })
        .then(refreshTaskCounts)
        .catch(() => undefined);
    };
    mark();
    document.addEventListener('visibilitychange', mark);
    return () => document.removeEventListener('visibilitychange', mark);
  }, [patient, height]);
}

/** Says who answers the messages, and who is covering. */
function Doctors({ doctors }: Pick<ConversationView, 'doctors'>) {
  if (doctors.length === 0) return null;
  const names = new Map(doctors.map(({ id, name }) => [id, personNameText(name, id)]));
  const covers = doctors.flatMap(({ id, name, cover }) => {
    if (cover === undefined) return [];
    const [away, facts] = [
      names.get(cover.of),
      { name: personNameText(name, id), date: dateText(cover.untilMs) },
    ];
    return away === undefined ? t('contact.cover', facts) : t('contact.cover.for', { ...facts, away });
  });
  return <p>{[t('contact.answerers', { names: listText([...names.values()]) }), ...covers].join(' ')}</p>;
}

/** A doctor who treats through a share has no conversation, so the page says how to reach him. */
function Colleague({ id, name, home, phone }: ConversationView['colleagues'][number]) {
  return (
    <Notice tone="wait" title={t('contact.colleague', { name: personNameText(name, id) })}>
      <p>
        {t(phone === '' ? 'contact.colleague.home' : 'contact.colleague.phone', { home })}{' '}
        {phone === '' ? null : <PhoneNumber phone={phone} />}
      </p>
    </Notice>
  );
}

function authorText({ author, name }: MessageView): string {
  if (author === 'doctor' || author === 'staff') return name || t('contact.by.staff');
  return author === 'patient' ? name || t('contact.by.patient') : t('contact.by.guardian');
}

function Messages(props: {
  conversation: ConversationView;
  name: string;
  showsOlder: boolean;
  onOlder: () => void;
}) {
  const { messages, left, isComplete, isOpen } = props.conversation;
  const gap = isComplete ? null : <Notice tone="wait" text={t('contact.incomplete')} />;
  if (messages.length === 0)
    return gap ?? (isOpen ? <EmptyState {...titleAndText('contact.empty')} /> : null);
  return (
    <>
      {gap}
      {left === 0 ? null : (
        <Button kind="secondary" onClick={props.onOlder}>
          {t('contact.older', { count: left })}
        </Button>
      )}
      <MessageThread
        messages={messages.map((one) => ({
          ...one,
          by: one.isCopy ? t('contact.by.copy', { name: authorText(one) }) : authorText(one),
          text: one.text || t('contact.file'),
        }))}
        name={props.name}
        startsAtOldest={props.showsOlder}
      />
    </>
  );
}

function NoReply(props: { about: ConversationRef; messages: readonly MessageView[]; onDone: () => void }) {
  const dismiss = useAction('contact.dismissMessages', { title: t('contact.dismiss') });
  const [isDone, setDone] = useState(false);
  const through = props.messages.findLast(({ isWaiting }) => isWaiting)?.id;
  if (through === undefined)
    return isDone ? (
      <FocusOnMount>
        <Notice tone="good" title={t('contact.dismissed')} />
      </FocusOnMount>
    ) : null;
  const run = async (): Promise<void> => {
    if (!(await dismiss.run({ ...props.about, through }))) return;
    setDone(true);
    props.onDone();
  };
  return (
    <>
      <div class="actions">
        <Button kind="secondary" isBusy={dismiss.isRunning} onClick={() => void run()}>
          {t('contact.dismiss')}
        </Button>
      </div>
      <ActionStatus of={dismiss} />
    </>
  );
}
