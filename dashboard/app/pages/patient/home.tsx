import type { ComponentType } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import {
  Icon,
  Link,
  List,
  ListRow,
  Loading,
  Notice,
  PageLayout,
  Panel,
  ProofStatus,
} from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import { lastPerson } from '../../state/session.ts';
import { taskCounts } from '../../state/tasks.ts';
import type { PatientHome } from '../../worker/patient/home.ts';
import { t } from '../../i18n/translate.ts';
import { PatientAlerts } from '../alerts/patient-alerts.tsx';
import { CallResult } from '../common/call-result.tsx';
import { ClaimNotice } from '../desk/claim-notice.tsx';
import { WardNews } from './ward-news.tsx';

export function Page() {
  const home = useCall('patient.home', undefined);
  const claim = useCall('desk.claim-step', undefined);
  const step = claim.kind === 'ready' ? claim.value : null;
  const actions = (
    <>
      <Link to="/patient/records?form=reading" kind="secondary" icon="add">
        {t('entry.reading.title')}
      </Link>
      <Link to="/patient/records" kind="primary">
        {t('patient.home.records')}
      </Link>
    </>
  );
  const name = lastPerson.value?.name ?? '';
  const title = name === '' ? t('patient.home.hello.unnamed') : t('patient.home.hello', { name });
  if (step === 'show-card' || step === 'ask-doctor')
    return (
      <PageLayout title={title}>
        <ClaimNotice step={step} />
      </PageLayout>
    );
  return (
    <PageLayout title={title} lead={t('patient.home.lead')} isWide actions={actions}>
      <PatientAlerts />
      <WardNews />
      <ClaimNotice step={step} />
      <CallResult state={home}>
        {(view) => (
          <>
            <EmergencyAccessNotice count={view.emergencies} />
            <Tasks view={view} />
            <LazyCards view={view} />
            <ProofStatus {...view.proof} />
          </>
        )}
      </CallResult>
    </PageLayout>
  );
}

export function EmergencyAccessNotice({ count }: { count: number }) {
  return count === 0 ? null : (
    <Notice tone="halt" title={t('patient.home.emergency', { count })}>
      <p>{t('patient.home.emergency.text')}</p>
      <p>
        <Link to="/patient/emergency">{t('patient.home.emergency.look')}</Link>
      </p>
    </Notice>
  );
}

function Tasks({ view }: { view: PatientHome }) {
  const tasks = (
    [
      ['/patient/requests', 'patient.home.waiting.requests', view.requests],
      ['/patient/doctors', 'patient.home.waiting.doctors', view.assignments],
      ['/patient/messages', 'clinical.unread', taskCounts.value['/patient/messages'] ?? 0],
      ['/patient/sharing', 'patient.home.waiting.replies', taskCounts.value['/patient/sharing'] ?? 0],
    ] as const
  ).filter(([, , count]) => count > 0);
  return tasks.length === 0 ? null : (
    <Panel title={t('patient.home.waiting')} icon="administrative">
      <List>
        {tasks.map(([to, key, count]) => (
          <ListRow key={to} to={to} title={t(key, { count })} action={<Icon name="next" />} />
        ))}
      </List>
    </Panel>
  );
}

/** Loads the cards after the first paint, which keeps them out of the first-load budget. */
function LazyCards({ view }: { view: PatientHome }) {
  const [module, setModule] = useState<{ HomeCards: ComponentType<{ view: PatientHome }> } | 'failed'>();
  useEffect(() => void import('./home-cards.tsx').then(setModule, () => setModule('failed')), []);
  if (module === undefined) return <Loading step={undefined} />;
  if (module === 'failed') return <Notice tone="halt" text={t('patient.home.failed')} />;
  return <module.HomeCards view={view} />;
}
