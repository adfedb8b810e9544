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
  const { rows, coming, left, proof, isComplete, unmatched } = list;
  // The heading is enough if all partial matches lack the same words.
  const isMixed = new Set(Object.values(unmatched).map(String)).size > 1;
  return (
    <>
      <RecordsByDay
        rows={isMixed ? rows.map((row) => ({ ...row, unmatched: unmatched[row.id] })) : rows}
        base={base}
      >
        {coming > 0 ? (
          <Loading what={t('record.list.coming', { count: coming })} />
        ) : left === 0 ? null : (
          <Button kind="secondary" onClick={onEarlier}>
            {t('record.list.earlier', { count: left })}
          </Button>
        )}
      </RecordsByDay>
      {coming > 0 ? null : isComplete ? <ProofStatus {...proof} /> : <p>{t('record.list.incomplete')}</p>}
    </>
  );
}
