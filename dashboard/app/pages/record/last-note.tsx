import { Link, Literal, Panel, Time } from '../../design/index.ts';
import type { CallState } from '../../state/use-call.ts';
import type { RecordView } from '../../worker/record/record-view.ts';
import { t } from '../../i18n/translate.ts';
import { CallResult } from '../common/call-result.tsx';
import { isFirstWords } from '../common/note-title.ts';
import type { ChartLocation } from './chart-location.ts';
import { ResourceTags } from './resource-row.tsx';
import { resourceTitleText } from './resource-text.ts';

const EXCERPT_LENGTH = 400;

/** An excerpt of the newest note. `record` is the note's id. */
export function LastNote({
  chart,
  record,
  state,
}: {
  chart: ChartLocation;
  record: string;
  state: CallState<RecordView>;
}) {
  const open = <Link to={`${chart.base}/records/${record}`}>{t('record.note.open')}</Link>;
  return (
    <Panel title={t('record.note.last')} icon="note" actions={open}>
      <CallResult state={state}>
        {({ read, attachments, writerName, anchoredMs }) => {
          const text = attachments[0]?.text ?? '';
          const title = read === null ? '' : resourceTitleText(read);
          return (
            <div>
              <p class="line-facts">
                {isFirstWords(title, text) ? null : <strong>{title}</strong>}
                <Literal>{writerName}</Literal>
                <Time atMs={anchoredMs} />
                {read === null ? null : <ResourceTags read={read} />}
              </p>
              <p class="said">
                <Literal>{text.length > EXCERPT_LENGTH ? `${text.slice(0, EXCERPT_LENGTH)}…` : text}</Literal>
              </p>
            </div>
          );
        }}
      </CallResult>
    </Panel>
  );
}
