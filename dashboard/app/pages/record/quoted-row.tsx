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

export const marksOf = ({ stop, allergy }: QuotedRowView) =>
  [stop?.text, allergy].filter((mark) => mark !== undefined);

/** Says that the record has stopped a quoted medicine, or has an allergy of its name. */
export const RowMarks = ({ row }: { row: QuotedRowView }) => (
  <>
    {marksOf(row).map((mark, i) => (
      <b key={i} class="quote-mark sentence">
        {formatPhrase(mark)}
      </b>
    ))}
  </>
);
