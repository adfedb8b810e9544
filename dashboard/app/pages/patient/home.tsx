import type { ComponentChildren, ComponentType } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { Link, Loading, Notice, PageLayout, ProofStatus } from '../../design/index.ts';
import { patientBase } from '../../router/profile-paths.ts';
import type { PageProps } from '../../router/route.ts';
import { useCall } from '../../state/use-call.ts';
import { lastPerson } from '../../state/session.ts';
import { t, withDeferredTexts } from '../../i18n/translate.ts';
import { AlertPanels } from '../alerts/patient-alerts.tsx';
import { CallResult } from '../common/call-result.tsx';
import { NotLoaded } from '../common/load-failure.tsx';
import { personNameText } from '../common/name-text.ts';
import { ClaimNotice } from '../desk/claim-notice.tsx';
import type { CardsProps } from './home-cards.tsx';
import { ProfileTasks } from './profile-tasks.tsx';
import { WardNews } from './ward-news.tsx';
import { textFor } from './ward-text.ts';

export function Page({ parameters: { patient } }: PageProps) {
  return patient === undefined ? <OwnHome /> : <WardHome ward={patient} />;
}

function OwnHome() {
  const claim = useCall('desk.getClaimStep', undefined);
  const step = claim.kind === 'ready' ? claim.value : null;
  const name = lastPerson.value?.name ?? '';
  const title = name === '' ? t('patient.home.hello.unnamed') : t('patient.home.hello', { name });
  if (step === 'show-card' || step === 'ask-doctor')
    return (
      <PageLayout title={title}>
        <ClaimNotice step={step} />
      </PageLayout>
    );
  return (
    <Home ward="" title={title}>
      <WardNews />
      <ClaimNotice step={step} />
    </Home>
  );
}

function WardHome({ ward }: { ward: string }) {
  const state = useCall('patient.listGuardians', undefined);
  const row = state.kind === 'ready' ? state.value.wards.find(({ patient }) => patient === ward) : undefined;
  const title = t('patient.home.title');
  return (
    <Home
      ward={ward}
      title={row ? t('ward.titled', { name: personNameText(row.patientName, ward), title }) : title}
    />
  );
}

function Home({ ward, title, children }: { ward: string; title: string; children?: ComponentChildren }) {
  const home = useCall('patient.getPatientHome', { patient: ward });
  const alerts = useCall('chart.getPatientAlerts', { patient: ward });
  const base = patientBase(ward);
  return (
    <PageLayout title={title} isWide>
      <AlertPanels state={alerts} patient={ward} only="open" />
      {children}
      <CallResult state={home}>
        {(view) => (
          <>
            {view.emergencies === 0 ? null : (
              <Notice
                tone="halt"
                title={textFor(ward, 'patient.home.emergency', { count: view.emergencies })}
              >
                <p>{textFor(ward, 'patient.home.emergency.text')}</p>
                <p>
                  <Link to={`${base}/emergency`}>{t('patient.home.emergency.look')}</Link>
                </p>
              </Notice>
            )}
            <LazyCards ward={ward} view={view} alerts={alerts}>
              <ProfileTasks
                ward={ward}
                known={{ '/requests': view.requests, '/doctors': view.assignments, '/emergency': 0 }}
              />
            </LazyCards>
            <ProofStatus {...view.proof} />
          </>
        )}
      </CallResult>
    </PageLayout>
  );
}

/** Loads the cards after the first paint, which keeps them out of the first-load budget. */
function LazyCards(props: CardsProps) {
  const [module, setModule] = useState<{ HomeCards: ComponentType<CardsProps> } | 'failed'>();
  const load = (): void =>
    void withDeferredTexts(import('./home-cards.tsx')).then(setModule, () => setModule('failed'));
  useEffect(load, []);
  if (module === undefined) return <Loading step={undefined} />;
  if (module === 'failed')
    return (
      <>
        <NotLoaded onRetry={load} />
        {props.children}
      </>
    );
  return <module.HomeCards {...props} />;
}
