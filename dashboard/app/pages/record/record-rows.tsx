import './record.css';
import { Button, Loading, ProofLine } from '../../design/index.ts';
import type { Chart } from '../../worker/record/record-list.ts';
import { t } from '../../i18n/translate.ts';
import { Days } from './records-by-day.tsx';
import { Results } from './measurements/lab-results.tsx';

/** Records of a list that are opened at first, and with each look further back. */
export const LISTED = 60;

/** `base`: where the pages of this record are. */
export function Lines({ chart, base, onEarlier }: { chart: Chart; base: string; onEarlier: () => void }) {
  const { lines, results, coming, left, proof, isComplete } = chart;
  return (
    <>
      <Results results={results} base={base} />
      <Days lines={lines} base={base}>
        {coming > 0 ? (
          <Loading what={t('record.list.coming', { count: coming })} />
        ) : left === 0 ? null : (
          <Button kind="secondary" onClick={onEarlier}>
            {t('record.list.earlier', { count: left })}
          </Button>
        )}
      </Days>
      {coming > 0 ? null : isComplete ? <ProofLine {...proof} /> : <p>{t('record.list.incomplete')}</p>}
    </>
  );
}
