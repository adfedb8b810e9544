/** The cards of the patient's home page, loaded on demand. */
import '../record/record.css';
import './home.css';
import type { ComponentChildren } from 'preact';
import { GapNotice, Icon, Link, List, ListRow, Literal, Loading, Panel } from '../../design/index.ts';
import { patientBase } from '../../router/profile-paths.ts';
import { useCall } from '../../state/use-call.ts';
import { useWatchedChart } from '../../state/use-watched-chart.ts';
import type { PatientHome } from '../../worker/patient/home.ts';
import { t } from '../../i18n/translate.ts';
import { CallResult, isLockedOut } from '../common/call-result.tsx';
import { personNameText } from '../common/name-text.ts';
import { UpcomingAppointments } from '../entry/upcoming-appointments.tsx';
import { KeyInformationSections } from '../record/key-information.tsx';
import { CardUses } from '../team/card-uses.tsx';
import { NewsPanel } from '../common/news-panel.tsx';
import { KeyHelp } from '../record/key-helpers.tsx';
import { useLatest } from '../record/measurements/use-latest.ts';
import { HomeMeasurements } from './home-measurements.tsx';

export interface CardsProps {
  ward: string;
  view: PatientHome;
  reloadAlerts: () => void;
  /** Shown right after the changes. */
  children: ComponentChildren;
}

export function HomeCards({ ward, view, reloadAlerts, children }: CardsProps) {
  const base = patientBase(ward);
  // Home is the patient's own view of her chart, where she looks for the reading that she has just taken.
  useWatchedChart({ patient: ward });
  const news = useCall('news.list', { patient: ward });
  const keyInformation = useCall('record.getKeyInformation', { patient: ward });
  const measurements = useLatest({ patient: ward }, keyInformation);
  const latest = measurements.state;
  const facts = keyInformation.kind === 'ready' ? keyInformation.value : undefined;
  const hasNoReadings =
    latest.kind === 'ready' && measurements.wider === undefined && latest.value.vitals.length === 0;
  // A single error message covers all cards and the alerts above them, so a retry must reload them all.
  const reloadRecord = (): void => {
    for (const { reload } of [news, keyInformation, latest]) reload();
    reloadAlerts();
  };
  const cards =
    latest.kind === 'failed' && isLockedOut(latest) ? { ...latest, reload: reloadRecord } : keyInformation;
  // The changes come first, and must not push the cards away under a finger.
  if (news.kind === 'loading') return <Loading step={undefined} />;
  return (
    <>
      {ward === '' ? <CardUses /> : null}
      {cards.kind === 'failed' ? null : (
        <NewsPanel state={news} baseOf={() => base}>
          <Link to={`${base}/accesses`}>{t('news.accesses')}</Link>
        </NewsPanel>
      )}
      {children}
      <GapNotice proof={facts?.proof ?? null} keyHelp={<KeyHelp patient={ward} />} />
      {ward === '' ? (
        <>
          <FirstSteps hasNoReadings={hasNoReadings} hasProposal={view.assignments > 0} />
          <Dependants />
        </>
      ) : null}
      {/* Report a failure to open the record only once. */}
      <CallResult state={cards}>
        {({ banner: { gap }, sections }) => (
          <div class="grid home-cards">
            <div class="stack">
              <HomeMeasurements base={base} latest={measurements} />
            </div>
            <div class="stack">
              {gap === 'coming' ? null : (
                <UpcomingAppointments
                  patient={ward}
                  base={base}
                  isAlone={latest.kind === 'ready'}
                  isComplete={gap === null}
                />
              )}
              <KeyInformationSections
                sections={sections.filter(
                  ({ section }) => section === 'allergies' || section.startsWith('drugs'),
                )}
                gap={gap}
                base={base}
              />
            </div>
          </div>
        )}
      </CallResult>
    </>
  );
}

/**
 * Lists the setup steps that a new user has not completed. A user who turned emergency access off is not
 * asked again.
 */
function FirstSteps({ hasNoReadings, hasProposal }: { hasNoReadings: boolean; hasProposal: boolean }) {
  const emergency = useCall('patient.getEmergencySettings', undefined);
  // This call derives `hasDoctor` from the rights table, so a team's doctors count.
  const care = useCall('alerts.getAlertEmails', { patient: '' });
  const isUndecided = emergency.kind === 'ready' && emergency.value.setting.height === 0;
  const hasNoDoctor = care.kind === 'ready' && !care.value.hasDoctor && !hasProposal;
  const steps = (
    [
      ['emergency', 'emergency', '/patient/emergency', isUndecided],
      ['doctor', 'condition', '/patient/sharing', hasNoDoctor],
      ['record', 'add', '/patient/records?form=reading', hasNoReadings && (isUndecided || hasNoDoctor)],
    ] as const
  ).filter(([, , , isOpen]) => isOpen);
  return steps.length === 0 ? null : (
    <Panel title={t('patient.home.start')}>
      <List>
        {steps.map(([step, icon, to]) => (
          <ListRow
            key={step}
            icon={icon}
            to={to}
            title={t(`patient.home.start.${step}`)}
            detail={t(`patient.home.start.${step}.text`)}
            action={<Icon name="next" />}
          />
        ))}
      </List>
    </Panel>
  );
}

function Dependants() {
  const state = useCall('patient.listGuardians', undefined);
  const wards = state.kind === 'ready' ? state.value.wards.filter((ward) => ward.state === 'active') : [];
  return wards.length === 0 ? null : (
    <>
      {wards.map(({ patient, patientName }) => (
        <CardUses key={patient} ward={patient} name={personNameText(patientName, patient)} />
      ))}
      <Panel title={t('ties.guardian.wards')} icon="people">
        <List>
          {wards.map(({ patient, patientName, hasKeys }) => (
            <ListRow
              key={patient}
              to={hasKeys ? patientBase(patient) : '/patient/profiles'}
              title={<Literal>{personNameText(patientName, patient)}</Literal>}
              action={<Icon name="next" />}
            />
          ))}
        </List>
      </Panel>
    </>
  );
}
