import type { OutputOf } from '../../worker/calls.ts';
import { minuteText, numberText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';

type EventPage = OutputOf<'auditor.getEventPage'>;

/** How many events match, and how many were not searched. `older` is where this batch begins, unless it is the newest. */
export function EventCount({ page, older }: { page: EventPage; older: EventPage['next'] }) {
  const { found: count, next } = page;
  const sentences = [
    older === null && next === null
      ? t('auditor.events.found', { count, total: numberText(page.total) })
      : t('auditor.events.part', { count }),
    older && t('auditor.events.until', { time: minuteText(older.timeMs) }),
    next && t('auditor.events.since', { time: minuteText(next.timeMs) }),
    page.isWithoutRecords && t('auditor.events.without-records'),
  ];
  return <p role="status">{sentences.filter(Boolean).join(' · ')}</p>;
}
