/**
 * The tasks on a doctor's worklist that other people are waiting for. Each list is loaded only after its
 * count is known.
 */
import { useRef } from 'preact/hooks';
import { CommitNotice, Icon, List, ListRow, Literal, Panel, Tag } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { ALERTS_PATH, areTasksCounted, taskCounts } from '../../state/tasks.ts';
import { useCall, type CallState } from '../../state/use-call.ts';
import { useCommit } from '../../state/use-confirmation.ts';
import type { DoctorHome } from '../../worker/doctor/home.ts';
import { Ago } from '../alerts/alert-value.tsx';
import { CallResult } from '../common/call-result.tsx';
import { LoadFailure } from '../common/load-failure.tsx';
import { personNameText } from '../common/name-text.ts';
import { HomeNotices } from '../desk/home-notices.tsx';
import { TeamInvitations } from '../team/invitations.tsx';
import { PendingActs } from '../team/pending-acts.tsx';
import { RequestList } from './request-list.tsx';
import { categoryName } from '../../i18n/clinical-names.ts';

interface TaskProps {
  home: CallState<DoctorHome>;
  /** The number of team members who still need the doctor to assign a job. */
  jobs: number;
}

const counted = (page: string): number => taskCounts.value[page] ?? 0;

/**
 * Stays true once `isTrue` has been true, so that a panel can confirm its last task instead of disappearing.
 */
function useEverTrue(isTrue: boolean): boolean {
  const ever = useRef(false);
  return (ever.current ||= isTrue);
}

export function TaskPanels({ home, jobs }: TaskProps) {
  const hasRequests = useEverTrue(counted('/doctor/requests') > 0);
  const hasNotices = useEverTrue(counted('/doctor/card-patients') > 0);
  return (
    <>
      <Panel title={t('doctor.home.waiting')} icon="message">
        <CallResult state={home}>{(view) => <Tasks view={view} jobs={jobs} />}</CallResult>
      </Panel>
      {hasRequests ? <OpenRequests /> : null}
      <PendingActs />
      <TeamInvitations />
      {hasNotices ? <HomeNotices /> : null}
    </>
  );
}

function Tasks({ view, jobs }: { view: DoctorHome; jobs: number }) {
  const { shared, emergencies, sealedOut } = view;
  const tasks = [
    { to: '/doctor/patients', icon: 'key', text: 'doctor.home.sealed', count: sealedOut },
    { to: '/doctor/patients?filter=shared', icon: 'share', text: 'doctor.home.shared', count: shared },
    { to: '/doctor/emergency', icon: 'emergency', text: 'doctor.home.emergencies', count: emergencies },
    // These counts load later, so they go last. Otherwise links would shift just as the user clicks.
    { to: ALERTS_PATH, icon: 'warning', text: 'alerts.title', count: counted(ALERTS_PATH) },
    {
      to: '/doctor/delegations',
      icon: 'note',
      text: 'doctor.home.answers',
      count: counted('/doctor/delegations'),
    },
    { to: '/doctor/team', icon: 'people', text: 'team.job.task', count: jobs },
  ] as const;
  const waiting = tasks.filter(({ count }) => count > 0);
  const unread = counted('/doctor/messages');
  const corrections = counted('/doctor/corrections');
  if (waiting.length + unread + corrections === 0) {
    const hasOthers =
      counted('/doctor/requests') +
        counted('/doctor/referrals') +
        counted('/doctor/pending') +
        counted('/doctor/card-patients') >
      0;
    const none = hasOthers ? 'doctor.home.messages.none' : 'doctor.home.waiting.none';
    return <p class="soft">{t(areTasksCounted() ? none : 'design.loading')}</p>;
  }
  return (
    <List>
      {waiting.map(({ to, icon, text, count }) => (
        <ListRow key={to} to={to} icon={icon} title={t(text, { count })} action={<Icon name="next" />} />
      ))}
      {unread === 0 ? null : <UnreadRows count={unread} />}
      {corrections === 0 ? null : <CorrectionRows />}
    </List>
  );
}

/**
 * One row per patient with unanswered messages. Until the names load, a single row links to all conversations.
 */
function UnreadRows({ count }: { count: number }) {
  const state = useCall('doctor.listUnreadConversations', undefined);
  if (state.kind !== 'ready')
    return <ListRow to="/doctor/messages" icon="message" title={t('contact.waiting', { count })} />;
  return (
    <>
      {state.value.map(({ id, name, unread, timeMs }) => (
        <ListRow
          key={id}
          to={`/doctor/patients/${id}?form=message`}
          icon="message"
          title={<Literal>{personNameText(name, id)}</Literal>}
          time={<Ago when={timeMs} />}
        >
          <Tag tone="busy">{t('contact.waiting', { count: unread })}</Tag>
        </ListRow>
      ))}
    </>
  );
}

/** `only` limits the rows to one patient, by hex id. */
export function CorrectionRows({ only }: { only?: string }) {
  const state = useCall('doctor.listCorrections', undefined);
  if (state.kind === 'failed')
    return (
      <li class="list-row">
        <LoadFailure of={state} />
      </li>
    );
  return (
    <>
      {(state.kind === 'ready' ? state.value : [])
        .filter(({ patient }) => patient === (only ?? patient))
        .map(({ patient, name, record, category, timeMs }) => (
          <ListRow
            key={record}
            to={`/doctor/patients/${patient}/records/${record}`}
            icon="note"
            title={<Literal>{personNameText(name, patient)}</Literal>}
            time={<Ago when={timeMs} />}
          >
            <Tag tone="busy">{t('contact.correction', { category: categoryName(category) })}</Tag>
          </ListRow>
        ))}
    </>
  );
}

function OpenRequests() {
  const state = useCall('doctor.listOpenRequests', undefined);
  const { height, onDone } = useCommit(state.reload);
  return (
    <Panel title={t('doctor.home.requests')} icon="share">
      <CommitNotice height={height} />
      <CallResult state={state}>
        {(requests) =>
          requests.length === 0 ? (
            <p class="soft">{t('doctor.home.requests.none')}</p>
          ) : (
            <RequestList requests={requests} onRefused={onDone} />
          )
        }
      </CallResult>
    </Panel>
  );
}
