import { Link } from '../design/index.ts';
import { currentPath } from '../router/location.ts';
import { alertKinds, ALERTS_PATH, taskCounts } from '../state/tasks.ts';
import { t } from '../i18n/translate.ts';
import { Banner } from './banner.tsx';

/** A banner on every page that links to the alerts, shown while any exist. */
export function AlertBanner() {
  if ((taskCounts.value[ALERTS_PATH] ?? 0) === 0 || currentPath.value === ALERTS_PATH) return null;
  const [kind = 'several', ...others] = new Set(alertKinds.value);
  return (
    <Banner level="warning" text={t(`shell.alerts.${others.length === 0 ? kind : 'several'}`)}>
      <Link to={ALERTS_PATH}>{t('shell.alerts.open')}</Link>
    </Banner>
  );
}
