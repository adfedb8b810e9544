import { Button, Notice } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import type { OutageCause } from '../../worker/record/key-information.ts';

/** Stands in for a chart that cannot open until the network has a quorum again. */
export function OutageNotice({ cause, onRetry }: { cause: OutageCause; onRetry: () => void }) {
  return (
    <Notice tone="halt" title={t('record.outage')} text={t(`record.outage.${cause}`)}>
      <p>{t(`record.outage.${cause}.action`)}</p>
      <div class="actions">
        <Button kind="secondary" onClick={onRetry}>
          {t('design.retry')}
        </Button>
      </div>
    </Notice>
  );
}
