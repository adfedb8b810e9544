/** The rows that a list quotes from a letter. */
import { Link } from '../../design/index.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { t } from '../../i18n/translate.ts';
import type { QuotedRowView, QuoteView } from '../../worker/record/quote-view.ts';
import { CHART_FORMS, mayUseForm } from '../entry/chart-forms.ts';
import { writesAsClinician } from '../entry/writer.ts';
import { formPath } from './chart-location.ts';
import type { ActionScope } from './entry-actions.tsx';
import { blocksOf, continuesTable, LetterTable } from './letter.tsx';
import { marksOf, QuotedRow, RowMarks } from './quoted-row.tsx';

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

/** The forms that a row can start. A clinician can also stop a medicine that the row gives as current. */
function formsFor({ proposal, stop }: QuotedRowView, { canCorrect, chart, writable }: ActionScope) {
  if (!proposal || !canCorrect || stop?.isCertain) return [];
  const { kind, isOver } = proposal.entry;
  const mayStop = kind === 'drug' && !isOver && writesAsClinician(chart);
  return [kind, ...(mayStop ? (['stop'] as const) : [])].filter((form) =>
    mayUseForm(CHART_FORMS[form], chart, writable),
  );
}

export function Quote({ quote: { source, rows, isRepeat }, href, scope, hasRoom }: QuoteProps) {
  const add = (row: QuotedRowView) => {
    if (row.isListed) return <span class="held-actions soft no-print">{t('record.quote.listed')}</span>;
    const forms = scope ? formsFor(row, scope) : [];
    return forms.length === 0 || !scope ? null : (
      <span class="held-actions no-print">
        {forms.map((form) => {
          const text = t(form === 'stop' ? 'entry.change.stop' : 'record.quote.add');
          return (
            <Link
              key={form}
              to={`${formPath(scope.chart.base, form)}&row=${row.proposal?.id}`}
              label={`${text}: ${row.name || row.cells.join(', ')}`}
            >
              {text}
            </Link>
          );
        })}
      </span>
    );
  };
  const content = blocksOf(
    rows,
    (row, above) => row.name + above.name === '' && continuesTable(row, above),
  ).map((block, i) => {
    const [row] = block;
    return row.name === '' && row.cells.length > 1 && (hasRoom || !block.some(isWideRow)) ? (
      <LetterTable
        key={i}
        rows={block}
        {...(block.some(add) && { action: add })}
        {...(block.flatMap(marksOf).length > 0 && { mark: (one: QuotedRowView) => <RowMarks row={one} /> })}
      />
    ) : (
      block.map((one, at) => (
        <div key={`${i} ${at}`} class="quote-row">
          <QuotedRow row={one} /> {add(one)} <RowMarks row={one} />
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
