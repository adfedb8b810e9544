import { Link } from '../design/index.ts';
import { currentPath } from '../router/location.ts';
import { alertKinds, ALERTS_PATH, taskCounts } from '../state/tasks.ts';
import { t } from '../i18n/translate.ts';
import { Banner } from './banner.tsx';

/** Leads from every page to the alerts, for as long as there are any. */
export function AlertBanner() {
  if ((taskCounts.value[ALERTS_PATH] ?? 0) === 0 || currentPath.value === ALERTS_PATH) return null;
  const [kind = 'several', ...others] = new Set(alertKinds.value);
  return (
    <Banner level="warning" text={t(`shell.alerts.${others.length === 0 ? kind : 'several'}`)}>
      <Link to={ALERTS_PATH}>{t('shell.alerts.open')}</Link>
    </Banner>
  );
}
