import { Link, Literal, Notice, Panel, Tag } from '../../../design/index.ts';
import { minuteText } from '../../../i18n/format.ts';
import { t } from '../../../i18n/translate.ts';
import { patientBase } from '../../../router/profile-paths.ts';
import { personNameText } from '../../common/name-text.ts';
import { textFor } from '../ward-text.ts';
import { AccessRow, AskFirst, ReadsTag, RemainingAccess, type SectionProps } from './access-row.tsx';

/** Lists active emergency accesses, and says whether a doctor can start one. */
export function Emergencies({ ward, list, onDone }: SectionProps) {
  const { emergencies, emergencyAccess } = list;
  const isOn = emergencyAccess.kind !== 'off';
  const settings = `${patientBase(ward)}/emergency`;
  const setting = t('access.emergency.setting');
  return (
    <Panel title={t('patient.emergency.title')} icon="emergency">
      {emergencies.length === 0 ? null : (
        <Notice tone="halt" title={textFor(ward, 'patient.home.emergency', { count: emergencies.length })} />
      )}
      <ul class="lines">
        {emergencies.map((row) => (
          <AccessRow
            key={row.emergency}
            name={personNameText(row.name, row.id)}
            status={<ReadsTag {...row} />}
            needsAttention
            facts={
              <>
                <Literal>{row.home}</Literal>
                {row.untilMs === null ? null : (
                  <span>{t('patient.sharing.until', { date: minuteText(row.untilMs) })}</span>
                )}
              </>
            }
            whoCanEnd={row.whoCanEnd}
            end={
              <AskFirst
                action={t('sharing.emergency.end')}
                name={personNameText(row.name, row.id)}
                call="patient.endEmergencyAsPatient"
                input={{ id: row.emergency, patient: ward }}
                onDone={onDone}
              >
                <p>{t('access.end.emergency')}</p>
                <p>{t('sharing.revoke.not')}</p>
                <RemainingAccess
                  list={list}
                  rows={[row, ...list.teams.filter(({ dependsOn }) => dependsOn.includes(row.id))]}
                />
              </AskFirst>
            }
          />
        ))}
        <AccessRow
          name={setting}
          status={
            <Tag tone={isOn ? 'good' : 'plain'}>
              {t(isOn ? 'access.emergency.on' : 'access.emergency.off')}
            </Tag>
          }
          actions={<Link to={settings}>{t('access.emergency.more')}</Link>}
          whoCanEnd={isOn ? emergencyAccess.whoCanEnd : 'caller'}
          end={
            isOn ? (
              <AskFirst
                action={t('access.emergency.turn-off')}
                name={t('patient.emergency.title')}
                call="patient.disableEmergencyAccess"
                input={{ patient: ward }}
                onDone={onDone}
              >
                <p>{t('access.emergency.turn-off.text')}</p>
              </AskFirst>
            ) : (
              <Link to={settings} kind="secondary">
                {t('patient.emergency.prepare')}
              </Link>
            )
          }
        >
          <p>{t(`access.emergency.${emergencyAccess.kind}.text`)}</p>
        </AccessRow>
      </ul>
    </Panel>
  );
}
