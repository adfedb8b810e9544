/**
 * The inbox: the results and the letters that nobody has reviewed, with a row for each patient. A row is opened only on
 * request, or when the one before it is filed, because each read appears in the patient's access history.
 */
import './alerts.css';
import { signal } from '@preact/signals';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { Button, LevelTag, List, ListRow, Literal, Panel, Tag } from '../../design/index.ts';
import { categoryNames } from '../../i18n/clinical-names.ts';
import { t } from '../../i18n/translate.ts';
import { session } from '../../state/session.ts';
import { chartPath } from '../../state/worklist.ts';
import type { ChartWork } from '../../worker/alerts/worklist.ts';
import { UncheckedList } from '../record/measurements/unchecked-list.tsx';
import { Ago } from './alert-value.tsx';
import { OpenLetter, OpenResults, type OpenRowProps } from './inbox-contents.tsx';
import { charts, isEverybodyChecked, nameOf, Nothing } from './worklist-panels.tsx';

interface Row extends Pick<OpenRowProps, 'chart' | 'review'> {
  kind: 'review' | 'letters';
  key: string;
}

/**
 * The open row, with the records that it had then, so that a later result is not filed unseen. Back from a result finds it
 * as it was.
 */
const openRow = signal<Row | undefined>(undefined);
/** The row that has just been opened, and takes the focus once it has loaded. */
let focusedKey: string | undefined;

// Somebody else may sign in next.
session.subscribe(({ kind }) => {
  if (kind !== 'signed-in') openRow.value = undefined;
});

function open(row: Row | undefined): void {
  focusedKey = row?.key;
  openRow.value = row;
}

/** The results before the letters. Patients with a marked result come first, and then those who have waited longest. */
function rowsOf(all: readonly ChartWork[], filed: readonly string[] = []): Row[] {
  const rows = all.flatMap((chart) => {
    const { review } = chart;
    if (review === null) return [];
    const letters = new Set(review.letters);
    const waiting = review.records.filter((id) => !filed.includes(id));
    return [...Map.groupBy(waiting, (id) => (letters.has(id) ? 'letters' : 'review'))].map(
      ([kind, records]): Row => ({
        kind,
        key: `${kind} ${chartPath(chart)}`,
        chart,
        review: { ...review, records },
      }),
    );
  });
  const rank = ({ kind, review }: Row): number => (kind === 'letters' ? 2 : review.marked.length > 0 ? 0 : 1);
  return rows.toSorted((a, b) => rank(a) - rank(b) || a.review.sinceMs - b.review.sinceMs);
}

/** `only` limits it to one patient's charts, and opens her first row. */
export function Inbox({ only }: { only?: readonly ChartWork[] }) {
  const rows = rowsOf(only ?? charts());
  const box = useRef<HTMLDivElement>(null);
  const shown = openRow.value;
  // A row whose records have all gone must not show them again when the next result arrives.
  const isOpen = ({ key, review }: Row): boolean =>
    shown?.key === key && review.records.some((id) => shown.review.records.includes(id));
  useLayoutEffect(() => {
    if (only && !rows.some(isOpen)) openRow.value = rows[0];
  }, []);
  const openNext = (row: Row, filed: readonly string[]): void => {
    // She may have gone on to another row while this one was being filed.
    if (openRow.peek()?.key !== row.key) return;
    const left = new Map(rowsOf(charts(), filed).map((one) => [one.key, one]));
    const [next] = rows.slice(rows.indexOf(row)).flatMap(({ key }) => left.get(key) ?? []);
    open(next);
    if (next === undefined) box.current?.focus();
  };
  const list = (some: readonly Row[]) => (
    <List>
      {some.map((row) => (
        <InboxRow
          key={row.key}
          row={row}
          opened={isOpen(row) ? shown : undefined}
          onFiled={(filed) => openNext(row, filed)}
        />
      ))}
    </List>
  );
  const { review = [], letters = [] } = Object.groupBy(rows, ({ kind }) => kind);
  if (only && rows.length === 0) return null;
  return (
    <div class="worklist stack outcome" tabIndex={-1} ref={box}>
      {only && review.length === 0 ? null : (
        <Panel title={t('urgent.review.title')} icon="laboratory" actions={<Oldest rows={review} />}>
          {review.length === 0 ? (
            <Nothing text={t(isEverybodyChecked() ? 'urgent.review.none' : 'urgent.partly-checked')} />
          ) : (
            <UncheckedList>{list(review)}</UncheckedList>
          )}
        </Panel>
      )}
      {letters.length === 0 ? null : (
        <Panel title={t('urgent.letters.title')} icon="document" actions={<Oldest rows={letters} />}>
          {list(letters)}
        </Panel>
      )}
    </div>
  );
}

/** A team shares its inbox, so this tells its lead how far behind it is. */
function Oldest({ rows }: { rows: readonly Row[] }) {
  return rows.length === 0 ? null : (
    <span class="soft small">
      {t('urgent.review.oldest')} <Ago when={Math.min(...rows.map(({ review }) => review.sinceMs))} />
    </span>
  );
}

function InboxRow(props: { row: Row; opened: Row | undefined; onFiled: OpenRowProps['onFiled'] }) {
  const { row, opened, onFiled } = props;
  const { kind, chart, review } = row;
  const name = nameOf(chart);
  const toggle = t(`urgent.${kind}.${opened ? 'hide' : 'show'}`);
  const marked = review.records.filter((id) => review.marked.includes(id)).length;
  const categories = kind === 'letters' ? [] : review.categories.filter((one) => one !== 'document');
  const Contents = kind === 'letters' ? OpenLetter : OpenResults;
  const takeFocus = (): boolean => {
    const isWanted = focusedKey === row.key;
    focusedKey = undefined;
    return isWanted;
  };
  return (
    <>
      <ListRow
        title={<Literal>{name}</Literal>}
        to={chartPath(chart)}
        detail={
          <>
            {categories.length > 0 && `${categoryNames(categories)} · `}
            <Ago when={review.sinceMs} />
          </>
        }
        action={
          <Button
            kind="secondary"
            label={`${toggle}: ${name}`}
            onClick={() => open(opened ? undefined : row)}
          >
            {toggle}
          </Button>
        }
      >
        {marked > 0 && (
          <LevelTag level="out-of-range">{t('urgent.review.marked', { count: marked })}</LevelTag>
        )}{' '}
        <Tag>{t(`urgent.${kind}.count`, { count: review.records.length })}</Tag>
      </ListRow>
      {opened && (
        <li>
          <Contents
            key={opened.review.records.join()}
            {...{ chart, name, onFiled, takeFocus }}
            review={opened.review}
          />
        </li>
      )}
    </>
  );
}
