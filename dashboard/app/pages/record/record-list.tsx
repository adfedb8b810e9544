import './list.css';
import { useContext, useEffect, useState } from 'preact/hooks';
import { Button, Chips, EmptyState, Literal, Loading, ProofStatus, TextField } from '../../design/index.ts';
import { TabShown } from '../../design/tab-shown.ts';
import { completeQueryYear } from '#client/clinical';
import { currentPath, currentQuery } from '../../router/location.ts';
import type { RecordListRow, RecordListView } from '../../worker/record/record-list.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { lastSearch, lastSearchIn, type ChartSearch } from './last-search.ts';
import { UnreadFiles, UnsearchedText } from './text-search.tsx';
import { NewestRecords, useIsReadingLongLog } from './newest-records.tsx';
import { RemovedEntries } from './removed-entries.tsx';
import { RecordRows, RECORDS_PER_PAGE } from './record-rows.tsx';
import { useRecordPages } from './use-record-pages.ts';
import type { ChartLocation } from './chart-location.ts';
import { RecordAccessGuard } from './access-guard.tsx';
import clinical from '../../i18n/en/clinical.json' with { type: 'json' };
import { categoryName } from '../../i18n/clinical-names.ts';
import { LeftOutEntries, UnreadableEntries } from './unreadable-entries.tsx';

const PREFIX = 'clinical.category.';

const CODES = Object.keys(clinical)
  .filter((key) => key.startsWith(PREFIX))
  .map((key) => key.slice(PREFIX.length));
const COMMON_CODES = new Set(['vital-signs', 'laboratory', 'medication', 'encounter', 'document']);

/**
 * Lists records by category and keyword, newest first. `categories` are those that the user may open.
 */
export function RecordList(props: { chart: ChartLocation; categories?: readonly string[] | undefined }) {
  const { chart, categories } = props;
  const left = lastSearchIn(chart.base);
  const [category, setCategory] = useState(left?.category ?? '');
  // Other pages link here with a query, to show the records that they counted.
  const [words, setWords] = useState(
    new URLSearchParams(currentQuery.value).get('words') ?? left?.words ?? '',
  );
  const [typed, setTyped] = useState(words);
  const search = (event: SubmitEvent): void => {
    event.preventDefault();
    const whole = completeQueryYear(typed.trim(), new Date());
    setTyped(whole);
    setWords(whole);
    if (whole === '') lastSearch.search = undefined;
  };
  const { reader } = chart;
  return (
    <div class="stack">
      <form class="filter no-print" role="search" onSubmit={search}>
        <TextField
          name="words"
          label={t('record.search.words')}
          hint={t('record.search.hint')}
          type="search"
          value={typed}
          onInput={setTyped}
          lengthMax={200}
        />
        <Button type="submit" kind="secondary">
          {t('record.search.action')}
        </Button>
      </form>
      <CategoryChips value={category} onChange={setCategory} among={categories} />
      {reader === 'doctor' || reader === 'colleague' ? (
        <details class="no-print">
          <summary>{t('doctor.search.more')}</summary>
          <p>{t('doctor.search.codes')}</p>
          <p>{t(reader === 'doctor' ? 'doctor.search.seen' : 'doctor.search.seen.shared')}</p>
        </details>
      ) : null}
      <FilteredRecords key={`${category} ${words}`} chart={chart} category={category} words={words} />
    </div>
  );
}

/** `category`: empty for all. */
export function FilteredRecords(props: { chart: ChartLocation; category: string; words?: string }) {
  const { chart, category, words = '' } = props;
  const left = lastSearchIn(chart.base);
  const isReturn = left?.words === words && left.category === category;
  const input = {
    ...chart.chartRef,
    categories: category === '' ? [] : [category],
    keywords: words === '' ? [] : [words],
  };
  const { state, count, showEarlier } = useRecordPages(input, isReturn ? left.count : RECORDS_PER_PAGE);
  const isLong = useIsReadingLongLog(state);
  useReturnToSearch({ base: chart.base, words, category, count }, state.kind === 'ready' && !state.isPart);
  return (
    <div class="stack">
      <RecordAccessGuard state={state} chart={chart}>
        {(list) => (
          <>
            <LeftOutEntries chart={chart} proof={list.proof} />
            <UnreadableEntries chart={chart} ids={list.setAside} isSetAside />
            {words === '' ? null : <SearchResults list={list} words={words} />}
            {words === '' || list.isReadingText ? null : (
              <UnsearchedText
                count={list.unsearched}
                input={{ ...input, count }}
                isReloading={state.kind === 'ready' && state.isReloading}
                onSearched={state.reload}
              />
            )}
            {words === '' && list.hasErasures ? <RemovedEntries chart={chart} category={category} /> : null}
            {list.rows.length + list.coming + list.left > 0 ? (
              <RecordRows
                list={category + words === '' ? withoutPaperwork(list) : list}
                base={chart.base}
                onEarlier={showEarlier}
              />
            ) : (
              <NothingFound list={list} chart={chart} isSearch={words !== ''} />
            )}
            {list.isReadingText ? (
              <Loading what={t('record.search.reading')} />
            ) : (
              <UnreadFiles files={list.unreadFiles} base={chart.base} />
            )}
            {category + words === '' && list.rows.some(isBill) ? (
              <p class="soft small">{t('record.list.bills', { category: categoryName('administrative') })}</p>
            ) : null}
            {list.wasAsked ? <p class="soft">{t('record.list.asked')}</p> : null}
          </>
        )}
      </RecordAccessGuard>
      {isLong ? <NewestRecords input={{ ...input, count: RECORDS_PER_PAGE }} base={chart.base} /> : null}
    </div>
  );
}

