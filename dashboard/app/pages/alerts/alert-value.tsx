import type { When } from '#base';
import { useEffect, useState } from 'preact/hooks';
import { DateOrTime } from '../../design/index.ts';
import { minuteText, relativeTimeText } from '../../i18n/format.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import type { AlertView } from '../../worker/alerts/alert-view.ts';
import { resourceTitleText, resourceValueText } from '../record/resource-text.ts';

const TICK_MS = 15_000;

/** "Heart rate 192 beats/minute". */
export function alertValueText({ read }: AlertView): string {
  const value = resourceValueText(read);
  return value === '' ? t('urgent.unreadable') : listText([resourceTitleText(read), value], ' ');
}

/** "4 min ago", kept current while the page stays open. A date without a time is shown as it is. */
export function Ago({ when }: { when: When }) {
  const [, setTick] = useState(0);
  useEffect(() => {
    const timer = window.setInterval(() => setTick((tick) => tick + 1), TICK_MS);
    return () => window.clearInterval(timer);
  }, []);
  if (typeof when === 'string') return <DateOrTime when={when} />;
  return (
    <time dateTime={new Date(when).toISOString()} title={minuteText(when)}>
      {relativeTimeText(Date.now() - when)}
    </time>
  );
}
