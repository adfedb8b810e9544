import { useEffect, useState } from 'preact/hooks';
import { Button, EmptyState, Link, Notice, PageLayout } from '../../design/index.ts';
import { session } from '../../state/session.ts';
import { useCall, type CallState } from '../../state/use-call.ts';
import { call } from '../../worker/rpc/call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { personNameText } from '../common/name-text.ts';
import { RecordBanner } from '../record/record-banner.tsx';
import type { ChartLocation } from '../record/chart-location.ts';
import { CallResult } from '../common/call-result.tsx';
import { MessageForm } from './message-form.tsx';
import { MessageThread } from './message-thread.tsx';
import { refreshTaskCounts } from '../../state/watch-tasks.ts';

type Conversation = OutputOf<'contact.getConversation'>;

/** The number of messages opened initially, and added with each request for more. */
const SHOWN = 50;

/** The messages between a patient and a doctor, for either of them. */
export function ConversationPage({ chart, person }: { chart: ChartLocation; person: string }) {
  const { patient } = chart.chartRef;
  const [count, setCount] = useState(SHOWN);
  const now = session.value;
  const isDoctor = now.kind === 'signed-in' && now.person.role === 'doctor';
  const state = useCall('contact.getConversation', { person, count, patient });
  useMarkRead(person, patient, state);
  const conversation = state.kind === 'ready' ? state.value : undefined;
  const name = personNameText(conversation?.name ?? '', person);
  return (
    <PageLayout
      title={conversation === undefined ? t('contact.title') : t('contact.with', { name })}
      lead={isDoctor ? undefined : t('contact.urgent.patient')}
    >
      {isDoctor ? <RecordBanner patient={person} /> : null}
      {isDoctor && state.kind === 'failed' && state.error.code === 'no-access' ? null : (
        <CallResult state={state}>
          {(ready) =>
            ready.messages.length === 0 && state.kind === 'ready' && state.isReloading ? null : (
              <Messages
                isGuardian={patient !== ''}
                conversation={ready}
                name={name}
                onOlder={() => setCount(count + SHOWN)}
              />
            )
          }
        </CallResult>
      )}
      {conversation === undefined ? null : conversation.isOpen ? (
        <MessageForm
          person={person}
          patient={patient}
          role={isDoctor ? 'doctor' : 'patient'}
          answers={answeredBy(conversation)}
          onSent={state.reload}
        />
      ) : (
        <Notice text={t('contact.over.text', { name })} />
      )}
      <p>
        <Link to={isDoctor ? '/doctor/messages' : `${chart.base}/messages`}>{t('contact.back')}</Link>
      </p>
    </PageLayout>
  );
}

/** The newest message, if the other party wrote it. */
function answeredBy({ messages }: Conversation): string {
  const newest = messages.at(-1);
  return newest === undefined || newest.isOwn ? '' : newest.message;
}

/** Marks messages as read while they are on a visible page, and updates the menu's count at once. */
function useMarkRead(person: string, patient: string, state: CallState<Conversation>): void {
  const height = state.kind === 'ready' && !state.isReloading ? state.value.height : undefined;
  useEffect(() => {
    if (height === undefined) return;
    const mark = (): void => {
      if (document.hidden) return;
      void call('contact.markRead', { person, height, patient })
        .then(refreshTaskCounts)
        .catch(() => undefined);
    };
    mark();
    document.addEventListener('visibilitychange', mark);
    return () => document.removeEventListener('visibilitychange', mark);
  }, [person, patient, height]);
}

function Messages(props: {
  conversation: Conversation;
  name: string;
  isGuardian: boolean;
  onOlder: () => void;
}) {
  const { conversation, name, onOlder } = props;
  if (conversation.messages.length === 0) {
    return <EmptyState {...titleAndText('contact.empty')} />;
  }
  const messages = conversation.messages.map((one) => {
    const isThird = one.author === 'guardian' || (one.author === 'patient' && props.isGuardian);
    return isThird
      ? { ...one, by: t(one.author === 'guardian' ? 'contact.by.guardian' : 'contact.by.patient') }
      : one;
  });
  return (
    <>
      {conversation.left === 0 ? null : (
        <Button kind="secondary" onClick={onOlder}>
          {t('contact.older', { count: conversation.left })}
        </Button>
      )}
      <MessageThread messages={messages} name={name} />
    </>
  );
}
