import './record.css';
import { Button, Loading, ProofStatus } from '../../design/index.ts';
import type { RecordListView } from '../../worker/record/record-list.ts';
import { t } from '../../i18n/translate.ts';
import { RecordsByDay } from './records-by-day.tsx';

/** The number of records opened initially, and added with each request for more. */
export const RECORDS_PER_PAGE = 60;

/** `base` is the path of this record's pages. */
export function RecordRows({
  list,
  base,
  onEarlier,
}: {
  list: RecordListView;
  base: string;
  onEarlier: () => void;
}) {
  const { rows, coming, left, proof, isComplete, unmatched, isReadingText } = list;
  // The heading is enough if all partial matches lack the same words.
  const isMixed = new Set(Object.values(unmatched).map(String)).size > 1;
  const { first = [], inText = [] } = Object.groupBy(
    isMixed ? rows.map((row) => ({ ...row, unmatched: unmatched[row.id] })) : rows,
    ({ isTextMatch }) => (isTextMatch ? 'inText' : 'first'),
  );
  const more =
    coming > 0 ? (
      <Loading what={t('record.list.coming', { count: coming })} />
    ) : left === 0 || isReadingText ? null : (
      <Button kind="secondary" onClick={onEarlier}>
        {t('record.list.earlier', { count: left })}
      </Button>
    );
  return (
    <>
      {first.length === 0 && inText.length > 0 ? null : (
        <RecordsByDay rows={first} base={base}>
          {inText.length === 0 ? more : null}
        </RecordsByDay>
      )}
      {inText.length === 0 ? null : (
        <>
          <h2>{t('record.search.in-text')}</h2>
          <RecordsByDay rows={inText} base={base} label={t('record.search.in-text')}>
            {more}
          </RecordsByDay>
        </>
      )}
      {coming > 0 || isReadingText ? null : isComplete ? (
        <ProofStatus {...proof} />
      ) : (
        <p>{t('record.list.incomplete')}</p>
      )}
    </>
  );
}
