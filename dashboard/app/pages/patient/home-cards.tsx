/** The cards of the patient's home page, loaded on demand. */
import '../record/record.css';
import './home.css';
import { Fragment, type ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import {
  GapNotice,
  Icon,
  LeftOutNotice,
  List,
  ListRow,
  Literal,
  Loading,
  Panel,
} from '../../design/index.ts';
import { patientBase } from '../../router/profile-paths.ts';
import { useCall, type CallState } from '../../state/use-call.ts';
import { useWatchedChart } from '../../state/use-watched-chart.ts';
import type { PatientHome } from '../../worker/patient/home.ts';
import type { PatientAlerts } from '../../worker/alerts/calls.ts';
import type { KeyInformationView, MissingReason } from '../../worker/record/key-information.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { t } from '../../i18n/translate.ts';
import { AlertPanels, SeenAdvice } from '../alerts/patient-alerts.tsx';
import { CallResult, isLockedOut } from '../common/call-result.tsx';
import { personNameText } from '../common/name-text.ts';
import { UpcomingAppointments } from '../entry/upcoming-appointments.tsx';
import { KeyInformationSections } from '../record/key-information.tsx';
import { CardUses } from '../team/card-uses.tsx';
import { ChangedMedicines, NewsPanel } from '../common/news-panel.tsx';
import { KeyHelp } from '../record/key-helpers.tsx';
import { LatestCoverage } from '../record/measurements/latest-coverage.tsx';
import { useLatest, type Latest } from '../record/measurements/use-latest.ts';
import { Vitals } from '../record/measurements/vitals.tsx';
import { ClosureNotice, ClosureStatus } from './closure-notice.tsx';
import { HomeTopics } from './home-topics.tsx';
import { ProfileTasks } from './profile-tasks.tsx';

export interface CardsProps {
  ward: string;
  view: PatientHome;
  alerts: CallState<PatientAlerts>;
  /** Shown right after the readings. */
  children: ComponentChildren;
}

export function HomeCards(props: CardsProps) {
  const closure = useCall('patient.getClosure', { patient: props.ward });
  return (
    <>
      <ClosureStatus state={closure} ward={props.ward} />
      <Cards {...props} hasClosureNotice={closure.kind === 'ready' && closure.value !== null} />
    </>
  );
}

function Cards({
  ward,
  view,
  alerts,
  children,
  hasClosureNotice,
}: CardsProps & { hasClosureNotice: boolean }) {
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
    for (const { reload } of [news, keyInformation, latest, alerts]) reload();
  };
  const cards =
    latest.kind === 'failed' && isLockedOut(latest) ? { ...latest, reload: reloadRecord } : keyInformation;
  const hasChanges = news.kind === 'ready' && news.value.charts.some(({ items }) => items.length > 0);
  // Changed medicines come first, and must not push the cards away under a finger.
  if (news.kind === 'loading') return <Loading step={undefined} />;
  return (
    <>
      {alerts.kind === 'ready' ? (
        <div class="home-advice">
          <SeenAdvice patient={ward} alerts={alerts.value.alerts} />
        </div>
      ) : null}
      <ChangedMedicines state={news} base={base} />
      {cards.kind === 'failed' && latest.kind !== 'ready' ? null : (
        <Readings latest={measurements} base={base} />
      )}
      {children}
      <div class="grid">
        <HomeTopics ward={ward} results={latest.kind === 'ready' ? latest.value.results : []} />
        {cards.kind === 'failed' && !hasChanges ? null : (
          <NewsPanel state={news} baseOf={() => base} areMedicinesAbove />
        )}
      </div>
      {ward === '' ? <Dependants /> : null}
      {ward === '' ? <CardUses /> : null}
      <GapNotice proof={facts?.proof ?? null} keyHelp={<KeyHelp patient={ward} />} />
      {ward === '' && !hasClosureNotice ? (
        <FirstSteps hasNoReadings={hasNoReadings} hasProposal={view.assignments > 0} />
      ) : null}
      {/* Report a failure to open the record only once. */}
      <CallResult state={cards}>
        {({ banner: { gap }, sections }) => (
          <div class="stack home-cards">
            <div class="grid">
              <div class="stack">
                <Lists sections={sections} gap={gap} base={base} />
              </div>
              {gap === 'coming' ? null : (
                <UpcomingAppointments
                  patient={ward}
                  base={base}
                  isAlone={latest.kind === 'ready'}
                  isComplete={gap === null}
                />
              )}
            </div>
          </div>
        )}
      </CallResult>
      <AlertPanels state={alerts} patient={ward} only="rest" />
    </>
  );
}

function Readings({ latest, base }: { latest: Latest; base: string }) {
  return (
    <div class="stack home-readings">
      <CallResult state={latest.state}>
        {(view) => (
          <>
            <LeftOutNotice proof={view.proof} />
            <Vitals view={view} base={base} mayAdd withChange />
            {latest.wider?.kind === 'failed' ? <LatestCoverage latest={latest} view={view} /> : null}
          </>
        )}
      </CallResult>
    </div>
  );
}

/** The medicines, and then the allergies. */
function Lists({
  sections,
  gap,
  base,
}: Pick<KeyInformationView, 'sections'> & { gap: MissingReason | null; base: string }) {
  const ended = sections.filter(({ section }) => section === 'drugs-ended');
  const medicines = sections.filter((one) => one.section.startsWith('drugs') && !ended.includes(one));
  const allergies = sections.filter(({ section }) => section === 'allergies');
  return (
    <>
      <KeyInformationSections sections={medicines} gap={gap} base={base} />
      {ended.length === 0 ? null : (
        <FoldedOnPhone title={formatPhrase({ word: 'section.drugs-ended' })}>
          <KeyInformationSections sections={ended} base={base} />
        </FoldedOnPhone>
      )}
      <KeyInformationSections sections={allergies} gap={gap} base={base} />
    </>
  );
}

/** Cards that a narrow screen shows only on request. Wide screens and print always show them. */
function FoldedOnPhone({ title, children }: { title: string; children: ComponentChildren }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <div class="home-fold">
      <button type="button" class="panel" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        {title}
        <Icon name="next" />
      </button>
      {children}
    </div>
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
      {wards.map(({ patient, patientName, hasKeys }) => {
        const name = personNameText(patientName, patient);
        return (
          <Fragment key={patient}>
            <ClosureNotice ward={patient} name={name} />
            {hasKeys ? <WardChanges patient={patient} name={name} /> : null}
            {hasKeys ? <ProfileTasks ward={patient} name={name} /> : null}
            <CardUses ward={patient} name={name} />
          </Fragment>
        );
      })}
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

/** A ward's changes on the guardian's own home page. Renders nothing while there are none. */
function WardChanges({ patient, name }: { patient: string; name: string }) {
  const news = useCall('news.list', { patient });
  if (news.kind === 'loading' || (news.kind === 'ready' && news.value.charts.length === 0)) return null;
  return <NewsPanel state={news} baseOf={patientBase} name={name} />;
}
