import { useEffect, useState } from 'preact/hooks';
import { Notice } from '../design/index.ts';
import { onClientEvent } from '../state/live.ts';
import { call } from '../worker/rpc/call.ts';
import { t } from '../i18n/translate.ts';

const CHECK_INTERVAL_MS = 2_000;

/** Shows a notice until the client has sent the audit entries that are queued in this browser, by any tab. */
export function PendingAuditNotice() {
  const [count, setCount] = useState(0);
  const [hasFailed, setFailed] = useState(false);
  useEffect(() => {
    // An entry is also queued while it is being sent, so only one that outlasts a check is reported.
    let wasPending = true;
    const show = (pending: number): void => {
      setCount(wasPending ? pending : 0);
      wasPending = pending > 0;
    };
    const check = (): void =>
      void call('record.countPendingAuditEntries', undefined).then(show, () => undefined);
    const timer = window.setInterval(check, CHECK_INTERVAL_MS);
    check();
    return () => window.clearInterval(timer);
  }, []);
  useEffect(() => {
    if (count === 0) setFailed(false);
    return onClientEvent((event) => {
      if (event.kind === 'error' && event.task === 'reports') setFailed(true);
    });
  }, [count]);
  return (
    <div role="status">
      {count === 0 ? null : (
        <Notice tone="wait" title={t('shell.pending.title', { count })}>
          <p>{t(hasFailed ? 'shell.pending.failed' : 'shell.pending.text')}</p>
        </Notice>
      )}
    </div>
  );
}
