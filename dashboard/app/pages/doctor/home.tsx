import { useEffect } from 'preact/hooks';
import {
  EmptyState,
  Icon,
  Link,
  List,
  ListRow,
  Literal,
  Loading,
  Notice,
  PageLayout,
  Panel,
  Tag,
  Time,
} from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import { ALERTS_PATH, areTasksCounted, taskCounts } from '../../state/tasks.ts';
import type { DoctorHome } from '../../worker/doctor/home.ts';
import type { OwnTeamRow } from '../../worker/team/teams.ts';
import { categoryNames } from '../../i18n/clinical-names.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import {
  AppointmentsPanel,
  ReviewPanel,
  SilentDevicesPanel,
  UrgentPanel,
} from '../alerts/worklist-panels.tsx';
import { CallResult } from '../common/call-result.tsx';
import { patientNameText } from '../common/name-text.ts';
import { ReferralsPanel } from '../team/referrals-panel.tsx';
import { MissingKeys } from './missing-keys.tsx';
import { isStaff } from '../../state/session.ts';

/** The software writes these by itself, so they are no news to a doctor. */
const UPKEEP_CATEGORIES: ReadonlySet<string> = new Set(['emergency', 'administrative']);

/** The worklist, the most pressing first. */
export function Page() {
  return isStaff() ? <StaffWorklist /> : <DoctorWorklist />;
}

function StaffWorklist() {
  // A shift begins with the ward list, so its code is fetched while the worklist loads.
  useEffect(() => void import('./patients.tsx').catch(() => undefined), []);
  const teams = useOwnTeams();
  const count = jobsToChoose(teams);
  return (
    <PageLayout
      title={t('doctor.home.hello')}
      isWide
      actions={
        <Link to="/doctor/patients" kind="secondary" icon="people">
          {t('doctor.patients.title')}
        </Link>
      }
    >
      <UrgentPanel />
      <ReferralsPanel />
      <SilentDevicesPanel />
      {count === 0 ? null : (
        <Notice tone="wait">
          <Link to="/doctor/team">{t('team.job.task', { count })}</Link>
        </Notice>
      )}
    </PageLayout>
  );
}

/** Empty until they are loaded, so that they never hold up the urgent values. */
function useOwnTeams(): readonly OwnTeamRow[] {
  const teams = useCall('team.mine', undefined);
  return teams.kind === 'ready' ? teams.value : [];
}

const jobsToChoose = (teams: readonly OwnTeamRow[]): number =>
  teams.reduce((sum, team) => sum + team.jobsToChoose, 0);

function DoctorWorklist() {
  const home = useCall('doctor.home', undefined);
  return (
    <PageLayout title={t('doctor.home.hello')} isWide>
      <UrgentPanel />
      <ReferralsPanel />
      <div class="worklist-columns">
        <div class="stack">
          <SilentDevicesPanel />
          <ReviewPanel />
        </div>
        <div class="stack">
          <Panel title={t('doctor.home.waiting')} icon="message">
            <CallResult state={home}>{(view) => <Tasks view={view} />}</CallResult>
          </Panel>
          {home.kind === 'ready' ? <MissingKeys work={home.value.work} /> : null}
          <AppointmentsPanel />
        </div>
      </div>
      <EmailHint />
      {home.kind === 'ready' ? <RecentActivity view={home.value} /> : null}
    </PageLayout>
  );
}

/** A doctor without an address hears of nothing while she is signed out, and should know that. */
function EmailHint() {
  const mail = useCall('mail.find', undefined);
  if (mail.kind !== 'ready' || mail.value.address !== undefined) return null;
  if (!mail.value.isOffered) return <Notice text={t('urgent.doctor.no-server')} />;
  return (
    <Notice text={t('urgent.doctor.no-address')}>
      <p>
        <Link to="/account">{t('urgent.doctor.add-address')}</Link>
      </p>
    </Notice>
  );
}

function Tasks({ view }: { view: DoctorHome }) {
  const { requests, shared, emergencies, sealedOut } = view;
  const counted = (page: string): number => taskCounts.value[page] ?? 0;
  const jobs = jobsToChoose(useOwnTeams());
  const tasks = [
    { to: '/doctor/patients', icon: 'key', text: 'doctor.home.sealed', count: sealedOut },
    { to: '/doctor/requests', icon: 'people', text: 'doctor.home.requests', count: requests },
    { to: '/doctor/patients?filter=shared', icon: 'share', text: 'doctor.home.shared', count: shared },
    { to: '/doctor/emergency', icon: 'emergency', text: 'doctor.home.emergencies', count: emergencies },
    // These counts arrive later, so they come last: no link moves while somebody is about to click it.
    { to: ALERTS_PATH, icon: 'warning', text: 'alerts.title', count: counted(ALERTS_PATH) },
    {
      to: '/doctor/card-patients',
      icon: 'key',
      text: 'desk.watch.count',
      count: counted('/doctor/card-patients'),
    },
    {
      to: '/doctor/pending',
      icon: 'administrative',
      text: 'team.pending.count',
      count: counted('/doctor/pending'),
    },
    { to: '/doctor/messages', icon: 'message', text: 'clinical.unread', count: counted('/doctor/messages') },
    {
      to: '/doctor/delegations',
      icon: 'note',
      text: 'doctor.home.answers',
      count: counted('/doctor/delegations'),
    },
    { to: '/doctor/team', icon: 'people', text: 'team.job.task', count: jobs },
  ] as const;
  const waiting = tasks.filter(({ count }) => count > 0);
  if (waiting.length === 0)
    return (
      <p class="soft">
        {t(areTasksCounted() && view.proof !== null ? 'doctor.home.waiting.none' : 'design.loading')}
      </p>
    );
  return (
    <List>
      {waiting.map(({ to, icon, text, count }) => (
        <ListRow key={to} to={to} icon={icon} title={t(text, { count })} action={<Icon name="next" />} />
      ))}
    </List>
  );
}

function RecentActivity({ view: { work, patients, isLooking } }: { view: DoctorHome }) {
  if (work === null) return <Loading what={t('doctor.home.looking')} />;
  if (patients === 0) return <EmptyState {...titleAndText('doctor.patients.none')} />;
  return (
    <Panel title={t('doctor.home.work')} icon="people">
      {isLooking ? <p role="status">{t('doctor.home.looking')}</p> : null}
      {work.length === 0 ? <p class="soft">{t('doctor.home.work.none')}</p> : null}
      <List>
        {work.map(({ id, person, fresh, categories, newestMs, isIncomplete }) => (
          <ListRow
            key={id}
            to={`/doctor/patients/${id}`}
            title={<Literal>{patientNameText(person, id)}</Literal>}
            time={newestMs === null ? undefined : <Time atMs={newestMs} />}
            detail={
              fresh === 0
                ? undefined
                : categoryNames(categories.filter((name) => !UPKEEP_CATEGORIES.has(name)))
            }
          >
            {isIncomplete ? <Tag tone="busy">{t('design.gap')}</Tag> : null}
          </ListRow>
        ))}
      </List>
      {patients > work.length ? (
        <p>
          <Link to="/doctor/patients">{t('doctor.home.work.more', { patients })}</Link>
        </p>
      ) : null}
    </Panel>
  );
}
