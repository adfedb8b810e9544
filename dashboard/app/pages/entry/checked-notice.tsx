import type { ComponentChildren } from 'preact';
import { Notice } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import { AlertPanels } from '../alerts/patient-alerts.tsx';
import { textFor } from '../patient/ward-text.ts';

/** Confirms a patient's values, below any advice. It is green only once they are checked and none is urgent. */
export function CheckedNotice(props: {
  patient: string;
  records: readonly string[];
  title: string;
  children?: ComponentChildren;
}) {
  const { patient, records, title } = props;
  const state = useCall('chart.getPatientAlerts', { patient });
  const isClear =
    state.kind === 'ready' &&
    !state.value.alerts.some((alert) => records.some((id) => alert.records.includes(id)));
  return (
    <>
      <AlertPanels {...{ state, patient, records }} />
      <Notice tone={isClear ? 'good' : 'plain'} title={title}>
        {state.kind === 'ready' ? null : (
          <p role="status">
            <strong>
              {t(state.kind === 'loading' ? 'patient.reading.unknown' : 'patient.reading.unchecked')}
            </strong>{' '}
            {state.kind === 'failed' ? textFor(patient, 'urgent.patient.unwell') : null}
          </p>
        )}
        {props.children}
      </Notice>
    </>
  );
}
