/** The rows that a list quotes from a letter. */
import { Link } from '../../design/index.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { t } from '../../i18n/translate.ts';
import type { QuotedRowView, QuoteView } from '../../worker/record/quote-view.ts';
import { CHART_FORMS, mayUseForm } from '../entry/chart-forms.ts';
import { formPath } from './chart-location.ts';
import type { ActionScope } from './entry-actions.tsx';
import { blocksOf, continuesTable, LetterTable } from './letter.tsx';
import { QuotedRow } from './quoted-row.tsx';

/** The most columns that fit in a third of the screen. */
const COLUMNS_MAX = 3;

/** Whether a row can be shown only as part of a wide table. */
export const isWideRow = ({ name, cells }: QuotedRowView): boolean =>
  name === '' && cells.length > COLUMNS_MAX;

interface QuoteProps {
  /** Without room, a wide table's rows wrap as text, because scrolling would hide a status. */
  hasRoom: boolean;
  quote: QuoteView;
  /** The letter's page. */
  href: string | undefined;
  /** Absent if no row may be added to the list. */
  scope: ActionScope | undefined;
}

export function Quote({ quote: { source, rows, isRepeat }, href, scope, hasRoom }: QuoteProps) {
  const add = ({ proposal, name, cells, isListed }: QuotedRowView) =>
    isListed ? (
      <span class="held-actions soft no-print">{t('record.quote.listed')}</span>
    ) : proposal &&
      scope?.canCorrect &&
      mayUseForm(CHART_FORMS[proposal.entry.kind], scope.chart, scope.writable) ? (
      <span class="held-actions no-print">
        <Link
          to={`${formPath(scope.chart.base, proposal.entry.kind)}&row=${proposal.id}`}
          label={`${t('record.quote.add')}: ${name || cells.join(', ')}`}
        >
          {t('record.quote.add')}
        </Link>
      </span>
    ) : null;
  const content = blocksOf(
    rows,
    (row, above) => row.name + above.name === '' && continuesTable(row, above),
  ).map((block, i) => {
    const [row] = block;
    return row.name === '' && row.cells.length > 1 && (hasRoom || !block.some(isWideRow)) ? (
      <LetterTable key={i} rows={block} {...(block.some(add) && { action: add })} />
    ) : (
      block.map((one, at) => (
        <div key={`${i} ${at}`} class="quote-row">
          <QuotedRow row={one} /> {add(one)}
        </div>
      ))
    );
  });
  return (
    <>
      <p class="quote-source">
        {href === undefined ? formatPhrase(source) : <a href={href}>{formatPhrase(source)}</a>}
      </p>
      {isRepeat ? (
        <details class="quote-repeat">
          <summary>{t('record.quote.repeat')}</summary>
          {content}
        </details>
      ) : (
        content
      )}
    </>
  );
}
