/** A letter's titles, paragraphs and tables. Only text reaches the page. */
import './letter.css';
import type { ComponentChildren } from 'preact';
import { useId } from 'preact/hooks';
import { CELL, type NarrativeRow } from '#client/clinical';
import { t } from '../../i18n/translate.ts';
import { TextLines } from './text-lines.tsx';

/** A letter with this many titles gets a table of contents. */
const CONTENTS_TITLES_MIN = 6;
/** A number, a date or a status, which is misread if it breaks across lines. */
const SHORT_VALUE = /^\S{1,10}$/;

export function LetterText({ rows }: { rows: readonly NarrativeRow[] }) {
  const continues = (row: NarrativeRow, above: NarrativeRow): boolean =>
    row.style === 'preformatted' ? above.style === row.style : continuesTable(row, above);
  const id = useId();
  const blocks = blocksOf(
    rows.filter((row, i) => !repeatsTitle(row, rows[i - 1])),
    continues,
  );
  const titles = blocks.flatMap(([{ style, cells }], i) =>
    style === 'title' ? { cells, to: `${id}-${i}` } : [],
  );
  return (
    <div class="letter" dir="auto" translate={false}>
      {titles.length >= CONTENTS_TITLES_MIN && (
        <details class="letter-contents no-print">
          <summary>{t('record.letter.contents')}</summary>
          <ul>
            {titles.map(({ cells, to }) => (
              <li key={to}>
                <button type="button" onClick={() => goTo(to)}>
                  {cells}
                </button>
              </li>
            ))}
          </ul>
        </details>
      )}
      {blocks.map((block, i) => {
        const [{ cells, style, isHeading }] = block;
        if (cells.length > 1) return <LetterTable key={i} rows={block} />;
        if (style === 'preformatted')
          return <TextLines key={i} text={block.flatMap((row) => row.cells).join('\n')} />;
        return style === 'title' ? (
          <h2 key={i} id={`${id}-${i}`} tabIndex={-1}>
            {cells}
          </h2>
        ) : (
          <p key={i}>{isHeading ? <b>{cells}</b> : cells}</p>
        );
      })}
    </div>
  );
}

/** Many systems give a table its section's title as a caption. */
const repeatsTitle = ({ cells }: NarrativeRow, above: NarrativeRow | undefined): boolean =>
  above?.style === 'title' && cells.join().toLowerCase() === above.cells.join().toLowerCase();

function goTo(id: string): void {
  const title = document.getElementById(id);
  title?.focus({ preventScroll: true });
  title?.scrollIntoView();
}

export const continuesTable = (row: NarrativeRow, above: NarrativeRow): boolean =>
  row.cells.length > 1 && above.cells.length > 1 && !row.isFirst;

/** Groups consecutive rows. */
export function blocksOf<Row>(
  rows: readonly Row[],
  continues: (row: Row, above: Row) => boolean,
): [Row, ...Row[]][] {
  const blocks: [Row, ...Row[]][] = [];
  for (const [i, row] of rows.entries()) {
    const above = rows[i - 1];
    if (above !== undefined && continues(row, above)) blocks.at(-1)?.push(row);
    else blocks.push([row]);
  }
  return blocks;
}

/** A table keeps its columns on a narrow screen, and scrolls. `action` adds a last cell to each row. */
export function LetterTable<Row extends NarrativeRow>({
  rows,
  action,
  mark,
}: {
  rows: readonly Row[];
  action?: (row: Row) => ComponentChildren;
  /** Precedes the row, so that no scrolling hides it. */
  mark?: (row: Row) => ComponentChildren;
}) {
  return (
    <div class="letter-table" tabIndex={0} dir="auto" translate={false}>
      <table>
        <tbody>
          {rows.map((row, i) => (
            <tr key={i}>
              {mark && <td>{mark(row)}</td>}
              {blocksOf(row.cells, (cell) => cell === CELL.left).map(([cell, ...spanned], at) => {
                const Cell = row.isHeading ? 'th' : 'td';
                return (
                  <Cell
                    key={at}
                    colSpan={spanned.length + 1}
                    class={SHORT_VALUE.test(cell) ? 'letter-value' : undefined}
                  >
                    {cell}
                  </Cell>
                );
              })}
              {action && <td class="no-print">{action(row)}</td>}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
