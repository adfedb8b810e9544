import { useEffect, useState } from 'preact/hooks';
import { Notice } from '../design/index.ts';
import { networkStatus } from '../state/network.ts';
import { call } from '../worker/rpc/call.ts';
import { t } from '../i18n/translate.ts';

const CHECK_INTERVAL_MS = 2_000;
const RETRY_MS = 30_000;

/**
 * Sends the audit entries queued in this browser, including those of closed tabs and earlier visits, and
 * shows a notice until the last one is committed. It keeps polling while the network is up, because a single
 * submission can fail too.
 */
export function PendingAuditNotice() {
  const isWorking = networkStatus.value?.condition !== 'stopped';
  const [pending, setPending] = useState({ count: 0, hasFailed: false });
  useEffect(() => {
    let timer: number | undefined;
    let isOver = false;
    const check = async (): Promise<void> => {
      const now = await call('record.countPendingAuditEntries', { isSending: isWorking }).catch(
        () => undefined,
      );
      if (isOver) return;
      if (now !== undefined)
        setPending((last) => (last.count === now.count && last.hasFailed === now.hasFailed ? last : now));
      timer = window.setTimeout(() => void check(), now?.hasFailed === false ? CHECK_INTERVAL_MS : RETRY_MS);
    };
    void check();
    return () => {
      isOver = true;
      window.clearTimeout(timer);
    };
  }, [isWorking]);
  return (
    <div role="status">
      {pending.count === 0 ? null : (
        <Notice tone="wait" title={t('shell.pending.title', { count: pending.count })}>
          <p>{t(pending.hasFailed ? 'shell.pending.failed' : 'shell.pending.text')}</p>
        </Notice>
      )}
    </div>
  );
}
