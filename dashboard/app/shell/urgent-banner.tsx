import { Link } from '../design/index.ts';
import { t } from '../i18n/translate.ts';
import { currentPath } from '../router/location.ts';
import { WORKLIST_PATH } from '../state/tasks.ts';
import { framedPatient, urgentAlerts } from '../state/worklist.ts';
import { Banner } from './banner.tsx';

/** Counts a clinician's open alerts, except on the worklist and on a chart that shows urgent values of its own. */
export function UrgentBanner() {
  const all = urgentAlerts.value;
  const isInChart = all.some(({ chart }) => chart.patient === framedPatient.value);
  if (all.length === 0 || isInChart || currentPath.value === WORKLIST_PATH) return null;
  return (
    <Banner level="urgent" text={t('urgent.banner', { count: all.length })}>
      <Link to={WORKLIST_PATH}>{t('urgent.banner.open')}</Link>
    </Banner>
  );
}
