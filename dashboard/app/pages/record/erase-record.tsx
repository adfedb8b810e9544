import { useState } from 'preact/hooks';
import { Button, CommitNotice, Link } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { session } from '../../state/session.ts';
import { ALERTS_PATH } from '../../state/tasks.ts';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';
import type { ChartLocation } from './chart-location.ts';

/** A patient erases a record at once. A guardian requests it, and completes it among the security notices after seven days. */
export function EraseRecord({
  chart: { reader, chartRef },
  record,
}: {
  chart: ChartLocation;
  record: string;
}) {
  const [isAsked, setAsked] = useState(false);
  const [height, setHeight] = useState<number>();
  const now = session.value;
  if (now.kind !== 'signed-in' || (reader !== 'patient' && reader !== 'guardian')) return null;
  const words = `ties.erase.${reader}` as const;
  if (height !== undefined)
    return (
      <>
        <CommitNotice height={height} what={t(`${words}.done`)} />
        {reader === 'guardian' ? <Link to={ALERTS_PATH}>{t('ties.guardian.ward.erasure')}</Link> : null}
      </>
    );
  const whose = { person: chartRef.patient || now.person.id, records: [record] };
  return (
    <div class="actions no-print">
      <Button kind="quiet" onClick={() => setAsked(true)}>
        {t(words)}
      </Button>
      {isAsked ? (
        <ConfirmDialog
          title={t(words)}
          call="account.decide"
          input={
            reader === 'patient'
              ? { act: 'complete-erasure', ...whose }
              : { act: 'request-erasure', ...whose }
          }
          action={t(
            reader === 'patient' ? 'alerts.complete-erasure.action' : 'alerts.request-erasure.action',
          )}
          onClose={() => setAsked(false)}
          onDone={(done) => setHeight(done.height)}
        >
          <p>{t(`${words}.text`)}</p>
          <p>{t('ties.erase.limits')}</p>
        </ConfirmDialog>
      ) : null}
    </div>
  );
}
