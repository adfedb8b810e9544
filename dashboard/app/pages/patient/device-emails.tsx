import { Notice } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import { AlertEmailsQuestion } from '../alerts/alert-emails.tsx';

/** Asks about alert emails before a device is connected. Renders nothing once the patient has chosen. */
export function DeviceEmails({ patient }: { patient: string }) {
  const state = useCall('alerts.getAlertEmails', { patient });
  const may = useCall('alerts.mayChooseEmails', { patient });
  if (state.kind !== 'ready' || may.kind !== 'ready' || state.value.isChosen) return null;
  return may.value ? (
    <AlertEmailsQuestion patient={patient} view={state.value} onChanged={state.reload} />
  ) : (
    <Notice tone="wait" text={t('apps.emails.ask')} />
  );
}
