import { Literal } from '../../design/index.ts';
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
