import { Link } from '../design/index.ts';
import { listText } from '../i18n/locale.ts';
import { t } from '../i18n/translate.ts';
import { alertValueText } from '../pages/alerts/alert-value.tsx';
import { advicePanels, isOpen } from '../pages/alerts/patient-alerts.tsx';
import { currentPath } from '../router/location.ts';
import { patientBase } from '../router/profile-paths.ts';
import { useCall } from '../state/use-call.ts';
import { Banner } from './banner.tsx';

/** More values would push the page off a phone's first screen. */
const VALUES_NAMED_MAX = 2;

/** Keeps a patient's urgent advice in view on every page that does not have it. `ward` is empty in her own profile. */
export function AdviceBanner({ ward }: { ward: string }) {
  const home = patientBase(ward);
  const state = useCall('chart.getPatientAlerts', { patient: ward });
  const open = state.kind === 'ready' ? state.value.alerts.filter(isOpen) : [];
  if (open.length === 0 || advicePanels.value > 0 || currentPath.value === home) return null;
  const values = listText(open.slice(0, VALUES_NAMED_MAX).map(alertValueText), '; ');
  return (
    <Banner level="urgent" text={t('patient.advice', { values })}>
      <Link to={home}>{t('patient.advice.open')}</Link>
    </Banner>
  );
}
