import { Notice } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import { PatientAlerts } from '../alerts/patient-alerts.tsx';
import { personNameText } from '../common/name-text.ts';
import { LoadFailure } from '../common/load-failure.tsx';

/** Shows a guardian the urgent values of each ward. They are also sent by e-mail. */
export function WardNews() {
  const state = useCall('patient.listGuardians', undefined);
  if (state.kind === 'failed') return <LoadFailure of={state} />;
  const wards = state.kind === 'ready' ? state.value.wards.filter((ward) => ward.state === 'active') : [];
  return (
    <>
      {wards.map(({ patient, patientName, hasKeys }) => {
        const View = hasKeys ? PatientAlerts : LockedWard;
        return <View key={patient} patient={patient} name={personNameText(patientName, patient)} />;
      })}
    </>
  );
}

interface Ward {
  patient: string;
  name: string;
}

function LockedWard({ patient, name }: Ward) {
  const state = useCall('ward.hasOpenAlerts', { patient });
  if (state.kind === 'failed') return state.error.code === 'no-access' ? null : <LoadFailure of={state} />;
  return state.kind === 'ready' && state.value ? (
    <Notice tone="halt" title={t('urgent.hidden', { name })}>
      <p>
        {t('urgent.hidden.no-keys')} {t('urgent.hidden.advice')}
      </p>
    </Notice>
  ) : null;
}
