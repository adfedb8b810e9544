import { Link } from '../design/index.ts';
import { recentTimeText } from '../i18n/format.ts';
import { listText } from '../i18n/locale.ts';
import { t } from '../i18n/translate.ts';
import { AcknowledgeButton } from '../pages/alerts/acknowledge-button.tsx';
import { alertValueText } from '../pages/alerts/alert-value.tsx';
import { currentPath } from '../router/location.ts';
import { WORKLIST_PATH } from '../state/tasks.ts';
import { alertGroups, chartPath, urgentAlerts } from '../state/worklist.ts';
import { Banner } from './banner.tsx';

/** More values would push the chart off a phone's first screen. */
const VALUES_NAMED_MAX = 2;

/**
 * Counts a doctor's open alerts on every page except the worklist. A patient's chart names her values instead,
 * and a value's own page offers to acknowledge it.
 */
export function UrgentBanner() {
  const [all, path] = [urgentAlerts.value, currentPath.value];
  if (all.length === 0 || path === WORKLIST_PATH) return null;
  // Offer the button only for single alerts. A group, or several episodes, are acknowledged on the worklist,
  // which shows all of their values.
  const single = alertGroups.value.filter(({ length }) => length === 1).flat();
  const here = single.find(
    ({ alert }) => alert.episodes.length <= 1 && path.endsWith(`/records/${alert.id}`),
  );
  const named =
    here === undefined
      ? all.filter(({ chart }) => path.startsWith(chartPath(chart))).slice(0, VALUES_NAMED_MAX)
      : [here];
  const others = all.length - named.length;
  const values = listText(
    named.map(({ alert }) => `${alertValueText(alert)} (${recentTimeText(alert.timeMs)})`),
    '; ',
  );
  const text =
    named.length === 0 ? t('urgent.banner', { count: others }) : t('urgent.banner.values', { values });

  return (
    <Banner level="urgent" text={text}>
      {here === undefined ? null : (
        <AcknowledgeButton
          kind="primary"
          chart={here.chart}
          records={here.alert.records}
          text={t('urgent.acknowledge')}
          about={t('urgent.banner.this')}
          subject={{ kind: 'value', timeMs: here.alert.timeMs }}
        />
      )}
      {named.length === 0 || others === 0 ? null : (
        <span>{t('urgent.banner.others', { number: others })}</span>
      )}
      <Link to={WORKLIST_PATH}>{t('urgent.banner.open')}</Link>
    </Banner>
  );
}
