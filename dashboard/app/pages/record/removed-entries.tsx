import { useState } from 'preact/hooks';
import { authorNamePhrase } from '#client/clinical';
import { Notice, NotPrinted } from '../../design/index.ts';
import { categoryName } from '../../i18n/clinical-names.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { dayText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import type { RemovedGroup } from '../../worker/record/authorship.ts';
import type { ChartLocation } from './chart-location.ts';

const SHOWN_FIRST = 3;

/** The only clinical entries under `emergency` are the notes of writers who lack the keys of `document`. */
const listedCategory = (category: string): string => (category === 'emergency' ? 'document' : category);

/** Says which of the clinicians' entries were erased, without their content. An empty `category` means all. */
export function RemovedEntries({ chart, category = '' }: { chart: ChartLocation; category?: string }) {
  const state = useCall('record.listRemovedEntries', chart.chartRef);
  const [isOpen, setOpen] = useState(false);
  if (state.kind === 'failed') return <Notice tone="wait" text={t('record.removed.unknown')} />;
  const groups =
    state.kind === 'ready'
      ? state.value.filter((one) => [listedCategory(one.category), ''].includes(category))
      : [];
  if (groups.length === 0) return null;
  const older = groups.slice(SHOWN_FIRST);
  return (
    <Notice title={t('record.removed.title')}>
      <Groups groups={groups.slice(0, SHOWN_FIRST)} />
      {older.length === 0 ? null : (
        <details open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
          <summary>{t('design.table.more', { count: older.length })}</summary>
          <Groups groups={older} />
        </details>
      )}
      {isOpen ? null : <NotPrinted count={older.length} />}
    </Notice>
  );
}

function Groups({ groups }: { groups: readonly RemovedGroup[] }) {
  return (
    <ul class="bullets small">
      {groups.map(({ author, category, writtenMs, erasedMs, isOlderVersion, count }, i) => (
        <li key={i}>
          {t(isOlderVersion ? 'record.removed.versions' : 'record.removed.entries', {
            category: categoryName(listedCategory(category)),
            count,
            who: formatPhrase(authorNamePhrase(author)),
            written: dayText(writtenMs),
          })}{' '}
          {erasedMs === undefined ? null : t('record.removed.on', { date: dayText(erasedMs) })}
        </li>
      ))}
    </ul>
  );
}
