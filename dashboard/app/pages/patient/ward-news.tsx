import { ErrorMessage, Icon, List, ListRow, Notice, Panel } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { taskCounts } from '../../state/tasks.ts';
import { useCall } from '../../state/use-call.ts';
import { PatientAlerts } from '../alerts/patient-alerts.tsx';
import { personNameText } from '../common/name-text.ts';
import { patientBase } from '../record/chart-location.ts';
import { WARD_SECTIONS } from './ward-bar.tsx';

/** The urgent values of a guardian's wards, about which she is mailed, and what waits for her answer. */
export function WardNews() {
  const state = useCall('patient.guardians', undefined);
  if (state.kind === 'failed') return <ErrorMessage error={state.error} onRetry={state.reload} />;
  const wards = state.kind === 'ready' ? state.value.wards.filter((ward) => ward.state === 'active') : [];
  return (
    <>
      {wards.map(({ patient, patientName, hasKeys }) => {
        const View = hasKeys ? OpenWard : LockedWard;
        return <View key={patient} patient={patient} name={personNameText(patientName, patient)} />;
      })}
    </>
  );
}

interface Ward {
  patient: string;
  name: string;
}

function OpenWard({ patient, name }: Ward) {
  const tasks = WARD_SECTIONS.flatMap(([path, label]) => {
    const to = patientBase(patient) + path;
    const count = taskCounts.value[to] ?? 0;
    return count === 0 ? [] : { to, title: t('ward.section.count', { label: t(label), count }) };
  });
  return (
    <>
      <PatientAlerts patient={patient} name={name} />
      {tasks.length === 0 ? null : (
        <Panel title={t('ward.tasks', { name })} icon="administrative">
          <List>
            {tasks.map((task) => (
              <ListRow key={task.to} {...task} action={<Icon name="next" />} />
            ))}
          </List>
        </Panel>
      )}
    </>
  );
}

function LockedWard({ patient, name }: Ward) {
  const state = useCall('ward.alerts-open', { patient });
  return state.kind === 'ready' && state.value ? (
    <Notice tone="halt" title={t('urgent.hidden', { name })}>
      <p>
        {t('urgent.hidden.no-keys')} {t('urgent.hidden.advice')}
      </p>
    </Notice>
  ) : null;
}
