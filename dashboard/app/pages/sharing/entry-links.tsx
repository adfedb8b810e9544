import '../common/common.css';
import { Literal } from '../../design/index.ts';
import { monthText } from '../../i18n/format.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import type { EntryRow } from '../../worker/sharing/late-entries.ts';
import { ResourceTitle } from '../record/resource-row.tsx';

/** Lists entries with their dates. `base` is the chart's path. */
export function EntryLinks({ base, rows }: { base: string; rows: readonly EntryRow[] }) {
  return (
    <ul class="bullets">
      {rows.map(({ id, period, read }) => (
        <li key={id}>
          <a href={`${base}/records/${id}`}>
            <Literal>
              <ResourceTitle read={read} />
            </Literal>
          </a>{' '}
          <span class="soft">
            <Literal>{formatPhrase(read.time) || (period === 'all' ? '' : monthText(period))}</Literal>
          </span>
        </li>
      ))}
    </ul>
  );
}
