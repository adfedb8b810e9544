import { Link, Literal, PageLayout, Panel, SummaryList } from '../../design/index.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { t } from '../../i18n/translate.ts';
import type { PageProps } from '../../router/route.ts';
import { useCall } from '../../state/use-call.ts';
import { CallResult } from '../common/call-result.tsx';
import { patientNameText } from '../common/name-text.ts';
import { TeamReason } from '../doctor/care-reasons.tsx';
import { valueOf } from '../doctor/use-patients.ts';
import { ClosureNotice } from '../team/closure-notice.tsx';
import { DischargeButton } from '../team/discharge-button.tsx';
import { Registration } from './registration.tsx';

/** The receptionist's view of a chart URL. It shows the patient's registration and opens no record. */
export function Page({ parameters: { patient = '' }, children }: PageProps) {
  // A page inside the chart says itself why she cannot open it.
  if (children) return <>{children}</>;
  return (
    <PageLayout
      title={t('desk.registration')}
      lead={t('desk.details.lead')}
      back={{ to: '/doctor/patients', label: t('doctor.patients.title') }}
    >
      <PatientDetails patient={patient} />
    </PageLayout>
  );
}

export function PatientDetails({ patient }: { patient: string }) {
  const state = useCall('desk.getPatientDetails', { patient });
  const teams = valueOf(useCall('team.listOwnTeams', undefined)) ?? [];
  return (
    <CallResult state={state}>
      {({ person, teams: periods, closure }) => {
        const name = patientNameText(person, patient);
        const facts = [
          { label: t('doctor.find.birthDate'), text: person.born && formatPhrase({ date: person.born }) },
          { label: t('doctor.column.number'), text: person.number },
          { label: t('desk.details.former'), text: person.former },
        ];
        return (
          <>
            <h2>
              <Literal>{name}</Literal>
            </h2>
            <SummaryList
              rows={facts.flatMap(({ label, text }) =>
                text ? { label, value: <Literal>{text}</Literal> } : [],
              )}
            />
            <ClosureNotice care={{ closure }} />
            {closure === null || periods.length > 0 ? (
              <Panel title={t('team.care.title')}>
                <div class="stack">
                  {periods.length === 0 ? (
                    <p>
                      {t('team.no-access')}. <Link to="/doctor/admit">{t('team.admit.title')}</Link>
                    </p>
                  ) : null}
                  {periods.map((care) => (
                    <div class="actions" key={care.team}>
                      <span>
                        <TeamReason care={care} teams={teams} />
                      </span>
                      {care.untilMs === null ? null : (
                        <DischargeButton
                          action="discharge-patient"
                          name={name}
                          team={care.team}
                          patient={patient}
                        />
                      )}
                    </div>
                  ))}
                </div>
              </Panel>
            ) : null}
            <Registration
              patient={patient}
              name={name}
              family={person.name.split(', ').slice(0, -1).join(', ')}
              onChange={state.reload}
            />
          </>
        );
      }}
    </CallResult>
  );
}