/** Remembers a search while its results are open. After Back, the result that was opened gets the focus. */
function useReturnToSearch(search: Omit<ChartSearch, 'path' | 'isShown'>, isReady: boolean): void {
  const isShown = useContext(TabShown);
  useEffect(() => {
    if (search.words !== '') lastSearch.search = { ...search, path: currentPath.peek(), isShown };
  }, [search.base, search.count, isShown]);
  useEffect(() => {
    const { visited } = lastSearch;
    if (!isReady || search.words === '' || visited === undefined) return;
    lastSearch.visited = undefined;
    document.querySelector<HTMLElement>(`#panel-timeline a[href="${CSS.escape(visited)}"]`)?.focus();
  }, [isReady]);
}

/** The empty state. It says that there are no records only if the result is known to be complete. */
function NothingFound({
  list,
  chart,
  isSearch,
}: {
  list: RecordListView;
  chart: ChartLocation;
  isSearch: boolean;
}) {
  if (list.isReadingText) return null;
  if (!list.isComplete) return <EmptyState title={t('record.list.unknown')} />;
  const isShare = chart.reader === 'colleague';
  const ofKind = isShare ? 'record.list.unshared' : 'record.list.empty';
  const ofWords = isShare ? 'record.list.no-words.shared' : 'record.list.no-words';
  return (
    <>
      <EmptyState title={t(isSearch ? ofWords : ofKind)}>
        {isSearch ? <p>{t('record.list.no-words.text')}</p> : null}
        {isSearch && isShare ? <p>{t('sharing.late.limit')}</p> : null}
      </EmptyState>
      <ProofStatus {...list.proof} />
    </>
  );
}

const BILLS = new Set(['Claim', 'ClaimResponse', 'ExplanationOfBenefit', 'Invoice']);
const isBill = ({ category, read }: Pick<RecordListRow, 'category' | 'read'>): boolean =>
  category === 'administrative' && BILLS.has(read?.type ?? '');

/**
 * Hides bills, and the copies of sharing terms and emergency summaries that the pages generate. They appear under their
 * own categories.
 */
function withoutPaperwork(list: RecordListView): RecordListView {
  const rows = list.rows.filter(
    ({ category, read }) =>
      !isBill({ category, read }) &&
      !(category === 'administrative' && read?.type === 'Consent') &&
      !(category === 'emergency' && read?.type === 'Bundle'),
  );
  return rows.length === 0 ? list : { ...list, rows };
}

/** The number of results, and the words that matched if they differ from the query. */
function SearchResults({
  list: { rows, coming, left, similar, alsoSearched, unmatched, ignored, isReadingText },
  words,
}: {
  list: RecordListView;
  words: string;
}) {
  const count = rows.filter(({ read }) => read?.type !== 'Binary').length + left;
  const instead = listText(similar?.words ?? []);
  if (coming > 0 || isReadingText) return null;
  const lacking = [...new Set(Object.values(unmatched).flat())];
  const isUniform = Object.values(unmatched).every(({ length }) => length === lacking.length);
  const isPartial = count > 0 && lacking.length + ignored.length > 0;
  const kind = isPartial ? 'partial' : instead === '' ? 'found' : 'similar';
  return (
    <div role="status">
      <h2>{t(`record.search.${kind}`, { count, words })}</h2>
      {count === 0 ? null : (
        <>
          <Words
            label={t(isUniform ? 'record.search.unmatched' : 'record.search.unmatched.some')}
            words={listText(lacking)}
          />
          <Words label={t('record.search.instead')} words={instead} />
        </>
      )}
      <Words label={t('record.search.ignored')} words={listText(ignored)} />
      {alsoSearched.length === 0 ? null : (
        <p class="soft">
          {t('record.search.also')} <Literal>{listText(alsoSearched)}</Literal>
        </p>
      )}
    </div>
  );
}

function Words({ label, words }: { label: string; words: string }) {
  return words === '' ? null : (
    <p>
      {label}{' '}
      <strong>
        <Literal>{words}</Literal>
      </strong>
    </p>
  );
}

/** Filters by category; the empty value means all. A long row shows the common categories first. */
function CategoryChips(props: {
  value: string;
  onChange: (value: string) => void;
  among?: readonly string[] | undefined;
}) {
  const { value, onChange, among = CODES } = props;
  const [isExpanded, setExpanded] = useState(false);
  const isLong = among.length > COMMON_CODES.size;
  const shown = among.filter((code) => !isLong || isExpanded || code === value || COMMON_CODES.has(code));
  return (
    <div class="filter no-print">
      <Chips
        label={t('record.list.filter')}
        value={value}
        onChange={onChange}
        choices={[
          { value: '', label: t('record.list.everything') },
          ...shown.map((code) => ({ value: code, label: categoryName(code) })),
        ]}
      />
      {isLong ? (
        <Button kind="quiet" onClick={() => setExpanded(!isExpanded)}>
          {t(isExpanded ? 'record.list.fewer-types' : 'record.list.more-types')}
        </Button>
      ) : null}
    </div>
  );
}
