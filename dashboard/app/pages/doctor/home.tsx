import '../common/link-cards.css';
import {
  EmptyState,
  Link,
  Literal,
  Loading,
  PageLayout,
  Panel,
  ProofStatus,
  Table,
  Tag,
  Time,
} from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import { ALERTS_PATH, areTasksCounted, taskCounts } from '../../state/tasks.ts';
import type { DoctorHome } from '../../worker/doctor/home.ts';
import type { WorkListRow } from '../../worker/doctor/work-list.ts';
import { categoryNames } from '../../i18n/clinical-names.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { CallResult } from '../common/call-result.tsx';
import { patientNameText } from '../common/name-text.ts';

/** What needs the doctor today. */
export function Page() {
  const home = useCall('doctor.home', undefined);
  return (
    <PageLayout title={t('doctor.home.hello')} lead={t('doctor.home.lead')} isWide>
      <CallResult state={home}>
        {(view) => (
          <>
            <Tasks view={view} />
            {view.work === null ? (
              <Loading what={t('doctor.home.looking')} />
            ) : (
              <>
                {view.isLooking ? <p role="status">{t('doctor.home.looking')}</p> : null}
                <WorkList work={view.work} />
                <p class="soft">{t('doctor.home.unopened')}</p>
              </>
            )}
            {view.isLooking ||
            view.proof === null ||
            view.work?.some(({ isIncomplete }) => isIncomplete) === true ? null : (
              <ProofStatus {...view.proof} />
            )}
          </>
        )}
      </CallResult>
    </PageLayout>
  );
}

function Tasks({ view }: { view: DoctorHome }) {
  const { requests, shared, emergencies } = view;
  const counted = (page: string): number => taskCounts.value[page] ?? 0;
  const sealed = (view.work ?? []).filter(({ isSealedOut }) => isSealedOut).length;
  const tasks = [
    { to: '/doctor/patients', text: 'doctor.home.sealed', count: sealed },
    { to: '/doctor/requests', text: 'doctor.home.requests', count: requests },
    { to: '/doctor/shared', text: 'doctor.home.shared', count: shared },
    { to: '/doctor/emergency', text: 'doctor.home.emergencies', count: emergencies },
    // Counted when the page stands: nothing moves away under a finger.
    { to: ALERTS_PATH, text: 'alerts.title', count: counted(ALERTS_PATH) },
    { to: '/doctor/messages', text: 'clinical.unread', count: counted('/doctor/messages') },
    { to: '/doctor/delegations', text: 'doctor.home.answers', count: counted('/doctor/delegations') },
  ] as const;
  const waiting = tasks.filter(({ count }) => count > 0);
  return (
    <Panel title={t('doctor.home.waiting')}>
      {waiting.length === 0 ? (
        <p class="soft">
          {t(areTasksCounted() && view.proof !== null ? 'doctor.home.waiting.none' : 'design.loading')}
        </p>
      ) : null}
      <ul class="numbered">
        {waiting.map(({ to, text, count }) => (
          <li key={to}>
            <Link to={to}>{t(text, { count })}</Link>
          </li>
        ))}
      </ul>
    </Panel>
  );
}

function WorkList({ work }: { work: readonly WorkListRow[] }) {
  if (work.length === 0) {
    return <EmptyState {...titleAndText('doctor.patients.none')} />;
  }
  return (
    <Table
      caption={t('doctor.home.work')}
      rows={work}
      keyOf={({ id }) => id}
      columns={[
        {
          label: t('doctor.column.patient'),
          isHead: true,
          sort: ({ person, id }) => patientNameText(person, id),
          cell: ({ person, id }) => (
            <Link to={`/doctor/patients/${id}`}>
              <Literal>{patientNameText(person, id)}</Literal>
            </Link>
          ),
        },
        {
          label: t('doctor.column.abnormal'),
          sort: ({ abnormal }) => abnormal,
          cell: ({ abnormal, id }) =>
            abnormal === 0 ? (
              t('design.none')
            ) : (
              <Link to={`/doctor/patients/${id}/search?words=abnormal`}>
                <Tag tone="halt">{t('doctor.home.abnormal', { count: abnormal })}</Tag>
              </Link>
            ),
        },
        {
          label: t('doctor.column.fresh'),
          sort: ({ fresh }) => fresh,
          cell: ({ fresh, categories, isIncomplete }) =>
            fresh === 0 && !isIncomplete ? (
              t('design.none')
            ) : (
              <>
                {fresh === 0 ? null : t('doctor.home.fresh', { count: fresh })}
                {isIncomplete ? <Tag tone="busy">{t('design.gap')}</Tag> : null}
                <div class="soft small">{categoryNames(categories)}</div>
              </>
            ),
        },
        {
          label: t('doctor.column.newest'),
          sort: ({ newestMs }) => newestMs ?? 0,
          cell: ({ newestMs }) => (newestMs === null ? t('design.unknown') : <Time atMs={newestMs} />),
        },
      ]}
    />
  );
}
