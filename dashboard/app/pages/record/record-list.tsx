import './list.css';
import { useState } from 'preact/hooks';
import { Button, EmptyState, Literal, ProofStatus, SelectField, TextField } from '../../design/index.ts';
import { completeQueryYear } from '#client/clinical';
import { currentQuery } from '../../router/location.ts';
import { useCall } from '../../state/use-call.ts';
import type { RecordListView } from '../../worker/record/record-list.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { NewestRecords, useIsReadingLongLog } from './newest-records.tsx';
import { RecordRows, RECORDS_PER_PAGE } from './record-rows.tsx';
import type { ChartLocation } from './chart-location.ts';
import { RecordAccessGuard } from './access-guard.tsx';
import { clinicalEn as clinical } from '../../i18n/en/clinical.ts';
import { categoryName } from '../../i18n/clinical-names.ts';

const PREFIX = 'clinical.category.';

const CODES = Object.keys(clinical)
  .filter((key) => key.startsWith(PREFIX))
  .map((key) => key.slice(PREFIX.length));

/** A record by kind and by words, newest first. `categories`: all that the reader may open; `isSearch`: nothing without words. */
export function RecordList(props: {
  place: ChartLocation;
  categories?: readonly string[] | undefined;
  isSearch?: boolean;
}) {
  const { place, categories, isSearch = false } = props;
  const [category, setCategory] = useState('');
  // A page that counted something leads here to see it.
  const [words, setWords] = useState(new URLSearchParams(currentQuery.value).get('words') ?? '');
  const [typed, setTyped] = useState(words);
  const search = (event: SubmitEvent): void => {
    event.preventDefault();
    const whole = completeQueryYear(typed.trim(), new Date());
    setTyped(whole);
    setWords(whole);
  };
  const { reader } = place;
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
        <Button type="submit" kind={isSearch ? 'primary' : 'secondary'}>
          {t('record.search.action')}
        </Button>
        <CategoryField value={category} onChange={setCategory} among={categories} />
      </form>
      {reader === 'doctor' || reader === 'colleague' ? (
        <details class="no-print">
          <summary>{t('doctor.search.more')}</summary>
          <p>{t('doctor.search.codes')}</p>
          <p>{t(reader === 'doctor' ? 'doctor.search.seen' : 'doctor.search.seen.shared')}</p>
        </details>
      ) : null}
      {isSearch && words + category === '' ? null : (
        <FilteredRecords key={`${category} ${words}`} place={place} category={category} words={words} />
      )}
    </div>
  );
}

/** `category`: empty for all. */
export function FilteredRecords(props: { place: ChartLocation; category: string; words?: string }) {
  const { place, category, words = '' } = props;
  const [count, setCount] = useState(RECORDS_PER_PAGE);
  const input = {
    ...place.whose,
    categories: category === '' ? [] : [category],
    keywords: words === '' ? [] : [words],
  };
  const state = useCall('record.list', { ...input, count });
  const isLong = useIsReadingLongLog(state);
  return (
    <div class="stack">
      <RecordAccessGuard state={state} place={place}>
        {(chart) => (
          <>
            {words === '' ? null : <SearchResults chart={chart} words={words} />}
            {chart.lines.length + chart.coming + chart.left > 0 ? (
              <RecordRows
                chart={category + words === '' ? withoutCopies(chart) : chart}
                base={place.base}
                onEarlier={() => setCount(Math.max(count, chart.lines.length) + RECORDS_PER_PAGE)}
              />
            ) : (
              <NothingFound chart={chart} place={place} isSearch={words !== ''} />
            )}
            {chart.wasAsked ? <p class="soft">{t('record.list.asked')}</p> : null}
          </>
        )}
      </RecordAccessGuard>
      {isLong ? <NewestRecords input={{ ...input, count: RECORDS_PER_PAGE }} base={place.base} /> : null}
    </div>
  );
}

/** An empty list. It says that there is nothing only when nothing can have been missed. */
function NothingFound({
  chart,
  place,
  isSearch,
}: {
  chart: RecordListView;
  place: ChartLocation;
  isSearch: boolean;
}) {
  if (!chart.isComplete) return <EmptyState title={t('record.list.unknown')} />;
  const none = isSearch ? 'record.list.no-words' : 'record.list.empty';
  return (
    <>
      <EmptyState title={t(place.reader === 'colleague' ? 'record.list.unshared' : none)}>
        {isSearch ? <p>{t('record.list.no-words.text')}</p> : null}
      </EmptyState>
      <ProofStatus {...chart.proof} />
    </>
  );
}

/** Copies of shares and summaries for emergencies are written by the pages, not by people: they stand under their kinds. */
function withoutCopies(chart: RecordListView): RecordListView {
  const lines = chart.lines.filter(
    ({ category, read }) =>
      !(category === 'administrative' && read?.type === 'Consent') &&
      !(category === 'emergency' && read?.type === 'Bundle'),
  );
  return lines.length === 0 ? chart : { ...chart, lines };
}

/** How many there are, and by which words they were found where these are not those that were typed. */
function SearchResults({
  chart: { lines, coming, left, similar },
  words,
}: {
  chart: RecordListView;
  words: string;
}) {
  const count = lines.filter(({ read }) => read?.type !== 'Binary').length + left;
  const instead = listText(similar?.words ?? []);
  if (coming > 0) return null;
  return (
    <div role="status">
      <h2>{t(instead === '' ? 'record.search.found' : 'record.search.similar', { count, words })}</h2>
      {instead === '' ? null : (
        <p>
          {t('record.search.instead')}{' '}
          <strong>
            <Literal>{instead}</Literal>
          </strong>
        </p>
      )}
      <p class="soft">{t('record.search.files')}</p>
      {similar?.isPartly === true ? <p class="soft">{t('record.search.partly')}</p> : null}
    </div>
  );
}

/** Which part of a record is looked at: one category, or all, which is the empty one. */
function CategoryField(props: {
  value: string;
  onChange: (value: string) => void;
  among?: readonly string[] | undefined;
}) {
  const { value, onChange, among = CODES } = props;
  return (
    <SelectField
      name="category"
      label={t('record.list.filter')}
      value={value}
      onChange={onChange}
      options={[
        { value: '', label: t('record.list.everything') },
        ...among.map((code) => ({ value: code, label: categoryName(code) })),
      ]}
    />
  );
}
