import '../record/record.css';
import {
  GapNotice,
  Link,
  Notice,
  PageLayout,
  Panel,
  PatientBanner,
  ProofStatus,
  Time,
} from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import { areTasksCounted, taskCounts } from '../../state/tasks.ts';
import type { PatientHome } from '../../worker/patient/home.ts';
import { t } from '../../i18n/translate.ts';
import { auditEntryText } from './audit-text.ts';
import { CallResult } from '../common/call-result.tsx';
import { UpcomingAppointments } from '../entry/upcoming-appointments.tsx';

export function Page() {
  const home = useCall('patient.home', undefined);
  const actions = (
    <>
      <Link to="/patient/add" kind="secondary">
        {t('patient.home.add')}
      </Link>
      <Link to="/patient/records" kind="primary">
        {t('patient.home.records')}
      </Link>
    </>
  );
  return (
    <PageLayout title={t('patient.home.hello')} isWide actions={actions}>
      <CallResult state={home}>
        {(view) => (
          <>
            <EmergencyAccessNotice count={view.emergencies} />
            <Tasks view={view} />
            <HomeRecord />
            <Accesses view={view} />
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
  const { requests, assignments } = view;
  const messages = taskCounts.value['/patient/messages'] ?? 0;
  return (
    <Panel title={t('patient.home.waiting')}>
      {requests + assignments + messages === 0 ? (
        <p class="soft">{t(areTasksCounted() ? 'patient.home.waiting.none' : 'design.loading')}</p>
      ) : null}
      {requests === 0 ? null : (
        <p>
          <a href="/patient/requests">{t('patient.home.waiting.requests', { count: requests })}</a>
        </p>
      )}
      {assignments === 0 ? null : (
        <p>
          <a href="/patient/doctors">{t('patient.home.waiting.doctors', { count: assignments })}</a>
        </p>
      )}
      {/* Counted when the page stands: nothing moves away under a finger. */}
      {messages === 0 ? null : (
        <p>
          <a href="/patient/messages">{t('clinical.unread', { count: messages })}</a>
        </p>
      )}
    </Panel>
  );
}

function Accesses({ view }: { view: PatientHome }) {
  return (
    <Panel title={t('patient.home.accesses')}>
      {view.accesses.length === 0 ? (
        view.isWhole && <p class="soft">{t('patient.home.accesses.none')}</p>
      ) : (
        <ul class="lines">
          {view.accesses.map((row) => (
            <li key={row.position}>
              <a href={`/patient/accesses/${row.position}`}>{auditEntryText(row)}</a>
              <span class="soft small">
                <Time atMs={row.timeMs} />
              </span>
            </li>
          ))}
        </ul>
      )}
      <p>
        <a href="/patient/accesses">{t('patient.home.accesses.all', { count: view.accessCount })}</a>
      </p>
    </Panel>
  );
}

/** What the record says on the home page: whose it is, and what lies ahead. */
function HomeRecord() {
  const keyInformation = useCall('record.holds', { patient: '' });
  return (
    <>
      <CallResult state={keyInformation}>
        {({ banner, proof }) => (
          <>
            <PatientBanner banner={banner} />
            <GapNotice proof={proof} />
          </>
        )}
      </CallResult>
      {/* They take the whole log: who she is and what she does not bear go first. */}
      {keyInformation.kind === 'ready' && keyInformation.value.banner.gap !== 'coming' ? (
        <UpcomingAppointments base="/patient" isAlone isComplete={keyInformation.value.banner.gap === null} />
      ) : null}
    </>
  );
}
