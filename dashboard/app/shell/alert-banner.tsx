import { Link, Notice } from '../design/index.ts';
import { currentPath } from '../router/location.ts';
import { ALERTS_PATH, taskCounts } from '../state/tasks.ts';
import { t } from '../i18n/translate.ts';

/** Leads from every page to the alerts, for as long as there are any. */
export function AlertBanner() {
  if ((taskCounts.value[ALERTS_PATH] ?? 0) === 0 || currentPath.value === ALERTS_PATH) return null;
  return (
    <Notice tone="halt" title={t('shell.alerts')}>
      <p>
        <Link to={ALERTS_PATH}>{t('shell.alerts.open')}</Link>
      </p>
    </Notice>
  );
}
