import { Link, Literal, Notice } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import type { PersonDetail } from '../../worker/administrator/people.ts';
import { CallResult } from '../common/call-result.tsx';
import { PersonLink } from './actor-name.tsx';

/** The patients and teams that lose a doctor or a member of staff who is suspended. */
export function Dependants({ detail: { role, care, olderCare, teams } }: { detail: PersonDetail }) {
  if (role !== 'doctor' && role !== 'staff') return null;
  const patients = care.filter(({ state }) => state === 'active').map(({ patient }) => patient);
  return (
    <>
      {patients.length === 0 ? null : (
        <Notice
          tone="halt"
          title={t('administrator.dependants.patients', { count: patients.length })}
          text={t('administrator.dependants.patients.text')}
        >
          <ul class="bullets">
            {patients.map((patient) => (
              <li key={patient.id}>
                <PersonLink {...patient} />
              </li>
            ))}
          </ul>
        </Notice>
      )}
      {olderCare === 0 ? null : (
        <Notice tone="wait" text={t('administrator.dependants.older', { number: olderCare })} />
      )}
      {teams.length === 0 ? null : (
        <Notice tone="wait" title={t('administrator.dependants.teams', { count: teams.length })}>
          <ul class="bullets">
            {teams.map(({ id, name, isOnlyLead, isOnlyDoctor }) => (
              <li key={id}>
                <Link to={`/administrator/teams/${id}`}>
                  <Literal>{name}</Literal>
                </Link>{' '}
                {isOnlyDoctor ? t('administrator.dependants.only-doctor') : null}{' '}
                {isOnlyLead ? t('administrator.dependants.only-lead') : null}
              </li>
            ))}
          </ul>
        </Notice>
      )}
    </>
  );
}

/** The patients whom this person covers, treats through a share, or acts for as a guardian. */
export function OtherDependants({ id }: { id: string }) {
  return (
    <CallResult state={useCall('administrator.listOtherDependants', { id })}>
      {({ patients, older }) => (
        <>
          {patients.length === 0 ? null : (
            <Notice tone="wait" title={t('administrator.dependants.others')}>
              <ul class="bullets">
                {patients.map((patient) => (
                  <li key={patient.id}>
                    <PersonLink {...patient} />
                  </li>
                ))}
              </ul>
            </Notice>
          )}
          {older === 0 ? null : <p>{t('administrator.dependants.others.older', { number: older })}</p>}
        </>
      )}
    </CallResult>
  );
}
