import { Notice, PageLayout } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import { LinkCards } from '../common/link-cards.tsx';

const JOBS = [
  { to: '/doctor/patients', label: 'desk.job.find', about: 'desk.job.find.about' },
  { to: '/doctor/arrivals', label: 'desk.arrivals.title', about: 'desk.job.arrivals.about' },
  { to: '/doctor/admit', label: 'team.admit.title', about: 'desk.job.admit.about' },
  { to: '/doctor/enrol', label: 'desk.enrol.title', about: 'desk.job.enrol.about' },
  { to: '/doctor/lost-card', label: 'desk.lost.title', about: 'desk.job.lost.about' },
  { to: '/doctor/confirm', label: 'desk.confirm.title', about: 'desk.job.confirm.about' },
] as const;

/**
 * The reception desk's tasks. This is the receptionists' home page; doctors and nurses reach it from their
 * menu.
 */
export function Page() {
  const teams = useCall('team.listOwnTeams', undefined);
  const hasNoJobs = teams.kind === 'ready' && teams.value.some(({ hasRoster }) => !hasRoster);
  return (
    <PageLayout title={t('desk.title')}>
      <LinkCards links={JOBS.map(({ to, label, about }) => ({ to, label: t(label), about: t(about) }))} />
      {hasNoJobs ? <Notice text={t('desk.no-jobs')} /> : null}
    </PageLayout>
  );
}
