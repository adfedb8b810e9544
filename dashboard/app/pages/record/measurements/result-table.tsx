/** Laboratory results over several dates: one row for each test and one column for each day, newest first. */
import './observation-table.css';
import './result-table.css';
import { useState } from 'preact/hooks';
import { Button, GapNotice, Literal, Panel } from '../../../design/index.ts';
import { rangeText } from '../../../design/plot/plot-series.ts';
import { formatPhrase } from '../../../i18n/format-phrase.ts';
import { clockText } from '../../../i18n/format.ts';
import { t } from '../../../i18n/translate.ts';
import { useCall } from '../../../state/use-call.ts';
import type { ResultCell, ResultRow } from '../../../worker/record/measurements/result-table.ts';
import { CallResult } from '../../common/call-result.tsx';
import type { ChartLocation } from '../chart-location.ts';
import { PrintButton } from '../receipts.tsx';
import { LabValue } from './lab-results.tsx';
import { UncheckedList } from './unchecked-list.tsx';

/** As many as fit across a sheet of paper. */
const DAYS_A_PAGE = 5;

/** `isWhole` reads every year instead of the past one. */
export function ResultTable({ chart, isWhole }: { chart: ChartLocation; isWhole: boolean }) {
  const state = useCall('record.getResultTable', { ...chart.chartRef, isWhole });
  const title = t(isWhole ? 'record.table.whole.title' : 'record.table.year.title');
  const none = chart.reader === 'colleague' ? 'record.table.unshared' : 'record.table.none';
  return (
    <CallResult state={state}>
      {({ rows, proof }) => (
        <>
          <GapNotice proof={proof} />
          <Panel title={title} icon="laboratory" actions={rows.length > 0 ? <PrintButton /> : undefined}>
            {rows.length > 0 ? (
              <Results rows={rows} title={title} base={chart.base} />
            ) : (
              <p class="soft">{t(proof.gap === undefined ? none : 'record.list.unknown')}</p>
            )}
          </Panel>
        </>
      )}
    </CallResult>
  );
}

function Results({ rows, title, base }: { rows: readonly ResultRow[]; title: string; base: string }) {
  const [ticked, setTicked] = useState<readonly string[]>([]);
  const [compared, setCompared] = useState<readonly string[]>([]);
  const [page, setPage] = useState(0);
  const tests = rows.filter(({ test }) => compared.length === 0 || compared.includes(test));
  const all = [...new Set(tests.flatMap(({ results }) => results.map(({ day }) => day)))]
    .toSorted()
    .toReversed();
  // An erasure can shorten the table while it is open.
  const first = DAYS_A_PAGE * Math.min(page, Math.ceil(all.length / DAYS_A_PAGE) - 1);
  const days = all.slice(first, first + DAYS_A_PAGE);
  const toggle = (test: string): void =>
    setTicked(ticked.includes(test) ? ticked.filter((one) => one !== test) : [...ticked, test]);
  const compare = (some: readonly string[]): void => {
    setCompared(some);
    setPage(0);
  };
  return (
    <>
      <p class="soft small" role="status">
        {t(compared.length > 0 ? 'record.table.dates.ticked' : 'record.table.dates', {
          first: first + 1,
          last: first + days.length,
          total: all.length,
        })}
      </p>
      <UncheckedList>
        <div class="observations result-table" role="group" aria-label={title} tabIndex={0}>
          <table>
            <caption class="hidden">{title}</caption>
            <thead>
              <tr>
                <th scope="col">{t('record.results.test')}</th>
                {days.map((date) => (
                  <th key={date} scope="col">
                    {formatPhrase(date === '' ? { word: 'no-date' } : { date })}
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>
              {tests
                .filter(({ results }) => compared.length > 0 || results.some(({ day }) => days.includes(day)))
                .map(({ test, name, results }) => (
                  <tr key={test}>
                    <th scope="row">
                      <label>
                        {compared.length > 0 ? null : (
                          <input
                            type="checkbox"
                            class="no-print"
                            checked={ticked.includes(test)}
                            onChange={() => toggle(test)}
                          />
                        )}
                        <Literal>{formatPhrase(name) || t('clinical.untitled')}</Literal>
                      </label>
                    </th>
                    {days.map((date) => (
                      <Cell key={date} results={results.filter(({ day }) => day === date)} base={base} />
                    ))}
                  </tr>
                ))}
            </tbody>
          </table>
        </div>
      </UncheckedList>
      <div class="actions">
        {compared.length > 0 ? (
          <Button kind="secondary" onClick={() => compare([])}>
            {t('record.table.every')}
          </Button>
        ) : (
          <Button kind="secondary" disabled={ticked.length === 0} onClick={() => compare(ticked)}>
            {t('record.table.ticked')}
          </Button>
        )}
        {all.length > DAYS_A_PAGE ? (
          <>
            <Button kind="quiet" disabled={first <= 0} onClick={() => setPage(first / DAYS_A_PAGE - 1)}>
              {t('record.table.later')}
            </Button>
            <Button
              kind="quiet"
              disabled={first + days.length === all.length}
              onClick={() => setPage(first / DAYS_A_PAGE + 1)}
            >
              {t('record.table.earlier')}
            </Button>
          </>
        ) : null}
      </div>
    </>
  );
}

/** Each value has its own range, because laboratories differ. Several of one day also have their times. */
function Cell({ results, base }: { results: readonly ResultCell[]; base: string }) {
  return (
    <td>
      {results.map((result, i) => (
        <div key={i}>
          {results.length > 1 && result.day !== '' && typeof result.when === 'number' ? (
            <span class="soft">{clockText(result.when).slice(0, 5)} </span>
          ) : null}
          <a href={`${base}/records/${result.record}`}>
            <LabValue result={result} />
          </a>
          {result.range && (
            <div class="soft">
              {t('record.results.range')} <Literal>{result.writtenRange ?? rangeText(result.range)}</Literal>
            </div>
          )}
        </div>
      ))}
    </td>
  );
}
