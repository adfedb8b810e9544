import './list.css';
import './record.css';
import type { ComponentChildren } from 'preact';
import { authorNamePhrase } from '#client/clinical';
import { categoryIcon, List, ListRow, Literal, OutdatedMark, type IconName } from '../../design/index.ts';
import type { RecordListRow } from '../../worker/record/record-list.ts';
import type { ResourceDisplayView } from '../../worker/record/resource-view.ts';
import { partialDateText } from '../../i18n/format.ts';
import { categoryName } from '../../i18n/clinical-names.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { localDateTime, localDay } from '../../i18n/local-time.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { isSameText } from '../common/note-title.ts';
import { DeviceRow } from './measurements/device-row.tsx';
import { UncheckedList } from './measurements/unchecked-list.tsx';
import { ResourceTitle, TaggedValue } from './resource-row.tsx';
import { resourceTitleText } from './resource-text.ts';
import { MatchedSentences } from './text-search.tsx';

/** `unmatched`: the words of a search that this record lacks. */
type Row = RecordListRow & { unmatched?: string[] | undefined };

/** Rows grouped by day; `children` follow the oldest day. */
export function RecordsByDay(props: {
  rows: readonly Row[];
  base: string;
  label?: string;
  children?: ComponentChildren;
}) {
  const { rows, base, label = t('record.list.list'), children } = props;
  // A Binary is shown with the document that refers to it, and a copy of readings with their other record.
  const listed = rows
    .filter(({ read, series }) => read?.type !== 'Binary' && series?.length !== 0)
    .flatMap(splitByDay);
  const days = [...Map.groupBy(listed, dayOf)].toSorted(([a], [b]) => (a < b ? 1 : -1));
  const undated = days.find(([day]) => day === '')?.[1] ?? [];
  return (
    <section class="panel" aria-label={label}>
      <UncheckedList>
        {groupIntoRuns(days.filter(([day]) => day !== '')).map(({ first, last, rows: some }) => {
          const title = listText([...new Set([first, last])].map(partialDateText), ' – ');
          return <Group key={last} title={<Literal>{title}</Literal>} rows={some} base={base} />;
        })}
        {children}
        {undated.length === 0 ? null : <Group title={t('record.list.undated')} rows={undated} base={base} />}
      </UncheckedList>
      <OutdatedMark />
    </section>
  );
}

/** A device's record once for each day of its readings. Those that may be another patient's need their own row, for its warning. */
const splitByDay = (row: Row): Row[] =>
  row.series === null || row.read?.mayBeOtherPatient
    ? [{ ...row, series: null }]
    : row.series.map((day) => ({ ...row, series: [day] }));

const dayOf = ({ read, series }: Row): string => series?.[0]?.day ?? localDay(read?.written ?? '');

/** `14:05`; empty for a record that has only a date. */
const clockOf = (read: ResourceDisplayView | null): string =>
  localDateTime(read?.written ?? '').slice(11, 16);

interface RowRun {
  first: string;
  last: string;
  rows: Row[];
}

const isMeasured = (rows: readonly Row[]): boolean => rows.every(({ series }) => series !== null);

/** Groups consecutive days that have only device measurements. @param days newest first */
function groupIntoRuns(days: readonly [string, Row[]][]): RowRun[] {
  const runs: RowRun[] = [];
  for (const [day, rows] of days) {
    const later = runs.at(-1);
    if (later !== undefined && isMeasured(later.rows) && isMeasured(rows))
      Object.assign(later, { first: day, rows: [...later.rows, ...rows] });
    else runs.push({ first: day, last: day, rows });
  }
  return runs;
}

/**
 * A group of rows. A device's measurements for one day share a single row, and their values are on the
 * measurement's page.
 */
function Group(props: { title: ComponentChildren; rows: readonly Row[]; base: string }) {
  const { title, rows, base } = props;
  return (
    <div>
      <h2 class="day">{title}</h2>
      <List>
        {rows
          .filter(({ series }) => series === null)
          .map((row) => (
            <RecordRow key={row.id} row={row} base={base} />
          ))}
        <DeviceRow series={rows.flatMap(({ series }) => series ?? [])} base={base} />
      </List>
    </div>
  );
}

/**
 * The source that the record names (a laboratory or doctor), followed by its author according to the ledger.
 */
function sourceText({ read, isOwn, isByPatient, writerName }: Row): string {
  const source = formatPhrase(read?.by ?? '');
  const { kind = isByPatient ? 'patient' : undefined, isImported = false } = read?.author ?? {};
  const name = kind === undefined ? writerName : formatPhrase(authorNamePhrase({ kind, name: writerName }));
  const how = isImported ? 'imported' : 'added';
  const writer = isOwn ? t(`record.list.${how}.me`) : name && t(`record.list.${how}`, { name });
  return listText(
    [source === '' || source === writerName ? '' : t('record.list.source', { name: source }), writer].filter(
      Boolean,
    ),
  );
}

const TYPE_ICONS = new Map<string, IconName>([
  ['Appointment', 'appointment'],
  ['Communication', 'message'],
]);

function RecordRow({ row, base }: { row: Row; base: string }) {
  const { id, read, category, sentences = [] } = row;
  // A short note without a title is its own title.
  const isRepeated = read !== null && isSameText(resourceTitleText(read), row.excerpt);
  return (
    <ListRow
      icon={TYPE_ICONS.get(read?.type ?? '') ?? categoryIcon(category)}
      title={read === null ? t('clinical.untitled') : <ResourceTitle read={read} />}
      to={`${base}/records/${id}`}
      time={listText(
        [
          row.unmatched ? `${t('record.search.unmatched')} ${listText(row.unmatched)}` : '',
          clockOf(read),
          categoryName(category),
          sourceText(row),
          row.mayBeOtherPatient ? formatPhrase({ word: 'other-patient' }) : '',
          row.isWithheld ? t('sharing.withheld') : '',
        ].filter(Boolean),
      )}
      detail={
        sentences.length > 0 && !read?.isFolded ? (
          <MatchedSentences sentences={sentences} isStruck={read?.struck != null} />
        ) : row.excerpt === '' || isRepeated || read?.struck != null ? undefined : (
          <Literal>{row.excerpt}</Literal>
        )
      }
    >
      {read === null ? undefined : <TaggedValue read={read} />}
    </ListRow>
  );
}
