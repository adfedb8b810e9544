import '../common/common.css';
import { Literal, Notice } from '../../design/index.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import type { ResourceDisplayView } from '../../worker/record/resource-view.ts';
import { resourceTitleText, resourceValueText } from './resource-text.ts';
import type { RecordView } from '../../worker/record/record-view.ts';

const VALUE_LENGTH_MAX = 80;
const NAMED_MAX = 20;

/** Identifies an entry in a dialog, by its title, the start of its value, and its date. */
function EntryName({ read }: { read: ResourceDisplayView | null }) {
  if (read === null) return <strong>{t('clinical.untitled')}</strong>;
  const value = read.isFolded ? '' : resourceValueText(read);
  const excerpt = value.length > VALUE_LENGTH_MAX ? `${value.slice(0, VALUE_LENGTH_MAX)}…` : value;
  return (
    <>
      <strong>
        <Literal>{resourceTitleText(read) || t('clinical.untitled')}</Literal>
      </strong>{' '}
      <Literal>{listText([excerpt, formatPhrase(read.time)].filter(Boolean))}</Literal>
    </>
  );
}

/** The first lines of a dialog about an entry. An action on a device's entry affects every reading in it. */
export function EntrySubject({ view: { read, readings } }: { view: Pick<RecordView, 'read' | 'readings'> }) {
  return (
    <>
      <p>
        <EntryName read={read} />
      </p>
      {readings > 1 ? <Notice tone="wait" text={t('entry.all-readings', { count: readings })} /> : null}
    </>
  );
}

/** Names the entries with these hex ids, and counts those that it cannot open. */
export function EntryNames({ patient, ids }: { patient: string; ids: readonly string[] }) {
  const state = useCall('record.listRecordsById', { patient, ids: ids.slice(0, NAMED_MAX) });
  const rows = state.kind === 'ready' ? state.value : [];
  return (
    <ul class="bullets">
      {rows.map(({ id, read }) => (
        <li key={id}>
          <EntryName read={read} />
        </li>
      ))}
      {rows.length < ids.length ? (
        <li>{t('alerts.complete-erasure.unnamed', { number: ids.length - rows.length })}</li>
      ) : null}
    </ul>
  );
}
