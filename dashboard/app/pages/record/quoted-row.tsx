import { Literal } from '../../design/index.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import type { QuotedRowView } from '../../worker/record/quote-view.ts';

export const QuotedRow = ({ row: { name, details, cells } }: { row: QuotedRowView }) => (
  <Literal>
    {name === '' ? (
      cells.join(' · ').replace(/(?: · …){1,20}$/, '')
    ) : (
      <>
        <b>{name}</b> <span class="quote-details">{details.join(' · ')}</span>
      </>
    )}
  </Literal>
);

/** Says that the record has stopped a quoted medicine. */
export const StopMark = ({ stop }: Pick<QuotedRowView, 'stop'>) =>
  stop ? <b class="quote-stop sentence">{formatPhrase(stop.text)}</b> : null;
