import { Link } from '../design/index.ts';
import { t } from '../i18n/translate.ts';
import { currentPath } from '../router/location.ts';
import { WORKLIST_PATH } from '../state/tasks.ts';
import { framedPatient, urgentAlerts, urgentHeldCount } from '../state/worklist.ts';
import { Banner } from './banner.tsx';

/** Counts a clinician's open alerts, or else the urgent held messages, except on the worklist and on a chart that shows urgent values of its own. */
export function UrgentBanner() {
  const all = urgentAlerts.value;
  const isInChart = all.some(({ chart }) => chart.patient === framedPatient.value);
  const held = urgentHeldCount.value;
  const hasAlerts = all.length > 0 && !isInChart;
  if ((!hasAlerts && held === 0) || currentPath.value === WORKLIST_PATH) return null;
  const text = hasAlerts
    ? t('urgent.banner', { count: all.length })
    : t('urgent.held.urgent', { number: held });
  return (
    <Banner level="urgent" text={text}>
      <Link to={WORKLIST_PATH}>{t('urgent.banner.open')}</Link>
    </Banner>
  );
}
