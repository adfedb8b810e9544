import { Link, Notice } from '../design/index.ts';
import { path } from '../router/location.ts';
import { ALERTS_PATH, waiting } from '../state/tasks.ts';
import { t } from '../i18n/translate.ts';

/** Leads from every page to the alerts, for as long as there are any. */
export function AlertBanner() {
  if ((waiting.value[ALERTS_PATH] ?? 0) === 0 || path.value === ALERTS_PATH) return null;
  return (
    <Notice tone="halt" title={t('shell.alerts')}>
      <p>
        <Link to={ALERTS_PATH}>{t('shell.alerts.open')}</Link>
      </p>
    </Notice>
  );
}
